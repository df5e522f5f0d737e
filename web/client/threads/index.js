// Entry point of @parley/client/threads: the value of the Client's option `threads`.
import { Threads } from './threads.js';

/** @param {import('../internal.js').Context} context */
export async function threads(context) {
  const part = new Threads(context);
  await part.load();
  return part;
}
