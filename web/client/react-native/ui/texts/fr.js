// French strings of the phone screens, translated by a language model.
// They use the terms of view/texts/fr.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: 'Vos discussions apparaîtront ici.',
  problems: { locked: 'Déverrouillez d’abord cet appareil.' },
  undecryptable: { locked: 'Déverrouillez cet appareil pour lire ce message.' },
  lockedNotice: 'Les discussions chiffrées sont verrouillées sur cet appareil.',
  encryptionUnavailable: 'Cette application ne prend pas en charge les discussions chiffrées.',
  goBack: 'Retour',
  otherAccountData: 'Les discussions de cet appareil appartiennent à un autre compte.',
  noMessages: 'Aucun message pour le moment.',
  notSent: 'Non envoyé',
  filesTooBig: (max) => `Les fichiers d’un message ne peuvent pas dépasser ${max} au total.`,
  pickerDenied: 'Pour joindre des photos et des fichiers, autorisez l’accès dans les paramètres du système.',
  clearSearch: 'Effacer la recherche',
  listLater: 'Cette liste sera chargée au retour de la connexion.',
  hasFailedMessage: 'un message n’a pas été envoyé',
  markRead: 'Marquer comme lue',
  newEncryptedGroup: 'Nouveau groupe chiffré',
  nextStep: 'Suivant',
  findPeople: 'Rechercher des personnes',
  isBlocked: 'bloqué',
  reportsLatest: (name) => `Le dernier message de ${name} sera signalé.`,
  nothingToReport: 'Cette discussion ne contient aucun message récent à signaler.',
  sharePhoto: 'Enregistrer ou partager',
  keyCopied: 'Copiée',
};
