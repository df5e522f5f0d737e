// Keeps the screen on. A phone otherwise locks after about 30 s without a touch, which can end a recording. A browser
// that lacks or refuses wake locks still records and plays.

export class ScreenLock {
  /** @type {Promise<WakeLockSentinel | undefined> | undefined} */
  #held;
  #isOn = false;

  /** @param {boolean} isOn */
  set(isOn) {
    if (isOn === this.#isOn) return;
    this.#isOn = isOn;
    if (isOn) document.addEventListener('visibilitychange', this.#update);
    else document.removeEventListener('visibilitychange', this.#update);
    this.#update();
  }

  // The browser releases the lock of a hidden page, and does not restore it.
  #update = () => {
    this.#held?.then((lock) => lock?.release());
    const isWanted = this.#isOn && !document.hidden;
    this.#held = isWanted ? navigator.wakeLock?.request('screen').catch(() => undefined) : undefined;
  };
}
