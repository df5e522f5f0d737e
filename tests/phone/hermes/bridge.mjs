// Synchronous access to the objects of another JavaScript engine. Node and Hermes each run one Bridge. The class reaches
// Hermes as source text, so it uses nothing else of this file.
//
// Primitives, bytes and errors are copied, and so are the arrays and objects that `isData` selects. Any other value
// arrives as a proxy, whose operations are requests. While a side waits for a response, it serves the other's requests.
export class Bridge {
  #pipe;
  #isData;
  #onTurn;
  /** The objects that the other side can refer to, by their index. */
  #exported = [globalThis];
  #exportIds = new Map([[globalThis, 0]]);
  /** The stand-ins for the other side's objects. */
  #imported = new Map();
  #importIds = new WeakMap();

  /**
   * @param {{readText(): string, readBytes(): ArrayBuffer, write(frame: string | ArrayBuffer): void}} pipe
   * @param {(value: object) => boolean} isData
   * @param {(isBridge: boolean) => void} onTurn Called whenever control passes to or from the bridge.
   */
  constructor(pipe, isData, onTurn) {
    this.#pipe = pipe;
    this.#isData = isData;
    this.#onTurn = onTurn;
    /** The other side's global object. */
    this.global = this.#import(0, false);
  }

  /** Executes requests until a response arrives, and returns that. */
  serve() {
    for (;;) {
      const [kind, ...values] = JSON.parse(this.#pipe.readText()).map((value) => this.#decode(value));
      this.#onTurn(false);
      if (kind === 'return') return values[0];
      if (kind === 'throw') throw values[0];
      let response;
      try {
        response = ['return', this.#execute(kind, ...values)];
      } catch (error) {
        response = ['throw', error];
      }
      this.#send(response, kind === 'apply' || Array.isArray(response[1]) ? [] : [response[1]]);
    }
  }

  /** After this, each operation on a proxy returns undefined. */
  close() {
    this.#pipe = undefined;
  }

  #execute(kind, target, ...args) {
    if (kind === 'apply') return Reflect.apply(target, args[0], args.slice(1));
    if (kind === 'construct') return Reflect.construct(target, args);
    if (kind === 'ownKeys') return JSON.stringify(Object.getOwnPropertyNames(target));
    return Reflect[kind](target, ...args);
  }

  #request(...message) {
    if (!this.#pipe) return undefined;
    const [kind, , self] = message;
    this.#send(message, kind === 'apply' ? [self] : []);
    return this.serve();
  }

  /** The values in `kept` are not copied: `this` of a call, or a property whose methods the reader may call. */
  #send(message, kept) {
    this.#onTurn(true);
    const buffers = [];
    const encoded = message.map((value) => this.#encode(value, buffers, kept));
    for (const frame of [JSON.stringify(encoded), ...buffers]) this.#pipe.write(frame);
  }

  /** Appends bytes to `buffers`. The enclosing objects are added to `kept`, which ends cycles. */
  #encode(value, buffers, kept) {
    if (value === undefined || typeof value === 'symbol') return ['undefined'];
    if (typeof value === 'number' && !Number.isFinite(value)) return ['number', String(value)];
    if (Object(value) !== value) return value;
    if (this.#importIds.has(value)) return ['yours', this.#importIds.get(value)];
    if (value instanceof Uint8Array || value instanceof ArrayBuffer) {
      buffers.push(new Uint8Array(value).buffer);
      return ['bytes', value instanceof Uint8Array];
    }
    if (value instanceof Error) {
      const { name, message, stack, code } = value;
      return ['error', { name, message, stack, code }];
    }
    if (kept.includes(value) || !this.#isData(value)) return this.#export(value);
    const path = [...kept, value];
    const encode = (item) => this.#encode(item, buffers, path);
    if (Array.isArray(value)) return ['array', value.map(encode)];
    return ['object', Object.entries(value).map(([key, item]) => [key, encode(item)])];
  }

  #decode(value) {
    if (!Array.isArray(value)) return value;
    const [type, content] = value;
    switch (type) {
      case 'undefined':
        return undefined;
      case 'number':
        return Number(content);
      case 'bytes':
        return content ? new Uint8Array(this.#pipe.readBytes()) : this.#pipe.readBytes();
      case 'error':
        return Object.assign(new Error(), content);
      case 'array':
        return content.map((item) => this.#decode(item));
      case 'object':
        return Object.fromEntries(content.map(([key, item]) => [key, this.#decode(item)]));
      case 'yours':
        return this.#exported[content];
      default:
        return this.#imported.get(content) ?? this.#import(content, type === 'function');
    }
  }

  #export(value) {
    if (!this.#exportIds.has(value)) this.#exportIds.set(value, this.#exported.push(value) - 1);
    return [typeof value === 'function' ? 'function' : 'reference', this.#exportIds.get(value)];
  }

  #register(standIn, id) {
    this.#imported.set(id, standIn);
    this.#importIds.set(standIn, id);
    return standIn;
  }

  #import(id, isFunction) {
    // It keeps symbols, the results of defineProperty(), and the methods that all functions or objects have. A bound
    // class is a constructor without a `prototype`.
    const local = isFunction ? class {}.bind() : {};
    const isLocal = (key) => typeof key === 'symbol' || (key in local && key !== 'name');
    const ownerOf = (receiver) => (this.#importIds.has(receiver) ? receiver : proxy);
    let prototype = isFunction ? Function.prototype : undefined;
    const proxy = new Proxy(local, {
      get: (_, key, receiver) =>
        isLocal(key) ? Reflect.get(local, key, receiver) : this.#request('get', ownerOf(receiver), key),
      set: (_, key, value, receiver) => {
        const isRemote = !isLocal(key) && (receiver === proxy || (this.#importIds.has(receiver) && key in proxy));
        return isRemote ? this.#request('set', receiver, key, value) : Reflect.set(local, key, value, receiver);
      },
      has: (_, key) => (isLocal(key) ? key in local : this.#request('has', proxy, key)),
      ownKeys: () => [...new Set([...JSON.parse(this.#request('ownKeys', proxy) ?? '[]'), ...Reflect.ownKeys(local)])],
      getOwnPropertyDescriptor: (_, key) => {
        if (isLocal(key)) return Reflect.getOwnPropertyDescriptor(local, key);
        const remote = this.#request('getOwnPropertyDescriptor', proxy, key);
        return remote && { value: proxy[key], enumerable: remote.enumerable, writable: true, configurable: true };
      },
      getPrototypeOf: () => {
        if (prototype === undefined) prototype = this.#request('getPrototypeOf', proxy) ?? null;
        return prototype;
      },
      apply: (_, self, args) => this.#request('apply', proxy, self, ...args),
      construct: (_, args, Class) => {
        const instance = this.#request('construct', proxy, ...args) ?? {};
        if (Class === proxy) return instance;
        return this.#register(Object.create(Class.prototype), this.#importIds.get(instance)); // a local subclass
      },
    });
    return this.#register(proxy, id);
  }
}
