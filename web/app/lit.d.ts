// Types for lit.js. It imports from ../lit/, which exists only in the built app, so the types come from the copy of
// lit-html in scripts/lint. Keep the version of that copy equal to the one in web/app/package.json.
export { html, nothing, render } from '../../scripts/lint/node_modules/lit-html/development/lit-html.js';
export { guard } from '../../scripts/lint/node_modules/lit-html/development/directives/guard.js';
export { live } from '../../scripts/lint/node_modules/lit-html/development/directives/live.js';
export { repeat } from '../../scripts/lint/node_modules/lit-html/development/directives/repeat.js';
