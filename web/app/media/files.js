// Sending files: selection by picker, paste or drag and drop, and upload when the message is sent. Thumbnails are
// created in pictures.js, and received files are rendered by attachments.js.
import { isRefused } from '../elements/tenant.js';
import {
  countFirstMessages,
  FirstMessages,
  followOtherTabs,
  isLost,
  notePassable,
  noteProgress,
  resumeAddressed,
} from '../first_messages.js';
import { offerFocus } from '../focus.js';
import { afterHandoverDelay } from '../handover.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { sanitizeName } from '../../client/view/names.js';
import { voiceOf } from '../../client/view/media/metadata.js';
import { FILES_MAX, withRoomForThumbnail } from '../../client/view/media/posters.js';
import { prepareImage, privateCopy } from './pictures.js';
import { LocalPreviews } from './previews.js';
import { browserStorage, hasStorage, tryToStore } from '../storage.js';
import { showToast } from '../text.js';
import { t } from '../../client/view/texts.js';
import { formatSize } from '../../client/view/format.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Attachment} Attachment */
/** @typedef {import('../../client/index.js').Pending} Pending */
/**
 * A selected file.
 * - `address`: the data URL of its preview.
 * - `stored`: set if the file is already uploaded. Holds the file's attachment, then the thumbnail's, if any.
 * - `copy`: the photo or video without location metadata, or null if the location cannot be removed. The copy is sent instead
 *   of `file` unless `isOriginal` is set.
 * - `voice`: set if the file is a recording from the microphone.
 * @typedef {{file: File | null, name: string, size: number, type: string, picture:
 *   Partial<import('./pictures.js').Picture> | null, address: string, stored?: Attachment[], copy?: Blob | null,
 *   isOriginal?: boolean, voice?: import('../../client/view/media/metadata.js').Voice}} Chosen
 */
/** @typedef {import('../first_messages.js').FirstMessage} Kept */
/**
 * A message whose files are uploading, or have failed to.
 * - `message`: what the browser stores, so that the next page can continue.
 * - `end`: set once it is stored. Deletes the stored message, or leaves it to another page.
 * @typedef {{item: Pending, message: Kept, files: Chosen[], sent: number, size: number, control: AbortController,
 *   end?: (isKept?: boolean) => void}} Upload
 */

const ORDERED_BYTES = 10000000; // later messages wait for an upload up to this size, and overtake a larger one

class State {
  /** @type {Map<string, Chosen[]>} Selected files by chat ID, or by the key of a thread's composer. */
  chosen = new Map();
  /** @type {Upload[]} */
  uploads = [];
  limits = { fileBytes: 0, fileTypes: '' };
  /** @type {Promise<void> | null} */
  reading = null;
  isTakingOver = false;
  listed = ''; // what the page's chat lists show of this model's messages
}

/** The stored uploads. Their name is no placeholder's ID, because those contain a space. */
const keptUploads = (/** @type {Model} */ model) => new FirstMessages(model, 'uploads');

/** @param {{limits?: Partial<State['limits']>}} server */
const limitsOf = ({ limits: { fileBytes = 0, fileTypes = '' } = {} }) => ({ fileBytes, fileTypes });

/** Returns true if the server has file uploads enabled. */
export function uploadsEnabled(/** @type {Model} */ model) {
  const state = model.state(State);
  const { server } = model.client.connection;
  if (server) state.limits = limitsOf(server); // while offline, keep the last known limits
  return model.has('files') && state.limits.fileBytes > 0;
}

/** @param {Model} model @param {string} chat */
export const filesFor = (model, chat) => model.state(State).chosen.get(chat) ?? [];

/** Returns the key of a thread's composer in `chosen`. The main composer uses the chat ID as its key. */
export const threadKey = (/** @type {string} */ chat, /** @type {number} */ root) => `${chat}\n${root}`;
/** Returns the DOM ID of an element in the composer with this key. In a thread's composer, IDs start with "thread-". */
const idIn = (/** @type {string} */ key, /** @type {string} */ id) => (key.includes('\n') ? `thread-${id}` : id);
export const focusComposer = (/** @type {Model} */ model, /** @type {string} */ key) =>
  offerFocus(model, model.dom.byId(idIn(key, 'text')));

// ---- file selection ----

/** @param {Model} model @param {string} type */
const isAllowedType = (model, type) =>
  model
    .state(State)
    .limits.fileTypes.split(' ')
    .some((one) => one === '*' || one === type || (one.endsWith('*') && type.startsWith(one.slice(0, -1))));
const typeOf = (/** @type {{type: string}} */ { type }) =>
  type.split(';')[0].toLowerCase() || 'application/octet-stream';

/** Returns the server's size limit for files of this media type, or 0 if they cannot be sent. */
export const uploadLimit = (/** @type {Model} */ model, /** @type {string} */ type) =>
  uploadsEnabled(model) && isAllowedType(model, typeOf({ type })) ? model.state(State).limits.fileBytes : 0;

/**
 * Checks the file against the server's limits.
 * @param {Model} model
 * @param {File} file
 * @returns {string} An error message, or '' if the file can be sent.
 */
function validate(model, file) {
  const state = model.state(State);
  const kinds = state.limits.fileTypes
    .split(' ')
    .map((type) => /** @type {Record<string, string>} */ (t.fileKinds)[type] ?? type)
    .join(', ');
  if (!isAllowedType(model, typeOf(file))) return t.fileNotTaken(sanitizeName(file.name), kinds);
  if (file.size > state.limits.fileBytes)
    return t.fileTooBig(sanitizeName(file.name), formatSize(file.size), formatSize(state.limits.fileBytes));
  return file.size === 0 ? t.fileEmpty(sanitizeName(file.name)) : '';
}

const isPhoto = (/** @type {{type: string}} */ file) => /^image\/(?!svg)/.test(typeOf(file));
// True for videos and camera image formats. Checks the extension too, because some systems report no MIME type for
// them.
const isFromCamera = (/** @type {File} */ file) =>
  typeOf(file).startsWith('video/') || /\.(hei[cf]|avif|jpe?g|tiff?|dng|cr[23]|nef|arw|mov|mp4|3gp)$/i.test(file.name);

/**
 * Returns a copy of the file without location metadata. Returns null if the file may contain a location, but a copy
 * cannot be created or would exceed the server's size or type limits. Returns undefined if the file is neither a photo
 * nor a video.
 * @param {Model} model
 * @param {File} file
 */
async function usableCopy(model, file) {
  if (!isPhoto(file) && !isFromCamera(file)) return;
  const copy = await privateCopy(file);
  return copy && isAllowedType(model, typeOf(copy)) && copy.size <= model.state(State).limits.fileBytes ? copy : null;
}

/**
 * Returns the bytes to upload for a selected file, with their name, type and size.
 * @param {Chosen} one
 */
function outgoing({ file, name, size, type, copy, isOriginal }) {
  if (!copy || isOriginal) return { file, name, size, type };
  const renamed = typeOf(copy) === type ? name : `${name.replace(/\.\w+$/, '')}.${copy.type.split('/')[1]}`;
  return { file: copy, name: renamed, size: copy.size, type: typeOf(copy) };
}

/** Returns a promise while selected files are still being read, and null otherwise. */
export const readingFiles = (/** @type {Model} */ model) => model.state(State).reading;

/**
 * @param {Model} model
 * @param {string} chat
 * @param {Iterable<File>} files
 * @param {Chosen['voice']} [voice]
 */
export function addFiles(model, chat, files, voice) {
  const state = model.state(State);
  const all = [...files];
  const mine = (state.reading ?? Promise.resolve())
    .then(() => readFiles(model, chat, all, voice))
    .finally(() => {
      if (state.reading === mine) state.reading = null;
    });
  state.reading = mine;
  return mine;
}

/**
 * @param {Model} model
 * @param {string} chat
 * @param {File[]} all
 * @param {Chosen['voice']} voice
 */
async function readFiles(model, chat, all, voice) {
  const problems = all.map((file) => validate(model, file)).filter(Boolean);
  const room = FILES_MAX - filesFor(model, chat).length;
  const good = all.filter((file) => !validate(model, file));
  if (good.length > room) problems.push(t.filesMax(FILES_MAX));
  if (problems.length > 0) showToast(model, problems.join(' '));
  for (const file of good.slice(0, room)) {
    const picture = await prepareImage(file);
    const address = picture?.address ?? '';
    const copy = await usableCopy(model, file);
    const isOriginal = filesFor(model, chat).some((one) => one.isOriginal);
    model.state(State).chosen.set(chat, [
      ...filesFor(model, chat),
      {
        file,
        name: sanitizeName(file.name),
        size: file.size,
        type: typeOf(file),
        picture,
        address,
        copy,
        isOriginal,
        voice,
      },
    ]);
    model.changed();
  }
  focusComposer(model, chat);
}
/**
 * @param {Model} model
 * @param {string} chat
 * @param {Chosen} one
 */
function removeFile(model, chat, one) {
  model.state(State).chosen.set(
    chat,
    filesFor(model, chat).filter((other) => other !== one),
  );
  model.changed();
  focusComposer(model, chat);
}

/**
 * Renders the selected files above the composer.
 * @param {Model} model
 * @param {{chat: string}} chat
 */
export function chosenFiles(model, { chat }) {
  const files = filesFor(model, chat);
  if (files.length === 0) return nothing;
  const setOriginal = (/** @type {Event} */ e) => {
    for (const one of files) one.isOriginal = /** @type {HTMLInputElement} */ (e.target).checked;
    model.changed();
  };
  const choice = html`<label class="as-file"><input id=${idIn(chat, 'as-file')} type="checkbox"
    .checked=${live(files.some(({ isOriginal }) => isOriginal))} @change=${setOriginal}>${t.sendAsFile}</label>`;
  return html`<ul id=${idIn(chat, 'chosen')} class="chosen" aria-label=${t.filesToSend}>${files.map(
    (one) => html`<li>
    ${one.address ? html`<img src=${one.address} alt="">` : one.voice ? icon('mic') : icon('file')}
    <span class="name" dir="auto">${one.voice ? t.voiceMessage : one.name}</span> <span class="size">${formatSize(outgoing(one).size)}</span>
    ${one.copy === null ? html`<span class="warning">${t.keepsLocation}</span>` : nothing}
    <button class="quiet" type="button" aria-label=${t.leaveOut(one.name)} @click=${() => removeFile(model, chat, one)}>${icon('x')}</button></li>`,
  )}</ul>${files.some(({ copy }) => copy) ? choice : nothing}`;
}

/** @param {Model} model @param {string} chat */
export function attachButton(model, chat) {
  const state = model.state(State);
  if (!uploadsEnabled(model)) return nothing;
  const types = state.limits.fileTypes.split(' ').includes('*') ? nothing : state.limits.fileTypes.replaceAll(' ', ',');
  const given = (/** @type {Event} */ e) => {
    const input = /** @type {HTMLInputElement} */ (e.target);
    // Clearing the input lets the user select the same file again.
    addFiles(model, chat, input.files ?? []).finally(() => (input.value = ''));
  };
  return html`<button id=${idIn(chat, 'attach')} class="quiet" type="button" title=${t.sendFiles} aria-label=${t.sendFiles} @click=${() => model.dom.byId(idIn(chat, 'file')).click()}>${icon('paperclip')}</button>
    <input id=${idIn(chat, 'file')} type="file" multiple hidden accept=${types} @change=${given}>`;
}

// ---- paste and drop ----

/**
 * Attaches pasted files. If the clipboard also has text, as after copying spreadsheet cells, the text is pasted
 * instead.
 * @param {Model} model
 * @param {string} chat
 * @param {ClipboardEvent} e
 */
export function onPaste(model, chat, e) {
  const { files = [], types = [] } = e.clipboardData ?? {};
  if (files.length === 0 || types.includes('text/plain') || !uploadsEnabled(model)) return;
  e.preventDefault();
  addFiles(model, chat, files);
}

/** @param {DragEvent} e */
const hasFiles = (e) => Boolean(e.dataTransfer?.types.includes('Files'));
/** @param {Model} model */
const canDrop = (model) => Boolean(model.dom.byId('composer')) && uploadsEnabled(model);
/** Returns the composer of the thread that the pointer is over, if any. */
const threadUnder = (/** @type {Event} */ { target }) =>
  target instanceof Element ? target.closest('.thread')?.querySelector('form') : undefined;
/** @param {Model} model @param {DragEvent | null} e Null hides the drop area. */
function showDrop(model, e) {
  const area = e && (threadUnder(e)?.closest('.thread') ?? model.dom.byId('conversation'));
  for (const one of model.dom.all('[data-drop]')) one.classList.toggle('dropping', one === area);
}

/** @param {Model} model */
export function startFiles(model) {
  model.dom.on('dragover', (e) => {
    if (!hasFiles(e)) return;
    e.preventDefault(); // otherwise the browser navigates to a file dropped outside the target
    if (e.dataTransfer) e.dataTransfer.dropEffect = canDrop(model) ? 'copy' : 'none';
    showDrop(model, canDrop(model) ? e : null);
  });
  model.dom.on('dragleave', () => showDrop(model, null));
  model.dom.on('drop', (e) => {
    if (!hasFiles(e)) return;
    e.preventDefault();
    showDrop(model, null);
    const items = [...(e.dataTransfer?.items ?? [])].filter(
      (item) => item.kind === 'file' && !item.webkitGetAsEntry()?.isDirectory,
    );
    const files = items.map((item) => item.getAsFile()).filter((file) => file !== null);
    if (canDrop(model) && files.length > 0)
      addFiles(model, threadUnder(e)?.dataset.key ?? model.shownChat?.id ?? '', files);
  });
  const warn = (/** @type {Event} */ e) => {
    const waiting = hasStorage ? 0 : countSends(model.client.pending);
    const isEditing = [...model.edits.values()].some(({ isChanged }) => isChanged);
    const isChosen = [...model.state(State).chosen.values()].some(({ length }) => length > 0);
    if (isEditing || isChosen || unsavedMessages(model).some(({ id }) => !model.unsent.kept.has(id)) || waiting > 0)
      e.preventDefault();
  };
  addEventListener('beforeunload', warn, { signal: model.signal });
  // Removing an element cancels its uploads. A reload or a navigation does not close the model, and so keeps them.
  const discardAll = () => {
    for (const upload of model.state(State).uploads) discardUpload(model, upload);
  };
  model.onClose(() => {
    if (!model.showsMessages) return leaveUploads(model, model.state(State).uploads);
    // The login of another tenant must not delete them.
    if (isRefused(model.client)) for (const { end } of model.state(State).uploads) end?.(true);
    discardAll();
  });
  model.listen('connection', ({ erased }) => {
    if (erased) discardAll();
  });
  if (model.isPersistent) keepLimits(model);
  if (model.showsMessages) {
    model.onChange(() => updateLists(model));
    model.onClose(() => {
      updateLists(model);
      for (const other of model.siblings) if (!other.showsMessages) takeOverIfAlone(other);
    });
    takeOver(model);
  } else {
    if (countFirstMessages(model.owner) === 0) model.unsent.resume(); // no message waits for an upload
    takeOverIfAlone(model);
  }
}

/** Sends the messages that other pages have left, or leave later. @param {Model} model */
function takeOver(model) {
  model.state(State).isTakingOver = true;
  if (model.isPersistent) keptUploads(model).resume((message, files) => resume(model, message, files));
  resumeAddressed(model, (message, files) => resumeFirst(model, message, files));
  if (model.isPersistent) followOtherTabs(model, (message, files) => resumeFirst(model, message, files));
  model.unsent.resume();
}

/** A chat list leaves the uploads to a chat in its page, because only a chat shows their controls. @param {Model} list */
function takeOverIfAlone(list) {
  afterHandoverDelay(list, () => {
    const hasChat = [...list.siblings].some(({ showsMessages }) => showsMessages);
    if (!hasChat && !list.state(State).isTakingOver) takeOver(list);
  });
}

/** Stops uploads, but keeps them stored and in their places for another page. @param {Model} model @param {Upload[]} uploads */
function leaveUploads(model, uploads) {
  for (const upload of uploads) {
    upload.control.abort();
    upload.end?.(true);
    drop(model, upload);
  }
}

/** Stores the server's limits, so that a page that starts offline can accept files. @param {Model} model */
function keepLimits(model) {
  const state = model.state(State);
  const key = `file limits ${model.owner}`;
  state.limits = JSON.parse(browserStorage.getItem(key) ?? 'null') ?? state.limits;
  const store = (/** @type {import('../../client/index.js').Connection} */ { server, erased }) => {
    if (erased) browserStorage.removeItem(key);
    else if (server) tryToStore(key, limitsOf(server));
  };
  store(model.client.connection);
  model.listen('connection', store);
}

// ---- uploads ----

/**
 * Returns the unsent messages of all chats that are not in the Client's stored send queue, such as messages whose files
 * are still uploading. Closing this tab would lose those that are not in `unsent.kept`.
 * @param {Model} model
 * @returns {Pending[]}
 */
const unsavedMessages = (model) => [...model.state(State).uploads.map(({ item }) => item), ...model.unsent.items];
/** Counts the unsent messages that a logout would discard. */
export const countUnsent = (/** @type {Model} */ model) =>
  unsavedMessages(model).length + countSends(model.client.pending);
/** @param {Pending[]} items */
export const countSends = (items) => items.filter(({ type }) => type === 'send').length;

/** Returns the messages that the page's chats have not yet given to the client. @param {Model} model @returns {Pending[]} */
function heldMessages(model) {
  return [...model.siblings].flatMap((one) => {
    const uploading = one.state(State).uploads.map(({ item, files }) => ({
      ...item,
      fields: { ...item.fields, attachments: asAttachments(files) },
    }));
    return inSendOrder(one, [...one.unsent.items, ...uploading]);
  });
}
/** Returns the client's outbox, followed by the uploads and the messages that wait for them. @param {Model} model */
export function unsentMessages(model) {
  const held = heldMessages(model);
  return held.length > 0 ? [...model.client.pending, ...held] : model.client.pending;
}
/** A <parley-chat-list> has its own model, and its client does not report these messages. @param {Model} model */
function updateLists(model) {
  const state = model.state(State);
  const before = state.listed;
  state.listed = heldMessages(model)
    .flatMap(({ id, fields, error }) => [id, fields.chat, !error])
    .join();
  if (state.listed !== before) for (const list of model.siblings) if (!list.showsMessages) list.changed();
}

/** @param {Model} model @param {Pending[]} items */
const inSendOrder = ({ unsent: { order } }, items) => items.sort((a, b) => order.indexOf(a.id) - order.indexOf(b.id));

/**
 * Returns the open chat's pending messages, including those whose files are uploading, in the order of sending.
 * @param {Model} model
 */
export function outgoingMessages(model) {
  const uploading = model.state(State).uploads.map(({ item }) => item);
  return inSendOrder(model, [...model.pending, ...uploading.filter((item) => model.isShown(item))]);
}
/** @param {Model} model @param {Pending} item */
export const uploadOf = (model, { id }) => model.state(State).uploads.find(({ item }) => item.id === id);

/**
 * Uploads the files selected for the chat, and then sends the message with them.
 * @param {Model} model
 * @param {string} id
 * @param {import('../../client/index.js').NewMessage & {chat: string}} fields
 * @param {string} [key] The composer that holds the files.
 */
export function sendFiles(model, id, fields, key = fields.chat) {
  uploadAndSend(model, id, fields, takeFiles(model, key));
}

/** Removes the selected files from a composer, and returns them. @param {Model} model @param {string} key */
export function takeFiles(model, key) {
  const files = filesFor(model, key);
  model.state(State).chosen.delete(key);
  return files;
}

/** Describes files that are not uploaded yet, for a message's bubble. @param {Chosen[]} files */
export const asAttachments = (files) =>
  files.map(({ name, size, type, picture }) => ({ ref: '', name, size, contentType: type, ...picture }));

/**
 * @param {Model} model
 * @param {string} id
 * @param {import('../../client/index.js').NewMessage} fields
 * @param {Chosen[]} files
 * @param {boolean} [isKept] The caller stores the message until this call ends.
 * @returns {Promise<boolean | void>} True if the message was sent.
 */
export async function uploadAndSend(model, id, fields, files, isKept = false) {
  const upload = begin(model, { id, fields, atMs: Date.now() }, files);
  const keep = () => model.isPersistent && keptUploads(model).keep(upload.message, files, () => endOf(upload));
  if (!isKept) keep();
  const isSent = await run(model, upload);
  if (isKept && upload.item.error && model.showsMessages) keep();
  return isSent;
}

/** @param {Upload} upload @returns {Promise<boolean>} */
const endOf = (upload) => new Promise((done) => (upload.end = (isKept) => done(!isKept)));

/** Continues an upload that another page has left. @param {Model} model @param {Kept} message @param {Chosen[]} files */
function resume(model, message, files) {
  const upload = begin(model, message, files);
  const ended = endOf(upload);
  if (message.ban) fail(model, upload, message.ban);
  else if (files.length > 0) run(model, upload);
  else fail(model, upload, { name: 'files_lost', message: t.filesLost, code: 0 }); // the user can still edit the text
  return ended;
}

/** Sends a first message without its placeholder. @param {Model} model @param {Kept} message @param {Chosen[]} files */
async function resumeFirst(model, message, files) {
  const { id, fields } = message;
  if (isLost(message, files)) {
    model.unsent.order.release(id);
    return true;
  }
  const isSent = await (files.length > 0 ? uploadAndSend(model, id, fields, files, true) : model.send(id, fields));
  if (isSent === undefined && !model.showsMessages) return false; // the list has left the upload
  return Boolean(isSent) || !model.signal.aborted;
}

/** @param {Model} model @param {Kept} message @param {Chosen[]} files */
function begin(model, message, files) {
  const state = model.state(State);
  const { id, fields, atMs } = message;
  const voice = files.length === 1 && files[0].voice;
  const item = { id, type: 'send', fields: voice ? { ...fields, metadata: { voice } } : fields, atMs };
  /** @type {Upload} */
  const upload = {
    item,
    message,
    files,
    sent: 0,
    size: files.reduce((sum, one) => sum + outgoing(one).size, 0),
    control: new AbortController(),
  };
  state.uploads.push(upload);
  message.position = model.unsent.order.reserve(id, fields, message.position);
  setPassable(model, upload, upload.size > ORDERED_BYTES);
  return upload;
}

/** Lets later messages overtake an upload, also those of other tabs. @param {Model} model @param {Upload} upload @param {boolean} isPassable */
function setPassable(model, { message }, isPassable) {
  message.isPassable = isPassable;
  keptUploads(model).update(message);
  notePassable(model.owner, message); // a first message is stored under its placeholder
  if (isPassable) model.unsent.order.release(message.id);
}

/** @param {Model} model @param {Upload} upload @param {import('../../client/index.js').ErrorData} error */
function fail(model, upload, { name, message, code, restriction }) {
  if (upload.control.signal.aborted) return;
  upload.item = { ...upload.item, error: { name, message, code, restriction } };
  if (name === 'banned') upload.message.ban = { name, message, code }; // a reload after the ban must not send it
  setPassable(model, upload, true);
  if (!model.showsMessages) leaveUploads(model, [upload]); // only a chat can offer a retry
  model.changed();
}

/** @param {Model} model @param {Upload} upload @param {AbortSignal} signal */
async function transfer(model, upload, signal) {
  const { item, message, files } = upload;
  const { chat, to } = item.fields;
  const where = to ? { to } : { chat };
  /** @type {Attachment[]} */
  const attachments = [];
  let before = 0;
  const withThumbnail = withRoomForThumbnail(
    files,
    ({ stored, picture }) => stored?.[1] || (picture?.small && isAllowedType(model, picture.small.type)),
    isPhoto,
  );
  for (const [i, one] of files.entries()) {
    const { file, name, size, type } = outgoing(one);
    const { picture, address, stored: [known, knownSmall] = [] } = one;
    const onProgress = ({ sent = 0 }) => {
      upload.sent = before + sent;
      noteProgress(model.owner, item.id);
      model.changed();
    };
    const onBegin = (/** @type {string} */ ref) => {
      message.refs = { ...message.refs, [i]: ref };
      keptUploads(model).update(message);
    };
    const { width, height, small, smallSize } = picture ?? {};
    const stored =
      known ??
      (await model.client.upload(where, /** @type {Blob} */ (file), {
        name,
        contentType: type,
        signal,
        onProgress,
        ...(model.isPersistent && { onBegin, resume: message.refs?.[i] }),
      }));
    attachments.push({ ...stored, ...(width && { width, height }) });
    if (address) model.state(LocalPreviews).keep(stored.ref, address);
    before += size;
    if (!withThumbnail.includes(one)) continue;
    attachments.push(
      knownSmall ?? {
        ...(await model.client.upload(where, /** @type {Blob} */ (small), { name, signal })),
        ...smallSize,
        preview: true,
      },
    );
  }
  return attachments;
}

/**
 * Transfers the files. Once the user requests encryption, the transfer stops, and starts again when the chat has it.
 * @param {Model} model
 * @param {Upload} upload
 */
async function transferSafely(model, upload) {
  const { conversions } = model;
  const { message, control } = upload;
  if (!message.isPrivate && !conversions.stateOf(message.fields)) {
    const attempt = new AbortController();
    control.signal.addEventListener('abort', () => attempt.abort());
    const stop = conversions.watch(() => conversions.stateOf(message.fields) && attempt.abort());
    try {
      return await transfer(model, upload, attempt.signal);
    } catch (error) {
      if (control.signal.aborted || !attempt.signal.aborted) throw error;
    } finally {
      stop();
    }
  }
  message.isPrivate = true;
  keptUploads(model).update(message);
  await conversions.untilSafe(message.fields);
  control.signal.throwIfAborted();
  return transfer(model, upload, control.signal);
}

/**
 * The client gives up an upload during a long outage, but keeps texts. These would then overtake it.
 * @param {Model} model @param {Upload} upload
 */
async function transferAcrossOutages(model, upload) {
  for (;;) {
    try {
      return await transferSafely(model, upload);
    } catch (error) {
      const isOutage = /^(offline|unavailable)$/.test(Object(error).name) && !model.client.connection.live;
      if (!isOutage) throw error;
    }
    await model.unsent.untilLive(upload.control.signal);
    upload.control.signal.throwIfAborted();
  }
}

/** Starts a failed upload again, with the user's consent to plaintext. @param {Model} model @param {Upload} upload */
export function retryUpload(model, upload) {
  upload.item = { ...upload.item, error: undefined };
  upload.message.isPrivate = false;
  keptUploads(model).update(upload.message);
  run(model, upload);
}

/** @param {Model} model @param {Upload} upload */
async function run(model, upload) {
  const { item, message } = upload;
  const kept = keptUploads(model);
  const wasKept = kept.has(message);
  /** @type {Attachment[]} */
  let attachments;
  model.changed();
  try {
    attachments = await transferAcrossOutages(model, upload);
  } catch (error) {
    return fail(model, upload, /** @type {import('../../client/index.js').ErrorData} */ (error));
  }
  // Plain HTTP has no locks, so another tab may have sent or canceled the message meanwhile.
  if (wasKept && !kept.has(message)) return discardUpload(model, upload);
  const fields = { ...item.fields, attachments };
  const position = model.unsent.order.reserve(item.id, message.fields, message.position);
  if (wasKept) model.unsent.save({ ...item, fields, position });
  drop(model, upload);
  return model.send(item.id, fields);
}

/** @param {Model} model @param {Upload} upload */
function drop(model, upload) {
  const state = model.state(State);
  state.uploads = state.uploads.filter((one) => one !== upload);
  upload.end?.();
  model.changed();
}
/**
 * Cancels an upload and returns its files to the composer.
 * @param {Model} model
 * @param {Upload} upload
 * @param {string} key The composer.
 */
export function cancelUpload(model, upload, key) {
  discardUpload(model, upload);
  chooseAgain(model, key, upload.files);
}
/**
 * Returns the files of a failed or waiting message to the composer.
 * @param {Model} model
 * @param {Pending & {chosen?: Chosen[]}} item Without `chosen`, its files are already uploaded.
 * @param {string} key The composer.
 */
export function restoreFiles(model, item, key) {
  if (item.chosen) return void chooseAgain(model, key, item.chosen);
  /** @type {Chosen[]} */
  const files = [];
  for (const one of /** @type {Attachment[]} */ (item.fields.attachments ?? [])) {
    const { ref, name = '', size = 0, contentType: type = '', width, height, preview } = one;
    if (preview) files.at(-1)?.stored?.push(one);
    else
      files.push({
        file: null,
        name,
        size,
        type,
        picture: width ? { width, height } : null,
        address: model.state(LocalPreviews).urls.get(ref) ?? '',
        stored: [one],
        voice: voiceOf(item.fields),
      });
  }
  chooseAgain(model, key, files);
}
/**
 * @param {Model} model
 * @param {string} key
 * @param {Chosen[]} files
 */
export const chooseAgain = (model, key, files) =>
  model.state(State).chosen.set(key, [...files, ...filesFor(model, key)].slice(0, FILES_MAX));
/** @param {Model} model @param {string} from @param {string} to */
export function moveFiles(model, from, to) {
  if (filesFor(model, from).length > 0) chooseAgain(model, to, takeFiles(model, from));
}
/** @param {Model} model @param {Upload} upload */
export function discardUpload(model, upload) {
  upload.control.abort();
  model.unsent.order.release(upload.item.id);
  drop(model, upload);
}
