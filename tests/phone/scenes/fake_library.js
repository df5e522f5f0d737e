// A native module that answers the calls about keys in sdk/crypto/API.md, and encrypts nothing.
const KEY = 'Qm9vdHN0cmFwS2V5Rm9yVGhlUGhvbmVCZW5jaDEyMzQ';

/** `state` and `recovery` are the first status. A ready device has generated the recovery key. */
export function fakeLibrary({ state, recovery = true, identities = {} }) {
  const calls = [];
  const events = [];
  let key = state === 'ready' && recovery ? KEY : null;

  const emit = (event, detail) => events.push({ event, detail });
  const identityOf = (user) => ({ user, identity: `identityof${user}`, ...identities[user] });
  function enter(next) {
    state = next;
    emit('status', { state, recovery });
  }

  const handlers = {
    open: () => enter(state),
    loaded: () => ({ state }),
    decrypt: ({ entries }) => ({ entries }),
    recovery_key: () => ({ key }),
    identity: ({ user }) => identityOf(user),
    request_approval: () => ({ id: 'approval' }),
    unlock(args) {
      if (args.key !== 'right') throw { name: 'wrong_recovery_key', code: 0, message: 'wrong key' };
      enter('ready');
    },
    reset() {
      key = 'newrecoverykey';
      enter('ready');
      return { key };
    },
    verify({ user, identity }) {
      identities[user] = { identity, verified: true, changed: false };
    },
  };

  function answer({ id, call, args }) {
    calls.push({ call, ...args });
    try {
      return { id, result: handlers[call]?.(args) ?? {} };
    } catch (error) {
      return { id, error };
    }
  }

  async function step(_handle, input) {
    const outcome = answer(JSON.parse(input));
    return JSON.stringify([...events.splice(0), ...(outcome.id ? [outcome] : [])]);
  }

  /** `emit` queues an event for the next step. */
  return { module: { create: async () => 1, step, close: async () => {} }, calls, emit };
}
