import 'dart:math';

import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'chat_record.dart';
import 'context.dart';
import 'history.dart';

/// Loads the newest page of the first chats of the list, one at a time, so that they are readable offline.
final class Prefetch {
  Prefetch(this._context, this._cache, this._history, int chats, CacheLimits limits)
    : _chats = min(chats, limits.chats),
      _size = min(pageSize, limits.messages);

  final Context _context;
  final Cache _cache;
  final HistoryLoader _history;
  final int _chats, _size;
  final _tried = <ChatRecord>{};
  bool _isFetching = false;

  /// Allows another attempt for each chat.
  void reset() => _tried.clear();

  void step(List<Chat> list, Iterable<String> open) {
    if (_isFetching) return;
    final first = list.take(_chats).map((row) => _cache.record(row.id));
    final chat = first
        .where((chat) => !_tried.contains(chat) && _needsPage(chat) && !open.contains(chat.id))
        .firstOrNull;
    if (chat == null) return;
    _tried.add(chat);
    _isFetching = true;
    void end(Object? _) => _isFetching = false;
    // Filling a channel's gap would report its posts as new messages.
    _history.collect(replaces: chat.readsLog, HistoryRequest(chat: chat.id, limit: _size), (done: end, fail: end));
  }

  bool _isBehind(ChatRecord chat) => chat.readsLog && chat.timeline.head < (chat.last?.seq ?? 0);

  bool _needsPage(ChatRecord chat) {
    final timeline = chat.timeline;
    int length() => _context.hasThreads ? timeline.range.take(_size).length : timeline.head - timeline.from + 1;
    final isShort = timeline.hasOlder && length() < _size;
    return (isShort || _isBehind(chat)) && !chat.outdated && chat.role != Role.none;
  }
}
