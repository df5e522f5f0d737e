// The options that a phone and a browser page have in common.
const DEFAULTS = {
  width: 390,
  height: 844,
  insets: { top: 24, right: 0, bottom: 16, left: 0 },
  fontScale: 1,
  colorScheme: 'light',
  locale: 'en-US',
  appState: 'active',
  isOnline: true,
  hasScreenReader: false,
  reducesMotion: false,
  initialUrl: null,
};

export function withDefaults(options) {
  const all = { ...DEFAULTS, ...options };
  return { ...all, isRtl: /^(ar|fa|he|ur)\b/.test(all.locale) };
}

/** Returns the argument of bench.logIn(), if the options name a user. */
export function loginOf({ server, user, client }) {
  return user && { url: server.url, user, token: server.token(user), ...client };
}
