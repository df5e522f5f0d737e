// The bundle's entry. It installs the Promise and AbortController that React Native uses, and exposes the guide's app.
globalThis.Promise = require('promise/setimmediate/es6-extensions');
require('promise/setimmediate/finally');
const { AbortController, AbortSignal } = require('abort-controller/dist/abort-controller');
Object.assign(globalThis, { AbortController, AbortSignal });

const { App, logIn } = require('./guide.js');

globalThis.app = {
  logIn,
  render: (client) => require('react-test-renderer').create(require('react').createElement(App, { client })),
  bytes: (values) => Uint8Array.from(values),
};
