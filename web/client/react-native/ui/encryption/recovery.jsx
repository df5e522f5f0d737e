// The recovery key: saving it, unlocking this device with it, and replacing it through a reset.
import { useEffect, useState } from 'react';
import { useClient, useConnection } from '../../../react/index.js';
import { RepeatedLoad } from '../../../view/retry.js';
import { errorMessage } from '../../../view/format.js';
import { useServices, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useKeys } from './key_store.js';
import { CopyButton, KeyBanner, KeyText } from './pieces.jsx';

/** @typedef {import('../../../index.js').Client} Client */

/** The item of `services.storage` with the identities whose keys the user has saved. @param {Client} client */
const itemOf = ({ tenant, user }) => `parley.recovery.${tenant}.${user}`;

/**
 * Without the option `tenant`, the clients of several tenants share one item.
 * @param {import('../index.js').Services['storage']} storage
 * @param {Client} client
 */
async function savedIdentities(storage, client) {
  const item = await storage?.getItem(itemOf(client)).catch(() => null);
  return item?.split(' ') ?? [];
}

/** Returns the recovery key and its identity, if this device has generated the key. @param {Client} client */
async function ownKeyOf({ encryption, user }) {
  const key = await encryption.recoveryKey();
  return key ? { key, identity: (await encryption.identity(user)).identity } : undefined;
}

/** Returns true if this device may have the only copy of the recovery key. */
function useIsUnsaved() {
  const client = useClient();
  const { storage } = useServices();
  const { live } = useConnection();
  const { status, savedIdentity } = useKeys();
  const [unsaved, setUnsaved] = useState('');
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new connection repeats a check that has failed
  useEffect(() => {
    if (status.state !== 'ready') return;
    const check = new RepeatedLoad(client);
    check.start(async (isCurrent) => {
      const own = await ownKeyOf(client);
      const saved = await savedIdentities(storage, client);
      if (isCurrent()) setUnsaved(own && !saved.includes(own.identity) ? own.identity : '');
    });
    return () => check.stop();
  }, [client, storage, status, live]);
  return status.state === 'ready' && unsaved !== '' && unsaved !== savedIdentity;
}

function useDialogs() {
  const t = useTexts();
  const client = useClient();
  const overlay = useOverlay();
  const { storage } = useServices();
  const { store } = useKeys();
  const { encryption } = client;

  async function showKey() {
    const own = await ownKeyOf(client);
    if (!own) return;
    const content = (
      <>
        <KeyText value={own.key} />
        <CopyButton value={own.key} />
      </>
    );
    if (!(await overlay.confirm({ title: t.recoveryKey, text: t.saveKeyHelp, content, action: t.savedKey }))) return;
    store.update({ savedIdentity: own.identity });
    const saved = await savedIdentities(storage, client);
    await storage?.setItem(itemOf(client), [...saved, own.identity].join(' '));
  }

  async function reset() {
    const text = `${t.resetEffect} ${t.resetLoses}`;
    if (!(await overlay.confirm({ title: t.resetTitle, text, action: t.resetNow, isDanger: true }))) return;
    await encryption.reset();
    await showKey();
  }

  async function unlock() {
    const question = { title: t.unlockTitle, alternative: { label: t.resetAsk, run: () => overlay.attempt(reset) } };
    if (encryption.recovery) {
      const field = {
        label: t.recoveryKey,
        isVerbatim: true,
        check: (/** @type {string} */ key) => encryption.unlock(key),
      };
      await overlay.prompt({ ...question, ...field, text: t.unlockHelp, action: t.unlock });
    } else if (await overlay.confirm({ ...question, text: t.approval.help, action: t.approval.request })) {
      await encryption.requestApproval();
      overlay.notify(t.approval.waiting);
    }
  }

  return { showKey, unlock };
}

/** Says what the user must do or know about this device. */
export function RecoveryNotice() {
  const t = useTexts();
  const { state, error } = useKeys().status;
  const isUnsaved = useIsUnsaved();
  const { showKey, unlock } = useDialogs();
  if (state === 'locked') return <KeyBanner text={t.lockedNotice} action={t.unlock} run={unlock} />;
  if (isUnsaved) return <KeyBanner text={t.saveKeyNotice} action={t.showKey} run={showKey} />;
  return error && error.name !== 'offline' ? <KeyBanner text={t.encryptionFailed(errorMessage(error))} /> : null;
}
