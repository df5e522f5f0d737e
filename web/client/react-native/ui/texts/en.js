// The English strings that only the phone screens need. Every other table in this folder has the same keys. Look for a
// suitable string in the shared table first: view/texts/en.js.

export default {
  // ---- replacements for shared strings that describe a browser or the web app's layout ----
  noChatsHow: 'Your conversations will appear here.',
  problems: { locked: 'Unlock this device first.' },
  undecryptable: { locked: 'Unlock this device to read this message.' },
  microphoneDenied: 'To record, allow the microphone in the system’s settings.',
  lockedNotice: 'Encrypted chats are locked on this device.',
  encryptionUnavailable: 'This app doesn’t support encrypted chats.',

  // ---- all screens ----
  goBack: 'Back',
  otherAccountData: 'The chats on this device belong to another account.',

  // ---- Chat, MessageList and Thread ----
  noMessages: 'No messages yet.',
  video: 'Video',
  forwardedTo: (/** @type {string} */ chat) => `Forwarded to ${chat}`,
  notSent: 'Not sent',

  // ---- Composer and services ----
  filesTooBig: (/** @type {string} */ max) => `The files of one message can’t be larger than ${max} together.`,
  camera: 'Camera',
  videos: 'Videos',
  cameraDenied: 'To take a photo, allow the camera in the system’s settings.',
  pickerDenied: 'To attach photos and files, allow access in the system’s settings.',

  // ---- ChatList and ThreadList ----
  searchMessages: 'Search messages',
  clearSearch: 'Clear search',
  listLater: 'This list will load when you’re back online.',
  hasFailedMessage: 'a message wasn’t sent',

  // ---- NewChat, ChatInfo and PhotoViewer ----
  newEncryptedGroup: 'New encrypted group',
  nextStep: 'Next',
  findPeople: 'Find people',
  isBlocked: 'blocked',
  reportsLatest: (/** @type {string} */ name) => `This reports the latest message from ${name}.`,
  nothingToReport: 'This chat has no recent message to report.',
  sharePhoto: 'Save or share',

  // ---- encryption ----
  keyCopied: 'Copied',
};
