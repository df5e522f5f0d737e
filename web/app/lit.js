// Re-exports lit-html for all views. scripts/web/page.sh adds the library to the bundles.
export { html, nothing, render } from '../lit/lit-html.js';
export { guard } from '../lit/directives/guard.js';
export { live } from '../lit/directives/live.js';
export { repeat } from '../lit/directives/repeat.js';
