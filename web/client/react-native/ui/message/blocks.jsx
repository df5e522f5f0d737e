// Draws the blocks of a parsed text: paragraphs, headings, quotes, lists, code and tables.
// biome-ignore-all lint/suspicious/noArrayIndexKey: a node has no identity apart from its position
import { memo, useMemo } from 'react';
import { Pressable, ScrollView, StyleSheet, View } from 'react-native';
import { Label } from '../base/label.jsx';
import { textIn } from './content.js';
import { Direction } from './direction.jsx';
import { codeStyle, drawSpans } from './spans.jsx';

/**
 * @typedef {import('../../../view/text/markdown.js').Element} Element
 * @typedef {import('../../../view/text/markdown.js').Node} Node
 * @typedef {import('./spans.jsx').Pen} Pen
 * @typedef {{node: Element, pen: Pen}} BlockProps
 */

/** A table's column is as wide as its longest cell, within these numbers of characters. */
const COLUMN = { min: 3, max: 24 };
const CHARACTER_WIDTH = 8.5; // of small text, with room for bold and capital letters
const CELL_PADDING = 8;
/** Each cell is a native view, and a few hundred characters can describe thousands. A larger table is plain text. */
const CELLS_MAX = 500;
/** Lists and quotes below this depth are plain text, because a bubble has no room to indent them. */
const DEPTH_MAX = 5;

/** @param {Node} node @returns {node is Element} */
const isBlock = (node) => typeof node !== 'string' && (Boolean(node.isBlock) || node.tag === 'document');

/** @param {Node} node */
const isNesting = (node) => typeof node !== 'string' && ['ul', 'ol', 'blockquote'].includes(node.tag);

/** @param {Element} node */
const blocksIn = (node) => node.children.filter(isBlock);

/** @param {{pen: Pen, children: import('react').ReactNode}} props */
function Sideways({ pen, children }) {
  // On iOS, a scroll view does not move while an enclosing Pressable has the touch, so this one takes it first.
  return (
    <ScrollView horizontal style={styles.sideways} contentContainerStyle={styles.grow}>
      <Pressable accessible={false} tabIndex={-1} onLongPress={pen.onLongPress} style={styles.grow}>
        {children}
      </Pressable>
    </ScrollView>
  );
}

/** @param {BlockProps} props */
function Code({ node, pen }) {
  return (
    <View style={[styles.code, { backgroundColor: pen.theme.shade }]}>
      <Direction direction="ltr">
        <Sideways pen={pen}>
          <Label kind="small" style={[codeStyle(pen), styles.codeText]}>
            {node.children.map(textIn).join('')}
          </Label>
        </Sideways>
      </Direction>
    </View>
  );
}

/**
 * A nested list or quote goes below the marker's row, because the time to lay out rows inside rows is exponential.
 * @param {BlockProps & {marker: string}} props
 */
function ListItem({ node: { children }, pen, marker }) {
  const nested = children.findIndex(isNesting);
  return (
    <>
      <View style={styles.item}>
        <Label color="muted" style={styles.marker}>
          {marker}
        </Label>
        <View style={styles.shrink}>{drawBlocks(nested < 0 ? children : children.slice(0, nested), pen)}</View>
      </View>
      {nested >= 0 && <View style={styles.nested}>{drawBlocks(children.slice(nested), pen)}</View>}
    </>
  );
}

const Item = memo(ListItem);

/** @param {BlockProps} props */
function List({ node, pen }) {
  const start = Number(node.detail || 1);
  /**
   * A chat's item has its typed marker, and a document's numbered item has none.
   * @type {(item: Element, index: number) => string}
   */
  const markerOf = ({ detail }, index) => (detail ? detail.replace(/^[-*]$/, '•') : `${start + index}.`);
  return (
    <View style={styles.list}>
      {blocksIn(node).map((item, index) => (
        <Item key={index} node={item} pen={pen} marker={markerOf(item, index)} />
      ))}
    </View>
  );
}

/** React Native has no table layout, so the columns' widths are estimated, and cells wrap. @param {BlockProps} props */
function Table({ node, pen }) {
  const { scale, shade } = pen.theme;
  const rows = blocksIn(node).flatMap(blocksIn).map(blocksIn);
  if (rows.flat().length > CELLS_MAX) {
    const lines = rows.map((cells) => cells.map((cell) => textIn(cell).trim()).join(' | '));
    return <Label kind="small">{lines.join('\n')}</Label>;
  }
  const widths = (rows[0] ?? []).map((_, column) => {
    const longest = rows.reduce((most, row) => Math.max(most, textIn(row[column] ?? '').trim().length), COLUMN.min);
    return Math.ceil(Math.min(longest, COLUMN.max) * CHARACTER_WIDTH * scale) + 2 * CELL_PADDING;
  });
  return (
    <Sideways pen={pen}>
      {rows.map((cells, index) => (
        <View key={index} style={[styles.tableRow, { borderColor: shade }, index === 0 && { backgroundColor: shade }]}>
          {cells.map(({ tag, children, detail }, column) => (
            <Label
              key={column}
              kind={tag === 'th' ? 'smallBold' : 'small'}
              style={[
                styles.cell,
                { width: widths[column] },
                (detail === 'right' || detail === 'center') && { textAlign: detail },
              ]}
            >
              {drawSpans(children, pen)}
            </Label>
          ))}
        </View>
      ))}
    </Sideways>
  );
}

/** @param {BlockProps} props */
function AnyBlock({ node, pen }) {
  const { muted } = pen.theme;
  const inner = useMemo(() => ({ ...pen, depth: pen.depth + 1 }), [pen]);
  if (isNesting(node) && inner.depth > DEPTH_MAX) return <Label>{textIn(node).replace(/\n+/g, '\n').trim()}</Label>;
  switch (node.tag) {
    case 'heading':
      return (
        <Label role="heading" kind={node.detail === '2' ? 'heading' : 'bold'}>
          {drawSpans(node.children, pen)}
        </Label>
      );
    case 'blockquote':
      return <View style={[styles.quote, { borderColor: muted }]}>{drawBlocks(node.children, inner)}</View>;
    case 'ul':
    case 'ol':
      return <List node={node} pen={inner} />;
    case 'pre':
    case 'listing':
      return <Code node={node} pen={pen} />;
    case 'table':
      return <Table node={node} pen={pen} />;
    case 'hr':
      return <View style={[styles.rule, { backgroundColor: muted }]} />;
    default:
      return drawBlocks(node.children, pen);
  }
}

const Block = memo(AnyBlock);

/**
 * Draws each block, and each run of inline nodes between blocks as a paragraph.
 * @param {Node[]} nodes
 * @param {Pen} pen
 * @returns {import('react').ReactNode}
 */
export function drawBlocks(nodes, pen) {
  /** @type {(Element | Node[])[]} */
  const groups = [];
  for (const node of nodes) {
    const last = groups.at(-1);
    if (isBlock(node)) groups.push(node);
    else if (Array.isArray(last)) last.push(node);
    else groups.push([node]);
  }
  const drawn = groups.map((group, index) =>
    Array.isArray(group) ? (
      <Label key={index}>{drawSpans(group, pen)}</Label>
    ) : (
      <Block key={index} node={group} pen={pen} />
    ),
  );
  return drawn.length > 1 ? <View style={styles.blocks}>{drawn}</View> : drawn;
}

const styles = StyleSheet.create({
  blocks: { gap: 6 },
  grow: { flexGrow: 1 },
  shrink: { flexShrink: 1 },
  sideways: { flexGrow: 0 },
  code: { borderRadius: 8, overflow: 'hidden', marginVertical: 2 },
  codeText: { paddingHorizontal: 10, paddingVertical: 8 },
  quote: { borderStartWidth: 3, paddingStart: 10 },
  list: { gap: 2 },
  item: { flexDirection: 'row', gap: 6 },
  nested: { paddingStart: 20 },
  marker: { minWidth: 14, flexShrink: 0, fontVariant: ['tabular-nums'] },
  tableRow: { flexDirection: 'row', borderBottomWidth: 1 },
  cell: { flexGrow: 1, paddingHorizontal: CELL_PADDING, paddingVertical: 6 },
  rule: { height: StyleSheet.hairlineWidth, marginVertical: 4 },
});
