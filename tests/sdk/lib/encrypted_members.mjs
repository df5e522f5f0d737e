// The members of encrypted chats in live tests: a phone SDK, or the JavaScript SDK in Node or in a browser.
// Each has send(chat, body, fileText), and texts(chat), which lists the readable bodies and the contents of their files.
import { existsSync } from 'node:fs';
import { encryption } from '../../../web/client/encryption/node.js';
import { Client } from '../../../web/client/node.js';
import { library } from './crypto.mjs';
import { DRIVERS } from './drivers.mjs';
import { LiveDriver } from './live_driver.mjs';

export const PHONE_SDKS = Object.keys(DRIVERS).filter((sdk) => sdk !== 'javascript');

const CHROMIUM = [process.env.CHROMIUM, '/usr/bin/chromium-headless-shell', '/usr/bin/chromium'].find(existsSync);
const PLAYWRIGHT = new URL('../../web/node_modules/playwright-core/index.mjs', import.meta.url);

/** `make check` installs the browser and builds the page, but the SDKs' own checks do not. */
export const hasBrowser = Boolean(CHROMIUM) && existsSync(PLAYWRIGHT) && existsSync('build/web/index.html');

/** Builds an SDK's driver with the native library. @param {string} sdk */
export async function encryptionDriver(sdk) {
  const { driver, encryptionDriver = driver } = await import(`./${sdk}.mjs`);
  return encryptionDriver();
}

export class Phone extends LiveDriver {
  /** Returns a phone that has loaded its keys. `file` is the storage of an earlier one. */
  static async start(t, command, site, user, file) {
    const phone = new Phone(command, site, user, file, library());
    t.after(() => phone.kill());
    phone.start();
    phone.state = (await phone.encryption('loaded')).state;
    await phone.shows({ live: true });
    return phone;
  }

  encryption(name, args) {
    return this.call('encryption', { name, ...args });
  }

  send(chat, body, text) {
    const files = text ? [{ name: `${body}.txt`, content_type: 'text/plain', text }] : [];
    return this.call('send', { chat, body, files });
  }

  async download(chat, seq, ref) {
    return Buffer.from((await this.call('download', { chat, seq, ref })).base64, 'base64');
  }

  async texts(chat) {
    const texts = [];
    for (const { seq, body, end_to_end, attachments = [] } of await this.history(chat)) {
      if (end_to_end && body) texts.push(body);
      for (const { ref } of attachments) texts.push(`${await this.download(chat, seq, ref)}`);
    }
    return texts;
  }
}

/** These functions also run in the page, so they use only their arguments. */
const ACTIONS = {
  connect: async (client) => {
    await client.connect();
    await client.live();
    await client.encryption.loaded();
  },
  send: async (client, chat, body, text) => {
    const attachments = text ? [await client.upload({ chat }, new Blob([text]), { name: `${body}.txt` })] : [];
    return client.send({ chat, body, attachments });
  },
  texts: async (client, chat) => {
    const texts = [];
    for (const { seq, body, encrypted, attachments = [] } of (await client.history(chat)).messages) {
      if (encrypted && body) texts.push(body);
      for (const { ref } of attachments) texts.push(await (await client.file(chat, seq, ref)).text());
    }
    return texts;
  },
};

/** @param {(action: Function, ...args: unknown[]) => Promise<any>} run Calls a function with the client. */
async function member(user, run) {
  const actions = Object.entries(ACTIONS).map(([name, action]) => [name, (...args) => run(action, ...args)]);
  const result = { user, run, ...Object.fromEntries(actions) };
  await result.connect();
  return result;
}

export function inNode(t, site, user) {
  const client = new Client({ url: site.url, user, token: () => site.token(user), encryption: encryption() });
  t.after(() => client.close());
  return member(user, (action, ...args) => action(client, ...args));
}

export async function inBrowser(t, site, user) {
  const browser = await (await import(PLAYWRIGHT)).chromium.launch({
    executablePath: CHROMIUM,
    args: ['--disable-gpu', '--disable-background-networking', '--disable-component-update'],
  });
  t.after(() => browser.close());
  const page = await browser.newPage();
  await page.goto(`${site.url}/healthz`); // a page of the edge's origin without the web app
  await page.evaluate(
    async ([url, user, token]) => {
      const [{ Client }, { encryption }] = await Promise.all([
        import('/client/index.js'),
        import('/client/encryption/index.js'),
      ]);
      globalThis.client = new Client({ url, user, token: () => token, encryption: encryption() });
    },
    [site.url, user, site.token(user)],
  );
  return member(user, (action, ...args) => page.evaluate(`(${action})(client, ...${JSON.stringify(args)})`));
}
