// A poll's options, as bars on which the user votes. This is the entry point of the code for polls that loads on demand.
import { truncate } from '../../client/text.js';
import { canReact } from '../../client/view/actions.js';
import { formatDeadline } from '../../client/view/format.js';
import { areVotesHidden, readPoll, toggleVote } from '../../client/view/polls.js';
import { locale, t } from '../../client/view/texts.js';
import { addStyles } from '../elements/styles.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { isReactRemoved, showClientError } from '../menus.js';
import { showToast } from '../text.js';
import { PollUpdates } from './updates.js';

export { openPollForm } from './form.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Message} Message */
/** @typedef {NonNullable<ReturnType<typeof readPoll>>} Poll */

const SHOWN_MAX = 300; // characters of an option, which other clients can make as long as a message

const STYLES = `
.bubble:has(> .poll) { width: 22rem; }
.bubble:has(> .poll) > .body { font-weight: 600; }
.poll p { margin: .2rem 0; color: var(--soft); font-size: .8rem; }
.poll button { display: grid; grid-template-columns: auto minmax(0, 1fr) auto; align-items: center; gap: .25rem .55rem; width: 100%; padding: .4rem 0;
  border-radius: 6px; background: none; color: inherit; text-align: start; }
.poll [aria-disabled=true] { cursor: default; }
.poll bdi { overflow: clip; overflow-wrap: anywhere; }
.poll-mark { display: grid; place-items: center; width: 1.25rem; height: 1.25rem; border: 2px solid var(--soft); border-radius: 50%; font-size: .75rem; }
.poll[data-multiple] .poll-mark { border-radius: 5px; }
.poll [aria-checked=true] .poll-mark { border-color: var(--strong); background: var(--accent); color: var(--accent-ink); }
.poll [aria-checked=false][aria-disabled=true] .poll-mark { opacity: .3; }
.poll-count { color: var(--soft); font-size: .8rem; font-variant-numeric: tabular-nums; }
.poll-bar { grid-column: 2 / 4; height: 6px; border-radius: 3px; background: color-mix(in srgb, currentcolor 12%, transparent); }
.poll-bar::before { content: ''; display: block; width: calc(var(--share) * 100%); height: 100%; border-radius: inherit; background: var(--strong); }
@media (hover: hover) { .poll [aria-disabled=false]:hover .poll-mark { border-color: var(--strong); outline: 1px solid var(--strong); } }
@media (forced-colors: active) { .poll-bar::before { background: Highlight; forced-color-adjust: none; } }`;

/** A menu that named this text itself would add all texts of polls to the first download. */
export const votersLabel = () => t.poll.voters;

/** A cached row must be rendered again when this changes. @param {Model} model @param {Partial<Message>} message */
export const hasEnded = (model, { poll }) => model.serverNow >= (poll?.untilMs || Infinity);

/** A cached row must be rendered again when this changes. @param {Model} model */
export const lacksVotes = ({ client, chat }) => Boolean(chat && areVotesHidden(client, chat));

/** A vote is a reaction, so without the attribute `polls`, it needs that action. @param {Model} model @param {Message} message */
function canVote(model, message) {
  const { chat, isGuest } = model;
  if (!chat || !canReact({ isGuest, has: () => true }, chat)) return false;
  return model.has('polls') || !isReactRemoved(model, chat, message);
}

/** @param {Model} model @param {Message} message @param {Poll} poll @param {number} index */
function vote(model, message, poll, index) {
  if (!poll.options[index].canToggle) return showToast(model, poll.hasEnded ? t.poll.ended : t.poll.full);
  toggleVote(model.client, message, index).catch((error) => showClientError(model, error));
}

/**
 * @param {Poll['options'][number]} option
 * @param {boolean} isSingle
 * @param {boolean} hasVotes
 * @param {() => void} [toggle] Absent if the user cannot vote.
 */
function optionButton({ text, count, share, mine, canToggle }, isSingle, hasVotes, toggle) {
  const label = text.length > SHOWN_MAX ? `${truncate(text, SHOWN_MAX)}…` : text;
  const percent = isSingle ? [share.toLocaleString(locale, { style: 'percent' })] : [];
  return html`<button type="button" role="checkbox" aria-checked=${mine} aria-disabled=${!toggle || !canToggle} aria-label=${hasVotes ? [label, t.votes(count), ...percent].join(', ') : label} @click=${toggle}>
    <span class="poll-mark">${mine ? icon('check') : nothing}</span><bdi dir="auto">${label}</bdi>
    <span class="poll-count">${count > 0 ? [count.toLocaleString(locale), ...percent].join(' · ') : ''}</span>${hasVotes ? html`<span class="poll-bar" .style=${`--share: ${share}`}></span>` : nothing}</button>`;
}

/**
 * Returns a poll's question, and the view of the rest. Returns undefined if the text does not have its options.
 * @param {Model} model
 * @param {Partial<Message>} content
 * @param {Message} [message] Absent until the server has stored the poll.
 */
export function pollParts(model, content, message) {
  const hasVotes = !lacksVotes(model);
  const poll = readPoll(hasVotes ? content : { ...content, reactions: [] }, model.serverNow);
  if (!poll) return undefined;
  addStyles(STYLES);
  const { question, options, choices, untilMs, votes } = poll;
  model.state(PollUpdates).renderAt(untilMs);
  const isVoter = message && hasVotes && canVote(model, message);
  const buttons = options.map((option, i) =>
    optionButton(option, choices === 1, hasVotes, isVoter ? () => vote(model, message, poll, i) : undefined),
  );
  const instruction = choices > 1 ? t.pollChoose(choices) : t.poll.chooseOne;
  const hasDate = new Date(untilMs).getTime() > 0; // a sender can name a time beyond the range of Date
  const deadline = hasDate && !poll.hasEnded ? ` · ${t.pollEnds(formatDeadline(untilMs))}` : '';
  const view = html`<div class="poll" part="poll" role="group" aria-label=${truncate(question, SHOWN_MAX)} ?data-multiple=${choices > 1}>
    <p>${poll.hasEnded ? t.poll.ended : instruction}</p>${buttons}
    <p>${hasVotes ? t.votes(votes) : t.poll.votesUnavailable}${deadline}</p>${content.encrypted ? html`<p>${t.poll.serverSees}</p>` : nothing}</div>`;
  return { question, view };
}
