import { StyleSheet, View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { UserAvatar } from '../base/avatars.jsx';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER, LARGE_SCALE } from '../base/metrics.js';
import { useTexts, useTheme } from '../contexts.js';
import { useBlocked } from './blocking.js';

/** @param {{isOn: boolean}} props */
function Check({ isOn }) {
  const { accent, muted } = useTheme();
  return (
    <View
      style={[common.center, styles.check, isOn ? { backgroundColor: accent } : [styles.ring, { borderColor: muted }]]}
    >
      {isOn && <Icon name="check" size={16} color="accentText" />}
    </View>
  );
}

/** @param {import('../index.js').MemberRowProps} props */
export function MemberRow({ user, name, role, isGuest, isSelected, onPress }) {
  const t = useTexts();
  const isLarge = useTheme().scale >= LARGE_SCALE;
  const isMe = useClient().user === user;
  const isBlocked = useBlocked().includes(user);
  const title = isMe ? t.You : name;
  const rank = [role && t.roles[role], isGuest && t.guest].filter(Boolean).join(' · ');
  // The ID tells apart users who have chosen the same name.
  const details = [title !== user && user, isBlocked && t.isBlocked].filter(Boolean);
  const rankLabel = rank ? (
    <Label kind="captionBold" color="strong">
      {rank}
    </Label>
  ) : null;
  const props = {
    testID: `member-${user}`,
    'aria-label': [title, ...details, rank].filter(Boolean).join(', '),
    style: [common.row, styles.row],
    children: (
      <>
        <UserAvatar user={user} name={name} size={40} />
        <View style={common.fill}>
          <Label kind="bold" numberOfLines={isLarge ? 2 : 1}>
            {title}
          </Label>
          {details.length > 0 ? (
            <Label kind="small" color="muted" numberOfLines={1}>
              {details.join(' · ')}
            </Label>
          ) : null}
          {isLarge && rankLabel}
        </View>
        {!isLarge && rankLabel}
        {isSelected !== undefined && <Check isOn={isSelected} />}
      </>
    ),
  };
  if (!onPress) return <View accessible {...props} />;
  const kind = isSelected === undefined ? 'button' : 'checkbox';
  return <Touchable {...props} role={kind} aria-checked={isSelected} onPress={() => onPress()} />;
}

const styles = StyleSheet.create({
  row: { minHeight: 60, gap: 14, paddingHorizontal: GUTTER, paddingVertical: 8 },
  check: { width: 26, height: 26, borderRadius: 13 },
  ring: { borderWidth: 1.5 },
});
