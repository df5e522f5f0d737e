import { useCallback, useEffect, useMemo, useState } from 'react';
import { useClient } from '../../../react/index.js';
import { findMessage } from '../../../view/find_message.js';
import { Retry } from '../../../view/retry.js';

/**
 * @typedef {import('../../../index.js').Client} Client
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {{isLoading?: boolean, message?: Message, error?: unknown}} State
 */

/** @param {Client} client @param {string} chat @param {number} seq */
async function fetchMessage(client, chat, seq) {
  if (client.threadsAvailable) return client.threadRoot(chat, seq); // it also finds a reply that is not in the timeline
  const page = await client.history(chat, { before: seq + 1, limit: 1 });
  return findMessage(page, (message) => message.seq === seq);
}

/** Loads one message, and follows its changes, such as a deletion. @param {string} chat @param {number} seq */
export function useMessage(chat, seq) {
  const client = useClient();
  const [state, setState] = useState(/** @type {State} */ ({ isLoading: true }));
  const retry = useCallback(() => setState((old) => (old.message ? old : { isLoading: true })), []);

  const repetition = useMemo(() => new Retry(client), [client]);
  useEffect(() => () => repetition.cancel(), [repetition]);
  useEffect(() => {
    if (state.error) repetition.schedule(retry, state.error);
  }, [repetition, retry, state]);

  useEffect(() => {
    if (!state.isLoading) return;
    /** @param {State} result */
    const finish = (result) => setState((current) => (current === state ? result : current));
    fetchMessage(client, chat, seq).then(
      (message) => finish({ message }),
      (error) => finish({ error }),
    );
  }, [client, chat, seq, state]);

  useEffect(() => {
    const removers = [
      client.on('changed', (message) => {
        if (message.chat === chat && message.seq === seq) setState({ message });
      }),
      client.on('connection', ({ live }) => {
        if (live) retry();
      }),
    ];
    return () => {
      for (const remove of removers) remove();
    };
  }, [client, chat, seq, retry]);

  return { ...state, retry };
}

/** Loads the message that an unsent one forwards. @param {import('../../../index.js').Pending} [pending] */
export function useForwardSource(pending) {
  const client = useClient();
  const { chat, seq } = pending?.fields.forward ?? {};
  const [source, setSource] = useState(/** @type {Message | undefined} */ (undefined));
  useEffect(() => {
    if (!chat) return;
    let isCurrent = true;
    /** @param {Message} [message] */
    const show = (message) => {
      if (isCurrent && message?.chat === chat && message?.seq === seq) setSource(message);
    };
    fetchMessage(client, chat, seq).then(show, () => {});
    const stop = client.on('changed', show);
    return () => {
      isCurrent = false;
      stop();
    };
  }, [client, chat, seq]);
  return source;
}
