// Default options for the client of an element that has a token. scripts/web/package-ui.mjs leaves them out of the npm
// package, which does not come from an edge and must not require the encryption libraries.
import { encryption } from '../../client/encryption/index.js';

/** @returns {Partial<import('../../client/index.js').Options>} */
export const clientDefaults = () => ({
  url: new URL(import.meta.url).origin,
  encryption: isSecureContext ? encryption({ lazy: true }) : undefined,
});
