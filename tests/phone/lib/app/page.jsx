// Gives a browser the system settings that react-native-web does not read: the writing direction and the font scale.
import { Dimensions, I18nManager, View } from 'react-native';

export function adaptToPage({ locale, isRtl, fontScale }) {
  I18nManager.isRTL = isRtl;
  I18nManager.getConstants = () => ({ isRTL: isRtl });

  const { get } = Dimensions;
  Dimensions.get = (name) => Object.assign(get(name), { fontScale });
  // Like Android's setting, this property scales font sizes and line heights, and no other length.
  const style = document.createElement('style');
  style.textContent = `* { text-size-adjust: ${fontScale * 100}% !important }`;
  document.head.append(style);

  Object.assign(document.documentElement, { dir: isRtl ? 'rtl' : 'ltr', lang: locale });
}

/** react-native-web takes `start` and `end` from the nearest View with `dir`. The app needs such a View of its own. */
export function Page({ children }) {
  return (
    <View dir={document.documentElement.dir} style={{ flex: 1 }}>
      {children}
    </View>
  );
}
