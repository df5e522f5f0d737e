// Launches Debian's Chromium.
import { existsSync } from 'node:fs';

// scripts/check.sh runs two browser files on Debian 12's Node 18, where the latest Playwright refuses to start.
const isNode18 = process.versions.node.startsWith('18.');
const { chromium } = await (isNode18 ? import('playwright-core-node18') : import('playwright-core'));

const SHELL = '/usr/bin/chromium-headless-shell'; // opens pages twice as fast, but has no notifications
// Chromium uses only the last --disable-features argument, so ours must repeat the features that Playwright disables.
// Playwright does not export them: they are `disabledFeatures` in lib/coreBundle.js of both its releases.
const DISABLED_BY_PLAYWRIGHT = [
  'AimEnabled',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'BoundaryEventDispatchTracksNodeRemoval',
  'DestroyProfileOnBrowserClose',
  'DialMediaRouteProvider',
  'GlobalMediaControls',
  'HttpsFirstBalancedModeAutoEnable',
  'HttpsUpgrades',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PaintHolding',
  'PreconnectToSearch',
  'RenderDocument',
  'SuppressFullscreenFromUnfocusedView',
  'ThirdPartyStoragePartitioning',
  'Translate',
];
// Full Chromium loads two hidden pages for the address bar of each window, unless these features are disabled.
const PRELOADING = [
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'PreloadTopChromeWebUI',
  'SpareRendererForSitePerProcess',
];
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
    `--disable-features=${[...DISABLED_BY_PLAYWRIGHT, ...PRELOADING].join(',')}`,
  ],
};

export const launchChromium = () =>
  chromium.launch({
    ...launching,
    executablePath: process.env.CHROMIUM ?? (existsSync(SHELL) ? SHELL : launching.executablePath),
  });
