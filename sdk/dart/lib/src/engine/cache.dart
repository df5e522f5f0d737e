import 'dart:math';

import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'chat_record.dart';
import 'contacts.dart';
import 'context.dart';
import 'encrypted_chats.dart';
import 'entries.dart';
import 'overlay.dart';
import 'registration.dart';

const _expiryCheckMs = 2000; // the longest wait without reading the clock, because timers stop while a phone sleeps
const _hiddenCheckMs = 3600000; // the same in the background, where no screen shows the messages

/// The cache keeps the newest `messages` messages of the `chats` pinned or most recent chats.
/// Open chats are not limited.
typedef CacheLimits = ({int chats, int messages});

/// The kinds of chats that need work. The cache indexes them, so that no step has to look at all chats.
enum Subset { outdated, lagging, stale, filled, oversized }

/// The records of all chats, and the work that spans them: expiry, erasure and eviction.
final class Cache {
  Cache(this._context, this._limits, Json rows)
    : _contacts = Contacts(_context, rows),
      encrypted = EncryptedChats(_context, rows) {
    settings = readModel(rows['settings'], Settings.fromJson) ?? settings;
    _status = readModel(rows['status'], Status.fromJson) ?? _status;
    for (final MapEntry(:key, :value) in rows.entries) {
      if (key.split('/') case ['chat' || 'range', final id] || ['message', final id, _]) {
        Json row(String table) => rows['$table/$id'] as Json? ?? const {};
        final chat = _records[id] ??= ChatRecord(_context, id, _noteDeadline, row('chat'), row('range'));
        if (value is String) chat.timeline.undecoded[key] = value;
      }
    }
    _context.unindexed.addAll(_records.keys);
    all.forEach(_restoreEncryption);
    for (final chat in all) {
      chat.applyReportedClear();
    }
    if (isFromEarlierRelease(rows)) {
      for (final chat in all) {
        chat.distrustEndToEnd();
      }
    }
    _index();
  }

  final Context _context;
  final CacheLimits _limits;
  final EncryptedChats encrypted;
  final _records = <String, ChatRecord>{};
  final _subsets = [for (final _ in Subset.values) <ChatRecord>{}];
  final _byPeer = <String, ChatRecord>{};
  final Contacts _contacts;
  final _erased = <String>{};
  late final _alarm = Alarm(_context);
  int _deadline = 0; // no message disappears before this time
  var settings = Settings();
  var _status = Status();

  bool get isInvisible =>
      _status.show == StatusShow.invisible && (_status.untilMs == 0 || _status.untilMs > _context.serverMs);

  Iterable<ChatRecord> get all => _records.values;
  ChatRecord? operator [](Object? id) => _records[id];
  ChatRecord record(String id) => _records[id] ??= _restoreEncryption(ChatRecord(_context, id, _noteDeadline));

  List<ChatRecord> where(Subset subset) => _indexed(subset).toList();

  /// The chat that a request addresses with `chat` or `to`.
  ChatRecord? target(Json frame) => switch (frame) {
    {'to': final String user} when user.isNotEmpty => _directChat(user),
    _ => this[frame['chat']],
  };

  /// Whether [chat] is a direct chat whose other user is unknown.
  bool lacksPeer(Object? chat) => chat is String && chat.startsWith('d:') && (this[chat]?.summary.peer ?? '').isEmpty;

  /// Whether a request addresses a chat that is known to be encrypted.
  bool isEncrypted(Json frame) => target(frame)?.summary.encrypted == true || encrypted.has(frame);

  /// Either argument may be empty.
  void markEncrypted(String chat, String peer) {
    encrypted.add(chat, peer);
    if (this[chat] case final record?) _restoreEncryption(record);
  }

  Chat view(ChatRecord chat, Overlay overlay) =>
      chat.view(overlay, _contacts[chat.summary.peer], encrypted.draftOf(chat.id));

  /// The row of a direct chat that does not exist yet.
  Chat viewOfNewChat(String peer) {
    final summary = ChatSummary(kind: ChatKind.direct, peer: peer, role: Role.member);
    return view(ChatRecord(_context, '', _noteDeadline, {'summary': summary.json}), Overlay(const [], _context.user));
  }

  void clear() {
    _index(); // remembers the encrypted chats
    for (final chat in all) {
      chat.timeline.restart();
      _context.save('chat/${chat.id}', null);
      _context.changed(chat.id, row: true);
    }
    for (final subset in _subsets) {
      subset.clear();
    }
    _byPeer.clear();
    _records.clear();
    _contacts.clear();
    _context.save('settings', settings = Settings());
    _context.save('status', _status = Status());
  }

  void applyState(StateChanges changes) {
    for (final state in changes.chats) {
      record(state.chat).applyState(state);
    }
    for (final user in [...changes.blocked, ...changes.unblocked]) {
      target({'to': user})?.expectBlock(blocked: changes.blocked.contains(user));
    }
    for (final Contact(:user, :name, :off) in changes.contacts) {
      _contacts.set(user, off ? null : name);
      _context.changed(target({'to': user})?.id ?? '', row: true); // a new chat's row has no ID
    }
    if (changes.settings case final next?) _context.save('settings', settings = next);
    if (changes.status case final next?) _context.save('status', _status = next);
  }

  /// Discards everything that names [user], in the next step. An erasure causes many entries at once.
  void erase(String user) => _erased.add(user);

  /// [rootsIn] returns the old messages of a chat that are worth keeping.
  void step(Iterable<String> open, Iterable<int> Function(String chat) rootsIn, {required bool isActive}) {
    for (final user in _erased) {
      for (final chat in all) {
        final isNamed = [?chat.last, ...chat.timeline.all].any((message) => message.names(user));
        if (isNamed || chat.summary.peer == user) chat.invalidate();
      }
    }
    _erased.clear();
    for (final chat in where(Subset.outdated)) {
      if (chat.needsNoSummary) chat.applyAbsence();
    }
    _expire(isActive ? _expiryCheckMs : _hiddenCheckMs);
    _evict(open, rootsIn);
  }

  Set<ChatRecord> _indexed(Subset subset) => (this.._index())._subsets[subset.index];

  ChatRecord _restoreEncryption(ChatRecord chat) {
    if (!chat.summary.encrypted && encrypted.chats.contains(chat.id)) chat.patch({'encrypted': true});
    return chat;
  }

  ChatRecord? _directChat(String user) {
    _index();
    return _byPeer[user]?.summary.peer == user ? _byPeer[user] : null;
  }

  void _index() {
    if (_context.unindexed.isEmpty) return;
    for (final chat in _context.unindexed.map((id) => _records[id]).nonNulls) {
      final peer = chat.summary.peer;
      if (peer.isNotEmpty && _byPeer[peer]?.summary.peer != peer) _byPeer[peer] = chat;
      if (chat.summary.encrypted) encrypted.add(chat.id, peer);
      for (final subset in Subset.values) {
        _belongs(chat, subset) ? _subsets[subset.index].add(chat) : _subsets[subset.index].remove(chat);
      }
    }
    _context.unindexed.clear();
  }

  bool _belongs(ChatRecord chat, Subset subset) => switch (subset) {
    Subset.outdated => chat.outdated,
    Subset.lagging => chat.isLagging,
    Subset.stale => chat.timeline.stale.isNotEmpty,
    Subset.filled => chat.timeline.head > 0,
    Subset.oversized => chat.timeline.length > _limits.messages,
  };

  void _noteDeadline(int ms) => _deadline = min(_deadline, ms);

  void _expire(int checkMs) {
    if (_deadline <= _context.serverMs) {
      _deadline = never;
      for (final chat in all) {
        chat.expire();
      }
    }
    if (_deadline != never) _alarm.setWithin(min(checkMs, _deadline - _context.serverMs));
  }

  void _evict(Iterable<String> open, Iterable<int> Function(String chat) rootsIn) {
    bool isIdle(ChatRecord chat) => chat.timeline.journals.isEmpty && !open.contains(chat.id);
    final filled = _indexed(Subset.filled);
    final limit = _limits.chats + open.toSet().where((id) => filled.contains(this[id])).length;
    while (_indexed(Subset.filled).length > limit) {
      ChatRecord? lowest;
      var idle = 0;
      for (final chat in filled) {
        if (!isIdle(chat)) continue;
        idle++;
        if (lowest == null || chat.rank < lowest.rank) lowest = chat;
      }
      if (idle <= _limits.chats) break;
      lowest!.timeline.restart();
    }
    for (final chat in where(Subset.oversized).where(isIdle)) {
      chat.timeline.trim(_limits.messages, rootsIn(chat.id));
    }
  }
}
