// Japanese strings of the phone screens, translated by a language model.
// They use the terms of view/texts/ja.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: 'チャットはここに表示されます。',
  problems: { locked: '先にこのデバイスのロックを解除してください。' },
  undecryptable: { locked: 'このメッセージを読むには、このデバイスのロックを解除してください。' },
  lockedNotice: 'このデバイスでは暗号化チャットがロックされています。',
  encryptionUnavailable: 'このアプリは暗号化チャットに対応していません。',
  goBack: '戻る',
  otherAccountData: 'このデバイスのチャットは別のアカウントのものです。',
  noMessages: 'メッセージはまだありません。',
  notSent: '未送信',
  filesTooBig: (max) => `1件のメッセージに添付できるファイルは合計${max}までです。`,
  pickerDenied: '写真やファイルを添付するには、システムの設定でアクセスを許可してください。',
  clearSearch: '検索をクリア',
  listLater: 'この一覧はオンラインに戻ると読み込まれます。',
  hasFailedMessage: '未送信のメッセージあり',
  markRead: '既読にする',
  newEncryptedGroup: '新しい暗号化グループ',
  nextStep: '次へ',
  findPeople: 'ユーザーを検索',
  isBlocked: 'ブロック中',
  reportsLatest: (name) => `${name}からの最新のメッセージを報告します。`,
  nothingToReport: 'このチャットには報告できる最近のメッセージがありません。',
  sharePhoto: '保存または共有',
  keyCopied: 'コピーしました',
};
