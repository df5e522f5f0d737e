import { useClient } from '../../../react/index.js';
import { hiddenUsers, isFromBlocked } from '../../../view/blocked.js';
import { useTexts } from '../contexts.js';
import { useModeration } from '../moderation.js';
import { useStable } from '../stable.js';
import { useClientValue, withPolicies } from '../viewer.js';

/** Returns the IDs of the blocked users. */
export const useBlocked = () => useClientValue('me', ({ me }) => me.blocked);

/**
 * Like useClientValue(), for a value that depends on the blocked users and on the policy.
 * @template T
 * @param {(viewer: ReturnType<typeof withPolicies>) => T} read
 */
function useBlockValue(read) {
  useClientValue('connection', (client) => read(withPolicies(client)));
  return useClientValue('me', (client) => read(withPolicies(client)));
}

/** Returns the users whom a block hides in groups and channels. */
export const useHiddenUsers = () => useStable(useBlockValue(hiddenUsers));

/** @param {Parameters<typeof isFromBlocked>[1]} message */
export const useIsFromBlocked = (message) => useBlockValue((viewer) => isFromBlocked(viewer, message));

/**
 * Returns a function that builds the item which blocks or unblocks a user.
 * @returns {(user: string, name: string) => import('../internal.js').MenuAction}
 */
export function useBlockAction() {
  const t = useTexts();
  const client = useClient();
  const blocked = useBlocked();
  const { block } = useModeration();
  return (user, name) =>
    blocked.includes(user)
      ? { id: 'block', icon: 'block', label: t.unblock, run: () => client.block(user, false) }
      : { id: 'block', icon: 'block', label: t.blockName(name), isDanger: true, run: () => block(user, name) };
}
