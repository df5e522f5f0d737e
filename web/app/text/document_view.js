// What a page loads for messages of the Markdown content type: their parser and their styles.
import { addStyles } from '../elements/styles.js';

export { createDocumentParser } from '../../client/view/text/document.js';

addStyles(`
  .document { line-height: 1.5; }
  .document :is(p, ul, ol, hr, .table, .listing) { margin: .5em 0; }
  .document p { unicode-bidi: plaintext; }
  .document [role=heading] { margin: .9em 0 .3em; font-weight: 600; }
  .document [aria-level="2"] { font-size: 1.2em; }
  .body .document > :first-child { margin-top: .1em; }
  .body .document ol { padding-inline-start: 2em; }
  .body .document li { list-style-position: outside; padding: 0; text-indent: 0; }
  .body .document li:is([data-marker="☐"], [data-marker="☑"]) { list-style: none; }
  .document .task { display: inline; font: inherit; color: inherit; }
  .task input { width: 1em; height: 1em; margin: 0 .3em; padding: 0; vertical-align: -.12em; }
  .document ul .task input { margin-inline: -1.2em .2em; }
  .document hr { border: 0; border-top: var(--rule); }
  .document :is(.table, pre) { overflow: auto; overflow-wrap: normal; }
  .document table { min-width: 100%; border-collapse: collapse; font-size: .9em; }
  .document :is(th, td) { padding: .35em .6em; border-bottom: var(--rule); }
  .document th:not([align]) { text-align: start; }
  .body .document .listing pre { white-space: pre; }`);
