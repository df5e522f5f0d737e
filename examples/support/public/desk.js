// The agent's page. The queue comes from the shop's server, and the selected ticket is in the URL's fragment.
import { showTranscript } from './transcript.js';

/** @typedef {import('../tickets.mjs').Ticket} Ticket */
/** @typedef {import('@parley/client/ui').ParleyChat} ParleyChat */

const me = new URLSearchParams(location.search).get('agent') ?? '';
const byId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const [chat, notes] = /** @type {ParleyChat[]} */ ([byId('chat'), byId('notes')]);
const clock = new Intl.DateTimeFormat([], { timeStyle: 'short' });

/** @type {{queue: Ticket[], agents: Record<string, string>}} */
let desk = { queue: [], agents: {} };
/** @type {Partial<Ticket>} */
let requested = {};
const selected = () => location.hash.slice(1);
const routeOf = (/** @type {string} */ name, query = {}) =>
  `/agent/${name}?${new URLSearchParams({ agent: me, ...query })}`;
const showProblem = (text = '') => byId('problem').replaceChildren(text);

/** @param {string} name */
async function ask(name, query = {}) {
  const signal = name === 'token' ? AbortSignal.timeout(10000) : undefined;
  const response = await fetch(routeOf(name, query), { method: 'POST', signal });
  if (response.status === 409) throw new Error('Another agent has just changed this conversation.');
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** Returns a click listener that changes the selected ticket. @param {string} name */
function action(name, query = {}) {
  return (/** @type {MouseEvent} */ { detail: clicks }) => {
    if (clicks > 1) return; // a double click on Claim would hit Close, which takes its place
    showProblem();
    ask(name, { chat: selected(), ...query }).catch(({ message }) => showProblem(message));
  };
}

/** Rows are reused, so that an update does not interrupt a click or move the focus. @param {Ticket} ticket */
function row(ticket) {
  const template = /** @type {HTMLTemplateElement} */ (byId('row'));
  const item = byId(`row-${ticket.chat}`) ?? document.importNode(template.content.children[0], true);
  const [link] = item.children;
  const unread = ticket.agent === me && chat.client?.chat(ticket.chat)?.unread;
  item.id = `row-${ticket.chat}`;
  link.setAttribute('href', `#${ticket.chat}`);
  link.setAttribute('aria-current', String(ticket.chat === selected()));
  for (const [i, text] of [ticket.name, clock.format(ticket.tsMs), ticket.preview, unread].entries())
    link.children[i].textContent = String(text || '');
  return item;
}

function drawQueue() {
  const groupOf = (/** @type {Ticket} */ { status, agent }) =>
    status !== 'open' ? status : agent === me ? 'yours' : 'others';
  for (const list of document.querySelectorAll('nav ul')) {
    const rows = desk.queue.filter((ticket) => groupOf(ticket) === list.id).map(row);
    const isSame = rows.length === list.children.length && rows.every((item, i) => item === list.children[i]);
    if (!isSame) list.replaceChildren(...rows);
  }
}

function drawTicket() {
  const ticket = desk.queue.find((one) => one.chat === selected());
  // The queue can name a chat a moment before this client has it.
  const ifMember = (id = '') => (id && chat.client?.chat(id)?.role === 'member' ? id : '');
  chat.chat = ifMember(ticket?.chat);
  notes.chat = ifMember(ticket?.notes);
  byId('ticket').hidden = !ticket;
  if (!ticket) return;
  const { name = '', status = 'waiting', agent } = ticket;
  const who = agent === me ? 'you' : desk.agents[agent ?? ''];
  const states = { waiting: 'Waiting for an agent', open: `Assigned to ${who}`, closed: `Closed by ${who}` };
  byId('name').textContent = name;
  byId('state').textContent = states[status];
  byId('claim').hidden = status !== 'waiting';
  byId('actions').hidden = status !== 'open' || agent !== me;
  chat.hidden = !chat.chat;
  byId('summary').hidden = !chat.hidden;
  if (chat.hidden) loadTranscript(ticket);
}

/** Requests the transcript once for each version of a ticket. @param {Ticket} ticket */
async function loadTranscript({ chat, version }) {
  if (requested.chat === chat && requested.version === version) return;
  if (requested.chat !== chat) showTranscript({ lines: [] });
  const request = { chat, version };
  requested = request;
  try {
    const transcript = await ask('transcript', { chat });
    if (requested === request) showTranscript(transcript, (seq, ref) => routeOf('photo', { chat, seq, ref }));
  } catch ({ message }) {
    request.version = undefined; // the next update of the queue tries again
    showProblem(message);
  }
}

function draw() {
  drawQueue();
  drawTicket();
}

function drawAgents() {
  byId('me').textContent = desk.agents[me];
  for (const [to, name] of Object.entries(desk.agents)) {
    const button = { textContent: `Hand over to ${name}`, onclick: action('hand-over', { to }) };
    if (to !== me) byId('colleagues').append(Object.assign(document.createElement('button'), button));
  }
}

for (const element of [chat, notes]) {
  element.token = () => ask('token');
  element.actions = (all) => all.filter(({ id }) => ['react', 'reply', 'copy'].includes(id));
}
for (const name of ['claim', 'close']) byId(name).addEventListener('click', action(name));
addEventListener('hashchange', draw);
addEventListener('parley-error', ({ detail }) => showProblem(detail.error.message));
notes.addEventListener('parley-unread', ({ detail }) => byId('new-notes').replaceChildren(String(detail.count || '')));

// The first count arrives when the element's client has the list of chats.
await new Promise((resolve) => chat.addEventListener('parley-unread', resolve, { once: true }));
chat.client?.on('chats', draw);
const updates = new EventSource(routeOf('queue'));
updates.addEventListener('open', () => showProblem());
updates.addEventListener('error', () => showProblem('The queue is offline. Reconnecting…'));
updates.addEventListener('message', ({ data }) => {
  desk = JSON.parse(data);
  draw();
});
updates.addEventListener('message', drawAgents, { once: true });
