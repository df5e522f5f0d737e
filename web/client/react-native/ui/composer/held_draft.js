// A draft follows the user's other devices, but must not change under the user's fingers. So the composer holds its own
// copy from the first touch, until the field loses the focus or the app leaves the screen.
import { useEffect, useMemo } from 'react';
import { AppState } from 'react-native';
import { useDraft } from '../../../react/index.js';
import { useLatest } from '../stable.js';
import { Store, useStore } from './store.js';

/** @typedef {import('./types.js').Words} Words */

/**
 * Returns the words to show, and functions that never change for one chat or thread.
 * @param {import('../../../index.js').Chat} chat
 * @param {number} [thread]
 */
export function useHeldDraft({ id, peer }, thread) {
  const draft = useDraft(peer && !thread ? { to: peer } : id, { thread });
  const { setText, setReplyTo, clear } = draft;
  // Each chat has its own copy, so that a late callback cannot write its words into another.
  // biome-ignore lint/correctness/useExhaustiveDependencies: `clear` identifies the chat or thread
  const copy = useMemo(() => new Store(/** @type {{held?: Words}} */ ({})), [clear]);
  const { held } = useStore(copy);
  const latest = useLatest(draft);

  const actions = useMemo(() => {
    /** @returns {Words} */
    function read() {
      const { text, replyTo } = latest.current.clear === clear ? latest.current : { text: '', replyTo: 0 };
      return copy.state.held ?? { text, replyTo };
    }
    return {
      read,
      /** @param {Partial<Words>} change */
      write(change) {
        const words = { ...read(), ...change };
        copy.set({ held: words });
        setText(words.text);
        if ('replyTo' in change || words.replyTo !== latest.current.replyTo) setReplyTo(words.replyTo);
      },
      clear() {
        copy.set({ held: { text: '', replyTo: 0 } });
        clear();
      },
      /** An empty field has no cursor to lose, so it still accepts a draft. */
      hold: () => copy.set({ held: read().text ? read() : undefined }),
      release: () => copy.set({ held: undefined }),
    };
  }, [copy, latest, setText, setReplyTo, clear]);

  useEffect(() => {
    const subscription = AppState.addEventListener('change', (state) => {
      if (state === 'background') actions.release();
    });
    return () => subscription.remove();
  }, [actions]);

  return /** @type {const} */ ([held ?? draft, actions]);
}
