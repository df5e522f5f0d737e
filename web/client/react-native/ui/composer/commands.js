// What the user can do in the composer. Each command reads the stores and not a render's copy of them, so the second
// tap of a double tap finds nothing to send.
import { loadedMessages } from '../../../react/conversation.js';
import { allowsPlaintext } from '../../../view/policies.js';
import { isTooLong } from '../../../view/posting.js';
import { trimBlankLines } from '../../../view/text/parser.js';
import { conversionOf, dismissFailure, isWithheld, plaintextQuestion, whereOf } from '../encryption/conversion.js';
import { problemOf } from '../overlay/problem.js';
import { newExtras } from './compositions.js';
import { addFiles, filesOfRejected } from './files.js';
import { arrivalOfMembers } from './mentions.js';
import { sendEdit, sendMessage } from './sending.js';

/**
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../index.js').NewMessage} NewMessage
 * @typedef {import('../../../index.js').ParleyError} ParleyError
 * @typedef {import('../../../index.js').Pending} Pending
 * @typedef {import('./types.js').Revision} Revision
 * @typedef {import('./types.js').Words} Words
 * @typedef {object} Tools
 * @property {import('./store.js').Store<import('./types.js').Composition>} composition
 * @property {ReturnType<typeof import('./held_draft.js').useHeldDraft>[1]} draft
 * @property {import('../internal.js').Overlay} overlay
 * @property {import('../internal.js').AllTexts} t
 * @property {(position: number) => void} moveCursor
 * @property {(isTyping: boolean) => void} setTyping
 * @property {() => void} onSent
 * @typedef {Tools & import('./sending.js').Place} Context
 */

// The second tap of a double tap on "Save" must not send the draft that has just returned.
const DOUBLE_TAP_MS = 500;

/** @param {Tools['composition']} composition @param {Revision | undefined} revision */
function replaceRevision(composition, revision) {
  composition.state.revision?.releaseFiles?.();
  composition.set({ revision });
}

/** @param {Context} context @param {Revision} revision */
function begin({ composition, moveCursor, setTyping }, revision) {
  setTyping(false);
  replaceRevision(composition, revision);
  moveCursor(revision.text.length);
}

/** @param {Context} context @param {string} text */
export function setText({ composition, draft, setTyping }, text) {
  const { revision } = composition.state;
  if (revision) return composition.set({ revision: { ...revision, text } });
  draft.write({ text });
  setTyping(text !== '');
}

/** A reply in a thread answers its root anyway. @param {Context} context @param {Message} message */
export function reply({ composition, draft, thread, moveCursor }, { seq }) {
  replaceRevision(composition, undefined);
  draft.write({ replyTo: seq === thread ? 0 : seq });
  moveCursor(draft.read().text.length);
}

/** @param {Context} context @param {Message} message */
export const edit = (context, message) =>
  begin(context, { message, text: message.body ?? '', replyTo: 0, extras: newExtras() });

/** Moves a waiting text to the empty draft, so that it cannot leave during its correction. @param {Context} context @param {Pending} waiting */
async function takeBack({ viewer, composition, draft, thread, moveCursor, overlay, t }, { id, fields }) {
  if (!(await viewer.client.cancel(id).catch(() => false))) return overlay.notify(t.mayBeSent);
  /** @type {NewMessage} */
  const { body = '', replyTo = 0, threadOnly } = fields;
  replaceRevision(composition, undefined);
  if (thread) composition.state.extras.set({ alsoToChat: !threadOnly });
  draft.write({ text: body, replyTo: replyTo === thread ? 0 : replyTo });
  moveCursor(body.length);
}

/** @param {Context} context */
function hasDraft({ composition, draft }) {
  const { text, replyTo } = draft.read();
  return Boolean(text.trim() || replyTo || composition.state.extras.state.files.length);
}

/**
 * A revision is only in memory, so its message stays in the outbox, even if it can leave from there.
 * @param {Context} context
 * @param {Pending} rejected Or a waiting text.
 */
export async function rewrite(context, rejected) {
  const isWaiting = !rejected.error;
  if (isWaiting && !hasDraft(context)) return takeBack(context, rejected);
  const { viewer, thread, overlay, t } = context;
  /** @type {NewMessage} */
  const { body = '', replyTo = 0, threadOnly } = rejected.fields;
  const extras = newExtras(!threadOnly);
  let releaseFiles = () => {};
  /** @type {Promise<void>} */
  const released = new Promise((resolve) => {
    releaseFiles = resolve;
  });
  begin(context, { rejected, isWaiting, releaseFiles, text: body, replyTo: replyTo === thread ? 0 : replyTo, extras });
  const problems = await addFiles(extras, filesOfRejected(viewer.client, rejected, released), t);
  if (problems) overlay.notify(problems);
}

/** @param {Context} context */
export function endReply({ composition, draft }) {
  const { revision } = composition.state;
  if (revision) composition.set({ revision: { ...revision, replyTo: 0 } });
  else draft.write({ replyTo: 0 });
}

/** @param {Context} context */
export const endRevision = ({ composition }) => replaceRevision(composition, undefined);

/** @param {Context} context @param {Words} words */
async function sendDraft(context, words) {
  const { composition, draft, setTyping, onSent } = context;
  const { extras } = composition.state;
  const taken = extras.state;
  const queued = sendMessage(context, words, taken);
  draft.clear();
  extras.set({ files: [], alsoToChat: false });
  setTyping(false);
  onSent();
  try {
    await queued;
  } catch (error) {
    const since = draft.read();
    draft.write({ text: [words.text, since.text].filter(Boolean).join('\n'), replyTo: since.replyTo || words.replyTo });
    extras.set({ files: [...taken.files, ...extras.state.files], alsoToChat: taken.alsoToChat });
    throw error;
  }
}

/** @param {Context} context @param {Revision} revision @param {Pending} rejected */
async function sendCorrection(context, revision, rejected) {
  const { composition, viewer, onSent } = context;
  onSent();
  try {
    await sendMessage(context, revision, revision.extras.state, rejected);
  } catch (error) {
    if (composition.state.revision) revision.releaseFiles?.();
    else composition.set({ revision });
    throw error;
  }
  revision.releaseFiles?.();
  await viewer.client.cancel(rejected.id);
}

/** @param {Context} context @param {Revision} revision @param {Message} message */
async function saveEdit(context, revision, message) {
  const { composition, viewer, overlay, t } = context;
  if (revision.text === (message.body ?? '')) return;
  try {
    await sendEdit(context, message, revision.text);
  } catch (error) {
    const { name, id } = /** @type {ParleyError} */ (error);
    if (name === 'cancelled' || name === 'closed') return; // the outbox sends it after the next start
    if (isWithheld({ name }) && id) return; // the list keeps it, and asks the user
    overlay.notify(`${t.notEdited}: ${problemOf(error)}`);
    if (composition.state.revision) return; // the outbox keeps the rejected text
    composition.set({ revision });
    if (id) await viewer.client.cancel(id);
  }
}

/** Replaces a waiting text, or edits it if it has left meanwhile. @param {Context} context @param {Revision} revision @param {Pending} waiting */
async function correctWaiting(context, revision, waiting) {
  const { viewer, chat, composition, overlay, t } = context;
  const { client, me } = viewer;
  const settled = { ...revision, isWaiting: false };
  if (await client.cancel(waiting.id).catch(() => false)) return sendCorrection(context, settled, waiting);
  const message = loadedMessages(client, chat.id).find((one) => one.sender === me && one.clientMsgId === waiting.id);
  const canEdit = message && revision.extras.state.files.length === 0;
  if (canEdit) return saveEdit(context, { ...settled, rejected: undefined, message }, message);
  composition.set({ revision: settled });
  overlay.notify(t.mayBeSent);
}

/** Returns true if the user may wrongly expect this content to be encrypted. @param {Context} context */
function mustAsk({ viewer, chat, composition }) {
  if (!allowsPlaintext(viewer.client)) return false; // the client rejects it
  const conversion = conversionOf(viewer.client, whereOf(chat));
  return conversion === 'failed' || (conversion === 'none' && composition.state.expectsEncryption);
}

/** @param {Context} context */
async function agreesToPlaintext({ viewer, chat, composition, overlay, t }) {
  if (!(await overlay.confirm(plaintextQuestion(t)))) return false;
  composition.set({ expectsEncryption: false });
  await dismissFailure(viewer.client, whereOf(chat));
  return true;
}

/** Sends the draft or the revision. It rejects with an error for the user. @param {Context} context */
export async function submit(context) {
  const readText = () => (context.composition.state.revision ?? context.draft.read()).text;
  const text = readText();
  const arrival = arrivalOfMembers(context, text);
  if (arrival) await arrival; // the text stays in the draft, so a kill cannot lose it
  if (mustAsk(context) && !(await agreesToPlaintext(context))) return;
  if (readText() === text) await submitNow(context);
}

/** @param {Context} context */
async function submitNow(context) {
  const { composition, draft, t } = context;
  const { revision, revisedMs = -Infinity } = composition.state;
  const { text: typed, replyTo } = revision ?? draft.read();
  const { files, preparing } = (revision ?? composition.state).extras.state;
  const text = typed.trim() && trimBlankLines(typed);
  if (preparing > 0) return;
  if (isTooLong(text)) throw new Error(t.problems.text_too_long);
  if (!text && files.length === 0 && !hasStoredFiles(revision)) {
    if (revision?.message) throw new Error(t.emptyEdit);
    return;
  }
  if (!revision) {
    if (performance.now() - revisedMs >= DOUBLE_TAP_MS) await sendDraft(context, { text, replyTo });
    return;
  }
  composition.set({ revision: undefined, revisedMs: performance.now() });
  const correct = revision.isWaiting ? correctWaiting : sendCorrection;
  if (revision.message) await saveEdit(context, { ...revision, text }, revision.message);
  else if (revision.rejected) await correct(context, { ...revision, text }, revision.rejected);
}

/**
 * Sends a poll, and leaves the draft as it is. Returns false if the user has declined to send it unencrypted.
 * @param {Context} context
 * @param {{body: string, poll: NewMessage['poll']}} content
 */
export async function submitPoll(context, { body, poll }) {
  await arrivalOfMembers(context, body);
  if (mustAsk(context) && !(await agreesToPlaintext(context))) return false;
  await sendMessage(context, { text: body, replyTo: 0, poll }, newExtras().state);
  context.composition.set({ poll: undefined });
  context.onSent();
  return true;
}

/** Returns true if the revised message has files that are not in the tray. @param {Revision} [revision] */
export function hasStoredFiles(revision) {
  /** @type {Pick<NewMessage, 'attachments'> | undefined} */
  const revised = revision?.message ?? revision?.rejected?.fields;
  return Boolean(revised?.attachments?.length);
}
