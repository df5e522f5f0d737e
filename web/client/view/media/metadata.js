// Reads link previews and voice messages from a message's metadata. Any sender can set metadata, so every field is
// validated. Does not use the DOM.
import { truncate } from '../../text.js';
import { sanitizeName } from '../names.js';
import { parseUrl } from '../runtime.js';

/** @typedef {Partial<import('../../index.js').Message<Record<string, any>>>} Message */
/** @typedef {{seconds: number, waveform: string}} Voice The waveform has one digit per bar; 9 is the loudest. */

export const BARS = 40;
const PREVIEW_EDIT_MS = 15000;

/** @param {unknown} value @param {number} max */
const textField = (value, max) => (typeof value === 'string' ? sanitizeName(truncate(value, max)) : '');

/**
 * Returns the preview of a link in the message's text. An edit that removes the link also removes the preview.
 * @param {Message} message
 */
export function linkPreviewOf({ metadata, body = '' }) {
  const { url, title, description, image } = metadata?.link_preview ?? {};
  if (typeof url !== 'string' || !/^https?:\/\//i.test(url)) return undefined;
  if (!body.includes(url.replace(/^https:\/\/(?=www\.)/i, ''))) return undefined;
  const texts = { title: textField(title, 200), description: textField(description, 300) };
  try {
    const { href, host } = parseUrl(url);
    return texts.title ? { href, host, ...texts, image: typeof image === 'string' ? image : '' } : undefined;
  } catch {
    return undefined; // the browser cannot open this address
  }
}

/**
 * Returns true if the message is to be marked as edited. A backend's patches do not count, and neither does the edit
 * with which it adds a link preview just after the message.
 * @param {Message} message
 */
export function isEdited(message) {
  const { editedMs, unedited, tsMs = 0 } = message;
  return Boolean(editedMs && !unedited && (editedMs - tsMs > PREVIEW_EDIT_MS || !linkPreviewOf(message)));
}

/**
 * Returns true if the server has left out the text, because it changed after the user left the chat. The time of such
 * an edit equals that of the message, and the end of a stream has none.
 * @param {Message} message
 */
export function isTextWithheld(message) {
  const { body, attachments, deleted, undecryptable, metadata, editedMs, unedited, tsMs, stream } = message;
  if (body || deleted || undecryptable || metadata) return false;
  return (stream === 'finished' && !attachments) || Boolean(editedMs && editedMs === tsMs && !unedited);
}

/**
 * Describes the recording, if this is a voice message.
 * @param {Pick<Message, 'metadata' | 'attachments'>} message
 * @returns {Voice | undefined}
 */
export function voiceOf({ metadata, attachments = [] }) {
  const { seconds, waveform } = metadata?.voice ?? {};
  const isAudio = attachments.length === 1 && attachments[0].contentType?.startsWith('audio/');
  if (!isAudio || !Number.isFinite(seconds) || seconds <= 0) return undefined;
  return { seconds, waveform: typeof waveform === 'string' && /^\d{1,64}$/.test(waveform) ? waveform : '' };
}
