// Small parts that many views use: text with links, avatars, sentences that go away by themselves.
import { marks } from '../client/index.js';
import { html, repeat } from './lit.js';
import { model } from './model.js';
import { t } from './texts.js';
import { problemWords } from './format.js';

/** @param {string} id */
export const $ = (id) => /** @type {any} */ (document.getElementById(id));

/** One line: who, and what they said. A name that runs in the other direction turns only itself. @param {string} who @param {unknown} what */
export const saidBy = (who, what) => html`<bdi>${who}</bdi>: ${what}`;

/** Does a word of the text begin like each of these? @param {string} text @param {string} words */
export function hasWords(text, words) {
  const parts = words.split(/\s+/).filter((one) => /[\p{L}\p{N}]/u.test(one));
  return parts.length > 0 && parts.every((one) => marks(text, one).length > 0);
}

const LINK = /(?:https?:\/\/|\bwww\.)[^\s<>"]+|\b[\w.+-]{1,64}@[\w-]{1,63}(?:\.[\w-]+)+/gi;
const AFTER_LINK = /[.,;:!?'*)\]]+$/; // ends the sentence, not the address ...

// ... but for the ) of example.org/a_(b).
/** @param {string} found */
function addressOf(found) {
  const address = found.replace(AFTER_LINK, '');
  return address.includes('(') && !address.includes(')') && found.startsWith(`${address})`) ? `${address})` : address;
}

/** @param {string} address as people write it */
const hrefOf = (address) =>
  /^https?:/i.test(address) ? address : /^www\./i.test(address) ? `https://${address}` : `mailto:${address}`;

/** The text, with its web and mail addresses as links. @param {string} text */
export function linked(text) {
  const parts = [];
  let end = 0;
  for (const { 0: found, index } of text.matchAll(LINK)) {
    const address = addressOf(found);
    parts.push(
      text.slice(end, index),
      html`<a href=${hrefOf(address)} target="_blank" rel="noopener noreferrer">${address}</a>`,
    );
    end = index + address.length;
  }
  return [...parts, text.slice(end)];
}

// ---- people ----

const HUES = 8;
/** @param {string} id */
export const hue = (id) => [...id].reduce((h, c) => (h * 31 + (c.codePointAt(0) ?? 0)) >>> 0, 7) % HUES;

const DOTS = new Set(['online', 'away', 'busy']);
/** How somebody is, beside their name. Of whom nothing is known, nothing is shown. @param {string} [state] */
export const dot = (state = '') =>
  DOTS.has(state)
    ? html`<span class="dot ${state}" role="img" aria-label=${t.states[/** @type {'online'} */ (state)]}></span>`
    : '';

/** Of a group: attachments.js loads it when it is near. @param {string} chat @param {{seq: number, ref: string}} picture */
const groupFace = (chat, { seq, ref }) =>
  html`<img class="face-picture" alt="" data-ref=${ref} data-chat=${chat} data-at=${seq}>`;

/**
 * The picture, over an initial that is there until it has come. id gives the colour, which stays when the name changes. Groups have
 * corners: none of them passes for a person.
 * @param {{id: string, name: string, isGroup?: boolean, state?: string, picture?: {seq: number, ref: string}}} who
 */
export function avatar({ id, name, isGroup = false, state, picture }) {
  const letter = [...name.replace(/^[^\p{L}\p{N}]+/u, '')][0] ?? [...name][0] ?? '?';
  const face = isGroup ? '' : model.names.faceOf(id);
  return html`<div class="avatar hue-${hue(id)} ${isGroup ? 'group' : ''}"><span aria-hidden="true">${letter}</span>${face ? html`<img class="face-picture" alt="" src=${face}>` : ''}${repeat(
    picture ? [picture] : [],
    ({ ref }) => ref,
    (one) => groupFace(id, one),
  )}${dot(state)}</div>`;
}

/** @param {import('../client/index.js').Chat} chat @param {string} [state] how the other person is */
export const avatarOf = (chat, state) =>
  avatar({
    id: chat.peer || chat.id,
    name: model.titleOf(chat),
    isGroup: chat.kind === 'group',
    state,
    picture: chat.picture,
  });

// ---- sentences that go away ----

export let noticed = '';
let timer = 0;
/** Why something was not done, or that it was. @param {string} text */
export function notice(text) {
  clearTimeout(timer);
  noticed = text;
  timer = window.setTimeout(() => {
    noticed = '';
    model.changed();
  }, 6000);
  model.changed();
}
/** @param {any} error */
export const complain = (error) => notice(problemWords(error));
