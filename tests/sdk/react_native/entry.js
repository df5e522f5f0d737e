// The bundle's entry. It installs the Promise and AbortController that React Native uses, and exposes the guide's app.
globalThis.Promise = require('promise/setimmediate/es6-extensions');
require('promise/setimmediate/finally');
const { AbortController, AbortSignal } = require('abort-controller/dist/abort-controller');
Object.assign(globalThis, { AbortController, AbortSignal });

const { createElement } = require('react');
const { create } = require('react-test-renderer');
const { ParleyProvider, ...hooks } = require('@parley/client/react-native/hooks');
const { App, ChatList, ...guide } = require('./guide.js');

globalThis.app = {
  ...guide,
  ...require('./encryption.js'),
  render: (client) => create(createElement(App, { client })),
  renderList: (client) => create(createElement(ParleyProvider, { client }, createElement(ChatList))),
  /** Mounts a component that calls `use(hooks)`, and returns a list that receives the result of each render. */
  renderHook(client, use) {
    const results = [];
    const Probe = () => void results.push(use(hooks));
    create(createElement(ParleyProvider, { client }, createElement(Probe)));
    return results;
  },
  error: (fields) => new (require('@parley/client').ParleyError)(fields),
  bytes: (values) => Uint8Array.from(values),
};
