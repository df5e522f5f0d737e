import { LegendList } from '@legendapp/list/react-native';
import { common } from './metrics.js';

/**
 * A virtualized list of chats, threads or people. A new `renderItem` is applied to all rows, so it should return a
 * `memo` component.
 * @template Item
 * @param {import('@legendapp/list/react-native').LegendListProps<Item>} props
 */
export function List(props) {
  return (
    <LegendList
      extraData={props.renderItem}
      recycleItems={false}
      keyboardDismissMode="on-drag"
      keyboardShouldPersistTaps="handled"
      style={common.fill}
      {...props}
    />
  );
}
