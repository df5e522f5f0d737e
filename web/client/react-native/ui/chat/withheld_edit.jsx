import { StyleSheet, View } from 'react-native';
import { Label } from '../base/label.jsx';
import { GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { isWithheld } from '../encryption/conversion.js';
import { Remedies } from '../message/remedies.jsx';
import { useClientValue } from '../viewer.js';

/** Shows the oldest edit whose conversion has failed, because an edit has no row. @param {{chat: string}} props */
export function WithheldEdit({ chat }) {
  const t = useTexts();
  const edit = useClientValue('pending', ({ pending }) =>
    pending.find(({ type, fields, error }) => type === 'message.edit' && fields.chat === chat && isWithheld(error)),
  );
  if (!edit) return null;
  const problem = `${t.notEdited}: ${t.encryptionNotOn}`;
  return (
    <View role="status" style={styles.edit}>
      <Label kind="small" color="danger">
        {problem}
      </Label>
      <Label numberOfLines={3}>{edit.fields.body}</Label>
      <Remedies pending={edit} />
    </View>
  );
}

const styles = StyleSheet.create({
  edit: { paddingHorizontal: GUTTER, paddingTop: 8 },
});
