import 'dart:math';

import '../encryption/types.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'chat_record.dart';
import 'entries.dart';
import 'outbox_item.dart';

const _kinds = {
  'message.edit': EntryKind.edited,
  'message.delete': EntryKind.deleted,
  'message.react': EntryKind.reacted,
};

extension Effects on Item {
  bool get isOverlaid => _kinds.containsKey(type) || type == 'message.pin' || stateFields.isNotEmpty;
  bool get _isOn => frame['off'] != true;

  /// The fields of the chat's state that the request sets.
  Json get stateFields => switch (type) {
    'draft' when (frame['body'] ?? '') == '' => {'draft': null, 'draft_reply_to': null},
    'draft' => {'draft': frame['body'], 'draft_reply_to': frame['reply_to']},
    'chat.pin' => {'pinned': _isOn},
    'chat.archive' => {'archived': _isOn},
    'chat.mute' => {'muted_until_ms': frame['until_ms']},
    'chat.unread' => {'marked_unread': _isOn, 'unread_seq': _isOn ? frame['seq'] : null},
    'read' || 'chat.clear' => {'marked_unread': false, 'unread_seq': null},
    _ => const {},
  };

  /// Whether the cache shows the effect of this confirmed item.
  bool isIn(ChatRecord chat) => switch (type) {
    'message.react' when chat.summary.channel => false, // it has no entry
    'message.pin' when chat.outdated => false,
    'send' when frame['thread_only'] == true && chat.timeline.head == 0 => true, // `last` will not report it
    _ when stateFields.isEmpty => chat.has(sent!.seq),
    _ => stateFields.entries.every(
      (field) => _unlessDefault(field.value) == _unlessDefault(chat.state?.json[field.key]),
    ),
  };
}

Object? _unlessDefault(Object? value) => value == false || value == 0 || value == '' ? null : value;

/// Applies the outbox's changes to the views of one chat. The result is never stored, so a rejected change is rolled
/// back by leaving it out.
final class Overlay {
  Overlay(this._items, this._me, [this._confirmedSeq = 0]);

  final List<Item> _items;
  final String _me;
  final int _confirmedSeq;

  /// The entries up to this seq are hidden. A queued request deletes nothing, because it can fail.
  late final int clearedSeq = _clears.fold(_confirmedSeq, (seq, item) => max(seq, item.seq));

  /// The number of messages up to the bound of the queued requests.
  int get clearedCount => _clears.fold(0, (count, item) => max(count, item.readCount));
  Iterable<Item> get _clears => _items.where((item) => item.type == 'chat.clear');

  /// The highest read position.
  ReadMark? get read =>
      _items.fold(null, (mark, item) => item.type == 'read' && item.seq >= (mark?.seq ?? 0) ? item.mark : mark);

  Message message(Message cached) => _items.fold(cached, _apply);
  Message? shown(Message? cached) => cached == null || cached.seq <= clearedSeq ? null : message(cached);
  List<Message> messages(Iterable<Message> cached) => cached.map(shown).nonNulls.toList();

  /// Whether all entries before [seq] are cleared.
  bool clearsBefore(int? seq) => clearedSeq > 0 && seq != null && seq <= clearedSeq + 1;

  /// [last] is the chat's last message.
  History page(History page, HistoryRequest request, Message? last) {
    var start = page.messages.where((one) => one.seq != request.thread).firstOrNull?.seq;
    if (request.before > 0) start ??= request.before;
    if (request.thread == 0 && last != null) start ??= last.seq + 1;
    final isAtStart = request.after == 0 && !request.fromStart && clearsBefore(start);
    return (messages: messages(page.messages), hasMore: page.hasMore && !isAtStart, cached: page.cached);
  }

  ChatState state(ChatState cached) {
    if (_items.isEmpty && clearedSeq == 0) return cached;
    final changes = {for (final item in _items) ...item.stateFields, if (clearedSeq > 0) 'cleared_seq': clearedSeq};
    return ChatState.fromJson(writeFields({...cached.json, ...changes}));
  }

  ChatSummary summary(ChatSummary cached) {
    if (_items.isEmpty && clearedSeq == 0) return cached;
    final pinned = cached.pinned.toSet();
    for (final item in _items) {
      if (item.type == 'message.pin') item._isOn ? pinned.add(item.seq) : pinned.remove(item.seq);
      if (item.type == 'message.delete' && item.frame['for_me'] != true) pinned.remove(item.seq);
    }
    return ChatSummary.fromJson({...cached.json, 'pinned': pinned.where((seq) => seq > clearedSeq).toList()});
  }

  /// Applies the entry that the server will create.
  Message _apply(Message message, Item item) {
    final kind = _kinds[item.type];
    if (kind == null || (message.seq != item.seq && message.quote?.seq != item.seq)) return message;
    final frame = item.frame;
    if (frame['metadata_patch'] != null) return message; // only the server can write annotations
    if (message.seq == item.seq && (frame['message_id'] ?? message.messageId) != message.messageId) return message;
    if (kind == EntryKind.reacted && message.hasOwnReaction('${frame['reaction']}') == item._isOn) return message;
    final keepsText = kind == EntryKind.edited && !item.editsText;
    if (keepsText && message.seq != item.seq) return message;
    final entry = Message.fromJson(frame).patch({
      if (message.endToEnd && !message.encrypted)
        for (final key in sealedFields.where((key) => key != 'body')) key: message.json[key],
      'kind': kind,
      'seq': message.asOf + 1,
      'ref_seq': item.seq,
      'sender': _me,
      'edited_ms': item.createdMs,
      'unedited': null,
      ...message.metadataAfterEdit(frame['metadata'], editsText: item.editsText),
      if (frame['for_me'] == true) 'users': [_me],
      if (keepsText) 'body': message.body,
      if (keepsText || item.keepsMentions) ...{'mentions': message.mentions, 'mention_all': message.mentionAll},
    });
    return message.apply(entry, _me);
  }
}
