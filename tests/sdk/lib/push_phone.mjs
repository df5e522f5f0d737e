// A live driver whose network can fail, for the tests of push handlers and logout.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { promisify } from 'node:util';
import { LiveDriver } from './live_driver.mjs';

const PORTAL = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}';
const NO_ROUTE = 'HTTP/1.1 404 Not Found\r\nContent-Length: 16\r\nConnection: close\r\n\r\n{"type":"error"}';
export const newId = () => randomBytes(8).toString('hex');

/**
 * A new user's app, behind a network that is `up`, `down` or a captive `portal`. With `no_secrets`, it refuses removals
 * by secret. `otherPort` is a second address of the server, which is always up.
 */
export class Phone {
  user = newId();
  refusedSecrets = 0;
  #network = 'up';
  #sockets = new Set();

  static async start(t, command, server) {
    const phone = Object.assign(new Phone(), { command, server });
    const proxy = createServer((socket) => phone.#accept(socket));
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    phone.port = proxy.address().port;
    const other = createServer((socket) => phone.#forward(socket.on('error', () => {})));
    await once(other.listen(0, '127.0.0.1'), 'listening');
    phone.otherPort = other.address().port;
    t.after(async () => {
      await phone.app.kill();
      phone.setNetwork('down');
      proxy.close();
      other.close();
    });
    const startMs = Date.now();
    await phone.launch();
    await phone.app.shows({ live: true });
    phone.loginMs = Date.now() - startMs;
    return phone;
  }

  #accept(socket) {
    socket.on('error', () => {});
    if (this.#network === 'down') return socket.destroy();
    if (this.#network === 'portal') return socket.once('data', () => socket.end(PORTAL));
    if (this.#network === 'up') return this.#forward(socket);
    socket.once('data', (start) => {
      if (!start.includes('/push.remove ')) return this.#forward(socket, start);
      this.refusedSecrets++;
      socket.end(NO_ROUTE);
    });
  }

  #forward(socket, start) {
    const upstream = connect(this.server.port, '127.0.0.1').on('error', () => socket.destroy());
    if (start) upstream.write(start);
    socket.pipe(upstream).pipe(socket);
    this.#sockets.add(socket).add(upstream);
  }

  setNetwork(network) {
    this.#network = network;
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Kills the app, and starts it on the same storage. */
  async launch(token = this.server.token(this.user), port = this.port, env = {}) {
    await this.app?.kill();
    this.app = new LiveDriver(this.command, { port, token: () => token }, this.user, this.app?.file);
    this.app.env = env;
    this.app.start();
  }

  async request(type, fields, user = this.user) {
    const { frame } = await this.server.call(this.server.token(user), type, { client_msg_id: newId(), ...fields });
    assert.notEqual(frame.type, 'error', frame.message);
    return frame;
  }

  async register() {
    this.pushToken = newId();
    await this.app.call('register_push', { token: this.pushToken });
    [this.device] = await this.devices();
  }

  async devices() {
    return ((await this.request('pushes')).devices ?? []).map(({ device }) => device);
  }

  /** Starts the app without a network or a valid token, and logs out. */
  async logOutOffline() {
    this.setNetwork('down');
    await this.launch('expired');
    const { result } = await this.app.call('logout', {});
    await this.app.kill();
    return result;
  }

  finishLogout() {
    return this.#runOnce('finish_logout');
  }

  endPush() {
    return this.#runOnce('end_push');
  }

  async #runOnce(mode) {
    const [program, ...args] = this.command;
    const url = `ws://127.0.0.1:${this.port}/v1/ws`;
    const { stdout } = await promisify(execFile)(program, [...args, mode, url, this.user, this.app.file]);
    return stdout.trim();
  }
}
