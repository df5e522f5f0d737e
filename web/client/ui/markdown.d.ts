// Import this module to render formulas and colored code in the elements. It needs the packages temml and highlight.js.
export {};
