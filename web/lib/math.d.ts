// Types for a module that the build generates.
declare const temml: { render(tex: string, parent: Element, options: object): void };
export default temml;
