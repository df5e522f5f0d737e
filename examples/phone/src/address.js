import { Platform } from 'react-native';
import { texts } from './texts.js';

const LOOPBACK = /^(localhost|127\.0\.0\.1|\[::1\])$/;
/** An IP address or a name in the local network, which has no certificate. */
const LOCAL = /^([\d.]+|\[.*\]|[^.]+|.*\.local)$/;

/** @param {string} address */
function parse(address) {
  const [, scheme, rest] = /^(?:(\w+):\/\/)?([^\s/]\S*)$/.exec(address.trim()) ?? [];
  if (!rest || !/^(https?|wss?)$/i.test(scheme ?? 'http')) throw new Error(texts.notAddress);
  try {
    const { hostname, port } = new URL(`http://${rest}`);
    const isPlain = scheme ? /^(http|ws)$/i.test(scheme) : LOCAL.test(hostname) && port !== '443';
    return new URL(`${isPlain ? 'http' : 'https'}://${rest}`);
  } catch {
    throw new Error(texts.notAddress);
  }
}

/**
 * Throws if a login link names another server, whose token this one must not see. A server's own links can name its
 * loopback address, which a phone cannot use.
 * @param {string} link
 * @param {string} url
 */
export function checkLinkIsFor(link, url) {
  const address = link.split('#')[0].replace(/\s/g, '');
  if (!address) return;
  const { host, hostname } = parse(address);
  if (!LOOPBACK.test(hostname) && host !== new URL(url).host) throw new Error(texts.otherServer);
}

/**
 * Returns the server's URL for what the user has typed or pasted, such as `Chat.example.com/`, `192.168.1.5:8090` or a
 * login link.
 * @param {string} address
 */
export function serverUrlOf(address) {
  const url = parse(address);
  const isLoopback = LOOPBACK.test(url.hostname);
  if (url.protocol === 'http:' && !isLoopback && !__DEV__) throw new Error(texts.needsHttps);
  // The server accepts pages from its own host name. To a browser, localhost and 127.0.0.1 are two names.
  if (Platform.OS === 'web' && isLoopback && LOOPBACK.test(location.hostname)) url.hostname = location.hostname;
  // Behind a proxy, the API can have a prefix. Any other path is that of a page.
  return url.origin + (/^\/.+\/v1\/ws/.exec(url.pathname)?.[0] ?? '');
}
