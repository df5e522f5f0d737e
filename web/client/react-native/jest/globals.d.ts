// What Jest gives to each module, as far as index.js uses it.
declare const jest: {
  doMock(name: string, factory: () => unknown): void;
  requireActual(name: string): unknown;
};
interface NodeRequire {
  resolve(name: string): string;
}
