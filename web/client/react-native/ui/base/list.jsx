import { LegendList } from '@legendapp/list/react-native';
import { Platform } from 'react-native';
import { common } from './metrics.js';

/** In a browser, the list would pass these props on to a DOM element, which React reports as an error. */
const KEYBOARD = Platform.select({
  web: {},
  default: /** @type {const} */ ({ keyboardDismissMode: 'on-drag', keyboardShouldPersistTaps: 'handled' }),
});

/**
 * A virtualized list of chats, threads or people. A new `renderItem` is applied to all rows, so it should return a
 * `memo` component.
 * @template Item
 * @param {import('@legendapp/list/react-native').LegendListProps<Item>} props
 */
export function List(props) {
  return <LegendList extraData={props.renderItem} recycleItems={false} {...KEYBOARD} style={common.fill} {...props} />;
}
