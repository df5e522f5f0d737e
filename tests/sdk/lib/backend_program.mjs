// A small backend that works with this and the previous release. backends.mjs runs it and checks it.
import { pathToFileURL } from 'node:url';

const { Backend, signToken, verifyWebhook } = await import(pathToFileURL(process.argv[2]).href);
const { url, key, tokenKey, hookKey, body, headers } = JSON.parse(process.argv[3]);
const backend = new Backend({ url, key });

const { chat } = await backend.call('chat.create', { members: ['ann'], metadata: { kept: 1 } });
await backend.call('chat.import', { chat, messages: [{ as: 'former', clientMsgId: '1', tsMs: 1e12, body: 'old' }] });
await backend.call('chat.update', { chat, metadataPatch: { added: 2 } });
await backend.call('send', { chat, body: 'silent', silent: true });
await backend.stream({ chat }, ['one ', { metadataPatch: { step: 2 } }, 'two']);
const file = { contentType: 'text/plain', size: 3 };
const { url: link, ref } = await backend.call('upload', { chat, ...file });
await fetch(new URL(link, url), { method: 'PUT', body: 'cat', headers: { 'Content-Type': file.contentType } });
const { seq } = await backend.call('send', { chat, body: 'file', attachments: [{ ref, ...file }] });

const bodies = [];
for await (const one of backend.list('history', { chat, limit: 2 })) if (one.kind === 'text') bodies.push(one.body);
const download = await fetch(new URL((await backend.call('download', { chat, seq, ref })).url, url));
const result = {
  chat,
  bodies,
  file: await download.text(),
  token: signToken(tokenKey, 'ann'),
  event: verifyWebhook(hookKey, body, headers).events[0].body,
  error: await backend.call('send', { chat: 'missing', body: 'lost' }).catch(({ name }) => name),
};
console.log(JSON.stringify(result));
