// Spanish strings of the phone screens, translated by a language model.
// They use the terms of view/texts/es.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: 'Tus chats aparecerán aquí.',
  problems: { locked: 'Primero desbloquea este dispositivo.' },
  undecryptable: { locked: 'Desbloquea este dispositivo para leer este mensaje.' },
  lockedNotice: 'Los chats cifrados están bloqueados en este dispositivo.',
  encryptionUnavailable: 'Esta aplicación no admite chats cifrados.',
  goBack: 'Atrás',
  otherAccountData: 'Los chats de este dispositivo pertenecen a otra cuenta.',
  noMessages: 'Aún no hay mensajes.',
  notSent: 'No enviado',
  filesTooBig: (max) => `Los archivos de un mensaje no pueden superar ${max} en total.`,
  pickerDenied: 'Para adjuntar fotos y archivos, permite el acceso en la configuración del sistema.',
  clearSearch: 'Borrar búsqueda',
  listLater: 'Esta lista se cargará cuando vuelvas a tener conexión.',
  hasFailedMessage: 'no se envió un mensaje',
  markRead: 'Marcar como leído',
  newEncryptedGroup: 'Nuevo grupo cifrado',
  nextStep: 'Siguiente',
  findPeople: 'Buscar personas',
  isBlocked: 'bloqueado',
  reportsLatest: (name) => `Se denunciará el último mensaje de ${name}.`,
  nothingToReport: 'Este chat no tiene ningún mensaje reciente que denunciar.',
  sharePhoto: 'Guardar o compartir',
  keyCopied: 'Copiada',
};
