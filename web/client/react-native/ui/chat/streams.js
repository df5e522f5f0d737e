// Passes the words of a streamed message straight to its row. New data would make the list compute all rows again.
import { useSyncLayout } from '@legendapp/list/react-native';
import { useLayoutEffect, useState, useSyncExternalStore } from 'react';
import { Store } from '../composer/store.js';
import { useList } from './list_context.js';

/** @typedef {import('../../../index.js').Message} Message */

/** A substitute for the list, as under Jest, may lack this hook. */
const useMeasure = useSyncLayout ?? (() => undefined);

/** @param {Message} message */
const isOpen = ({ stream, deleted, hidden }) => stream === 'open' && !deleted && !hidden;

/** @param {Message} a @param {Message} b */
const isSameStream = (a, b) => isOpen(a) && isOpen(b) && a.messageId === b.messageId;

/**
 * Returns `messages`, which stay the same while only open streams change, and a store with the newest of those.
 * @param {Message[]} current
 */
export function useSteadyMessages(current) {
  const [streams] = useState(() => new Store({ open: /** @type {Message[]} */ ([]) }));
  useLayoutEffect(() => streams.set({ open: current.filter(isOpen) }), [streams, current]);
  const [kept, setKept] = useState(current);
  const isSteady =
    kept.length === current.length && kept.every((old, i) => old === current[i] || isSameStream(old, current[i]));
  if (!isSteady) setKept(current);
  return { messages: isSteady ? kept : current, streams };
}

/** Returns the newest version of a row's message. @param {Message | undefined} message */
export function useStreamed(message) {
  const { streams } = useList();
  const read = () => (message && streams.state.open.find((one) => isSameStream(one, message))) ?? message;
  const newest = useSyncExternalStore(streams.subscribe, read, read);
  // After a mere layout event, the list may scroll to its end before its content has grown.
  const measure = useMeasure();
  useLayoutEffect(() => {
    if (newest !== message) measure?.();
  }, [newest, message, measure]);
  return newest;
}
