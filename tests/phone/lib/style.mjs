// Applies the layout props of a view to its Yoga node, as React Native's YogaStylableProps does.
import { Yoga } from './packages.mjs';

const config = Yoga.Config.create();
config.setErrata(Yoga.ERRATA_ALL); // React Native's default
config.setPointScaleFactor(1); // all frames are whole numbers

export const newYogaNode = () => Yoga.Node.create(config);

const capitalized = (word) => word[0].toUpperCase() + word.slice(1);
const constant = (name) => Yoga[name.toUpperCase().replaceAll('-', '_').replace('NOWRAP', 'NO_WRAP')];
const SETTERS = {};

for (const name of ['flex', 'flexGrow', 'flexShrink', 'flexBasis', 'aspectRatio'])
  SETTERS[name] = (node, value) => node[`set${capitalized(name)}`](value);
for (const name of ['width', 'height', 'minWidth', 'minHeight', 'maxWidth', 'maxHeight'])
  SETTERS[name] = (node, value) => node[`set${capitalized(name)}`](value);
for (const [name, gutter] of Object.entries({ gap: 'all', rowGap: 'row', columnGap: 'column' }))
  SETTERS[name] = (node, value) => node.setGap(constant(`gutter_${gutter}`), value);

const KEYWORDS = {
  alignContent: 'align',
  alignItems: 'align',
  alignSelf: 'align',
  boxSizing: 'box_sizing',
  direction: 'direction',
  display: 'display',
  flexDirection: 'flex_direction',
  flexWrap: 'wrap',
  justifyContent: 'justify',
  overflow: 'overflow',
  position: 'position_type',
};
for (const [name, prefix] of Object.entries(KEYWORDS)) {
  const method = name === 'position' ? 'setPositionType' : `set${capitalized(name)}`;
  SETTERS[name] = (node, value) => node[method](constant(`${prefix}_${value}`));
}

// React Native swaps left and right in a right-to-left layout, which makes them the same as start and end.
const EDGES = {
  '': 'all',
  Horizontal: 'horizontal',
  Inline: 'horizontal',
  Vertical: 'vertical',
  Block: 'vertical',
  Top: 'top',
  BlockStart: 'top',
  Bottom: 'bottom',
  BlockEnd: 'bottom',
  Left: 'start',
  Start: 'start',
  InlineStart: 'start',
  Right: 'end',
  End: 'end',
  InlineEnd: 'end',
};
for (const [suffix, side] of Object.entries(EDGES)) {
  const edge = constant(`edge_${side}`);
  const inset = /^(Top|Bottom|Left|Right|Start|End)$/.test(suffix) ? suffix.toLowerCase() : `inset${suffix}`;
  SETTERS[`margin${suffix}`] = (node, value) => node.setMargin(edge, value);
  SETTERS[`padding${suffix}`] = (node, value) => node.setPadding(edge, value);
  SETTERS[`border${suffix}Width`] = (node, value) => node.setBorder(edge, value);
  SETTERS[inset] = (node, value) => node.setPosition(edge, value === 'auto' ? undefined : value);
}

/** Replaces the node's whole style. Yoga lays it out again only if the style differs. */
export function applyStyle(node, props) {
  const styled = newYogaNode();
  for (const name in props) if (props[name] != null) SETTERS[name]?.(styled, props[name]);
  node.copyStyle(styled);
  styled.free();
}
