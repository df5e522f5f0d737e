// Simplified Chinese strings of the phone screens, translated by a language model.
// They use the terms of view/texts/zh-Hans.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: '你的聊天将显示在这里。',
  problems: { locked: '请先解锁此设备。' },
  undecryptable: { locked: '解锁此设备后即可阅读此消息。' },
  lockedNotice: '加密聊天在此设备上已锁定。',
  encryptionUnavailable: '此应用不支持加密聊天。',
  goBack: '返回',
  otherAccountData: '此设备上的聊天属于另一个账号。',
  noMessages: '还没有消息。',
  notSent: '未发送',
  filesTooBig: (max) => `一条消息的文件总大小不能超过 ${max}。`,
  pickerDenied: '如需添加照片和文件，请在系统设置中允许访问。',
  clearSearch: '清除搜索',
  listLater: '此列表将在恢复连接后加载。',
  hasFailedMessage: '有消息未发送',
  markRead: '标为已读',
  newEncryptedGroup: '新建加密群组',
  nextStep: '下一步',
  findPeople: '搜索用户',
  isBlocked: '已屏蔽',
  reportsLatest: (name) => `这将举报 ${name} 的最新消息。`,
  nothingToReport: '此聊天中没有可举报的近期消息。',
  sharePhoto: '保存或分享',
  keyCopied: '已复制',
};
