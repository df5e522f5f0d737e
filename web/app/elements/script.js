// The entry point of /ui/index.js, the script that edges serve to other pages. It also exports its copy of the SDK.
import '../text/extras.js';

export { encryption } from '../../client/encryption/index.js';
export { Client } from '../../client/browser.js';
export { ParleyError } from '../../client/errors.js';
export { threads } from './clients.js';
export * from './index.js';
