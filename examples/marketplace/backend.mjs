// The marketplace's backend. It issues tokens, creates one chat per order, moderates messages and runs an assistant.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Backend, signToken, verifyWebhook } from '@parley/client/server';
import { findPhoneNumbersInText } from 'libphonenumber-js';

// A real marketplace keeps these in its database.
const USERS = new Map([
  ['ann', { name: 'Ann', metadata: { role: 'buyer' } }],
  ['bob', { name: 'Bob the baker', metadata: { role: 'seller' } }],
]);
const PRODUCTS = [
  { title: 'Sourdough loaf', priceCents: 650, seller: 'bob' },
  { title: 'Apple pie', priceCents: 1200, seller: 'bob' },
];
const orders = new Map(); // by chat ID

const WORD_MS = 80; // delay between two words of the assistant's reply
const failure = (status, message) => Object.assign(new Error(message), { status });

export async function startMarketplace({ port, chatUrl, key, tokenSecret, hookSecret, files }) {
  const parley = new Backend({ url: chatUrl, key });

  async function buy(buyer, { product }) {
    const { title, priceCents, seller } = PRODUCTS[product] ?? {};
    if (!seller || seller === buyer) throw failure(400, 'You cannot buy this product.');
    const chat = `order-${orders.size + 1}`;
    const order = { title, priceCents, buyer, seller, status: 'paid' };
    orders.set(chat, order);
    const locks = { chatMetadata: true, leaving: true };
    await parley.call('chat.create', { chat, name: title, members: [buyer, seller], metadata: order, locks });
    await parley.call('send', {
      chat,
      system: true,
      body: 'The order is paid.',
      metadata: { receipt: { priceCents } },
    });
    return { chat };
  }

  async function ship(user, { chat }) {
    const order = orders.get(chat);
    if (order?.seller !== user) throw failure(403, 'Only the seller can ship an order.');
    order.status = 'shipped';
    await parley.call('chat.update', { chat, metadata: order });
    await parley.call('send', { chat, system: true, body: 'The order has shipped.', clientMsgId: 'shipped' });
    return {};
  }

  // The dashboard gets the user's unread counts without opening a client connection, as an email digest would.
  async function dashboard(user) {
    const { unread = 0, chats = 0 } = await parley.call('unread', { as: user });
    return { unread, chats };
  }

  async function search(user, { query }) {
    const found = [];
    for await (const { chat, seq, body } of parley.list('search', { as: user, query })) {
      if (found.push({ chat, seq, body }) === 20) break;
    }
    return found;
  }

  // A real assistant yields the output of a language model here.
  async function* answer({ title, status }) {
    for (const word of `Your order of one ${title} is ${status}.`.split(/(?= )/)) {
      yield word;
      await sleep(WORD_MS);
    }
  }

  // A webhook can be delivered twice. clientMsgId is an idempotency key, which prevents a second reply.
  const assist = (chat, messageId) =>
    parley.stream({ chat, asName: 'Assistant', clientMsgId: `reply-${messageId}` }, answer(orders.get(chat)), {
      restart: true,
    });

  function webhook({ chat, before, events = [] }) {
    if (before) {
      const text = before.body ?? before.name ?? before.text ?? '';
      return findPhoneNumbersInText(text, 'US').length > 0 ? { refuse: 'Phone numbers are not allowed.' } : {};
    }
    for (const { messageId, body } of events) {
      if (body === '/status' && orders.has(chat)) assist(chat, messageId).catch(console.error);
    }
    return {};
  }

  const routes = new Map(
    Object.entries({
      session: (user) => ({ chatUrl, products: PRODUCTS, name: USERS.get(user).name }),
      token: (user) => signToken(tokenSecret, user, { name: USERS.get(user).name }),
      buy,
      ship,
      dashboard,
      search,
    }),
  );

  async function handle(request) {
    const { pathname, searchParams } = new URL(request.url, chatUrl);
    if (Object.hasOwn(files, pathname))
      return { type: pathname === '/' ? 'text/html' : 'text/javascript', body: files[pathname] };
    const body = Buffer.concat(await request.toArray());
    if (pathname === '/webhook')
      return { body: JSON.stringify(webhook(verifyWebhook(hookSecret, body, request.headers))) };
    const route = routes.get(pathname.replace('/api/', ''));
    if (!route) throw failure(404, 'There is no such page.');
    // This demo trusts the URL. A real backend takes the user from its own login session.
    const user = searchParams.get('user');
    if (!USERS.has(user)) throw failure(401, 'Open this page with ?user=ann or ?user=bob.');
    return { body: JSON.stringify(await route(user, JSON.parse(body))) };
  }

  for (const [user, profile] of USERS) await parley.call('user.set', { user, ...profile }); // retries until parley is up

  const server = createServer(async (request, response) => {
    try {
      const { type = 'application/json', body } = await handle(request);
      response.writeHead(200, { 'Content-Type': type }).end(body);
    } catch (error) {
      response.writeHead(error.status ?? (error.name === 'unauthorized' ? 401 : 500)).end(error.message);
    }
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
}
