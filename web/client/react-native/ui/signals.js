// Connects the MessageList and the Composer of one chat or thread. They find each other through the client, so an app
// can mount them anywhere.
import { useEffect, useMemo } from 'react';
import { useClient } from '../../react/index.js';
import { useLatest } from './stable.js';

/**
 * @typedef {import('../../index.js').Client} Client
 * @typedef {import('./index.js').ChatTarget} ChatTarget
 * @typedef {import('./internal.js').SignalHandlers} SignalHandlers
 * @typedef {import('./internal.js').Signaller} Signaller
 * @typedef {import('./internal.js').Signals} Signals
 * @typedef {{client: Client, chat: ChatTarget, thread?: number, handlers: SignalHandlers}} Party
 */

/** @type {Set<{current: Party}>} The mounted lists and composers, oldest first. */
const parties = new Set();
/** @type {Set<() => void>} */
const observers = new Set();

/** Calls `changed` whenever a list or composer is mounted or unmounted. @param {() => void} changed */
export function observeParties(changed) {
  observers.add(changed);
  return () => void observers.delete(changed);
}

/** A direct chat is identified by its peer, because it may not have an ID yet. @param {Party} party */
function keyOf({ client, chat, thread = 0 }) {
  const peer = typeof chat === 'string' ? client.chat(chat)?.peer : chat.to;
  return peer ? `${thread} user ${peer}` : `${thread} chat ${chat}`;
}

/** @param {Party} sender @param {keyof Signals} name */
const receiversOf = (sender, name) =>
  [...parties]
    .map(({ current }) => current)
    .filter((party) => party.handlers[name] && party.client === sender.client && keyOf(party) === keyOf(sender));

/**
 * If a navigator's stack contains a chat twice, the screen on top is the one that was mounted last.
 * @template {keyof Signals} Name
 * @param {Party} sender
 * @param {Name} name
 * @returns {SignalHandlers[Name]}
 */
function handlerOf(sender, name) {
  return receiversOf(sender, name).at(-1)?.handlers[name];
}

/**
 * Handles the signals of a chat or thread while the component is mounted, and returns the means to send some.
 * @param {{chat: ChatTarget, thread?: number}} where
 * @param {SignalHandlers} handlers May be written inline.
 * @returns {Signaller}
 */
export function useSignals({ chat, thread }, handlers) {
  const party = useLatest({ client: useClient(), chat, thread, handlers });
  useEffect(() => {
    parties.add(party);
    for (const changed of observers) changed();
    return () => {
      parties.delete(party);
      for (const changed of observers) changed();
    };
  }, [party]);
  return useMemo(
    () => ({
      emit: (name, detail) => handlerOf(party.current, name)?.(detail),
      broadcast(name, detail) {
        for (const receiver of receiversOf(party.current, name)) receiver.handlers[name]?.(detail);
      },
      isHandled: (name) => handlerOf(party.current, name) !== undefined,
    }),
    [party],
  );
}
