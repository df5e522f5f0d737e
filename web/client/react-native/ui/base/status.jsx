import { useState } from 'react';
import { View } from 'react-native';
import { useConnection } from '../../../react/index.js';
import { errorMessage } from '../../../view/format.js';
import { useTexts, useTheme } from '../contexts.js';
import { useAnnouncement } from './announce.js';
import { Backdrop } from './backdrop.jsx';
import { Banner } from './banner.jsx';
import { LARGE_SCALE } from './metrics.js';

/** The messages of these errors are written for the developer. */
const TOKEN_ERRORS = ['unauthorized', 'token_expired'];
/** A WebSocket closes with this code if the network fails. Its reason is then the system's untranslated text. */
const ABNORMAL_CLOSURE = 1006;

/**
 * Returns true from a failure until the client is online again. The first attempt to connect shows nothing, and later
 * attempts do not make the notice flicker.
 * @param {import('../../../index.js').Connection} connection
 */
export function useIsDisconnected({ state, error }) {
  const [wasDisconnected, setWasDisconnected] = useState(false);
  const hasFailed = state === 'offline' || (state === 'closed' && error !== undefined);
  const isDisconnected = hasFailed || (state === 'connecting' && wasDisconnected);
  if (isDisconnected !== wasDisconnected) setWasDisconnected(isDisconnected);
  return isDisconnected;
}

export function Status() {
  return (
    <>
      <NetworkStatus />
      <StorageStatus />
    </>
  );
}

function StorageStatus() {
  const t = useTexts();
  const { storageError } = useConnection();
  useAnnouncement(storageError ? t.storageFailed : '');
  return storageError ? <Notice text={t.storageFailed} /> : null;
}

function NetworkStatus() {
  const t = useTexts();
  const { scale } = useTheme();
  const connection = useConnection();
  const isDisconnected = useIsDisconnected(connection);
  const { state, error } = connection;
  const isForUser = error?.code && error.code !== ABNORMAL_CLOSURE && !TOKEN_ERRORS.includes(error.name);
  const reason = isForUser ? errorMessage(error, t.noConnection) : t.noConnection;
  useAnnouncement(isDisconnected ? reason : '');
  if (!isDisconnected) return null;

  // A closed client does not reconnect, and a banned user cannot. In large text, the second sentence would cover several
  // messages.
  const isBrief = state === 'closed' || error?.name === 'banned' || scale >= LARGE_SCALE;
  return <Notice text={isBrief ? reason : `${reason} ${t.sentLater}`} />;
}

/** @param {{text: string}} props */
function Notice({ text }) {
  return (
    <View role="status">
      <Backdrop name="surface">
        <Banner icon="alert" text={text} />
      </Backdrop>
    </View>
  );
}
