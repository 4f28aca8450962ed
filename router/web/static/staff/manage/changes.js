/** Compares and merges versions of a part of the catalogue. Items of a list are matched by `id` if they have one. */

/** @typedef {import('./types.js').Part} Part */

/**
 * @param {unknown} value
 * @returns {value is Part}
 */
const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/** @param {unknown[]} values */
const areListsWithIds = (...values) => values.every((list) => Array.isArray(list) && list.every((item) => item.id));

/** These values can be a word, an object or a list, and make sense only as a whole. */
const WHOLE = ['refund', 'change'];

/** @param {Part[]} list */
const byId = (list) => new Map(list.map((item) => [item.id, item]));

/** @param {Part[]} objects */
const keysOf = (...objects) => [...new Set(objects.flatMap(Object.keys))];

/**
 * A copy with sorted keys, and without properties that are unset or empty objects.
 * @param {any} value
 * @returns {any}
 */
export function tidy(value) {
  if (Array.isArray(value)) return value.map((item) => tidy(item) ?? {});
  if (!isObject(value)) return value;
  const entries = Object.keys(value)
    .sort()
    .map((key) => [key, tidy(value[key])]);
  const kept = entries.filter(([, item]) => item !== undefined);
  return kept.length > 0 ? Object.fromEntries(kept) : undefined;
}

/**
 * @param {unknown} one
 * @param {unknown} other
 */
export const isSame = (one, other) => JSON.stringify(tidy(one)) === JSON.stringify(tidy(other));

/**
 * The differences of two versions. A `path` has the keys that lead to a value, and in a list the item itself. An item
 * without an id that was changed counts as one change if it kept its place, else as removed and added.
 * @param {any} before
 * @param {any} after
 * @param {(string | Part)[]} path
 * @returns {import('./types.js').Change[]}
 */
export function differences(before, after, path = []) {
  if (isSame(before, after)) return [];
  if (path.length === 1 && WHOLE.includes(String(path[0]))) return [{ path, before, after }];
  const [old, fresh] = [before ?? [], after ?? []];
  if (Array.isArray(old) && Array.isArray(fresh) && [...old, ...fresh].every(isObject)) {
    /** @type {(list: Part[], item: Part) => Part | undefined} */
    const find = (list, item) => list.find((other) => (item.id ? other.id === item.id : isSame(other, item)));
    if (old.length === fresh.length && !old[0]?.id) {
      return fresh.flatMap((item, at) => (isSame(old[at], item) ? [] : [{ path, before: old[at], after: item }]));
    }
    const removed = old.filter((item) => !find(fresh, item)).map((item) => ({ path, before: item, isRow: true }));
    const others = fresh.flatMap((item) =>
      find(old, item) ? differences(find(old, item), item, [item]) : [{ path, after: item, isRow: true }],
    );
    return [...removed, ...others];
  }
  if (!isObject(before) && !isObject(after)) return [{ path, before, after }];
  return keysOf(old, fresh).flatMap((key) => differences(before?.[key], after?.[key], [...path, key]));
}

/**
 * Applies my changes of `base` to their version of it. Where both have changed one value, mine stays.
 * @param {any} base
 * @param {any} mine
 * @param {any} theirs
 * @returns {any}
 */
export function merge(base, mine, theirs) {
  if (isSame(base, mine)) return theirs;
  if (areListsWithIds(base, mine, theirs)) {
    const [old, my, their] = [byId(base), byId(mine), byId(theirs)];
    const ids = [...new Set([...their.keys(), ...my.keys()])];
    return ids.map((id) => merge(old.get(id), my.get(id), their.get(id))).filter(Boolean);
  }
  if (!isObject(mine) || !isObject(theirs)) return mine;
  return Object.fromEntries(keysOf(mine, theirs).map((key) => [key, merge(base?.[key], mine[key], theirs[key])]));
}

/**
 * The JSON merge patch (RFC 7396) that turns one version into another.
 * @param {any} before
 * @param {any} after
 * @returns {any}
 */
export function mergePatch(before, after) {
  if (!isObject(before) || !isObject(after)) return after ?? null;
  const changed = keysOf(before, after).filter((key) => !isSame(before[key], after[key]));
  return Object.fromEntries(changed.map((key) => [key, mergePatch(before[key], after[key])]));
}
