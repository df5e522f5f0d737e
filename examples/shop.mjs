// An example backend for a shop in which buyers and sellers chat. It needs Node and no packages.
// usage: node examples/shop.mjs URL DIR PORT
//   URL   the parley server, for example http://127.0.0.1:8090
//   DIR   the directory with token.key, shop.key (an API key) and hook.key (the webhook secret)
//   PORT  the port on which this program receives webhooks
import { createHmac, timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, dir, port] = process.argv.slice(2);
const secret = (name) => readFileSync(`${dir}/${name}`, 'utf8').trim();
const hmac = (key, text) => createHmac('sha256', key).update(text).digest();

// ---- Requests to parley ----

// Creates the JWT that the shop gives to the client of a logged-in user.
function makeToken(user) {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const iat = Date.now() / 1000;
  const signed = `${encode({ alg: 'HS256' })}.${encode({ sub: user, iat, exp: Math.floor(iat) + 3600 })}`;
  return `${signed}.${hmac(secret('token.key'), signed).toString('base64url')}`;
}

// Calls the HTTP API. Retries after a network error, 429 or 503; client_msg_id makes the retry idempotent.
async function api(type, fields, token = secret('shop.key')) {
  const request = { method: 'POST', headers: { authorization: `Bearer ${token}` }, body: JSON.stringify(fields) };
  for (;;) {
    const response = await fetch(`${url}/v1/${type}`, request).catch(() => null);
    const result = await response?.json();
    if (response?.ok) return result;
    if (response && ![429, 503].includes(response.status)) throw new Error(`${result.name}: ${result.message}`);
    await sleep(result?.after_ms ?? 1000);
  }
}

async function openOrder(id, buyer, seller) {
  for (const profile of [buyer, seller]) await api('user.set', profile);
  const members = [buyer.user, seller.user];
  const { chat } = await api('chat.create', { client_msg_id: `order-${id}`, name: `Order ${id}`, members });
  return chat;
}

async function erase(user) {
  await api('user.erase', { user });
  while (!(await api('user.erased', { user })).done) await sleep(500);
}

// ---- Webhooks from parley ----

function isSigned({ headers }, body) {
  const time = headers['webhook-timestamp'];
  const key = Buffer.from(secret('hook.key'), 'base64');
  const expected = hmac(key, `${headers['webhook-id']}.${time}.${body}`);
  const isValid = (signature) => {
    const given = Buffer.from(signature.slice(3), 'base64');
    return given.length === expected.length && timingSafeEqual(given, expected);
  };
  const signatures = (headers['webhook-signature'] ?? '').split(' '); // one "v1,BASE64" per secret
  return Math.abs(Date.now() / 1000 - time) < 300 && signatures.some(isValid);
}

// The last processed seq of each chat, used to skip duplicate events. Tenants can share a chat ID, and a restore reuses
// seq values in a new era, so the key has all three.
// A real backend stores it in its database, together with the effects of the event.
const last = new Map();
let mailed;
const mail = new Promise((done) => (mailed = done));

function handleEvents({ tenant, chat, era, name, members, events }) {
  const key = `${tenant} ${chat} ${era}`;
  const nameOf = (user) => members.find((member) => member.user === user)?.name ?? user;
  for (const event of events) {
    if (event.type === 'undelivered') {
      console.log(`mail to ${nameOf(event.user)}: new message in ${name}: ${event.quote?.body ?? '…'}`);
      if (event.user === 'bob') mailed();
    } else if (event.type === 'message' && event.seq > (last.get(key) ?? 0)) {
      last.set(key, event.seq);
      console.log(`${event.sender_name ?? nameOf(event.sender)}: ${event.body ?? event.kind}`);
    }
  }
}

// The moderation webhook: runs before a message is stored, and rejects phone numbers. This program has no
// dependencies, so its pattern is crude; docs/guides/moderation.md uses a library.
const moderate = ({ body = '' }) => (/\d{3}[ -]?\d{4}/.test(body) ? { refuse: 'Phone numbers are not allowed.' } : {});

const server = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray()).toString();
  if (!isSigned(request, body)) return response.writeHead(401).end();
  const call = JSON.parse(body);
  if (!call.before) handleEvents(call);
  response.end(JSON.stringify(call.before ? moderate(call.before) : {}));
});
await new Promise((done) => server.listen(port, '127.0.0.1', done));

// ---- Demo: the life cycle of one order ----

const chat = await openOrder(17, { user: 'ann', name: 'Ann' }, { user: 'bob', name: 'Bob the baker' });
// History to import from the shop's previous chat system.
const old = [
  ['ann', 'Is the bread still warm?'],
  ['bob', 'It is.'],
];
const messages = old.map(([as, body], i) => ({ as, client_msg_id: `old-${i}`, body, ts_ms: 1546300800000 + i }));
await api('chat.import', { chat, messages });
await api('send', { chat, client_msg_id: 'ann-1', body: 'Call 0171 555123' }, makeToken('ann')).catch((error) =>
  console.log(error.message),
);
await api('send', { chat, client_msg_id: 'paid-17', body: 'Order 17 is paid.', as_name: 'The shop' });
await mail; // both users are offline, so the `undelivered` webhook fires
await erase('ann');
server.close();
server.closeAllConnections();
