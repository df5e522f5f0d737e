// Videos: the player in a message, and the size and poster of one that is being sent. players.js loads this module.
import { addStyles } from '../elements/styles.js';
import { formatSize } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { t } from '../../client/view/texts.js';
import { displaySize, isImage, isOwn } from '../../client/view/media/attachments.js';
import { hasVideoTrack } from '../../client/view/media/mp4.js';
import { POSTER_SIDE, videoSize } from '../../client/view/media/posters.js';
import { fileButton, isViewable, markUnreadable, photoOrCard, save, view } from './attachments.js';
import { dataUrlOf, encode } from './pictures.js';
import { pauseOthers } from './players.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Attachment} Attachment */
/** @typedef {import('../../client/index.js').Message} Message */

const STYLES = `
  .player.video { position: relative; }
  .player video { display: block; width: 100%; max-height: 20rem; border-radius: 8px; background: #000; }
  .player .poster { display: block; width: 100%; max-height: 20rem; border-radius: 8px; background: var(--shade); object-fit: contain; }
  .player .poster:has(+ video) { position: absolute; visibility: hidden; }
  .player .caption { display: flex; align-items: center; gap: .4rem; font-size: .85rem; }
  .player .attachment .name { white-space: normal; }
  .player .unplayable { margin: .3rem 0 0; font-size: .85rem; }`;

const UNKNOWN = { width: 320, height: 180 };
const WIDTH_MIN = 180; // px, for the controls
const POSTER_SECONDS = 0.1; // Safari decodes no frame until a video plays or seeks
const FRAME_MS = 3000; // not every browser reports the frames of a video that is not displayed
const DECODE_MS = 10000; // for each step; a hidden page may not load videos at all

// ---- showing ----

/**
 * Returns a function that reads a range of the file.
 * @param {Model} model @param {Attachment} file @param {Message} at @param {string} url
 */
async function rangesOf(model, { key, ref }, { chat, seq }, url) {
  const blob = key && (await model.client.file(chat, seq, ref)); // the page may not be allowed to fetch a blob: URL
  return async (/** @type {number} */ start, /** @type {number} */ end) => {
    if (blob) return blob.slice(start, end).arrayBuffer();
    const response = await fetch(url, { headers: { Range: `bytes=${start}-${end - 1}` }, cache: 'no-store' });
    if (response.status === 206) return response.arrayBuffer();
    await response.body?.cancel();
    throw new Error(`a range request has the status ${response.status}`);
  };
}

/**
 * Call it when a player has its metadata. A browser that cannot decode the picture, as with HEVC, reports no error and
 * plays the sound. This stops such a player, and returns true. A file that has only sound continues.
 * @param {Model} model @param {Attachment} file @param {Message} at @param {HTMLVideoElement} element
 */
export async function stopIfUndecodable(model, file, at, element) {
  if (element.videoWidth > 0) return false;
  if (!file.width) {
    if (/^video\/(webm|ogg)/.test(file.contentType ?? '')) return false;
    const hasPicture = await rangesOf(model, file, at, element.src)
      .then(hasVideoTrack)
      .catch(() => true);
    if (!hasPicture) return false;
  }
  element.pause();
  markUnreadable(model, file.ref);
  return true;
}

/**
 * attachments.js loads this image like a photo. If a player follows, the image is hidden, and becomes its poster.
 * @param {Attachment} small @param {Message} at @param {string} style
 */
function poster(small, at, style) {
  const loaded = (/** @type {Event} */ e) => {
    const { src, naturalWidth, nextElementSibling: player } = /** @type {HTMLImageElement} */ (e.target);
    if (player instanceof HTMLVideoElement && naturalWidth > 1) player.poster = src; // not the placeholder
  };
  return html`<img class="poster" alt="" .style=${style} data-ref=${small.ref} data-chat=${at.chat} data-at=${at.seq}
    .attachments=${at.attachments} @load=${loaded}>`;
}

/**
 * Renders a video, or a notice if this browser cannot play it. Its URL is set when it is scrolled into view.
 * @param {Model} model
 * @param {import('./attachments.js').Pair} pair
 * @param {Message} at
 */
export function videoPlayer(model, { file, small }, at) {
  addStyles(STYLES);
  const name = file.name || t.file;
  const size = videoSize(file, small);
  const { width, height } = size.width && size.height ? displaySize({ ...file, ...size }) : UNKNOWN;
  const shape = `aspect-ratio: ${width} / ${height}`;
  const image = small && isOwn(small.ref) && isImage(small) ? poster(small, at, shape) : nothing;
  const about = html`<span class="name" dir="auto">${name}</span><span class="size">${file.size ? formatSize(file.size) : ''}</span>`;
  const download = fileButton(model, file, t.save, icon('download'), () => save(model, file, at));
  const check = (/** @type {Event} */ e) =>
    stopIfUndecodable(model, file, at, /** @type {HTMLVideoElement} */ (e.target));
  const inside = isViewable(model, file)
    ? html`<video controls playsinline preload="metadata" aria-label=${name} .style=${shape} data-ref=${file.ref} data-chat=${at.chat} data-at=${at.seq}
        .attachments=${at.attachments} @loadedmetadata=${check} @play=${(/** @type {Event} */ e) => pauseOthers(model, e.target)}></video>
      <div class="caption">${about}${fileButton(model, file, t.open, icon('maximize-2'), () => view(model, file, at))}${download}</div>`
    : html`${photoOrCard(model, { file }, at)}<p class="unplayable">${t.videoFailed}</p>`;
  return html`<div class="player video" .style=${`width: ${Math.max(width, WIDTH_MIN)}px`}>${image}${inside}</div>`;
}

// ---- sending ----

/** Resolves with false after an error or a timeout. @param {HTMLVideoElement} video @param {string} type */
const reaches = (video, type) =>
  new Promise((done) => {
    video.addEventListener(type, () => done(true));
    video.addEventListener('error', () => done(false));
    setTimeout(done, DECODE_MS, false);
  });

/** Chromium can report `seeked` before it has a frame to draw. @param {HTMLVideoElement} video */
const firstFrame = (video) =>
  new Promise((done) => {
    video.requestVideoFrameCallback?.(done);
    video.addEventListener('seeked', () => setTimeout(done, FRAME_MS));
  });

/** @param {HTMLVideoElement} video @param {Promise<unknown>} frame */
async function posterOf(video, frame) {
  video.currentTime = POSTER_SECONDS;
  if (!(await reaches(video, 'seeked'))) return undefined;
  await frame;
  const scale = Math.min(1, POSTER_SIDE / Math.max(video.videoWidth, video.videoHeight));
  const [width, height] = [video.videoWidth, video.videoHeight].map((side) => Math.round(side * scale) || 1);
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  context.drawImage(video, 0, 0, width, height);
  const [, , , opacity] = context.getImageData(width / 2, height / 2, 1, 1).data;
  if (opacity === 0) return undefined; // no frame has arrived
  const small = await encode(canvas);
  return small && { small, smallSize: { width, height }, address: await dataUrlOf(small) };
}

/**
 * @param {File} file
 * @returns {Promise<import('./pictures.js').Picture | null>} Null if the browser cannot decode the video.
 */
export async function prepareVideo(file) {
  const url = URL.createObjectURL(file);
  const video = Object.assign(document.createElement('video'), { muted: true, playsInline: true, src: url });
  const frame = firstFrame(video);
  try {
    if (!(await reaches(video, 'loadedmetadata')) || !video.videoWidth) return null;
    const size = { width: video.videoWidth, height: video.videoHeight };
    return { ...size, address: '', ...(await posterOf(video, frame).catch(() => undefined)) };
  } finally {
    video.removeAttribute('src');
    video.load(); // frees the decoder
    URL.revokeObjectURL(url);
  }
}
