// Types for a module that the build generates.
declare const MarkdownIt: import('../client/view/text/markdown_it.js').Constructor;
export default MarkdownIt;
