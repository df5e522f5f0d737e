// The base of Expo's native modules and objects, which expo-modules-core implements in C++.
const all = new WeakMap();

function listenersOf(object, event) {
  if (!all.has(object)) all.set(object, {});
  return (all.get(object)[event] ??= new Set());
}

export class SharedObject {
  addListener(event, listener) {
    listenersOf(this, event).add(listener);
    return { remove: () => this.removeListener(event, listener) };
  }

  removeListener(event, listener) {
    listenersOf(this, event).delete(listener);
  }

  removeAllListeners(event) {
    listenersOf(this, event).clear();
  }

  listenerCount(event) {
    return listenersOf(this, event).size;
  }

  emit(event, ...args) {
    for (const listener of [...listenersOf(this, event)]) listener.apply(this, args);
  }

  release() {}
}
