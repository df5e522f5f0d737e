// Renders message attachments: images with their space reserved before they load, and other files as a row. A click
// opens images, audio and video in the viewer and downloads any other file. File content is never executed.
import { icon } from '../icons.js';
import { html, nothing, render } from '../lit.js';
import { model } from '../model.js';
import { localPreviews } from './files.js';
import { sanitizeName } from '../names.js';
import { $, showError } from '../text.js';
import { t } from '../texts.js';
import { formatSize } from '../format.js';

/** @typedef {import('../../client/index.js').Attachment} Attachment */

const SIDE = 320; // longest side of an inline image, in px
const SIDE_MIN = 60;
const UNKNOWN = { width: 4, height: 3 }; // aspect ratio if the sender gave no dimensions
const NEAR = '600px'; // images within this distance of the viewport are loaded
const RETRY_MS = 5000; // first retry delay for an image; doubles on each failure
const RETRY_MAX_MS = 300000; // upper limit of the retry delay

/**
 * Refs of downloaded images that this browser cannot decode, such as HEIC. They are shown as plain files.
 * @type {Set<string>}
 */
const unreadable = new Set();

// True if the file is stored by parley rather than in the application's own storage.
const isOwn = (/** @type {string} */ ref) => ref.startsWith('parley:');
const isPicture = (/** @type {Attachment} */ { contentType = '', ref }) =>
  contentType.startsWith('image/') && !contentType.startsWith('image/svg') && !unreadable.has(ref);
const isShown = (/** @type {Attachment} */ file) => isPicture(file) || /^(video|audio)\//.test(file.contentType ?? '');

/**
 * @param {Attachment} file
 * @returns {{width: number, height: number}}
 */
function displaySize({ width, height }) {
  const given = width && height ? { width, height } : { width: UNKNOWN.width * SIDE, height: UNKNOWN.height * SIDE };
  const scale = Math.min(1, SIDE / Math.max(given.width, given.height));
  return {
    width: Math.max(SIDE_MIN, Math.round(given.width * scale)),
    height: Math.max(SIDE_MIN, Math.round(given.height * scale)),
  };
}

// Placeholder until the image has loaded.
const EMPTY = 'data:image/gif;base64,R0lGODlhAQABAAAAACH5BAEKAAEALAAAAAABAAEAAAICTAEAOw==';

// ---- attachments in a message ----

/** @param {Attachment} file */
const row = (file) =>
  html`${icon('file')}<span class="name" dir="auto">${file.name || t.file}</span><span class="size">${file.size ? formatSize(file.size) : ''}</span>`;

/**
 * An attachment. `address` is the local data URL of an image that this tab is uploading.
 * @typedef {Attachment & {address?: string}} File
 */

/**
 * @param {File} file
 * @param {Attachment} shown The file to display: the thumbnail, or the image itself.
 * @param {{chat: string, seq: number}} [at]
 */
function picture(file, shown, at) {
  const room = displaySize(file);
  const own = file.address || localPreviews.get(file.ref);
  return html`<img class="picture" src=${own ?? EMPTY} width=${room.width} .style=${`aspect-ratio: ${room.width} / ${room.height}`} alt=${file.name || t.picture}
    data-ref=${own || !at ? nothing : shown.ref} data-chat=${at?.chat ?? nothing} data-at=${at?.seq ?? nothing}>`;
}

/**
 * @param {File} file
 * @param {Attachment | undefined} small The thumbnail.
 * @param {{chat: string, seq: number}} [at] The message; absent while it is still being sent.
 */
function one(file, small, at) {
  if (/^https?:\/\//i.test(file.ref)) return externalFile(file);
  // Until the message is sent, its image can only be shown from a local copy.
  const isHere = at || file.address || localPreviews.has(file.ref);
  const inside = isPicture(file) && isPicture(small ?? file) && isHere ? picture(file, small ?? file, at) : row(file);
  if (!at || !isOwn(file.ref)) return html`<div class="attachment">${inside}</div>`;
  const verb = isShown(file) ? t.open : t.save;
  return html`<button class="attachment" type="button" title="${verb} ${file.name ?? ''}" @click=${() => open(file, at, small)}><span class="said">${verb} </span>${inside}</button>`;
}

/**
 * Renders a link to a file in the application's own storage. Only same-origin images are shown inline.
 * @param {Attachment} file
 */
function externalFile(file) {
  const isHere = isPicture(file) && file.ref.startsWith(`${location.origin}/`);
  const inside = isHere
    ? html`<img class="picture" src=${file.ref} alt=${file.name || t.picture} loading="lazy">`
    : row({ ...file, name: file.name || file.ref });
  return html`<a class="attachment" href=${file.ref} target="_blank" rel="noopener noreferrer">${inside}</a>`;
}

/**
 * Returns how many of the files the browser could not decode. Pass it to lit-html's guard(), so that the message is
 * re-rendered when the number changes.
 * @param {Attachment[]} [files]
 */
export const attachmentDeps = (files = []) => files.filter(({ ref }) => unreadable.has(ref)).length;

/**
 * @param {Attachment[]} files
 * @param {{chat: string, seq: number}} [at]
 */
export const attachments = (files, at) =>
  files.map((file, i) =>
    file.preview && i > 0
      ? nothing
      : one({ ...file, name: sanitizeName(file.name ?? '') }, files[i + 1]?.preview ? files[i + 1] : undefined, at),
  );

// ---- lazy loading of images ----

/**
 * Checks whether the URL can be downloaded, to tell a decoding error from a network error.
 * @param {string} url
 */
const isDownloadable = (url) =>
  fetch(url).then(
    ({ ok, body }) => body?.cancel().then(() => ok) ?? ok,
    () => false,
  );

/** @type {Map<string, number>} Ref -> next retry delay in ms. */
const retryDelays = new Map();
/**
 * Handles a failed image: marks it as undecodable, or retries with exponential backoff.
 * @param {HTMLImageElement} img
 * @param {string} ref
 * @param {string} [url] The URL that failed to display.
 */
async function onImageError(img, ref, url) {
  img.onerror = null;
  img.src = EMPTY;
  if (url && (await isDownloadable(url))) {
    unreadable.add(ref);
    return model.changed();
  }
  const pause = retryDelays.get(ref) ?? RETRY_MS;
  retryDelays.set(ref, Math.min(2 * pause, RETRY_MAX_MS));
  setTimeout(() => img.isConnected && watcher.observe(img), pause);
}

/** @param {HTMLImageElement} img */
async function load(img) {
  const { chat = '', at, ref = '' } = img.dataset;
  try {
    const url = await model.client.fileUrl(chat, Number(at), ref);
    if (img.dataset.ref !== ref) return;
    img.onerror = () => onImageError(img, ref, url);
    img.src = url;
  } catch (error) {
    const isGone = /** @type {Error} */ (error).name === 'not_found';
    if (isGone) img.classList.add('gone');
    else onImageError(img, ref);
  }
}

const watcher = new IntersectionObserver(
  (entries) => {
    for (const { target, isIntersecting } of entries) {
      if (!isIntersecting) continue;
      watcher.unobserve(target);
      load(/** @type {HTMLImageElement} */ (target));
    }
  },
  { rootMargin: NEAR },
);

/** Starts lazy loading for new images. Call it after each render. */
export function observeImages() {
  for (const img of document.querySelectorAll('img[data-ref]:not([data-watched])')) {
    img.setAttribute('data-watched', '');
    watcher.observe(img);
  }
}

// ---- full-screen viewer ----

/**
 * @param {string} url
 * @param {string} name
 */
function save(url, name) {
  const link = Object.assign(document.createElement('a'), {
    href: url,
    download: name,
    target: '_blank',
    rel: 'noopener',
  });
  link.click();
}

/**
 * @param {Attachment} file
 * @param {{chat: string, seq: number}} at
 * @param {Attachment} [small] The thumbnail, shown if the browser cannot decode the original.
 */
async function open(file, { chat, seq }, small) {
  const { name = '', contentType = '' } = file;
  try {
    const url = await model.client.fileUrl(chat, seq, file.ref);
    if (!isShown(file)) return save(url, name);
    const showSmall = async (/** @type {Event} */ e) => {
      if (small) /** @type {HTMLImageElement} */ (e.target).src = await model.client.fileUrl(chat, seq, small.ref);
    };
    const inside = isPicture(file)
      ? html`<img @error=${{ handleEvent: showSmall, once: true }} src=${url} alt=${name || t.picture} width=${file.width ?? nothing} height=${file.height ?? nothing}>`
      : contentType.startsWith('video/')
        ? html`<video src=${url} controls autoplay></video>`
        : html`<audio src=${url} controls autoplay></audio>`;
    const viewer = $('viewer');
    const close = () => viewer.close();
    render(
      html`<header><span class="name" dir="auto">${name}</span> <span class="size">${file.size ? formatSize(file.size) : ''}</span>
      <button class="plain" type="button" @click=${() => save(url, name)}>${t.save}</button>
      <button class="quiet" type="button" aria-label=${t.close} @click=${close}>${icon('x')}</button></header>
      <div class="file" @click=${(/** @type {Event} */ e) => e.target === e.currentTarget && close()}>${inside}</div>`,
      viewer,
    );
    viewer.setAttribute('aria-label', name || t.file);
    viewer.onclose = () => render(nothing, viewer); // stops playback
    viewer.showModal();
  } catch (error) {
    showError(error);
  }
}
