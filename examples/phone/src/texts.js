// The app's own strings. All others come from useTexts(), which has them in the system's language.
export const texts = {
  server: 'Server address or login link',
  linkOrToken: 'Login link or token',
  notAddress: 'Enter an address such as chat.example.com or 192.168.1.5:8090.',
  needsHttps: 'This app connects only over HTTPS.',
  otherServer: 'This link is for another server. Go back, and paste it as the address.',
  passwordsOff: 'This server has no passwords. Paste a login link, or the output of “parley token”.',
  keptFor: (/** @type {string} */ user) =>
    `This phone keeps the unsent messages and keys of ${user}. If another user of the same organization logs in, they are deleted.`,
  otherTab: 'The app is open in another tab.',
  insecurePage: 'Open this page on localhost or over HTTPS.',
  keysLost: 'This device’s encryption keys can’t be read. Start over as a new device?',
  startOver: 'Start over',
  notNow: 'Not now',
};
