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
