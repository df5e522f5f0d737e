// Entry point of @parley/client/react-native: the offline client, which follows the app's state and the network.
import { Client as PlainClient } from '../index.js';
import { OfflineClient } from '../offline/client.js';
import { retryIfDamaged } from '../offline/damage.js';
import { OwnRows } from '../storage/own.js';
import { fetchInPieces } from './pieces.js';

export { SessionEnded } from '../offline/engine.js';
export { sqliteStorage } from './sqlite.js';

/** @type {Record<string, import('../internal.js').Activity>} iOS reports `inactive` under a system dialog. */
const ACTIVITIES = { active: 'active', inactive: 'away' };

export class Client extends OfflineClient {
  #appState;
  #netInfo;
  /** @type {(() => void) | undefined} */
  #unfollow;

  /** @param {import('./index.js').Options} options */
  constructor({ appState, netInfo, ...options }) {
    if (!appState?.addEventListener) throw new TypeError("appState: must be AppState from 'react-native'");
    if (netInfo && !netInfo.addEventListener)
      throw new TypeError("netInfo: must be the default export of '@react-native-community/netinfo'");
    if (!options.storage) throw new TypeError('storage: is required; pass the result of sqliteStorage()');
    const { newId, open, put } = /** @type {any} */ (PlainClient).platform;
    // Unlike a browser, do not fall back to memory if the storage is locked, because messages would be lost.
    super(options, { newId, open, put, fetch: fetchInPieces, rows: () => OwnRows.open(options.storage, options.user) });
    this.#appState = appState;
    this.#netInfo = netInfo;
  }

  connect() {
    this.#unfollow ??= this.#follow();
    const unlessClosed = () => (this.#unfollow ? super.connect() : Promise.resolve());
    return retryIfDamaged(unlessClosed).catch((error) => {
      this.#unfollow?.();
      throw error;
    });
  }

  close() {
    this.#unfollow?.();
    return super.close();
  }

  erase() {
    return retryIfDamaged(() => super.erase());
  }

  /** React Native cannot create a Blob from bytes. @param {string} chat @param {number} seq @param {string} ref */
  file(chat, seq, ref) {
    return PlainClient.prototype.file.call(this, chat, seq, ref);
  }

  #follow() {
    const onState = (/** @type {string | null | undefined} */ state) => {
      this.setActivity(ACTIVITIES[state ?? ''] ?? 'inactive');
      if (state === 'active') this.networkChanged(); // the socket may have died while the app was suspended
    };
    onState(this.#appState.currentState);
    const subscription = this.#appState.addEventListener('change', onState);
    let network = '';
    // NetInfo also reports the current state at once, and each change of the signal strength.
    const unsubscribe = this.#netInfo?.addEventListener(({ type, isConnected, isInternetReachable }) => {
      const before = network;
      network = `${type} ${isConnected} ${isInternetReachable}`;
      if (before && before !== network) this.networkChanged();
    });
    return () => {
      this.#unfollow = undefined;
      subscription.remove();
      unsubscribe?.();
    };
  }
}
