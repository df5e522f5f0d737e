// Single sign-on: the visit to edge.login_url, which returns to the app with #token= or #code=.
import { browserStorage, tabStorage, tryToStore } from './storage.js';

const FRAGMENT = 'sign-on fragment';

/** The open chat or invite stays in this tab, so that the service never sees it. @param {string} loginUrl */
export function signOn(loginUrl) {
  tabStorage.setItem(FRAGMENT, /[#&](token|code)=/.test(location.hash) ? '' : location.hash);
  location.assign(loginUrl);
}

/** Returns the URL fragment with which this tab left for the service, or '', and forgets it. */
export function takeFragment() {
  const fragment = tabStorage.getItem(FRAGMENT) ?? '';
  tabStorage.removeItem(FRAGMENT);
  return fragment;
}

/**
 * Allows one automatic visit for an account whose token has worked. A service that returns expired tokens thus causes
 * no loop. The tabs share the visit, because the others reload when one has stored a new login.
 * @param {string} owner
 */
export const allowRenewal = (owner) => tryToStore(`renewal ${owner}`, true);

/** Uses up the automatic visit. Returns false if none was allowed. @param {string} owner */
export function takeRenewal(owner) {
  const isAllowed = browserStorage.getItem(`renewal ${owner}`) !== null;
  browserStorage.removeItem(`renewal ${owner}`);
  return isAllowed;
}
