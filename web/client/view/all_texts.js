// The whole English table. In the edge's script, en.js lacks the texts that only the web app uses, so
// scripts/web/page-elements.mjs replaces this module with a complete copy.
export { default } from './texts/en.js';
