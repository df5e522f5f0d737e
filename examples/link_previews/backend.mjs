// A backend that adds a preview to each message with a link. See docs/guides/link-previews.md.
// usage: node backend.mjs URL DIR PORT [ADDRESS...]
//   URL      the parley server, for example http://127.0.0.1:8090
//   DIR      the directory with previews.key (an API key) and hook.key (the webhook secret)
//   PORT     the port on which this program receives webhooks
//   ADDRESS  a private IP address whose pages may be previewed
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { Backend, verifyWebhook } from '../../web/client/server/index.js'; // in your app: '@parley/client/server'
import { fetchPreview, firstLink } from './preview.mjs';

const RUNNING_MAX = 50; // beyond this, messages get no preview

const [url, dir, port, ...allowed] = process.argv.slice(2);
const secret = (name) => readFileSync(`${dir}/${name}`, 'utf8').trim();
const backend = new Backend({ url, key: secret('previews.key') });
const hookSecret = secret('hook.key');
let running = 0;

const isPlainText = ({ kind, contentType, imported, deleted }) =>
  ['text', 'edited'].includes(kind) && contentType !== 'application/vnd.parley.encrypted' && !imported && !deleted;

// The message can change while the page loads. A patch leaves its other keys alone. If the link has changed meanwhile,
// the event for this edit has the current text, and so corrects the preview.
async function updatePreview(tenant, chat, event) {
  const old = event.metadata?.link_preview;
  const link = firstLink(event.body ?? '');
  if (link === old?.url) return; // also skips the event for this program's own edit
  const preview = link && (await fetchPreview(link, allowed).catch((error) => console.error(error.message)));
  if (!preview && !old) return;
  const edit = {
    chat,
    seq: event.refSeq ?? event.seq,
    messageId: event.refSeq ? undefined : event.messageId, // the event of an edit has only the edit's own ID
    metadataOnly: true,
    metadataPatch: { link_preview: preview ?? null },
  };
  const author = { as: event.sender, appUser: true }; // the sender may be a bot
  // This fails unless the key covers the event's tenant. The key's own tenant may have another chat with this ID.
  const clientMsgId = `preview-${event.messageId}`;
  await backend.tenant(tenant).call('message.edit', { ...edit, ...author, clientMsgId });
}

function handleEvents({ tenant, chat, events }) {
  for (const event of events.filter(isPlainText)) {
    if (running >= RUNNING_MAX) return;
    running++;
    updatePreview(tenant, chat, event)
      .catch((error) => console.error(error.message))
      .finally(() => running--);
  }
}

createServer(async (request, response) => {
  try {
    handleEvents(verifyWebhook(hookSecret, Buffer.concat(await request.toArray()), request.headers));
    response.writeHead(204).end(); // at once, because a slow page must not delay the chat's later events
  } catch {
    response.writeHead(401).end();
  }
}).listen(port, '127.0.0.1', () => console.log(`listening on port ${port}`));
