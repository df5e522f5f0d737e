// The two implementations of an encryption device. Tests use the JavaScript one. With DEVICES=native they use
// sdk/crypto, through the JavaScript side of the React Native module. With DEVICES=mixed, the installations alternate.
import { test } from 'node:test';
import { encryption as javascriptEncryption } from '../../../../web/client/encryption/node.js';
import { nativeEncryption } from '../../../../web/client/react-native/encryption.js';
import { KeyFile, STORE_KEY } from '../../../sdk/crypto/lib/key_file.mjs';
import { cryptoModule, LibraryProcess } from '../../../sdk/crypto/lib/process.mjs';

const { DEVICES = 'javascript' } = process.env;
/** A property of the SDK's rows: the key file with which their next start continues. */
export const SNAPSHOT = Symbol('snapshot');

/** @type {Map<string, NativeDevice | undefined>} By the `device` of `hello`. */
const installations = new Map();
/** The number of installations so far. */
let turn = 0;

/** Declares a test of something that only the JavaScript device has. */
export const javascriptTest = DEVICES === 'javascript' ? test : () => {};

class NativeDevice {
  file = new KeyFile();
  /** @type {LibraryProcess | undefined} */
  #process;
  #changes = [];

  /** @param {(file: KeyFile) => void} change */
  beforeNextStart(change) {
    this.#changes.push(change);
  }

  async snapshot() {
    const copy = () => Object.assign(new KeyFile().copyFrom(this.file), { owner: this });
    return this.#process.between(copy);
  }

  /** Stops the last run, as the system does before it starts an app again. */
  async stop() {
    await this.#process?.kill();
  }

  /** A Tab's rows can stop the device after any step, before the SDK sees the step's output. */
  async start(rows, options) {
    await this.stop();
    if (rows[SNAPSHOT]) this.file.copyFrom(rows[SNAPSHOT]);
    delete rows[SNAPSHOT];
    for (const change of this.#changes.splice(0)) change(this.file);
    const process = new LibraryProcess();
    this.#process = process;
    const instance = {
      async step(input) {
        if (rows.writesLeft <= 0) return '[]';
        const output = await process.step(input).catch(async (error) => {
          if ((await process.ended) !== 'SIGKILL') throw error;
          return '[]';
        });
        try {
          if (output !== '[]') rows.countWrite?.();
          return output;
        } catch {
          await process.kill();
          return '[]';
        }
      },
      close: () => process.between(() => process.close()),
    };
    const instances = [instance];
    const module = cryptoModule(() => instances.pop() ?? new LibraryProcess());
    return nativeEncryption({ ...options, module, path: this.file.path, storeKey: STORE_KEY });
  }
}

/** Like encryption() of the SDK. `rows` is the client's storage, of which `context.rows` is only a wrapper. */
export function encryption(options, rows = {}) {
  let provider = javascriptEncryption(options);
  if (DEVICES === 'javascript') return provider;
  return {
    required: provider.required,
    files: () => provider.files(),
    async attach(context, login) {
      const isNative = () => DEVICES === 'native' || turn++ % 2 === 0;
      if (!installations.has(login)) installations.set(login, isNative() ? new NativeDevice() : undefined);
      provider = (await installations.get(login)?.start(rows, options)) ?? javascriptEncryption(options);
      return provider.attach(context, login);
    },
  };
}

/** Returns nothing for a JavaScript device. The client must come from a Site. */
export const nativeDeviceOf = (client) => installations.get(client?.rows.values.get('k/device'));

export async function nativeDeviceWithId(id) {
  for (const device of [...installations.values()].reverse())
    if (device && (await device.snapshot()).list('device')[0]?.device === id) return device;
}

/** The device's own rows, in the SDK's storage or in the key file. Change them only while the client is closed. */
export function deviceRows(client) {
  const [{ rows }, native] = [client, nativeDeviceOf(client)];
  if (native) {
    return {
      list: async (folder) => (await native.snapshot()).list(folder),
      put: (all) => native.beforeNextStart((file) => file.put(all)),
      clear: (...names) => native.beforeNextStart((file) => file.clear(...names)),
    };
  }
  return {
    list: (folder) => rows.range(`e/${folder}/`, `e/${folder}0`),
    put: (all) => rows.write({ put: all.map(([name, value]) => [`e/${name}`, value]) }),
    clear: (...names) => rows.write({ clear: names.map((name) => [`e/${name}`, `e/${name}0`]) }),
  };
}
