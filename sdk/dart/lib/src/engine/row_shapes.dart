// A model converts a field when it is read. These functions read the fields of a stored row in advance, so that a wrong
// type counts as damage instead of failing each time that the app starts.
import '../model.dart';
import '../models.g.dart';
import 'entries.dart';
import 'file_cache.dart';
import 'outbox_item.dart';
import 'push_action.dart';
import 'tenant.dart';

/// Returns null unless [text] is JSON of the shape that [key] calls for.
Object? decodeRow(String key, String text) {
  final row = tryDecode(text);
  return hasShape(key, row) ? row : null;
}

bool hasShape(String key, Object? row) {
  try {
    _fields(key.split('/'), row);
    return true;
  } on TypeError {
    return false;
  } on FormatException {
    return false;
  }
}

Object? _fields(List<String> key, Object? row) => switch (key) {
  ['user' || 'device'] => row as String,
  ['attempt' || 'skew'] => row as int,
  ['contact', _, ...] => (row as Json)['name'] as String,
  ['contacts'] => Map<String, String>.from(row as Json),
  ['cursor'] => _read(row, SyncCursor.fromJson, (it) => [it.era, it.inboxSeq, it.stateSeq]),
  ['listing'] => _read(row, ChatsRequest.fromJson, (it) => [it.before, it.pageToken, it.limit, it.pages]),
  ['settings'] => _read(row, Settings.fromJson, (it) => [it.hideRead, it.requests, it.push]),
  ['status'] => _read(row, Status.fromJson, (it) => it.untilMs),
  ['logout', _] => _read(
    row,
    HelloRequest.fromJson,
    (it) => [it.token, it.device, it.attempt, it.json['url'] as String, _removal(it.json), _tenant(it.json['owner'])],
  ),
  ['file', final id] => CachedFile(id, row as Json),
  ['encrypted'] => [readList<String>((row as Json)['chats']), Map<String, String>.from(row['peers'] as Json)],
  ['drafts'] => [for (final draft in (row as Json).values) _state(ChatState.fromJson(draft as Json))],
  ['tenant'] => _tenant(row),
  ['push'] => _removal(row as Json),
  ['action', final number] => _read(
    row,
    PushAction.fromJson,
    (it) => [int.parse(number), it.subject, it.id, it.body, it.atMs, it.error?.name, it.error?.message],
  ),
  ['outbox', final number] => _item(Item(int.parse(number), row as Json, 0)),
  ['range', _] => _numbers(row as Json, const ['from', 'main_from', 'head', 'deadline']),
  ['threads'] => _numbers(row as Json, const ['attempt', 'since']),
  ['thread', _, _] => _read(
    row as Json,
    ThreadState.fromJson,
    (it) => [it.chat, it.thread, it.following, it.lastSeq, it.lastMs, it.readSeq, it.unread, it.mentions],
  ),
  ['message', _, _] => _read(row, Message.fromJson, (it) => [it.json['seq'] as int, _message(it)]),
  ['chat', _] => [
    _numbers(row as Json, const ['applied', 'count', 'seen', 'read_seq', 'cleared_seq', 'end_seq']),
    _read(row['summary'], ChatSummary.fromJson, _summary),
    _read(row['state'], ChatState.fromJson, _state),
    _read(row['last'], Message.fromJson, _message),
  ],
  _ => null,
};

Object? _read<M>(Object? json, M Function(Json) model, Object? Function(M) fields) =>
    readModel<Object?>(json, (json) => fields(model(json)));

Object _numbers(Json row, List<String> names) => [for (final name in names) row[name] as int?];

Object? _tenant(Object? row) => _read(row, TenantRecord.new, (it) => [it.name, it.issuer]);

Object _removal(Json row) => [row['secret'] as String?, row['tenant'] as String?];

Object _item(Item it) => [
  [it.type, it.id, it.seq, it.weight, it.frame['chat'] as String?, it.frame['to'] as String?],
  [it.frame['thread'] as int?, it.frame['off'] as bool?, it.frame['thread_only'] as bool?],
  [it.sent?.chat, it.sent?.seq, it.error?.name, it.error?.message],
  if (it.type == 'send' || it.type.startsWith('message.')) _content(Message.fromJson(it.frame)),
  for (final file in it.files) _attachment(file.attachment),
];

Object _attachment(Attachment it) => [it.ref, it.name, it.contentType, it.size, it.width, it.height, it.preview];

Object _content(Message it) => [
  [it.body, it.contentType, it.mentions, it.mentionAll, it.metadata, it.metadataOnly, it.reaction, it.off],
  [it.poll?.options, it.poll?.choices, it.poll?.untilMs],
  ...it.attachments.map(_attachment),
];

Object _message(Message it) => [
  [it.chat, it.seq, BigInt.parse(it.messageId), it.tsMs, it.sender, it.senderName, it.clientMsgId, it.count, it.asOf],
  [it.users, it.name, it.thread, it.replies, it.editedMs, it.deleted, it.hidden, it.expiresMs, it.pieces, _content(it)],
  [it.threadOnly, it.deletedReplies, it.lastReplyMs, it.via, it.keepUnread, it.patchedKeys, it.unedited],
  if (it.quote case final quote?) [quote.seq, quote.sender, quote.senderName, quote.body, quote.deleted, quote.via],
  for (final one in it.reactions) [one.reaction, one.count, one.mine],
];

Object _summary(ChatSummary it) => [
  [it.chat, it.name, it.peer, it.peerName, it.peerAvatar, it.memberCount, it.inboxSeq, it.importedMs, it.mentions],
  [it.unavailable, it.request, it.pinned, it.channel, it.encrypted, it.metadata, it.rules, it.peerAlias],
  [it.picture?.seq, it.restriction?.untilMs, it.clearedSeq],
];

Object _state(ChatState it) => [
  [it.readSeq, it.othersDeliveredSeq, it.othersReadSeq, it.mutedUntilMs, it.pinned, it.archived, it.markedUnread],
  [it.tags, it.draft, it.draftReplyTo, it.left, it.hidden, it.restriction?.untilMs, it.unreadSeq, it.clearedSeq],
  it.votes,
];
