// Sending files: selection by picker, paste or drag and drop, and upload when the message is sent. Thumbnails are
// created in pictures.js, and received files are rendered by attachments.js.
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { model } from '../model.js';
import { sanitizeName } from '../names.js';
import { prepareImage, privateCopy } from './pictures.js';
import { keepPreview, localPreviews } from './previews.js';
import { hasStorage } from '../storage.js';
import { $, showToast } from '../text.js';
import { t } from '../texts.js';
import { errorMessage, formatSize } from '../format.js';

/** @typedef {import('../../client/index.js').Attachment} Attachment */
/** @typedef {import('../../client/index.js').Pending} Pending */
/**
 * A selected file.
 * - `address`: the data URL of its preview.
 * - `stored`: set if the file is already uploaded. Holds the file's attachment, then the thumbnail's, if any.
 * - `copy`: the photo without location metadata, or null if the location cannot be removed. The copy is sent instead
 *   of `file` unless `isOriginal` is set.
 * @typedef {{file: File | null, name: string, size: number, type: string, picture:
 *   Partial<import('./pictures.js').Picture> | null, address: string, stored?: Attachment[], copy?: Blob | null,
 *   isOriginal?: boolean}} Chosen
 */
/** @typedef {{item: Pending, files: Chosen[], sent: number, size: number, control: AbortController}} Upload */

const FILES_MAX = 10; // attachments per message, including thumbnails

/** @type {Map<string, Chosen[]>} Selected files by chat ID, or by the key of a thread's composer. */
const chosen = new Map();
/** @type {Upload[]} */
let uploads = [];
let limits = { fileBytes: 0, fileTypes: '' };
/** @type {Promise<void> | null} */
let reading = null;

/** Returns true if the server has file uploads enabled. */
export function uploadsEnabled() {
  const { server } = model.client.connection;
  if (server) limits = { fileBytes: 0, fileTypes: '', ...server.limits }; // while offline, keep the last known limits
  return limits.fileBytes > 0;
}

/** @param {string} chat */
export const filesFor = (chat) => chosen.get(chat) ?? [];

/** Returns the key of a thread's composer in `chosen`. The main composer uses the chat ID as its key. */
export const threadKey = (/** @type {string} */ chat, /** @type {number} */ root) => `${chat}\n${root}`;
/** Returns the DOM ID of an element in the composer with this key. In a thread's composer, IDs start with "thread-". */
const idIn = (/** @type {string} */ key, /** @type {string} */ id) => (key.includes('\n') ? `thread-${id}` : id);
const focusComposer = (/** @type {string} */ key) => $(idIn(key, 'text'))?.focus();

// ---- file selection ----

/** @param {string} type */
const isAllowedType = (type) =>
  limits.fileTypes
    .split(' ')
    .some((one) => one === '*' || one === type || (one.endsWith('*') && type.startsWith(one.slice(0, -1))));
const typeOf = (/** @type {File} */ { type }) => type.split(';')[0].toLowerCase() || 'application/octet-stream';

/**
 * Checks the file against the server's limits.
 * @param {File} file
 * @returns {string} An error message, or '' if the file can be sent.
 */
function validate(file) {
  const kinds = limits.fileTypes
    .split(' ')
    .map((type) => /** @type {Record<string, string>} */ (t.fileKinds)[type] ?? type)
    .join(', ');
  if (!isAllowedType(typeOf(file))) return t.fileNotTaken(sanitizeName(file.name), kinds);
  if (file.size > limits.fileBytes)
    return t.fileTooBig(sanitizeName(file.name), formatSize(file.size), formatSize(limits.fileBytes));
  return file.size === 0 ? t.fileEmpty(sanitizeName(file.name)) : '';
}

const isPhoto = (/** @type {File} */ file) => /^image\/(?!svg)/.test(typeOf(file));
// True for videos and camera image formats. Checks the extension too, because some systems report no MIME type for
// them.
const isFromCamera = (/** @type {File} */ file) =>
  typeOf(file).startsWith('video/') || /\.(hei[cf]|avif|jpe?g|tiff?|dng|cr[23]|nef|arw|mov|mp4|3gp)$/i.test(file.name);

/**
 * Returns a copy of the photo without location metadata. Returns null if the file may contain a location, but a copy
 * cannot be created or would exceed the server's size or type limits. Returns undefined if the file is neither a photo
 * nor a video.
 * @param {File} file
 */
async function usableCopy(file) {
  if (!isPhoto(file)) return isFromCamera(file) ? null : undefined;
  const copy = await privateCopy(file);
  return copy && isAllowedType(copy.type) && copy.size <= limits.fileBytes ? copy : null;
}

/**
 * Returns the bytes to upload for a selected file, with their name, type and size.
 * @param {Chosen} one
 */
function outgoing({ file, name, size, type, copy, isOriginal }) {
  if (!copy || isOriginal) return { file, name, size, type };
  const renamed = copy.type === type ? name : `${name.replace(/\.\w+$/, '')}.${copy.type.split('/')[1]}`;
  return { file: copy, name: renamed, size: copy.size, type: copy.type };
}

/** Returns a promise while selected files are still being read, and null otherwise. */
export const readingFiles = () => reading;

/**
 * @param {string} chat
 * @param {Iterable<File>} files
 */
export function addFiles(chat, files) {
  const all = [...files];
  const mine = (reading ?? Promise.resolve())
    .then(() => readFiles(chat, all))
    .finally(() => {
      if (reading === mine) reading = null;
    });
  reading = mine;
  return mine;
}

/**
 * @param {string} chat
 * @param {File[]} all
 */
async function readFiles(chat, all) {
  const problems = all.map(validate).filter(Boolean);
  const room = FILES_MAX - filesFor(chat).length;
  const good = all.filter((file) => !validate(file));
  if (good.length > room) problems.push(t.filesMax(FILES_MAX));
  if (problems.length > 0) showToast(problems.join(' '));
  for (const file of good.slice(0, room)) {
    const picture = await prepareImage(file);
    const address = picture?.address ?? '';
    const copy = await usableCopy(file);
    const isOriginal = filesFor(chat).some((one) => one.isOriginal);
    chosen.set(chat, [
      ...filesFor(chat),
      { file, name: sanitizeName(file.name), size: file.size, type: typeOf(file), picture, address, copy, isOriginal },
    ]);
    model.changed();
  }
  focusComposer(chat);
}
/**
 * @param {string} chat
 * @param {Chosen} one
 */
function removeFile(chat, one) {
  chosen.set(
    chat,
    filesFor(chat).filter((other) => other !== one),
  );
  model.changed();
  focusComposer(chat);
}

/**
 * Renders the selected files above the composer.
 * @param {{chat: string}} chat
 */
export function chosenFiles({ chat }) {
  const files = filesFor(chat);
  if (files.length === 0) return nothing;
  const setOriginal = (/** @type {Event} */ e) => {
    for (const one of files) one.isOriginal = /** @type {HTMLInputElement} */ (e.target).checked;
    model.changed();
  };
  const choice = html`<label class="as-file"><input id=${idIn(chat, 'as-file')} type="checkbox"
    .checked=${live(files.some(({ isOriginal }) => isOriginal))} @change=${setOriginal}>${t.sendAsFile}</label>`;
  return html`<ul id=${idIn(chat, 'chosen')} class="chosen" aria-label=${t.filesToSend}>${files.map(
    (one) => html`<li>
    ${one.address ? html`<img src=${one.address} alt="">` : html`${icon('file')}`}
    <span class="name" dir="auto">${one.name}</span> <span class="size">${formatSize(outgoing(one).size)}</span>
    ${one.copy === null ? html`<span class="warning">${t.keepsLocation}</span>` : nothing}
    <button class="quiet" type="button" aria-label=${t.leaveOut(one.name)} @click=${() => removeFile(chat, one)}>${icon('x')}</button></li>`,
  )}</ul>${files.some(({ copy }) => copy) ? choice : nothing}`;
}

/** @param {string} chat */
export function attachButton(chat) {
  if (!uploadsEnabled()) return nothing;
  const types = limits.fileTypes.split(' ').includes('*') ? nothing : limits.fileTypes.replaceAll(' ', ',');
  const given = (/** @type {Event} */ e) => {
    const input = /** @type {HTMLInputElement} */ (e.target);
    // Clearing the input lets the user select the same file again.
    addFiles(chat, input.files ?? []).finally(() => (input.value = ''));
  };
  return html`<button id=${idIn(chat, 'attach')} class="quiet" type="button" title=${t.sendFiles} aria-label=${t.sendFiles} @click=${() => $(idIn(chat, 'file')).click()}>${icon('paperclip')}</button>
    <input id=${idIn(chat, 'file')} type="file" multiple hidden accept=${types} @change=${given}>`;
}

// ---- paste and drop ----

/**
 * Attaches pasted files. If the clipboard also has text, as after copying spreadsheet cells, the text is pasted
 * instead.
 * @param {string} chat
 * @param {ClipboardEvent} e
 */
export function onPaste(chat, e) {
  const { files = [], types = [] } = e.clipboardData ?? {};
  if (files.length === 0 || types.includes('text/plain') || !uploadsEnabled()) return;
  e.preventDefault();
  addFiles(chat, files);
}

/** @param {DragEvent} e */
const hasFiles = (e) => Boolean(e.dataTransfer?.types.includes('Files'));
const canDrop = () => Boolean($('composer')) && uploadsEnabled();
/** Returns the composer of the thread that the pointer is over, if any. */
const threadUnder = (/** @type {Event} */ { target }) =>
  target instanceof Element ? target.closest('.thread')?.querySelector('form') : undefined;
/** @param {DragEvent | null} e Null hides the drop area. */
function showDrop(e) {
  const area = e && (threadUnder(e)?.closest('.thread') ?? $('conversation'));
  for (const one of document.querySelectorAll('[data-drop]')) one.classList.toggle('dropping', one === area);
}

export function startFiles() {
  addEventListener('dragover', (e) => {
    if (!hasFiles(e)) return;
    e.preventDefault(); // otherwise the browser navigates to a file dropped outside the target
    if (e.dataTransfer) e.dataTransfer.dropEffect = canDrop() ? 'copy' : 'none';
    showDrop(canDrop() ? e : null);
  });
  addEventListener('dragleave', (e) => e.relatedTarget || showDrop(null));
  addEventListener('drop', (e) => {
    if (!hasFiles(e)) return;
    e.preventDefault();
    showDrop(null);
    const items = [...(e.dataTransfer?.items ?? [])].filter(
      (item) => item.kind === 'file' && !item.webkitGetAsEntry()?.isDirectory,
    );
    const files = items.map((item) => item.getAsFile()).filter((file) => file !== null);
    if (canDrop() && files.length > 0) addFiles(threadUnder(e)?.dataset.key ?? model.openId, files);
  });
  addEventListener('beforeunload', (e) => {
    const waiting = hasStorage ? 0 : countSends(model.client.pending);
    const isEditing = [...model.edits.values()].some(({ isChanged }) => isChanged);
    const isChosen = [...chosen.values()].some(({ length }) => length > 0);
    if (isEditing || isChosen || unsavedMessages().some(({ id }) => !model.unsent.kept.has(id)) || waiting > 0)
      e.preventDefault();
  });
}

// ---- uploads ----

/**
 * Returns the unsent messages of all chats that are not in the Client's stored send queue, such as messages whose files
 * are still uploading. Closing this tab would lose them.
 * @returns {Pending[]}
 */
const unsavedMessages = () => [...uploads.map(({ item }) => item), ...model.unsent.items];
/** Counts the unsent messages that a logout would discard. */
export const countUnsent = () => unsavedMessages().length + countSends(model.client.pending);
/** @param {Pending[]} items */
export const countSends = (items) => items.filter(({ type }) => type === 'send').length;

/**
 * Returns the open chat's messages whose files are uploading. They are rendered like pending messages.
 * @returns {Pending[]}
 */
export const uploading = () => uploads.filter(({ item }) => item.fields.chat === model.openId).map(({ item }) => item);
/** @param {Pending} item */
export const uploadOf = ({ id }) => uploads.find(({ item }) => item.id === id);

/**
 * Uploads the files selected for the chat, and then sends the message with them.
 * @param {string} id
 * @param {import('../../client/index.js').NewMessage & {chat: string}} fields
 * @param {string} [key] The composer that holds the files.
 */
export function sendFiles(id, fields, key = fields.chat) {
  const files = filesFor(key);
  chosen.delete(key);
  const item = { id, type: 'send', fields, atMs: Date.now() };
  /** @type {Upload} */
  const upload = {
    item,
    files,
    sent: 0,
    size: files.reduce((sum, one) => sum + outgoing(one).size, 0),
    control: new AbortController(),
  };
  uploads.push(upload);
  run(upload);
}

/** @param {Upload} upload */
async function run(upload) {
  const { item, files, control } = upload;
  const { chat } = item.fields;
  const { signal } = control;
  /** @type {Attachment[]} */
  const attachments = [];
  let before = 0;
  let room = FILES_MAX - files.length;
  model.changed();
  try {
    for (const one of files) {
      const { file, name, size, type } = outgoing(one);
      const { picture, address, stored: [known, knownSmall] = [] } = one;
      const onProgress = ({ sent = 0 }) => {
        upload.sent = before + sent;
        model.changed();
      };
      const { width, height, small } = picture ?? {};
      const stored =
        known ??
        (await model.client.upload({ chat }, /** @type {Blob} */ (file), {
          name,
          contentType: type,
          signal,
          onProgress,
        }));
      attachments.push({ ...stored, ...(width && { width, height }) });
      if (address) keepPreview(stored.ref, address);
      before += size;
      if (!(knownSmall || (small && isAllowedType(small.type))) || room-- <= 0) continue;
      attachments.push(
        knownSmall ?? {
          ...(await model.client.upload({ chat }, /** @type {Blob} */ (small), { name, signal })),
          preview: true,
        },
      );
    }
  } catch (error) {
    if (signal.aborted) return;
    const { name, message, code } = /** @type {import('../../client/index.js').ErrorData} */ (error);
    upload.item = { ...item, error: { name, message: errorMessage({ name, message }), code } };
    return model.changed();
  }
  drop(upload);
  model.send(item.id, { ...item.fields, attachments });
}

/** @param {Upload} upload */
function drop(upload) {
  uploads = uploads.filter((one) => one !== upload);
  model.changed();
}
/**
 * Cancels an upload and returns its files to the composer.
 * @param {Upload} upload
 * @param {string} key The composer.
 */
export function cancelUpload(upload, key) {
  upload.control.abort();
  drop(upload);
  chooseAgain(key, upload.files);
}
/**
 * Returns the already uploaded files of a failed message to the composer.
 * @param {Pending} item
 * @param {string} key The composer.
 */
export function restoreFiles(item, key) {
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
        address: localPreviews.get(ref) ?? '',
        stored: [one],
      });
  }
  chooseAgain(key, files);
}
/**
 * @param {string} key
 * @param {Chosen[]} files
 */
const chooseAgain = (key, files) => chosen.set(key, [...files, ...filesFor(key)].slice(0, FILES_MAX));
/** @param {Upload} upload */
export function discardUpload(upload) {
  upload.control.abort();
  drop(upload);
}
