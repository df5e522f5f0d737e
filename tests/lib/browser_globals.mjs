// The browser globals that web/parley.js needs besides WebSocket. Node 18 lacks CustomEvent.
globalThis.addEventListener ??= () => {};
globalThis.CustomEvent ??= class extends Event {
  constructor(type, { detail }) {
    super(type);
    this.detail = detail;
  }
};
