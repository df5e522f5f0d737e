// The runtime of a release build without the bridge: logging, errors, feature flags and scheduling.
const ERROR_LEVEL = 3;
// The flags that ReactNativeNewArchitectureFeatureFlagsDefaults sets. All others have the defaults of the JavaScript.
const FLAGS = ['enableBridgelessArchitecture', 'enableFabricRenderer', 'useTurboModules'];
// Libraries look for these, and work without them.
const ABSENT = [
  'DevSettings',
  'EXDevLauncher',
  'FrameRateLogger',
  'KeyboardObserver',
  'LinkingManager',
  'ModalManager',
  'NativeUnimoduleProxy',
  'RedBox',
  'UIManager',
];
const ABSENT_FROM_EXPO = ['ExpoGo', 'ExpoUpdates', 'ExpoDevLauncher', 'NativeModulesProxy', 'ExpoObserve'];

const without = (names) => Object.fromEntries(names.map((name) => [name, null]));

export default function runtime(phone) {
  const { engine } = phone;
  const { global } = engine;
  Object.assign(global, {
    RN$Bridgeless: true,
    RN$registerCallableModule() {},
    // ReactInstance.kt offers the configurations of legacy views. Libraries look there for optional ones.
    RN$LegacyInterop_UIManager_getConstants: () => ({}),
    RN$LegacyInterop_UIManager_getConstantsForViewManager: () => null,
    __nativeComponentRegistry__hasComponent: (name) => name in phone.fabric.classes,
    nativeLoggingHook(text, level) {
      phone.logs.push(text);
      if (level >= ERROR_LEVEL) engine.report(`console.error: ${text}`);
    },
  });

  const constants = {
    reactNativeVersion: { major: 0, minor: 88, patch: 2, prerelease: null },
    Version: 35,
    Release: '15',
    Brand: 'bench',
    Manufacturer: 'bench',
    Model: 'Bench',
    uiMode: 'normal',
    isTesting: false,
  };
  const deadline = { didTimeout: false, timeRemaining: () => 50 };
  return {
    modules: {
      ...without(ABSENT),
      PlatformConstants: { getConstants: () => constants },
      SourceCode: { getConstants: () => ({ scriptURL: 'assets://index.android.bundle' }) },
      NativeReactNativeFeatureFlagsCxx: new Proxy({}, { get: (_, name) => () => FLAGS.includes(name) || undefined }),
      NativePerformanceCxx: { now: () => engine.now(), timeOrigin: () => performance.timeOrigin },
      NativeMicrotasksCxx: { queueMicrotask: (call) => queueMicrotask(() => engine.guard(call)) },
      NativeIdleCallbacksCxx: {
        requestIdleCallback: (call) => global.setTimeout(call, 1, deadline),
        cancelIdleCallback: (id) => global.clearTimeout(id),
      },
      ExceptionsManager: {
        reportException({ message, stack, isFatal }) {
          // React Native passes each console.error() here too.
          if (!isFatal) return;
          const frames = stack
            .slice(0, 8)
            .map((frame) => `    at ${frame.methodName} (${frame.file}:${frame.lineNumber})`);
          engine.report(`uncaught exception: ${[message, ...frames].join('\n')}`);
        },
      },
      SoundManager: { playTouchSound() {} },
    },
    expoModules: {
      ...without(ABSENT_FROM_EXPO),
      ExponentConstants: { executionEnvironment: 'bare', manifest: null, statusBarHeight: phone.options.insets.top },
    },
  };
}
