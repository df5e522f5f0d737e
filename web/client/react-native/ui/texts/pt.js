// Brazilian Portuguese strings of the phone screens, translated by a language model.
// They use the terms of view/texts/pt.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: 'Suas conversas aparecerão aqui.',
  problems: { locked: 'Desbloqueie este dispositivo primeiro.' },
  undecryptable: { locked: 'Desbloqueie este dispositivo para ler esta mensagem.' },
  lockedNotice: 'As conversas criptografadas estão bloqueadas neste dispositivo.',
  encryptionUnavailable: 'Este app não é compatível com conversas criptografadas.',
  goBack: 'Voltar',
  otherAccountData: 'As conversas deste dispositivo pertencem a outra conta.',
  noMessages: 'Ainda não há mensagens.',
  notSent: 'Não enviada',
  filesTooBig: (max) => `Os arquivos de uma mensagem não podem passar de ${max} no total.`,
  pickerDenied: 'Para anexar fotos e arquivos, permita o acesso nas configurações do sistema.',
  clearSearch: 'Limpar pesquisa',
  listLater: 'Esta lista será carregada quando a conexão voltar.',
  hasFailedMessage: 'uma mensagem não foi enviada',
  markRead: 'Marcar como lida',
  newEncryptedGroup: 'Novo grupo criptografado',
  nextStep: 'Avançar',
  findPeople: 'Pesquisar pessoas',
  isBlocked: 'bloqueado',
  reportsLatest: (name) => `A última mensagem de ${name} será denunciada.`,
  nothingToReport: 'Esta conversa não tem nenhuma mensagem recente para denunciar.',
  sharePhoto: 'Salvar ou compartilhar',
  keyCopied: 'Copiada',
};
