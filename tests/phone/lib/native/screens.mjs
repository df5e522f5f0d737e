// react-native-screens, for a native stack without headers, sheets and transitions.
import { View } from '../view.mjs';

/** ScreenStack.kt attaches only the top screen. Those below it stay mounted, and keep their layout. */
class Screen extends View {
  get isDetached() {
    return this !== this.parent.children.findLast(({ props }) => props.activityState !== 0);
  }
}

class HeaderConfig extends View {
  committed() {
    if (!this.props.hidden) this.phone.engine.report('a native header has no substitute');
  }
}

export default function screens() {
  return {
    modules: { RNSModule: {} },
    views: {
      RNSScreenStack: View,
      RNSScreen: Screen,
      RNSScreenContentWrapper: View,
      RNSScreenStackHeaderConfig: HeaderConfig,
    },
  };
}
