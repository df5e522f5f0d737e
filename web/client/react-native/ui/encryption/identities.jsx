// Warns about the members of an encrypted chat whose identity has changed or is missing.
import { useEffect } from 'react';
import { useClient, useConnection, useMembers, useNames } from '../../../react/index.js';
import { useTick } from '../clock.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useStable } from '../stable.js';
import { useKeys } from './key_store.js';
import { KeyBanner, KeyText } from './pieces.jsx';

/** @typedef {import('../../../index.js').Chat} Chat */

const NAMES_MAX = 3; // in the notice about members without keys

/** Returns the identities of the chat's other members, as far as they have loaded. @param {Chat} chat */
function useIdentities({ id, kind, peer }) {
  const client = useClient();
  const { live } = useConnection();
  const { store, status, identities } = useKeys();
  const { members, hasMore, loading, error, loadMore } = useMembers(kind === 'group' ? id : undefined);
  const needsMore = hasMore && !loading && !error;
  useEffect(() => {
    if (needsMore) loadMore();
  }, [needsMore, loadMore]);
  const all = kind === 'group' ? members.map(({ user }) => user) : [peer];
  const users = useStable(all.filter((user) => user !== client.user));
  const canAsk = live && status.state === 'ready';
  const tick = useTick();

  // biome-ignore lint/correctness/useExhaustiveDependencies: no event reports a member's first keys, so each tick asks
  useEffect(() => {
    if (!canAsk) return;
    let isCurrent = true;
    const known = store.snapshot().identities;
    const keyless = users.filter((user) => known.get(user)?.identity === '').slice(0, NAMES_MAX);
    // One request runs at a time, so that messages are not held up.
    async function load() {
      for (const user of [...users.filter((user) => !known.has(user)), ...keyless]) {
        const identity = await client.encryption.identity(user, id).catch(() => undefined);
        if (!isCurrent) return;
        if (identity) store.setIdentity(identity);
      }
    }
    load();
    return () => {
      isCurrent = false;
    };
  }, [client, store, id, users, canAsk, tick]);

  return users.flatMap((user) => identities.get(user) ?? []);
}

/** Returns a function that shows a user's identity next to the user's own. @param {string} chat */
function useCompare(chat) {
  const t = useTexts();
  const { encryption, user: me } = useClient();
  const names = useNames();
  const overlay = useOverlay();
  const { store } = useKeys();
  return async (/** @type {string} */ user) => {
    const name = names.labelOf(user);
    const [theirs, own] = await Promise.all([encryption.identity(user, chat), encryption.identity(me)]);
    if (!theirs.identity) return overlay.notify(t.noIdentity(name));
    store.setIdentity({ ...theirs, isNew: false });
    const content = (
      <>
        <KeyText owner={theirs.verified ? t.verifiedName(name) : name} value={theirs.identity} />
        <KeyText owner={t.You} value={own.identity} />
      </>
    );
    const question = { title: t.compareTitle, text: t.compareHelp(name), content, action: t.theyMatch };
    if (!(await overlay.confirm(question))) return;
    await encryption.verify(user, theirs.identity);
    store.setIdentity(await encryption.identity(user, chat));
  };
}

/**
 * A phone has room for one changed identity at a time. One that blocks sending comes first.
 * @param {{chat: Chat}} props
 */
export function IdentityNotices({ chat }) {
  const t = useTexts();
  const names = useNames();
  const identities = useIdentities(chat);
  const compare = useCompare(chat.id);
  const changed = identities.find((one) => one.changed) ?? identities.find((one) => one.isNew);
  // A direct message waits for its recipient's keys, and says so itself.
  const keyless = chat.kind === 'group' ? identities.filter(({ identity }) => !identity).slice(0, NAMES_MAX) : [];
  return (
    <>
      {changed && (
        <KeyBanner
          text={t.identityChanged(names.labelOf(changed.user))}
          action={t.compare}
          run={() => compare(changed.user)}
        />
      )}
      {keyless.length > 0 && <KeyBanner text={t.withoutKeys(keyless.map(({ user }) => names.labelOf(user)))} />}
    </>
  );
}
