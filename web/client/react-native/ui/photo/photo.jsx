// The area of PhotoViewer that shows one photo or video, or why it cannot.
import { useCallback, useState } from 'react';
import { Image, ScrollView, StyleSheet, View } from 'react-native';
import { formatSize } from '../../../view/format.js';
import { useAnnouncement } from '../base/announce.js';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { Spinner } from '../base/spinner.jsx';
import { useTexts, useTheme } from '../contexts.js';

const ZOOM_MAX = 4;

/** @param {import('../internal.js').AllTexts} t @param {import('../../../react/index.js').FileUrl} file */
const failureOf = (t, { error }) => (error?.name === 'offline' ? t.problems.offline : t.fileNotShown);

/**
 * A card in the middle of the area, which stays readable on a thumbnail.
 * @param {import('react').PropsWithChildren} props
 */
function Card({ children }) {
  const { shade } = useTheme();
  return (
    <View style={[StyleSheet.absoluteFill, common.center, styles.area]}>
      <View style={[common.center, styles.card, { backgroundColor: shade }]}>{children}</View>
    </View>
  );
}

/** @param {Pick<import('../../../react/index.js').FileUrl, 'progress'>} props */
export function Loading({ progress }) {
  const t = useTexts();
  if (!progress?.size)
    return (
      <Card>
        <Spinner />
      </Card>
    );
  const { received, size } = progress;
  return (
    <Card>
      <Spinner aria-hidden />
      <View
        accessible
        role="progressbar"
        aria-label={t.gallery.loading}
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={Math.round((100 * received) / size)}
      >
        <Label kind="small" style={styles.amount}>
          {t.sentOf(formatSize(received), formatSize(size))}
        </Label>
      </View>
    </Card>
  );
}

/** @param {{text: string, onRetry?: () => void}} props */
export function Problem({ text, onRetry }) {
  const t = useTexts();
  useAnnouncement(text);
  return (
    <Card>
      <Label role="alert" style={styles.text}>
        {text}
      </Label>
      {onRetry && <Button isFilled label={t.retry} onPress={() => onRetry()} />}
    </Card>
  );
}

/** @param {{uri: string} & import('react-native').ImageProps} props */
function Layer({ uri, ...props }) {
  return (
    <Image
      source={{ uri }}
      resizeMode="contain"
      fadeDuration={0}
      accessibilityIgnoresInvertColors
      style={StyleSheet.absoluteFill}
      {...props}
    />
  );
}

/**
 * Shows the thumbnail until the full photo is decoded. Only the ScrollView of iOS can zoom.
 * @param {{name: string, full: import('../../../react/index.js').FileUrl, thumbnailUrl?: string}} props
 */
export function Photo({ name, full, thumbnailUrl }) {
  const t = useTexts();
  const [status, setStatus] = useState(/** @type {'loading' | 'shown' | 'broken'} */ ('loading'));
  const hasFailed = full.error !== null || status === 'broken';

  function retry() {
    setStatus('loading');
    full.retry();
  }

  return (
    <View style={common.fill}>
      <ScrollView
        maximumZoomScale={ZOOM_MAX}
        alwaysBounceVertical={false}
        showsHorizontalScrollIndicator={false}
        showsVerticalScrollIndicator={false}
        contentContainerStyle={common.fill}
      >
        {thumbnailUrl && status !== 'shown' ? <Layer testID="thumbnail" uri={thumbnailUrl} /> : null}
        {full.url && !hasFailed ? (
          <Layer
            testID="photo"
            uri={full.url}
            accessible
            aria-label={name || t.picture}
            onLoad={() => setStatus('shown')}
            onError={() => setStatus('broken')}
          />
        ) : null}
      </ScrollView>
      {hasFailed && <Problem text={failureOf(t, full)} onRetry={retry} />}
      {!hasFailed && status === 'loading' && <Loading progress={full.progress} />}
    </View>
  );
}

/**
 * Shows the poster until the whole video is on the device.
 * @param {Parameters<typeof Photo>[0] & Pick<import('../index.js').VideoService, 'Player'>} props
 */
export function Video({ name, full, thumbnailUrl, Player }) {
  const t = useTexts();
  const [isBroken, setIsBroken] = useState(false);
  const onError = useCallback(() => setIsBroken(true), []);
  if (full.url && !isBroken)
    return (
      <View style={common.fill}>
        <Player uri={full.url} label={name || t.video} style={styles.video} onError={onError} />
      </View>
    );

  function retry() {
    setIsBroken(false);
    full.retry();
  }

  return (
    <View style={common.fill}>
      {thumbnailUrl ? <Layer testID="thumbnail" uri={thumbnailUrl} /> : null}
      {full.loading ? <Loading progress={full.progress} /> : <Problem text={failureOf(t, full)} onRetry={retry} />}
    </View>
  );
}

const styles = StyleSheet.create({
  area: { padding: 2 * GUTTER, pointerEvents: 'box-none' },
  card: { gap: 12, padding: GUTTER, borderRadius: 26 },
  video: { width: '100%', height: '100%' },
  amount: { fontVariant: ['tabular-nums'] },
  text: { textAlign: 'center' },
});
