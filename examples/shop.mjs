// The backend of a shop whose buyers and sellers talk: Node alone, no packages.
// usage: node examples/shop.mjs URL DIR PORT
//   URL: http://127.0.0.1:8090; DIR has token.key, shop.key (an API key) and hook.key; parley's hooks call PORT
import { createHmac, timingSafeEqual } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, dir, port] = process.argv.slice(2);
const secret = (name) => readFileSync(`${dir}/${name}`, 'utf8').trim();
const hmac = (key, text) => createHmac('sha256', key).update(text).digest();

// ---- what the shop asks of parley ----

// For the page or the app of a user who has logged in to the shop
function makeToken(user) {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const iat = Math.floor(Date.now() / 1000);
  const signed = `${encode({ alg: 'HS256' })}.${encode({ sub: user, iat, exp: iat + 3600 })}`;
  return `${signed}.${hmac(secret('token.key'), signed).toString('base64url')}`;
}

// Without an answer the same request goes out again: its client_msg_id makes that safe.
async function ask(type, fields, token = secret('shop.key')) {
  const request = { method: 'POST', headers: { authorization: `Bearer ${token}` }, body: JSON.stringify(fields) };
  for (;;) {
    const response = await fetch(`${url}/v1/${type}`, request).catch(() => null);
    const answer = await response?.json();
    if (response?.ok) return answer;
    if (response && ![429, 503].includes(response.status)) throw new Error(`${answer.name}: ${answer.message}`);
    await sleep(answer?.after_ms ?? 1000);
  }
}

async function openOrder(id, buyer, seller) {
  for (const person of [buyer, seller]) await ask('user.set', person);
  const members = [buyer.user, seller.user];
  const { chat } = await ask('chat.create', { client_msg_id: `order-${id}`, name: `Order ${id}`, members });
  return chat;
}

async function erase(user) {
  await ask('user.erase', { user });
  while (!(await ask('user.erased', { user })).done) await sleep(500);
}

// ---- what parley tells the shop ----

function isSigned({ headers }, body) {
  const time = headers['webhook-timestamp'];
  const key = Buffer.from(secret('hook.key'), 'base64');
  const good = hmac(key, `${headers['webhook-id']}.${time}.${body}`);
  const isGood = (given) => given.length === good.length && timingSafeEqual(given, good);
  const signatures = (headers['webhook-signature'] ?? '').split(' '); // v1,BASE64, one for each secret in force
  return Math.abs(Date.now() / 1000 - time) < 300 && signatures.some((s) => isGood(Buffer.from(s.slice(3), 'base64')));
}

const last = new Map(); // chat -> seq; a real shop keeps it in its database, with what it makes of the events
let mailed;
const mail = new Promise((done) => (mailed = done));

function take({ chat, name, members, events }) {
  const called = (user) => members.find((member) => member.user === user)?.name ?? user;
  for (const event of events) {
    if (event.type === 'undelivered') {
      console.log(`mail to ${called(event.user)}: there is news in ${name}: ${event.quote.body}`);
      if (event.user === 'bob') mailed();
    } else if (event.type === 'message' && event.seq > (last.get(chat) ?? 0)) {
      last.set(chat, event.seq);
      console.log(`${event.sender_name ?? called(event.sender)}: ${event.body ?? event.kind}`);
    }
  }
}

// Before a message is stored
const judge = ({ body }) => (/(\d\D?){8}/.test(body) ? { refuse: 'Please give no phone numbers.' } : {});

const server = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray()).toString();
  if (!isSigned(request, body)) return response.writeHead(401).end();
  const call = JSON.parse(body);
  if (!call.before) take(call);
  response.end(JSON.stringify(call.before ? judge(call.before) : {}));
});
await new Promise((done) => server.listen(port, '127.0.0.1', done));

// ---- a day in the shop ----

const chat = await openOrder(17, { user: 'ann', name: 'Ann' }, { user: 'bob', name: 'Bob the baker' });
const old = [
  ['ann', 'Is the bread still warm?'],
  ['bob', 'It is.'],
]; // from the chat that the shop had before
const messages = old.map(([as, body], i) => ({ as, client_msg_id: `old-${i}`, body, ts_ms: 1546300800000 + i }));
await ask('chat.import', { chat, messages });
await ask('send', { chat, client_msg_id: 'ann-1', body: 'Call 0171 555123' }, makeToken('ann')).catch((error) =>
  console.log(error.message),
);
await ask('send', { chat, client_msg_id: 'paid-17', body: 'Order 17 is paid.', as_name: 'The shop' });
await mail; // neither of them is connected
await erase('ann');
server.close();
server.closeAllConnections();
