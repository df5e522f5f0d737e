// The React context that holds the client. It is apart from index.js, because Metro warns of an import cycle.
'use client';
import { createContext, createElement, useContext } from 'react';

const Context = createContext(/** @type {import('../index.js').Client | null} */ (null));

/** @type {typeof import('./index.js').ParleyProvider} */
export const ParleyProvider = ({ client, children }) => createElement(Context.Provider, { value: client }, children);

export function useClient() {
  const client = useContext(Context);
  if (!client) throw new Error('parley hooks must be used inside <ParleyProvider client={…}>');
  return client;
}
