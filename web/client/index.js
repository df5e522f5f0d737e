// Entry point of @parley/client for browsers and React Native. Node, Bun and Deno load node.js instead.
export { Accounts } from './accounts.js';
export { Client } from './browser.js';
export { ParleyError } from './errors.js';
export { marks } from './marks.js';
