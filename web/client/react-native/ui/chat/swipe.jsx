// Replies to a message that the user drags sideways. Either direction works, because a navigator may take one of them.
import { useState } from 'react';
import { Animated, PanResponder, Platform, StyleSheet, View } from 'react-native';
import { Icon } from '../base/icon.jsx';
import { GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { useLatest } from '../stable.js';
import { useList } from './list_context.js';

/** Native scroll views, such as the list and a code block, take a touch before it has moved this far. */
const START_DISTANCE = 16;
const REPLY_DISTANCE = 48;
const DISTANCE_MAX = 72;
const RETURN = { toValue: 0, duration: 150, useNativeDriver: Platform.OS !== 'web' };

/**
 * @param {{current: () => (() => void) | undefined}} findReply
 * @param {(side: number) => void} setArmed Receives the sign of a drag that is long enough, or else 0.
 */
function createGesture(findReply, setArmed) {
  const offset = new Animated.Value(0);
  function end() {
    setArmed(0);
    Animated.timing(offset, RETURN).start();
  }
  const { panHandlers } = PanResponder.create({
    onMoveShouldSetPanResponder: (_, { dx, dy }) =>
      Math.abs(dx) > Math.max(START_DISTANCE, 2 * Math.abs(dy)) && Boolean(findReply.current()),
    onPanResponderMove(_, { dx }) {
      offset.setValue(Math.max(-DISTANCE_MAX, Math.min(DISTANCE_MAX, dx)));
      setArmed(Math.abs(dx) >= REPLY_DISTANCE ? Math.sign(dx) : 0);
    },
    onPanResponderRelease(_, { dx }) {
      end();
      if (Math.abs(dx) >= REPLY_DISTANCE) findReply.current()?.();
    },
    onPanResponderTerminationRequest: () => false,
    onPanResponderTerminate: end,
  });
  return { panHandlers, moved: { transform: [{ translateX: offset }] } };
}

/** @param {import('react').PropsWithChildren<{message: import('../../../index.js').Message}>} props */
export function SwipeToReply({ message, children }) {
  const { replyActionOf } = useList();
  const towardsEnd = useTexts().direction === 'rtl' ? -1 : 1;
  const findReply = useLatest(() => (message.deleted ? undefined : replyActionOf(message)));
  const [armed, setArmed] = useState(0);
  const [{ panHandlers, moved }] = useState(() => createGesture(findReply, setArmed));
  return (
    <View {...panHandlers}>
      {armed !== 0 && (
        <View style={[styles.sign, armed === towardsEnd ? styles.atStart : styles.atEnd]}>
          <Icon name="reply" color="strong" />
        </View>
      )}
      <Animated.View style={moved}>{children}</Animated.View>
    </View>
  );
}

const styles = StyleSheet.create({
  sign: { position: 'absolute', top: 0, bottom: 0, justifyContent: 'center' },
  atStart: { start: GUTTER },
  atEnd: { end: GUTTER },
});
