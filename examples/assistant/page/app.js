// The assistant's page. The import map points to the edge's script, which also defines the elements.
import { Client } from '@parley/client';

/** @typedef {import('../answer.mjs').ReplyMetadata} ReplyMetadata */

const user = new URLSearchParams(location.search).get('user') ?? 'ann';
/** @type {import('@parley/client/ui').ParleyChat<ReplyMetadata>} */
const chat = document.querySelector('parley-chat');
const list = document.querySelector('parley-chat-list');
const byId = (id) => document.getElementById(id);
const create = (tag, properties) => Object.assign(document.createElement(tag), properties);

async function api(name, fields = {}) {
  const url = `/api/${name}?${new URLSearchParams({ user })}`;
  const signal = name === 'token' ? AbortSignal.timeout(10000) : undefined;
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(fields), signal }).catch(() => undefined);
  const problem = response?.ok ? '' : (await response?.text()) || 'The assistant is unreachable. Try again.';
  byId('problem').textContent = problem;
  if (problem) throw new Error(problem);
  return response.json();
}

/** Ignores further clicks while the action runs. @param {HTMLButtonElement} button @param {() => Promise<unknown>} action */
function onClick(button, action) {
  button.onclick = async () => {
    button.disabled = true;
    chat.focus();
    await action().catch(({ message }) => (byId('problem').textContent = message));
    button.disabled = false;
  };
}

/**
 * Renders the reasoning, the tool's status, the sources and the buttons below a reply.
 * @param {import('@parley/client').Message<ReplyMetadata>} message
 * @param {Element} [previous]
 */
function renderExtra(message, previous) {
  const { sender, seq, stream, metadata: { reasoning = '', search, sources = [], failed } = {} } = message;
  if (sender !== bot) return undefined; // users can set metadata too
  const node = previous ?? document.importNode(document.querySelector('template').content.firstElementChild, true);
  const isSearching = stream === 'open' && search?.done === false;
  node.setAttribute('data-seq', String(seq));
  node.classList.toggle('searching', isSearching);
  node.querySelector('.search').textContent = search
    ? `${isSearching ? 'Searching' : 'Searched'} for “${search.query}”`
    : '';
  renderReasoning(node.querySelector('details'), reasoning, Boolean(reasoning) && stream === 'open' && !message.body);
  node.querySelector('ol').replaceChildren(...sources.map(renderSource));
  node.querySelector('.failed').toggleAttribute('hidden', !failed);
  const [copy, regenerate] = node.querySelectorAll('button');
  const text = stream === 'open' ? '' : message.body; // a hook that reads `body` runs again for every piece
  copy.hidden = !text;
  copy.onclick = () => navigator.clipboard.writeText(text).then(() => (copy.textContent = 'Copied'));
  copy.onblur = () => (copy.textContent = 'Copy');
  regenerate.hidden = stream === 'open';
  onClick(regenerate, () => api('regenerate', { chat: chat.chat, seq }));
  return node;
}

/**
 * The reasoning is open until the answer starts, unless the reader toggles it.
 * @param {HTMLDetailsElement} details @param {string} text @param {boolean} isThinking
 */
function renderReasoning(details, text, isThinking) {
  const [summary, paragraph] = details.children;
  const title = isThinking ? 'Thinking…' : 'Reasoning';
  details.hidden = !text;
  if (summary.textContent !== title) [summary.textContent, details.open] = [title, isThinking];
  if (paragraph.textContent !== text) paragraph.textContent = text;
}

/** @param {import('../answer.mjs').Source} source @param {number} index */
function renderSource({ title, url }, index) {
  const item = create('li');
  item.append(create('a', { href: url, target: '_blank', textContent: `${index + 1}. ${title}` }));
  return item;
}

/** Only the last reply offers Regenerate. */
function markLastReply() {
  const replies = [...chat.querySelectorAll('.extra')];
  const seqOf = (node) => Number(node.dataset.seq);
  const last = Math.max(...replies.map(seqOf));
  for (const node of replies) node.classList.toggle('last', seqOf(node) === last);
}

/** The URL names the open chat, so that a reload and the Back button work. @param {string} id */
function show(id) {
  if (id !== location.hash.slice(1)) history.pushState(null, '', `#${id}`);
  chat.chat = list.chat = id;
  byId('toggle').ariaExpanded = 'false';
}

const { chatUrl, about, bot } = await api('session');
byId('about').textContent = about;
// `file: null` keeps nothing in the browser, because the demo's server starts empty every time.
const client = new Client({ url: chatUrl, user, token: () => api('token'), file: null });
chat.client = list.client = client;
chat.renderExtra = renderExtra;
chat.toggleAttribute('resend', true); // a repeated call has the same `clientMsgId`, and returns the same chat
chat.createChat = ({ body, clientMsgId }) => api('chat', { body, clientMsgId });
chat.actions = list.actions = (all) => all.filter(({ id }) => id === 'pin-chat');
new MutationObserver(markLastReply).observe(chat, { childList: true });

show(location.hash.slice(1));
addEventListener('hashchange', () => show(location.hash.slice(1)));
addEventListener('parley-open', ({ detail }) => show(detail.chat));
byId('toggle').onclick = () => (byId('toggle').ariaExpanded = String(byId('toggle').ariaExpanded === 'false'));
byId('new').onclick = () => {
  show('');
  chat.focus();
};
for (const button of chat.querySelector('.welcome').querySelectorAll('button'))
  onClick(button, async () => {
    const body = button.textContent;
    show(chat.chat || (await api('chat', { body })));
    await client.send({ chat: chat.chat, body });
  });
