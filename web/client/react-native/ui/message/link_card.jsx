import { Image, StyleSheet, View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { isLocalImage } from '../../../view/avatars.js';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { Inset } from './inset.jsx';

/** @typedef {NonNullable<ReturnType<typeof import('../../../view/media/metadata.js').linkPreviewOf>>} Preview */

/**
 * A link's preview. It names the real host, because the sender chooses the other texts, and it contacts no other
 * server.
 * @param {{preview: Preview, onLongPress?: () => void}} props
 */
export function LinkCard({ preview: { href, host, title, description, image }, onLongPress }) {
  const client = useClient();
  const { openLink } = useList();
  return (
    <Inset
      role="link"
      aria-label={`${title}, ${host}`}
      onPress={() => openLink(href)}
      onLongPress={onLongPress}
      style={[common.row, styles.card]}
    >
      <View style={styles.texts}>
        <Label kind="caption" color="link">
          {host}
        </Label>
        <Label kind="smallBold" numberOfLines={2}>
          {title}
        </Label>
        {description ? (
          <Label kind="small" color="muted" numberOfLines={3}>
            {description}
          </Label>
        ) : null}
      </View>
      {isLocalImage({ client }, image) && (
        <Image source={{ uri: image }} accessibilityIgnoresInvertColors style={styles.image} />
      )}
    </Inset>
  );
}

const styles = StyleSheet.create({
  card: { gap: 10, padding: 8 },
  texts: { flexGrow: 1, flexShrink: 1 },
  image: { width: 56, height: 56, borderRadius: 8 },
});
