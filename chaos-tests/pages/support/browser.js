/** Starts the installed Chromium, and opens pages in it as on different devices. */

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

import { chromium } from 'playwright-core';

import { afterStory } from './cleanup.js';
import { Problems } from './problems.js';
import { TIMEOUT_MS } from './until.js';

const PROGRAM_NAMES = ['chromium', 'chromium-browser', 'google-chrome'];

/** Chromium reads only the last `--disable-features`, so this list begins with the one that Playwright passes. */
const DISABLED_FEATURES = [
  'AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable',
  'LensOverlay,MediaRouter,PaintHolding,SuppressFullscreenFromUnfocusedView,ThirdPartyStoragePartitioning',
  'AvoidCorsURLLoaderRestartOnRedirect,OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch',
  // A toolbar that nobody sees and a spare process for each context take a quarter of a story's processor time.
  'PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI',
  'WebUIReloadButton,WebUIToolbar,SpareRendererForSitePerProcess,RenderDocument',
];

/** These flags turn off all background activity. Only loopback addresses resolve, so no request leaves the machine. */
const FLAGS = [
  `--disable-features=${DISABLED_FEATURES}`,
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-proxy-server',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
];

const DEVICES = {
  phone: { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true },
  // The width at which WCAG 1.4.10 demands reflow. Not `isMobile`, which would zoom out and hide an overflow.
  narrow: { viewport: { width: 320, height: 568 }, hasTouch: true },
  desktop: { viewport: { width: 1280, height: 800 } },
};

/** The contexts without JavaScript. */
export const scriptlessContexts = new WeakSet();

/**
 * Starts a headless Chromium from the PATH, with additional command-line `flags`. With `backForwardCache` the back button
 * restores a page as it was left, as in people's browsers. Playwright's locators do not work in such a page.
 */
export async function startBrowser({ flags = [], backForwardCache = false } = {}) {
  const browser = await chromium.launch({
    executablePath: findChromium(),
    args: [...FLAGS, ...flags],
    ignoreDefaultArgs: backForwardCache ? ['--disable-back-forward-cache'] : [],
    // cleanup.js turns signals into an exit, on which Playwright kills the browser.
    handleSIGINT: false,
    handleSIGTERM: false,
    handleSIGHUP: false,
  });
  return { open: (t, options) => openPage(browser, t, options), close: () => browser.close() };
}

function findChromium() {
  const folders = (process.env.PATH ?? '').split(delimiter);
  const program = folders.flatMap((folder) => PROGRAM_NAMES.map((name) => join(folder, name))).find(existsSync);
  if (!program) throw new Error('Chromium is not on the PATH. Run: .ci/setup browser');
  return program;
}

/** Opens a blank page with its own cookies, cache and storage. At the end of the story `t`, problems fail the story. */
async function openPage(browser, t, options = {}) {
  const { device = 'desktop', dark = false, locale = 'en-GB', timeZone = 'UTC', script = true, ...others } = options;
  if (!DEVICES[device]) throw new Error(`Unknown device ${device}. Use one of: ${Object.keys(DEVICES).join(', ')}`);
  const context = await browser.newContext({
    ...DEVICES[device],
    colorScheme: dark ? 'dark' : 'light',
    locale,
    timezoneId: timeZone,
    javaScriptEnabled: script,
    ...others,
  });
  context.setDefaultTimeout(TIMEOUT_MS);
  if (!script) scriptlessContexts.add(context);
  const problems = new Problems(context);
  afterStory(t, async () => {
    try {
      // A round trip to each page delivers the events that are still on their way. A closed page has none.
      await Promise.allSettled(context.pages().map((page) => page.title()));
      problems.assertNone();
    } finally {
      await context.close();
    }
  });
  return { page: await context.newPage(), context, problems };
}

/** Saves the whole page as NAME.png in the folder ROTUNDA_SCREENSHOTS. Does nothing if that variable is not set. */
export async function screenshot(page, name, options = {}) {
  const folder = process.env.ROTUNDA_SCREENSHOTS;
  if (!folder) return;
  // Playwright hides the caret by changing styles, which the pages' CSP may report as a violation.
  await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true, caret: 'initial', ...options });
}
