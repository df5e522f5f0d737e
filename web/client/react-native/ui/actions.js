// Applies the app's `actions` hook to the built-in items of a menu.
import { useCallback, useContext } from 'react';
import { ActionsContext } from './contexts.js';

/**
 * @typedef {import('./index.js').ActionContext} ActionContext
 * @typedef {import('./internal.js').MaybeAction} MaybeAction
 * @typedef {import('./internal.js').MenuAction} MenuAction
 */

/** @param {MaybeAction[]} actions @returns {MenuAction[]} */
export const withoutGaps = (actions) => actions.filter((action) => !!action);

/**
 * Returns a function that selects the items of a menu. It changes with the app's hook, which may be written inline, so
 * call this in a list and not in its rows.
 * @returns {(builtIn: MaybeAction[], context: ActionContext) => MenuAction[]}
 */
export function useSelectActions() {
  const select = useContext(ActionsContext);
  return useCallback(
    (builtIn, context) => {
      const actions = withoutGaps(builtIn);
      try {
        return select ? withoutGaps(select(actions, context)) : actions;
      } catch (error) {
        console.error('parley: the actions hook has failed', error);
        return []; // the built-in items may include some that the app wants to hide
      }
    },
    [select],
  );
}
