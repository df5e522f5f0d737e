// The shop's web server: its pages, the routes of visitors and agents, and parley's webhook.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import { Backend, signToken, verifyWebhook } from '@parley/client/server';
import { AGENTS, Tickets, visitorName } from './tickets.mjs';

/** @typedef {import('node:http').IncomingMessage} Request */
/** @typedef {import('node:http').ServerResponse} Response */

const PUBLIC = new URL('public/', import.meta.url);
const TYPES = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript', '.svg': 'image/svg+xml' };
const STATUSES = { invalid: 400, unauthorized: 401, not_found: 404, conflict: 409 };
const COOKIE_S = 30 * 24 * 3600;

/** @param {number} status @param {string} message */
const failure = (status, message) => Object.assign(new Error(message), { status });

/** A user ID is no secret, so it is only a hash of the cookie that identifies the visitor. @param {string} secret */
const visitorOf = (secret) => `visitor-${createHash('sha256').update(secret).digest('hex').slice(0, 32)}`;

/** Sends the queue as server-sent events. @param {Tickets} tickets @param {Response} response */
function streamQueue(tickets, response) {
  const send = () => {
    const queue = [...tickets.queue.values()].filter(({ seq }) => seq > 0);
    response.write(`data: ${JSON.stringify({ queue, agents: Object.fromEntries(AGENTS) })}\n\n`);
  };
  response.writeHead(200, { 'Content-Type': 'text/event-stream' }).on('close', () => tickets.off('change', send));
  tickets.on('change', send);
  send();
}

class Shop {
  /** @param {ReturnType<typeof import('../lib/parley.mjs').startParley>} settings @param {Tickets} tickets */
  constructor(settings, tickets) {
    this.settings = settings;
    this.tickets = tickets;
  }

  /** @param {string} route @param {Request} request @param {Response} response */
  visitor(route, request, response) {
    const cookie = /(?:^|; )visitor=(\w{64})/.exec(request.headers.cookie ?? '')?.[1];
    const secret = cookie ?? randomBytes(32).toString('hex');
    const visitor = visitorOf(secret);
    if (route === 'POST /visitor/chat') return this.tickets.find(visitor);
    if (route === 'POST /visitor/start' && cookie) return this.tickets.create(visitor);
    if (route !== 'POST /visitor/token') throw failure(400, 'Request a token first, and accept its cookie.');
    response.setHeader('Set-Cookie', `visitor=${secret}; Max-Age=${COOKIE_S}; HttpOnly; SameSite=Strict`);
    return signToken(this.settings.tokenSecret, visitor, { name: visitorName(visitor) });
  }

  /** @param {string} route @param {Record<string, string>} query @param {Response} response */
  async agent(route, { agent, chat, to, seq, ref }, response) {
    const { tickets } = this;
    // This demo trusts the URL. A real desk takes the agent from its own login session.
    if (!AGENTS.has(agent)) throw failure(401, 'Open this page with ?agent=amy or ?agent=ben.');
    if (route === 'GET /agent/queue') return streamQueue(tickets, response);
    if (route === 'POST /agent/token') return signToken(this.settings.tokenSecret, agent);
    if (!tickets.queue.has(chat)) throw failure(404, 'There is no such conversation.');
    if (route === 'POST /agent/transcript') return tickets.transcript(chat);
    if (route === 'GET /agent/photo') {
      const url = new URL(await tickets.photoUrl(chat, Number(seq), ref), this.settings.chatUrl);
      return response.writeHead(302, { Location: url.href }).end();
    }
    if (route === 'POST /agent/claim') return tickets.claim(chat, agent);
    if (route === 'POST /agent/close') return tickets.close(chat, agent);
    if (route !== 'POST /agent/hand-over') throw failure(404, 'There is no such action.');
    if (!AGENTS.has(to) || to === agent) throw failure(400, 'Choose another agent.');
    return tickets.handOver(chat, agent, to);
  }

  /** Responds, or returns a value to send as JSON. @param {Request} request @param {Response} response */
  async handle(request, response) {
    const { url, chatUrl, hookSecret } = this.settings;
    const { pathname, searchParams } = new URL(request.url ?? '', url);
    const route = `${request.method} ${pathname}`;
    if (pathname.startsWith('/visitor/')) return this.visitor(route, request, response);
    if (pathname.startsWith('/agent/')) return this.agent(route, Object.fromEntries(searchParams), response);
    if (route === 'POST /webhook')
      return this.tickets.receive(verifyWebhook(hookSecret, Buffer.concat(await request.toArray()), request.headers));
    // parley accepts only the origin in cluster.conf, which "localhost" is not.
    if (request.headers.host !== new URL(url).host)
      return response.writeHead(302, { Location: url + request.url }).end();
    const file = pathname.slice(1) || 'shop.html';
    if (!readdirSync(PUBLIC).includes(file)) throw failure(404, 'There is no such page.');
    const text = readFileSync(new URL(file, PUBLIC), 'utf8').replaceAll('https://chat.example', chatUrl);
    return response.writeHead(200, { 'Content-Type': `${TYPES[extname(file)]}; charset=utf-8` }).end(text);
  }
}

/** @param {Shop['settings']} settings */
export async function startShop(settings) {
  const parley = new Backend({ url: settings.chatUrl, key: settings.key });
  for (const [user, name] of AGENTS) await parley.call('user.set', { user, name }); // retries until parley is up
  const shop = new Shop(settings, new Tickets(parley));
  const server = createServer(async (request, response) => {
    try {
      const result = await shop.handle(request, response);
      if (!response.headersSent)
        response.setHeader('Content-Type', 'application/json').end(JSON.stringify(result ?? {}));
    } catch (error) {
      const status = error.status ?? STATUSES[error.name] ?? 500;
      if (status === 500) console.error(error);
      response.writeHead(status, { 'Content-Type': 'text/plain' }).end(error.message);
    }
  });
  await once(server.listen(settings.port, '127.0.0.1'), 'listening');
}
