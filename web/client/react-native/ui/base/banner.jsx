import { StyleSheet, View } from 'react-native';
import { useTheme } from '../contexts.js';
import { Icon } from './icon.jsx';
import { Label } from './label.jsx';
import { common, GUTTER } from './metrics.js';

/**
 * A strip with a lasting message. `children` are its buttons, which move below the text if they do not fit beside it.
 * @param {{icon?: import('../internal.js').IconName, text: string, children?: import('react').ReactNode}} props
 */
export function Banner({ icon, text, children }) {
  const { shade, scale } = useTheme();
  return (
    <View style={[common.row, styles.banner, { backgroundColor: shade }]}>
      <View style={[common.row, styles.message, { flexBasis: 180 * scale }]}>
        {icon && <Icon name={icon} size={18} />}
        <Label kind="small" style={common.fill}>
          {text}
        </Label>
      </View>
      {children}
    </View>
  );
}

const styles = StyleSheet.create({
  banner: { flexWrap: 'wrap', justifyContent: 'flex-end', columnGap: 4, paddingHorizontal: GUTTER },
  message: { flexGrow: 1, flexShrink: 1, gap: 10, paddingVertical: 8 },
});
