// The system's settings and services: the app's state, appearance, language, accessibility, links and alerts.
import { randomFillSync, randomUUID } from 'node:crypto';

const BUTTONS = { buttonPositive: -1, buttonNegative: -2, buttonNeutral: -3 };

export default function system(phone) {
  const { options, engine } = phone;
  const dialogs = [];
  let forcedScheme;
  const colorScheme = () => forcedScheme ?? options.colorScheme;
  const answer = (value) => (done) => engine.post(() => done(value()));

  function announce(name, payload) {
    phone.emit(name, payload);
    return phone.frame();
  }

  function closeDialog(...action) {
    const { onAction } = dialogs.pop();
    engine.post(() => onAction(...action));
    return phone.frame();
  }

  const modules = {
    AppState: {
      getConstants: () => ({ initialAppState: options.appState }),
      getCurrentAppState: answer(() => ({ app_state: options.appState })),
    },
    Appearance: {
      getColorScheme: colorScheme,
      setColorScheme(scheme) {
        forcedScheme = scheme === 'light' || scheme === 'dark' ? scheme : undefined;
        phone.emit('appearanceChanged', { colorScheme: colorScheme() });
      },
    },
    I18nManager: {
      getConstants: () => ({
        isRTL: options.isRtl,
        doLeftAndRightSwapInRTL: true,
        localeIdentifier: options.locale.replace('-', '_'),
      }),
      allowRTL() {}, // it takes effect at the next start
    },
    AccessibilityInfo: {
      isTouchExplorationEnabled: answer(() => options.hasScreenReader),
      isAccessibilityServiceEnabled: answer(() => options.hasScreenReader),
      isReduceMotionEnabled: answer(() => options.reducesMotion),
      isHighTextContrastEnabled: answer(() => false),
      isInvertColorsEnabled: answer(() => false),
      isGrayscaleEnabled: answer(() => false),
      getRecommendedTimeoutMillis: (ms, done) => engine.post(() => done(ms)),
      announceForAccessibility: (text) => void phone.announcements.push(text),
    },
    IntentAndroid: {
      getInitialURL: async () => options.initialUrl,
      canOpenURL: async (url) => /^(https?|mailto|tel|sms):/i.test(url),
      async openURL(url) {
        if (!(await modules.IntentAndroid.canOpenURL(url)))
          throw new Error(`Could not open URL '${url}': No Activity found to handle Intent`);
        phone.openedUrls.push(url);
      },
      openSettings: async () => void phone.openedUrls.push('app-settings:'),
    },
    DialogManagerAndroid: {
      getConstants: () => ({ buttonClicked: 'buttonClicked', dismissed: 'dismissed', ...BUTTONS }),
      // A new dialog replaces the one that is showing.
      showAlert(config, _onError, onAction) {
        if (dialogs.length > 0) closeDialog('dismissed');
        dialogs.push({ config, onAction });
      },
    },
  };

  const [languageCode, regionCode = null] = options.locale.split('-');
  const textDirection = options.isRtl ? 'rtl' : 'ltr';
  const expoModules = {
    ExpoLocalization: {
      getLocales: () => [{ languageTag: options.locale, languageCode, regionCode, textDirection }],
      getCalendars: () => [{ uses24hourClock: options.uses24HourClock ?? null }],
    },
    ExpoCrypto: { randomUUID: () => randomUUID(), getRandomValues: (array) => randomFillSync(array) },
  };

  const controls = {
    announcements: [],
    /** `{view, type}` for each call of AccessibilityInfo.sendAccessibilityEvent(). */
    accessibilityEvents: [],
    openedUrls: [],
    get alerts() {
      return dialogs.map(({ config }) => ({
        title: config.title,
        message: config.message,
        buttons: ['buttonNeutral', 'buttonNegative', 'buttonPositive'].flatMap((key) => config[key] ?? []),
      }));
    },
    /** Waits for an alert with this button, and presses it. */
    async answerAlert(text) {
      const keyOf = () => Object.keys(BUTTONS).find((key) => dialogs[0]?.config[key] === text);
      await closeDialog('buttonClicked', BUTTONS[await phone.until(`an alert has the button ${text}`, keyOf)]);
    },
    dismissAlert: () => (dialogs[0].config.cancelable ? closeDialog('dismissed') : undefined),
    /** Timers keep running, as on iOS until it suspends the app. `pausesTimers` stops them, as Android does. */
    setAppState(state, { pausesTimers = false } = {}) {
      options.appState = state;
      engine.pauseTimers(pausesTimers);
      return announce('appStateDidChange', { app_state: state });
    },
    /** The app gets no event. */
    setClock({ timeZone = options.timeZone, uses24HourClock = options.uses24HourClock }) {
      Object.assign(options, { timeZone, uses24HourClock });
      if (timeZone) engine.realm.setTimeZone(timeZone);
    },
    setColorScheme(scheme) {
      options.colorScheme = scheme;
      return announce('appearanceChanged', { colorScheme: colorScheme() });
    },
    setScreenReader(isOn) {
      options.hasScreenReader = isOn;
      return announce('touchExplorationDidChange', isOn);
    },
    /** Opens a link to the running app. */
    openUrl: (url) => announce('url', { url }),
  };
  return { modules, expoModules, controls };
}
