// What a screen reader says about a message, and what it can do with one.
import { formatDeadline, formatTime, textOf, withAgent } from '../../../view/format.js';
import { isEdited } from '../../../view/media/metadata.js';
import { useList } from '../chat/list_context.js';
import { useTexts } from '../contexts.js';
import { isLong, isPlaceholder, textIn, treeOf, trustNoteOf, useAuthor } from './content.js';

/**
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../view/text/markdown.js').Node} Node
 */

const LINKS_MAX = 10;

/** @param {Node} node @returns {{label: string, url: string}[]} */
function linksIn(node) {
  if (typeof node === 'string') return [];
  const isLink = node.tag === 'a' || node.tag === 'link';
  return isLink ? [{ label: textIn(node), url: node.detail ?? '' }] : node.children.flatMap(linksIn);
}

/** @type {WeakMap<object, {text: string, links: ReturnType<typeof linksIn>}>} A stream's finished blocks recur. */
const summaries = new WeakMap();

/** @param {Node} node */
function summaryOf(node) {
  if (typeof node === 'string') return { text: node, links: [] };
  const summary = summaries.get(node) ?? { text: textIn(node), links: linksIn(node) };
  summaries.set(node, summary);
  return summary;
}

/**
 * iOS identifies an action by its label, so a repeated label gets the link's number.
 * @param {{label: string}} link @param {number} index @param {{label: string}[]} links
 */
const uniqueLabel = ({ label }, index, links) =>
  links.filter((other) => other.label === label).length > 1 ? `${label} (${index + 1})` : label;

/** A screen reader gets all of a long text, because it cannot reach "Show more". @param {Message} message */
function spokenText(message) {
  if (isPlaceholder(message) || !message.body) return textOf(message);
  if (isLong(message)) return message.body;
  const text = treeOf(message)
    .map((node) => summaryOf(node).text)
    .join('');
  return text.split('\n').filter(Boolean).join('\n').trim();
}

/** @param {import('../internal.js').AllTexts} t @param {import('../index.js').Mark} mark */
export const markText = (t, mark) => (mark === 'failed' ? t.notSent : t.marks[mark]);

/**
 * Returns the props that make a message's text and footer one element. iOS hides the children of such an element, so
 * its links become actions.
 * @param {import('../index.js').MessageProps} props
 * @param {boolean} hasText False if the app draws the content, which the screen reader then reads by itself.
 * @returns {import('react-native').ViewProps}
 */
export function useSpeech({ message, mark, onLongPress }, hasText) {
  const t = useTexts();
  const { traits, openLink } = useList();
  const author = withAgent(useAuthor(message), message);
  const text = hasText ? spokenText(message) : '';
  const parts = [
    text ? `${author}: ${text}` : author,
    trustNoteOf(t, traits, message),
    isEdited(message) && !message.deleted && t.edited,
    formatTime(message.tsMs),
    message.expiresMs && !message.deleted && t.disappearsAt(formatDeadline(message.expiresMs)),
    mark && markText(t, mark),
  ];
  const tree = hasText && !isPlaceholder(message) ? treeOf(message) : [];
  const links = tree.flatMap((node) => summaryOf(node).links).slice(0, LINKS_MAX);
  return {
    accessible: true,
    role: 'article',
    'aria-label': parts.filter(Boolean).join(', '),
    accessibilityActions: [
      ...(onLongPress ? [{ name: 'longpress', label: t.messageOptions }] : []),
      ...links.map(uniqueLabel).map((label, index) => ({ name: `link ${index}`, label: `${t.open} ${label}` })),
    ],
    onAccessibilityAction({ nativeEvent: { actionName } }) {
      const link = links.find((_, index) => actionName === `link ${index}`);
      if (link) openLink(link.url);
      else onLongPress?.();
    },
  };
}
