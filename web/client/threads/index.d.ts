/**
 * The public API of @parley/client/threads. See README.md for an overview.
 * @module @parley/client/threads
 */
import type { ThreadsProvider } from '../index.js';

/** Turns threads on: `new Client({ url, user, token, threads })`. */
export declare const threads: ThreadsProvider;
