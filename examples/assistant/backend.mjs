// Serves the page and its API, and passes parley's webhooks to the bot.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { Backend, signToken, verifyWebhook } from '@parley/client/server';
import { answer } from './answer.mjs';
import { ARTICLES } from './articles.mjs';
import { BOT, Bot } from './bot.mjs';
import { openAiModel } from './openai.mjs';
import { scriptedModel } from './scripted.mjs';

const TITLE_MAX = 60;
const { ASSISTANT_SETTINGS, OPENAI_BASE_URL, OPENAI_API_KEY, OPENAI_MODEL } = process.env;
const { port, url, chatUrl, key, tokenSecret, hookSecret } = JSON.parse(ASSISTANT_SETTINGS);
process.on('disconnect', () => process.exit()); // start.mjs has ended
if (OPENAI_BASE_URL && !(/^https?:\/\//.test(OPENAI_BASE_URL) && OPENAI_MODEL)) {
  console.error('OPENAI_BASE_URL must start with http:// or https://, and OPENAI_MODEL must name a model');
  process.exit(1);
}

const model = OPENAI_BASE_URL ? openAiModel(OPENAI_BASE_URL, OPENAI_MODEL, OPENAI_API_KEY) : scriptedModel;
const about = OPENAI_BASE_URL ? `Model: ${OPENAI_MODEL}` : 'Scripted model. Set OPENAI_BASE_URL for a real one.';
const parley = new Backend({ url: chatUrl, key });
const bot = new Bot(parley, (messages, signal) => answer(model, url, messages, signal));

/** @param {string} user @param {{body: string, clientMsgId?: string}} question */
async function createChat(user, { body, clientMsgId }) {
  const characters = [...body.replace(/[\s\p{Cc}]+/gu, ' ').trim()];
  const { chat } = await parley.call('chat.create', {
    clientMsgId,
    moderated: true, // the name is the user's text
    name: characters.slice(0, TITLE_MAX).join('') + (characters.length > TITLE_MAX ? '…' : ''),
    members: [user],
    metadata: { user },
    locks: { chatMetadata: true, editing: true, deleting: true, leaving: true },
  });
  return chat;
}

/** @type {Record<string, (user: string, fields: any) => unknown>} */
const api = {
  '/api/session': () => ({ chatUrl, about, bot: BOT }),
  '/api/token': (user) => signToken(tokenSecret, user, { name: user }),
  '/api/chat': createChat,
  '/api/regenerate': (user, { chat, seq }) => bot.regenerate(chat, user, seq),
};

const read = (name) => readFileSync(new URL(`page/${name}`, import.meta.url), 'utf8');
const files = {
  '/': ['text/html', read('index.html').replace('@CHAT_URL@', chatUrl)],
  '/app.js': ['text/javascript', read('app.js')],
  '/style.css': ['text/css', read('style.css')],
};
for (const { path, title, text } of ARTICLES) files[path] = ['text/plain', `${title}\n\n${text}`];

/** Returns the response's type, body and status. @param {import('node:http').IncomingMessage} request */
async function handle(request) {
  const { pathname, searchParams } = new URL(request.url, url);
  if (files[pathname]) return files[pathname];
  const body = await buffer(request);
  if (pathname === '/webhook') {
    const hook = verifyWebhook(hookSecret, body, request.headers);
    if ('events' in hook && hook.events.some(({ sender }) => sender !== BOT)) bot.wake(hook.chat, hook.metadata.user);
    return ['text/plain', ''];
  }
  if (!api[pathname] || request.method !== 'POST') return ['text/plain', 'There is no such page.', 404];
  // This demo trusts the URL. A real backend takes the user from its own login session.
  const user = searchParams.get('user') ?? '';
  if (!/^\w{1,32}$/.test(user) || user === BOT)
    return ['text/plain', `The user must have 1 to 32 letters (A-Z) or digits, and cannot be "${BOT}".`, 401];
  return ['application/json', JSON.stringify((await api[pathname](user, JSON.parse(String(body)))) ?? null)];
}

await parley.call('user.set', { user: BOT, name: 'Assistant' }); // retries until parley is up
const server = createServer(async (request, response) => {
  // parley accepts only the origin in cluster.conf, which "localhost" is not.
  if (request.headers.host !== new URL(url).host) return response.writeHead(302, { Location: url + request.url }).end();
  const [type, body, status = 200] = await handle(request).catch(({ message }) => ['text/plain', message, 400]);
  response.writeHead(status, { 'Content-Type': `${type}; charset=utf-8` }).end(body);
});
await once(server.listen(port, '127.0.0.1'), 'listening');
await bot.resume();
console.log(`The assistant is running at ${url}/?user=ann\n  ${about}\n  To restart the bot: kill -9 ${process.pid}`);
