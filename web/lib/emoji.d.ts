// Types for a module that the build generates.
declare const all: import('../client/view/text/emoji_search.js').Emoji[];
export default all;
