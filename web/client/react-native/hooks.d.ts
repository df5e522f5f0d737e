/**
 * The hooks of @parley/client/react, typed with the client of @parley/client/react-native. Both modules share one
 * provider. See docs/clients/react-native.md.
 * @module @parley/client/react-native/hooks
 */
import type { ReactElement, ReactNode } from 'react';
import type { Metadata } from '../index.js';
import type { Client } from './index.js';

export * from '../react/index.js';

/** Makes a client available to the hooks. The application connects and closes the client. */
export declare function ParleyProvider<M extends Metadata = Metadata>(props: {
  client: Client<M>;
  children?: ReactNode;
}): ReactElement;

/** Returns the provider's client, for methods such as `send`, `retry` and `fileDataUrl`. */
export declare function useClient<M extends Metadata = Metadata>(): Client<M>;
