// The dialog that creates a poll.
import { formatDuration } from '../../client/view/format.js';
import { CHOICES_MAX, composePoll, OPTIONS_MAX, OPTIONS_MIN, pollProblem } from '../../client/view/polls.js';
import { slowModeText } from '../../client/view/posting.js';
import { locale, t } from '../../client/view/texts.js';
import { secondsLeft } from '../channels/slow_mode.js';
import { addStyles } from '../elements/styles.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { openPopup } from '../popup.js';
import { limitTo } from '../text.js';
import { isComposing } from '../text/keys.js';
import { forChat } from '../../client/view/text/parser.js';
import { loadMembers, mentionsIn } from '../text/mentions.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

const QUESTION_MAX = 300; // characters
const OPTION_MAX = 100;
const DAY_S = 86400;
const DURATIONS_S = [0, 3600, DAY_S, 3 * DAY_S, 7 * DAY_S];
const CHOICES = Array.from({ length: CHOICES_MAX }, (_, i) => i + 1);

const STYLES = `
.poll-form { display: grid; grid-template-columns: minmax(0, 1fr); gap: .5rem; width: 22rem; min-width: 100%; max-width: 100%; padding: .5rem 1.2rem 1.1rem; }
.poll-form > :is(div, label) { display: flex; align-items: center; justify-content: space-between; gap: .5rem; }
.poll-form > input { margin-bottom: .4rem; font-weight: 600; }
.poll-form select { min-width: 7rem; min-height: 40px; padding: 0 .5rem; border: 1px solid var(--line); border-radius: 10px; background: var(--paper); color: inherit; font: inherit; }
.popup .poll-form .note { max-width: none; }
.poll-form .actions button { flex: 1; }`;

class PollForm {
  question = '';
  options = Array.from({ length: OPTIONS_MIN }, () => '');
  choices = 1;
  seconds = 0;
  #problem = '';
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
  }

  /** @param {number} index 0 is the question, and 1 the first option. */
  #focus(index) {
    this.#model.changed();
    queueMicrotask(() => this.#model.dom.all('.poll-form input')[index]?.focus()); // after the render
  }

  #addOption() {
    this.#focus(this.options.push(''));
  }

  /** @param {number} index */
  #removeOption(index) {
    this.options.splice(index, 1);
    this.#problem = '';
    this.#focus(Math.min(index + 1, this.options.length));
  }

  /** Enter moves to the next field, because a poll that was sent too early cannot be edited. @param {KeyboardEvent} e */
  #pressed(e) {
    if (e.key !== 'Enter' || isComposing(e)) return;
    e.preventDefault();
    const { dom } = this.#model;
    const index = dom.all('.poll-form input').indexOf(/** @type {HTMLElement} */ (e.target));
    if (index < this.options.length) this.#focus(index + 1);
    else if (this.options.at(-1) && index < OPTIONS_MAX) this.#addOption();
    else dom.byId('poll-send').focus();
  }

  /** Returns why the poll cannot be sent now, or ''. @param {Chat} chat */
  #check(chat) {
    const problem = pollProblem(this);
    if (problem) return problem === 'duplicate' ? t.poll.repeated : t.poll.incomplete;
    const left = secondsLeft(this.#model, chat);
    return left > 0 ? slowModeText(chat, left) : '';
  }

  /** @param {Chat} chat */
  #send(chat) {
    const model = this.#model;
    this.#problem = this.#check(chat);
    if (this.#problem) return model.changed();
    const { question, options, choices, seconds } = this;
    const untilMs = seconds ? Math.round(model.serverNow) + seconds * 1000 : undefined;
    const content = composePoll({ question, options, choices, untilMs });
    this.#discard(chat);
    model.goToEnd();
    model.send(model.newMessageId(), { chat: chat.id, ...content, ...mentionsIn(model, chat, question) });
  }

  /** @param {Chat} chat */
  #discard({ id }) {
    this.#model.state(State).forms.delete(id);
    this.#model.dom.byId('popup').close();
  }

  /** @param {string} label @param {string} value @param {number} max @param {import('../types.js').OnText} save */
  #field(label, value, max, save) {
    const typed = (/** @type {Event} */ e) => {
      limitTo(max)(e);
      save(/** @type {HTMLInputElement} */ (e.target).value);
      this.#problem = '';
      this.#model.changed();
    };
    return html`<input dir=${value ? 'auto' : nothing} aria-label=${label} placeholder=${label} autocomplete="off" enterkeyhint="next" .value=${live(value)}
      @input=${typed} @keydown=${(/** @type {KeyboardEvent} */ e) => this.#pressed(e)}>`;
  }

  /** @param {number} index */
  #option(index) {
    const { options } = this;
    const label = t.pollOption(index + 1);
    return html`<div>${this.#field(label, options[index], OPTION_MAX, (text) => (options[index] = text))}
      <button class="quiet" type="button" aria-label=${t.leaveOut(label)} ?hidden=${options.length <= OPTIONS_MIN} @click=${() => this.#removeOption(index)}>${icon('x')}</button></div>`;
  }

  /** @param {'choices' | 'seconds'} name @param {string} label @param {number[]} values @param {(value: number) => string} format */
  #select(name, label, values, format) {
    const changed = (/** @type {Event} */ e) =>
      (this[name] = Number(/** @type {HTMLSelectElement} */ (e.target).value));
    const items = values.map(
      (value) => html`<option value=${value} ?selected=${value === this[name]}>${format(value)}</option>`,
    );
    return html`<label>${label}<select @change=${changed}>${items}</select></label>`;
  }

  /** @param {Chat} chat */
  view(chat) {
    return html`<div class="poll-form">
      ${this.#field(t.poll.question, this.question, QUESTION_MAX, (text) => (this.question = text))}
      ${this.options.map((_, i) => this.#option(i))}
      <button class="plain" type="button" ?hidden=${this.options.length >= OPTIONS_MAX} @click=${() => this.#addOption()}>${icon('plus')} ${t.poll.addOption}</button>
      ${this.#select('choices', t.poll.choices, CHOICES, (n) => n.toLocaleString(locale))}
      ${this.#select('seconds', t.poll.duration, DURATIONS_S, (seconds) => (seconds ? formatDuration(seconds) : t.poll.unlimited))}
      <p class="note">${t.poll.notSecret} ${chat.encrypted ? t.poll.serverSees : ''}</p>
      <p class="problem" role="alert">${this.#problem}</p>
      <div class="actions"><button class="plain" type="button" @click=${() => this.#discard(chat)}>${t.cancel}</button>
        <button id="poll-send" type="button" @click=${() => this.#send(chat)}>${t.send}</button></div></div>`;
  }
}

class State {
  /** @type {Map<string, PollForm>} By chat ID. A click beside the dialog closes it, and must not lose the text. */
  forms = new Map();
}

/** @param {Model} model @param {Chat} chat */
export function openPollForm(model, chat) {
  if (chat.id !== model.openId) return; // the user has moved on during the download
  addStyles(STYLES);
  loadMembers(model, chat); // the question may mention them
  forChat.request?.(); // the parser finds the mentions
  const { forms } = model.state(State);
  const form = forms.get(chat.id) ?? new PollForm(model);
  forms.set(chat.id, form);
  openPopup(model, { title: t.newPoll }, () => form.view(model.client.chat(chat.id) ?? chat));
}
