// Renders what a backend has added to a message: its translation and its buttons.
import { canClick, cardOf, clickReply, unansweredClicks } from '../client/view/annotations.js';
import { t } from '../client/view/texts.js';
import { hasTranslations, shownBody, translationOf } from '../client/view/translations.js';
import { html } from './lit.js';
import { Memo } from './memo.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */

class State {
  /** @type {Set<string>} IDs of the translated messages whose original the user has chosen. */
  originals = new Set();
  /** @type {Memo<boolean>} */
  isTranslated = new Memo();
  /** @type {Message[]} The unanswered clicks that have arrived. A list that lacks its end does not get them. */
  arrived = [];
  /** @type {Memo<Message[]>} */
  clicks = new Memo();

  /** @param {Model} model */
  constructor(model) {
    model.listen('message', (message) => {
      this.arrived = unansweredClicks(model.me, [...this.arrived, message]);
    });
  }
}

/** Returns true if a backend translates the open chat. @param {Model} model */
export function isTranslated(model) {
  const lists = [model.timeline.lines, model.thread.lines];
  return model.state(State).isTranslated.get(lists, () => lists.flat().some(hasTranslations));
}

/** @param {Model} model @param {Message} message */
const showsOriginal = (model, { messageId }) => model.state(State).originals.has(messageId);

/** Returns the text that the message's bubble shows. @param {Model} model @param {Message} message */
export const bubbleText = (model, message) => shownBody(message, showsOriginal(model, message));

/** @param {Model} model @param {Message} message */
function toggleOriginal(model, { messageId }) {
  const { originals } = model.state(State);
  if (!originals.delete(messageId)) originals.add(messageId);
  model.changed();
}

/**
 * Returns the message as it is displayed, the language of its text, and the line that switches between the two texts.
 * @param {Model} model
 * @param {Message} message
 * @returns {{shown: Message, lang?: string, view: unknown} | undefined} Undefined if there is no translation.
 */
export function translationParts(model, message) {
  const translation = translationOf(message);
  if (!translation) return undefined;
  const isOriginal = showsOriginal(model, message);
  const view = html`<div class="translation">${isOriginal ? '' : `${t.translated} · `}<button type="button" @click=${() => toggleOriginal(model, message)}>${isOriginal ? t.showTranslation : t.showOriginal}</button></div>`;
  if (isOriginal) return { shown: message, view };
  return { shown: { ...message, body: translation.body }, lang: translation.tag, view };
}

/** @param {Model} model @param {Chat} chat @param {Message} message */
function isEnabled(model, chat, message) {
  const { arrived, clicks } = model.state(State);
  const known = [arrived, model.timeline.lines, model.thread.lines, chat.last];
  const find = () =>
    unansweredClicks(
      model.me,
      known.flatMap((messages) => messages ?? []),
    );
  return canClick(model, chat, message, model.pending, clicks.get(known, find));
}

/** Renders a message's buttons or their outcome. @param {Model} model @param {Chat} chat @param {Message} message */
export function buttonCard(model, chat, message) {
  const card = cardOf(message);
  if (!card) return undefined;
  /** @param {import('../client/view/annotations.js').CardButton} button */
  const draw = (button) => {
    const click = (/** @type {Event} */ e) => {
      /** @type {Element} */ (e.currentTarget).parentElement?.focus(); // a disabled button would lose the focus
      model.send(model.newMessageId(), clickReply(message, button));
    };
    return html`<button type="button" dir="auto" ?disabled=${!isEnabled(model, chat, message)} @click=${click}>${button.label}</button>`;
  };
  return html`<div class="card-buttons" role="group" aria-label=${t.replyButtons} aria-live="polite" tabindex="-1">${
    card.outcome ? html`<p dir="auto">${card.outcome}</p>` : card.buttons.map(draw)
  }</div>`;
}

/** A cached row must be rendered again when these change. @param {Model} model @param {Chat} chat @param {Message} message */
export const annotationDeps = (model, chat, message) => [
  showsOriginal(model, message),
  cardOf(message) && isEnabled(model, chat, message),
];
