// The pieces that the notices and their dialogs share.
import { useState } from 'react';
import { Platform, StyleSheet, View } from 'react-native';
import { Banner } from '../base/banner.jsx';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { useServices, useTexts, useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';

/** @param {{text: string, action?: string, run?: () => unknown}} props */
export function KeyBanner({ text, action, run }) {
  const { attempt } = useOverlay();
  return (
    <View role="status">
      <Banner icon="lock" text={text}>
        {action && run && <Button label={action} onPress={() => attempt(run)} />}
      </Banner>
    </View>
  );
}

/**
 * Shows a key in groups of four characters, which are easier to read out.
 * @param {{owner?: string, value: string}} props
 */
export function KeyText({ owner, value }) {
  const { shade } = useTheme();
  return (
    <View style={styles.block}>
      {owner ? <Label kind="smallBold">{owner}</Label> : null}
      <View style={[styles.box, { backgroundColor: shade }]}>
        <Label selectable style={styles.key}>
          {value.match(/.{1,4}/g)?.join(' ')}
        </Label>
      </View>
    </View>
  );
}

/** Its label confirms the copy, because a notice would be behind the dialog. @param {{value: string}} props */
export function CopyButton({ value }) {
  const t = useTexts();
  const services = useServices();
  const { attempt } = useOverlay();
  const [isCopied, setIsCopied] = useState(false);
  if (!services.copy) return null;
  async function copy() {
    await services.copy?.(value);
    setIsCopied(true);
  }
  return <Button label={isCopied ? t.keyCopied : t.copyKey} onPress={() => attempt(copy)} />;
}

const styles = StyleSheet.create({
  block: { gap: 4 },
  box: { padding: 12, borderRadius: 12 },
  key: { fontFamily: Platform.OS === 'ios' ? 'Menlo' : 'monospace', textAlign: 'center', writingDirection: 'ltr' },
});
