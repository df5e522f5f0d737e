// The real list renders no row before it has been measured, and Jest has no layout. In this one, all rows are visible.
import { Fragment, isValidElement, useEffect, useImperativeHandle } from 'react';
import { ScrollView } from 'react-native';

/** @param {Record<string, any>} props */
export function LegendList({ ref, data, renderItem, onReady, onViewableItemsChanged, ...props }) {
  useImperativeHandle(ref, () => ({
    getState: () => ({
      data,
      scroll: 0,
      isWithinMaintainScrollAtEndThreshold: true,
      positionAtIndex: () => 0,
      listen: () => () => {},
    }),
    anchorVisibleContent() {},
    scrollToEnd() {},
    scrollToKey() {},
  }));
  useEffect(() => void onReady?.(), [onReady]);
  useEffect(() => {
    const viewableItems = Array.from(data, (item, index) => ({ item, index, isViewable: true }));
    onViewableItemsChanged?.({ viewableItems, changed: viewableItems });
  }, [data, onViewableItemsChanged]);
  const { keyExtractor, testID, ListHeaderComponent, ListEmptyComponent, ListFooterComponent } = props;
  return (
    <ScrollView testID={testID}>
      {elementOf(ListHeaderComponent)}
      {data.length === 0 && elementOf(ListEmptyComponent)}
      {Array.from(data, (item, index) => (
        <Fragment key={keyExtractor?.(item, index) ?? index}>{renderItem({ item, index, data })}</Fragment>
      ))}
      {elementOf(ListFooterComponent)}
    </ScrollView>
  );
}

/** @param {any} Part A component, an element or nothing. */
const elementOf = (Part) => (!Part || isValidElement(Part) ? Part : <Part />);
