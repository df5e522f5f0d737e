// The composer keeps its state outside React. A second tap then sees the effect of the first at once, and a result that
// arrives after the user has left the screen is not lost.
import { useSyncExternalStore } from 'react';

/** @template {object} State */
export class Store {
  /** @type {Set<() => void>} */
  #subscribers = new Set();

  /** @param {State} state */
  constructor(state) {
    this.state = state;
  }

  /** @param {Partial<State>} change */
  set(change) {
    this.state = { ...this.state, ...change };
    for (const changed of this.#subscribers) changed();
  }

  snapshot = () => this.state;

  /** @param {() => void} changed */
  subscribe = (changed) => {
    this.#subscribers.add(changed);
    return () => void this.#subscribers.delete(changed);
  };
}

/** @template {object} State @param {Store<State>} store */
export const useStore = ({ subscribe, snapshot }) => useSyncExternalStore(subscribe, snapshot, snapshot);
