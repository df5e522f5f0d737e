// Entry point of @parley/client/encryption for Node. The libraries need the global `crypto`, which Node 18 lacks.
import { webcrypto } from 'node:crypto';

globalThis.crypto ??= /** @type {any} */ (webcrypto);

export * from './index.js';
