// Launches Debian's Chromium.
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

const SHELL = '/usr/bin/chromium-headless-shell'; // opens pages twice as fast, but has no notifications
// Full Chromium loads two hidden pages for the address bar of each window, unless those features are disabled. Chromium
// uses only the last --disable-features argument, so ours must repeat the features that Playwright disables.
const { chromiumSwitches } = createRequire(import.meta.url)(
  './node_modules/playwright-core/lib/server/chromium/chromiumSwitches.js',
);
const disabledFeatures = chromiumSwitches.find((flag) => flag.startsWith('--disable-features='));
export const launching = {
  executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
  args: [
    '--disable-gpu',
    '--disable-quic',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    '--use-fake-device-for-media-stream',
    '--use-fake-ui-for-media-stream',
    `${disabledFeatures},WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,SpareRendererForSitePerProcess`,
  ],
};

export const launchChromium = () =>
  chromium.launch({
    ...launching,
    executablePath: process.env.CHROMIUM ?? (existsSync(SHELL) ? SHELL : launching.executablePath),
  });
