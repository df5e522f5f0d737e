/**
 * A transport for bulk jobs in Node. See docs/clients/server-sdk.md.
 * @module @parley/client/server/http
 */
import type { Transport } from './index.js';

/**
 * Returns a `transport` for `Backend` that uses `node:http` and `node:https`, which need less CPU time than `fetch`.
 * Hooks on `fetch`, such as mocks and undici's global dispatcher, do not apply to it.
 *
 * It opens at most 100 connections to a server. Further calls wait, and that time counts towards `timeoutMs`. It needs
 * no closing: an idle connection ends after 4 seconds, and does not keep the process alive.
 */
export declare function httpTransport(): Transport;
