// A minimal W3C WebDriver client for Firefox and WebKit (Safari's engine). missing() lists the required programs that
// are not installed.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer, request as ask } from 'node:http';
import { connect } from 'node:net';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { freePort, LONG_MS, until } from '../lib/cluster.mjs';
import { defineDeep } from './deep.mjs';

const PLACES = [
  ...process.env.PATH.split(delimiter),
  join(homedir(), '.cache/parley/geckodriver/bin'),
  '/usr/lib/x86_64-linux-gnu/webkit2gtk-4.1',
  '/usr/lib/aarch64-linux-gnu/webkit2gtk-4.1',
];
const find = (program) => PLACES.map((place) => join(place, program)).find(existsSync);
const ELEMENT = 'element-6066-11e4-a52e-4f735466cecf'; // the key of an element reference, as defined by WebDriver
const ANSWER_MS = 60000;
const WEBKIT_START_MS = 20000; // WebKit sometimes crashes at startup, and its driver then never answers
const STARTS = 4;
const ENTER = '\ue007';

const ENGINES = {
  Firefox: {
    programs: ['geckodriver', 'firefox-esr'],
    start: (port) => [find('geckodriver'), ['--port', port, '--websocket-port', 0]],
    capabilities: (language) => ({
      'moz:firefoxOptions': {
        binary: find('firefox-esr'),
        args: ['-headless'],
        prefs: { 'intl.accept_languages': language },
      },
    }),
  },
  WebKit: {
    programs: ['WebKitWebDriver', 'MiniBrowser', 'Xvfb', 'localedef'],
    start: (port) => [find('WebKitWebDriver'), [`--port=${port}`]],
    capabilities: () => ({ 'webkitgtk:browserOptions': { binary: find('MiniBrowser'), args: ['--automation'] } }),
  },
};
export const missing = (engine) => ENGINES[engine].programs.filter((program) => !find(program)).join(', ');

/**
 * Starts the HTTP proxy that the browsers use. A request for the port `served` is forwarded to the local server,
 * whatever its host name. A request for any other port is rejected.
 */
async function openProxy(served) {
  const sockets = new Set(); // open WebSocket tunnels
  const isServed = (port) => Number(port) === served;
  const proxy = createServer((request, answer) => {
    const { port, pathname, search } = new URL(request.url);
    if (!isServed(port)) return void answer.writeHead(403).end();
    const way = ask(
      { host: '127.0.0.1', port: served, path: pathname + search, method: request.method, headers: request.headers },
      (got) => {
        answer.writeHead(got.statusCode, got.headers);
        got.pipe(answer);
      },
    );
    way.on('error', () => answer.destroy());
    request.pipe(way);
  });
  const tie = (port, socket, begin) => {
    if (!isServed(port)) return void socket.destroy();
    const way = connect(served, '127.0.0.1', () => {
      sockets.add(way);
      way.on('close', () => sockets.delete(way));
      begin(way);
      way.pipe(socket).pipe(way);
    });
    for (const [one, other] of [
      [way, socket],
      [socket, way],
    ])
      one.on('error', () => other.destroy()).on('close', () => other.destroy());
  };
  proxy.on('connect', ({ url }, socket, head) =>
    tie(url.split(':').at(-1), socket, (way) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      way.write(head);
    }),
  ); // Firefox tunnels WebSockets with CONNECT
  proxy.on('upgrade', ({ url, rawHeaders }, socket, head) => {
    // WebKit does not use CONNECT. It sends the WebSocket upgrade request directly to the proxy.
    const { port, pathname } = new URL(url);
    const lines = rawHeaders.map((word, i) => word + (i % 2 ? '\r\n' : ': ')).join('');
    tie(port, socket, (way) => {
      way.write(`GET ${pathname} HTTP/1.1\r\n${lines}\r\n`);
      way.write(head);
    });
  });
  await new Promise((done) => proxy.listen(0, '127.0.0.1', done));
  return Object.assign(proxy, { sockets });
}

/** Starts a virtual display, for browsers without a headless mode. */
async function openScreen() {
  const screen = spawn('Xvfb', ['-displayfd', '3', '-screen', '0', '1280x1000x24', '-nolisten', 'tcp'], {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  const [number] = await new Promise((done, fail) => {
    screen.stdio[3].once('data', (data) => done(String(data).split('\n')));
    screen.once('exit', () => fail(new Error('Xvfb exited')));
  });
  return { screen, display: `:${number}` };
}

export class Browser {
  #log = ''; // the standard error of the driver and the browser
  #lastError;

  /**
   * Starts a browser.
   * @param {number} served The port of the only server that it can reach.
   */
  static async open(engine, served, language = 'en') {
    for (let i = 1; ; i++) {
      const browser = new Browser();
      try {
        return await browser.#start(engine, served, language);
      } catch (error) {
        if (error.name !== 'TimeoutError' || i === STARTS) throw error;
        await browser.#end();
      }
    }
  }

  async #start(engine, served, language) {
    const { start, capabilities, programs } = ENGINES[engine];
    const port = await freePort(0);
    const { screen, display = '' } = programs.includes('Xvfb') ? await openScreen() : {};
    this.home = mkdtempSync(join(tmpdir(), 'parley-browser-'));
    const [program, args] = start(port);
    const locale = language.replace('-', '_');
    if (engine === 'WebKit' && locale !== 'en')
      // WebKit takes its language from the system locale
      execFileSync('localedef', ['-i', locale, '-f', 'UTF-8', join(this.home, locale)], { stdio: 'ignore' });
    const env = {
      ...process.env,
      HOME: this.home,
      XDG_CACHE_HOME: this.home,
      XDG_DATA_HOME: this.home,
      XDG_CONFIG_HOME: this.home,
      DISPLAY: display,
      MESA_SHADER_CACHE_DISABLE: 'true',
      ...(locale !== 'en' && { LOCPATH: this.home, LC_ALL: locale }),
    };
    const driver = spawn('setpriv', ['--pdeathsig', 'TERM', program, ...args.map(String)], {
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    driver.stderr.on('data', (data) => (this.#log += data)).unref();
    this.programs = [driver, ...(screen ? [screen] : [])];
    this.url = `http://127.0.0.1:${port}`;
    await until(`the ${engine} driver is ready`, () =>
      this.ask('GET', '/status').then(
        ({ ready }) => ready,
        () => false,
      ),
    );
    this.proxy = await openProxy(served);
    const way = `127.0.0.1:${this.proxy.address().port}`;
    const proxy = { proxyType: 'manual', httpProxy: way, sslProxy: way, noProxy: ['127.0.0.1'] };
    const { sessionId, capabilities: got } = await this.ask(
      'POST',
      '/session',
      { capabilities: { alwaysMatch: { ...capabilities(language), proxy } } },
      engine === 'WebKit' ? WEBKIT_START_MS : ANSWER_MS,
    );
    this.url += `/session/${sessionId}`;
    this.version = `${got.browserName} ${got.browserVersion}`;
    await this.ask('POST', '/timeouts', { script: 60000, implicit: 0 });
    return this;
  }

  async ask(method, path, body = {}, ms = ANSWER_MS) {
    const answer = await fetch(this.url + path, {
      method,
      signal: AbortSignal.timeout(ms),
      ...(method === 'POST' && { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) }),
    });
    const { value } = await answer.json();
    if (!answer.ok) throw Object.assign(new Error(`${path}: ${value.error}: ${value.message}`), { name: value.error });
    return value;
  }

  // Polls the page. A driver error counts as "not yet", because the page may be loading.
  #until(what, check) {
    const attempt = () => {
      this.#lastError = undefined;
      return check().catch((error) => void (this.#lastError = error));
    };
    return until(what, attempt, LONG_MS, () => this.#diagnostics());
  }
  // Tells a wrong page from a page that does not respond, and from a browser process that has crashed.
  #diagnostics() {
    const { pid } = this.programs[0];
    const browsers = String(spawnSync('pgrep', ['-P', pid]).stdout).match(/\d+/g) ?? [];
    const { stdout } = spawnSync('ps', ['-o', 'pid,stat,time,comm', '--ppid', [pid, ...browsers].join()]);
    return `last driver error: ${this.#lastError ?? 'none'}\n${stdout}${this.#log.slice(-2000)}`;
  }

  go(url) {
    return this.ask('POST', '/url', { url });
  }
  reload() {
    return this.ask('POST', '/refresh');
  }
  /** Runs a function in the page, and awaits its result. */
  evaluate(what, ...args) {
    return this.ask('POST', '/execute/sync', { script: `(${defineDeep})(); return (${what})(...arguments)`, args });
  }
  // Performs an action on an element, retrying until the element exists and is interactable.
  #act(selector, action, fields) {
    return this.#until(`${selector}: ${action}`, async () => {
      const element = await this.evaluate((one) => deep.one(one), selector);
      if (element) await this.ask('POST', `/element/${element[ELEMENT]}/${action}`, fields);
      return Boolean(element);
    });
  }
  click(selector) {
    return this.#act(selector, 'click');
  }
  /** Types text into an element; \n presses Enter. */
  type(selector, text) {
    return this.#act(selector, 'value', { text: text.replaceAll('\n', ENTER) });
  }
  /** Waits for a visible element that contains this text. */
  see(selector, text = '') {
    const isThere = (one, words) =>
      deep.all(one).some((element) => element.textContent.includes(words) && element.getClientRects().length > 0);
    return this.#until(`${selector} says "${text}"`, () => this.evaluate(isThere, selector, text));
  }
  texts(selector) {
    return this.evaluate((one) => deep.all(one).map(({ textContent }) => textContent), selector);
  }
  /**
   * Opens the URL in a new window. A real tab would not work, because WebKit's driver cannot click in a background tab.
   */
  async openTab(url) {
    const { handle } = await this.ask('POST', '/window/new', { type: 'window' });
    await this.turnTo(handle);
    await this.go(url);
    return handle;
  }
  tab() {
    return this.ask('GET', '/window');
  }
  turnTo(handle) {
    return this.ask('POST', '/window', { handle });
  }
  closeTab() {
    return this.ask('DELETE', '/window');
  }
  async picture() {
    // Wait for pending changes to be painted.
    await this.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done()))));
    return Buffer.from(await this.ask('GET', '/screenshot'), 'base64');
  }

  async close() {
    await this.ask('DELETE', '').catch(() => {});
    await this.#end();
  }
  async #end() {
    this.proxy.close();
    this.proxy.closeAllConnections();
    for (const program of this.programs) {
      const ended = new Promise((done) => program.once('exit', done));
      program.kill();
      await ended;
    }
    rmSync(this.home, { recursive: true, force: true, maxRetries: 20 }); // browser processes may still be exiting
  }
}
