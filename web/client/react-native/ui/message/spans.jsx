// Draws the inline nodes of a parsed text as nested `Text`.
import { memo } from 'react';
import { Platform, StyleSheet, Text } from 'react-native';
import { textIn } from './content.js';

/**
 * @typedef {import('../../../view/text/markdown.js').Node} Node
 * @typedef {import('react').ReactNode} ReactNode
 *
 * @typedef {object} Pen What drawing one message needs.
 * @property {import('../internal.js').Palette} theme
 * @property {number} depth The number of enclosing lists and quotes.
 * @property {(text: string) => ReactNode} highlight Marks the mentions in a string.
 * @property {(url: string) => void} openLink
 * @property {() => void} onLongPress A link or a scroll view takes the touch, so it must open the menu itself.
 */

const MONOSPACE = Platform.select({ ios: 'Menlo', default: 'monospace' });

/** Code is smaller, because a monospaced font looks larger. @param {Pen} pen */
export const codeStyle = ({ theme }) => ({ fontFamily: MONOSPACE, fontSize: theme.fontSize * 0.875 });

/** @param {{node: Node, pen: Pen}} props @returns {ReactNode} */
function AnySpan({ node, pen }) {
  if (typeof node === 'string') return pen.highlight(node);
  const { tag, children, detail = '' } = node;
  switch (tag) {
    case 'a':
    case 'link':
      return (
        <Text
          role="link"
          onPress={() => pen.openLink(detail)}
          onLongPress={pen.onLongPress}
          style={[styles.link, { color: pen.theme.link }]}
        >
          {drawSpans(children, { ...pen, highlight: (text) => text })}
        </Text>
      );
    case 'code':
    case 'formula':
      return <Text style={[codeStyle(pen), { backgroundColor: pen.theme.shade }]}>{textIn(node)}</Text>;
    case 'strong':
    case 'em':
    case 's':
      return <Text style={styles[tag]}>{drawSpans(children, pen)}</Text>;
    default:
      return drawSpans(children, pen);
  }
}

const Span = memo(AnySpan);

/** @param {Node[]} nodes @param {Pen} pen @returns {ReactNode} */
export const drawSpans = (nodes, pen) =>
  // biome-ignore lint/suspicious/noArrayIndexKey: a span has no state, and no identity apart from its position
  nodes.map((node, index) => <Span key={index} node={node} pen={pen} />);

const styles = StyleSheet.create({
  link: { textDecorationLine: 'underline' },
  strong: { fontWeight: '700' },
  em: { fontStyle: 'italic' },
  s: { textDecorationLine: 'line-through' },
});
