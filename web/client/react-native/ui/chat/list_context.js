import { createContext, useContext } from 'react';

/** Every row reads it, so it does not change when a message arrives. */
export const ListContext = createContext(/** @type {import('./types.js').ListContextValue | null} */ (null));

export function useList() {
  const list = useContext(ListContext);
  if (!list) throw new Error('the parts of a message must be used inside a MessageList');
  return list;
}
