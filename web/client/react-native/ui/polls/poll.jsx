// A poll's options, as bars on which the user votes.
import { useEffect } from 'react';
import { StyleSheet, View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { truncate } from '../../../text.js';
import { formatDeadline } from '../../../view/format.js';
import { areVotesHidden, readPoll, refreshPoll } from '../../../view/polls.js';
import { locale } from '../../../view/texts.js';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { useClock, useTick } from '../clock.js';
import { useTexts, useTheme } from '../contexts.js';
import { useLatest } from '../stable.js';
import { useChatOf, useClientValue } from '../viewer.js';
import { serverNow } from './shown.js';

/**
 * @typedef {import('../index.js').MessageProps} MessageProps
 * @typedef {NonNullable<ReturnType<typeof readPoll>>['options'][number]} OptionData
 */

const SHOWN_MAX = 300; // characters of an option, which other clients can make as long as a message

/** @param {{isOn: boolean, isRound: boolean, isFaint: boolean}} props */
function Mark({ isOn, isRound, isFaint }) {
  const { accent, muted, strong } = useTheme();
  const colors = isOn ? { borderColor: strong, backgroundColor: accent } : { borderColor: muted };
  return (
    <View style={[styles.mark, colors, isRound && styles.round, isFaint && styles.faint]}>
      <View style={!isOn && styles.hidden}>
        <Icon name="check" size={16} color="accentText" />
      </View>
    </View>
  );
}

/** @param {import('../base/button.jsx').TouchableProps & {option: OptionData, isSingle: boolean, hasVotes: boolean}} props */
function Option({ option: { text, count, share, mine, canToggle }, isSingle, hasVotes, ...props }) {
  const t = useTexts();
  const { shade, strong } = useTheme();
  const label = text.length > SHOWN_MAX ? `${truncate(text, SHOWN_MAX)}…` : text;
  const percent = isSingle ? [share.toLocaleString(locale, { style: 'percent' })] : [];
  return (
    <Touchable
      {...props}
      role="checkbox"
      aria-label={hasVotes ? [label, t.votes(count), ...percent].join(', ') : label}
      aria-checked={mine}
      style={styles.option}
    >
      <View style={[common.row, styles.line]}>
        <Mark isOn={mine} isRound={isSingle} isFaint={!mine && (props.disabled || !canToggle)} />
        <Label style={common.fill}>{label}</Label>
        <Label kind="captionBold" color="muted">
          {hasVotes && count.toLocaleString(locale)}
        </Label>
      </View>
      <View style={[styles.bar, { backgroundColor: shade }]}>
        <View style={[styles.bar, { width: `${100 * share}%`, backgroundColor: strong }]} />
      </View>
    </Touchable>
  );
}

/** Reloads the counts, because a channel reports only those of its newest posts. @param {Pick<MessageProps, 'message'>} props */
function Refresher({ message }) {
  const client = useClient();
  const latest = useLatest(message);
  const isLive = useClientValue('connection', ({ connection }) => connection.live);
  const tick = useTick();
  // biome-ignore lint/correctness/useExhaustiveDependencies: each tick repeats the request
  useEffect(() => {
    if (isLive) refreshPoll(client, latest.current);
  }, [client, latest, isLive, tick]);
  return null;
}

/** @param {{text: string}} props */
function Note({ text }) {
  return (
    <Label kind="caption" color="muted" style={styles.note}>
      {text}
    </Label>
  );
}

/** @param {Pick<MessageProps, 'message' | 'onLongPress'>} props */
export function Poll({ message, onLongPress }) {
  const t = useTexts();
  const client = useClient();
  const { traits, vote } = useList();
  const chat = useChatOf(message.chat);
  const hasVotes = useClientValue('me', () => !(chat && areVotesHidden(client, chat)));
  const read = () => readPoll(hasVotes ? message : { ...message, reactions: [] }, serverNow(client));
  const hasEnded = useClock(() => Boolean(read()?.hasEnded));
  const poll = read();
  if (!poll) return null;

  const { options, choices, untilMs, votes } = poll;
  const isStored = message.seq > 0;
  const instruction = choices > 1 ? t.pollChoose(choices) : t.poll.chooseOne;
  const hasDate = new Date(untilMs).getTime() > 0; // a sender can name a time beyond the range of Date
  const totals = [
    hasVotes ? t.votes(votes) : t.poll.votesUnavailable,
    hasDate && !hasEnded && t.pollEnds(formatDeadline(untilMs)),
  ];
  return (
    <View>
      <Note text={hasEnded ? t.poll.ended : instruction} />
      {options.map((option, index) => (
        <Option
          key={option.emoji}
          option={option}
          isSingle={choices === 1}
          hasVotes={hasVotes}
          disabled={hasEnded || !isStored || !hasVotes || !traits.canVote}
          onPress={() => vote(message, index)}
          onLongPress={onLongPress}
        />
      ))}
      <Note text={totals.filter(Boolean).join(' · ')} />
      {message.encrypted && <Note text={t.poll.serverSees} />}
      {traits.channel && isStored && <Refresher message={message} />}
    </View>
  );
}

const styles = StyleSheet.create({
  note: { paddingHorizontal: 8, paddingVertical: 2 },
  option: { justifyContent: 'center', gap: 6, paddingHorizontal: 8, paddingVertical: 6, borderRadius: 10 },
  line: { gap: 10 },
  mark: { borderWidth: 2, borderRadius: 5 },
  round: { borderRadius: 999 },
  faint: { opacity: 0.3 },
  hidden: { opacity: 0 }, // the icon gives the mark its size, which grows with the text
  bar: { height: 6, borderRadius: 3 },
});
