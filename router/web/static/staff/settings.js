/** Small values in localStorage. If the browser refuses storage, the pages use their defaults. */

/** @typedef {import('./types.js').Settings} Settings */

/**
 * @template {keyof Settings} Name
 * @param {Name} name
 * @returns {Settings[Name] | undefined}
 */
export function setting(name) {
  try {
    return JSON.parse(localStorage.getItem(`rotunda.${name}`) ?? 'null') ?? undefined;
  } catch {
    return undefined;
  }
}

/**
 * @template {keyof Settings} Name
 * @param {Name} name
 * @param {Settings[Name] | undefined} value
 */
export function saveSetting(name, value) {
  try {
    localStorage.setItem(`rotunda.${name}`, JSON.stringify(value ?? null));
  } catch (error) {
    console.warn(`cannot save the setting ${name}`, error);
  }
}

export function applyTheme() {
  document.documentElement.dataset.theme = setting('theme') ?? 'auto';
}
