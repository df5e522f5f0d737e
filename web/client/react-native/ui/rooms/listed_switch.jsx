import { StyleSheet, View } from 'react-native';
import { canList, setListed } from '../../../view/rooms.js';
import { Touchable } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useOptionalFeature, useTexts, useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useClientValue, useViewer } from '../viewer.js';

/** @typedef {import('../../../index.js').Chat} Chat */

/** Includes a change that the server has not confirmed yet. @param {Chat} chat */
function useIsListed({ id, rules }) {
  /** @param {import('../../../index.js').Pending} item */
  const isChange = ({ type, fields, error }) => type === 'chat.rules' && fields.chat === id && fields.listed && !error;
  const queued = useClientValue('pending', ({ pending }) => pending.findLast(isChange)?.fields.listed);
  return (queued ?? rules.listed) === 'on';
}

/** Lets an owner list the room in the directory. @param {{chat: Chat}} props */
export function ListedSwitch({ chat }) {
  const t = useTexts();
  const { accent, accentText, muted, fill } = useTheme();
  const { attempt, confirm } = useOverlay();
  const viewer = useViewer();
  const isOn = useIsListed(chat);
  const isAllowed = useClientValue('connection', () => canList(viewer, chat));
  if (!useOptionalFeature('directory') || !isAllowed) return null;

  async function toggle() {
    const opensRoom = !isOn && chat.rules.join !== 'anyone';
    if (opensRoom && !(await confirm({ title: t.rooms.list, text: t.rooms.listHelp, action: t.turnOn }))) return;
    await setListed(viewer.client, chat.id, !isOn);
  }

  return (
    <Touchable
      role="switch"
      aria-label={t.rooms.list}
      aria-checked={isOn}
      accessibilityHint={t.rooms.listHelp}
      onPress={() => attempt(toggle)}
      style={[common.row, styles.row]}
    >
      <View style={common.fill}>
        <Label>{t.rooms.list}</Label>
        <Label kind="small" color="muted">
          {t.rooms.listHelp}
        </Label>
      </View>
      <View style={[styles.track, isOn && styles.on, { backgroundColor: isOn ? accent : muted }]}>
        <View style={[styles.thumb, { backgroundColor: isOn ? accentText : fill }]} />
      </View>
    </Touchable>
  );
}

const styles = StyleSheet.create({
  row: { gap: 14, paddingHorizontal: GUTTER, paddingVertical: 8 },
  track: { width: 48, padding: 3, borderRadius: 14 },
  on: { alignItems: 'flex-end' },
  thumb: { width: 22, height: 22, borderRadius: 11 },
});
