// German strings of the phone screens, translated by a language model.
// They use the terms of view/texts/de.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: 'Deine Chats erscheinen hier.',
  problems: { locked: 'Entsperre zuerst dieses Gerät.' },
  undecryptable: { locked: 'Entsperre dieses Gerät, um diese Nachricht zu lesen.' },
  lockedNotice: 'Verschlüsselte Chats sind auf diesem Gerät gesperrt.',
  encryptionUnavailable: 'Diese App unterstützt keine verschlüsselten Chats.',
  goBack: 'Zurück',
  otherAccountData: 'Die Chats auf diesem Gerät gehören zu einem anderen Konto.',
  noMessages: 'Noch keine Nachrichten.',
  notSent: 'Nicht gesendet',
  filesTooBig: (max) => `Die Dateien einer Nachricht dürfen zusammen höchstens ${max} groß sein.`,
  pickerDenied: 'Erlaube den Zugriff in den Systemeinstellungen, um Fotos und Dateien anzuhängen.',
  clearSearch: 'Suche löschen',
  listLater: 'Diese Liste wird geladen, sobald du wieder online bist.',
  hasFailedMessage: 'eine Nachricht wurde nicht gesendet',
  markRead: 'Als gelesen markieren',
  newEncryptedGroup: 'Neue verschlüsselte Gruppe',
  nextStep: 'Weiter',
  findPeople: 'Personen suchen',
  isBlocked: 'blockiert',
  reportsLatest: (name) => `Damit meldest du die letzte Nachricht von ${name}.`,
  nothingToReport: 'In diesem Chat gibt es keine aktuelle Nachricht, die du melden kannst.',
  sharePhoto: 'Speichern oder teilen',
  keyCopied: 'Kopiert',
};
