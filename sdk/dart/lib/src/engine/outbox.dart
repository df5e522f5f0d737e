import 'dart:convert';

import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'chat_record.dart';
import 'context.dart';
import 'history.dart';
import 'requests.dart';

const outboxMax = 10000;
const _resyncWaitMs = 10000; // a resync may have skipped the entry that a confirmed message is waiting for
const _followersMax = 32; // in all chats together, so that stalled chats cannot fill the session's window
const _followerLength = 4096; // a follower counts once more for each such length of text
const _returnsMax = 2; // a follower that has failed this often waits for its turn, which bounds the repeated work

final class _Item {
  _Item(this.number, Json row)
    : frame = row['frame'] as Json,
      readCount = row['read_count'] as int? ?? 0,
      keepsMentions = row['keeps_mentions'] == true,
      inDoubt = row['in_doubt'] == true,
      error = readModel(row['error'], (json) => ServerException(ErrorFrame.fromJson(json)));

  final int number;
  final Json frame;
  final int readCount;
  final replies = <Reply<Json>>[];

  /// An edit that still needs the message's current mentions, because the server would otherwise remove them.
  bool keepsMentions;
  bool inDoubt;
  bool started = false;
  bool follows = false;
  bool followable = false;
  int returns = 0;
  Call? call;
  Sent? sent;
  ParleyException? error;

  String get key => 'outbox/$number';
  Object? get type => frame['type'];
  Object? get id => frame['client_msg_id'];
  int get seq => frame['seq'] as int? ?? 0;
  bool get isOpen => sent == null && error == null;
  int get weight => 1 + (frame['body'] as String? ?? '').length ~/ _followerLength;
  ReadMark get mark => (seq: seq, count: readCount);

  Json toJson() => {
    'frame': frame,
    'read_count': readCount,
    'keeps_mentions': keepsMentions,
    'in_doubt': inDoubt,
    if (error case final error?)
      'error': error is ServerException ? error.frame : ErrorFrame(name: error.name, message: error.message),
  };
}

/// The durable queue of the user's changes. The items of a chat are sent one at a time, so that a retried message is
/// not overtaken by the next one. The exception is a follower: a message that names the one before it as its
/// predecessor, so that the server keeps the order. Chats do not block each other.
final class Outbox {
  Outbox(this._context, this._requests, this._cache, this._history, this._onConfirmed, Json rows) {
    for (final MapEntry(:key, :value) in rows.entries) {
      if (key.split('/') case ['outbox', final number]) _items.add(_Item(int.parse(number), value as Json));
    }
    _items.sort((a, b) => a.number - b.number);
    _lastNumber = _items.lastOrNull?.number ?? 0;
  }

  final Context _context;
  final Requests _requests;
  final Cache _cache;
  final HistoryLoader _history;
  final void Function(Json request, Json response) _onConfirmed;
  final _items = <_Item>[];
  int _lastNumber = 0;

  /// Increases with each change.
  int version = 0;

  List<PendingMessage> get pending => [
    for (final item in _items.where((item) => item.type == 'send'))
      PendingMessage(SendRequest.fromJson(item.frame), chat: _chatOf(item), sent: item.sent != null, error: item.error),
  ];

  /// The highest unconfirmed read position of each chat.
  Map<String, ReadMark> get reads => {
    for (final item in _items.where((item) => item.type == 'read').toList()..sort((a, b) => a.seq - b.seq))
      '${item.frame['chat']}': item.mark,
  };

  void add(Request<Object?> request, Reply<Json> reply, {bool keepsMentions = false, bool inDoubt = false}) {
    final frame = jsonDecode(jsonEncode(request.frame)) as Json; // a deep copy, which is known to be storable
    if (request.hasIdempotencyKey && (frame['client_msg_id'] ?? '') == '') frame['client_msg_id'] = _context.newId();
    bool hasSameTarget(_Item item) => item.frame['chat'] == frame['chat'] && item.frame['to'] == frame['to'];
    if (_withId(frame['client_msg_id']).where(hasSameTarget).firstOrNull case final known?) {
      if (known.sent case final sent?) return reply.done(sent.json);
      if (known.error == null) return known.replies.add(reply);
      _remove(known); // the caller retries a rejected message
    }
    if (_items.length >= outboxMax) {
      return reply.fail(const ClientException(ErrorKind.outboxFull, 'the outbox already has $outboxMax requests'));
    }
    final item = _Item(++_lastNumber, {
      'frame': frame,
      'keeps_mentions': keepsMentions,
      'in_doubt': inDoubt,
      if (request is ReadRequest) 'read_count': _cache[request.chat]?.markAt(request.seq).count,
    });
    item.replies.add(reply);
    for (final old in _items.where((old) => _supersedes(item, old)).toList()) {
      item.replies.addAll(old.replies);
      _remove(old);
    }
    _items.add(item);
    _save(item, item);
  }

  /// Returns false if the item is unknown, or if the server may be executing it.
  bool cancel(String id) {
    final item = _withId(id).where((item) => item.sent == null && (item.error != null || !item.inDoubt)).firstOrNull;
    if (item == null) return false;
    _remove(item);
    _fail(item, const ClientException(ErrorKind.cancelled, 'the request was cancelled'));
    return true;
  }

  /// Completes a message by its inbox entry, which can arrive before the response or instead of it.
  void arrived(Message entry) {
    if (entry.sender != _context.user) return;
    final candidates = _withId(entry.clientMsgId);
    final item = candidates.where((item) => _chatOf(item) == entry.chat).firstOrNull ?? candidates.singleOrNull;
    if (item == null || item.sent != null || item.type == 'chat.join') return; // a join's response is a summary
    if ((_chatOf(item) ?? entry.chat) != entry.chat) return;
    final Message(:chat, :seq, :messageId, :tsMs, :clientMsgId) = entry;
    final sent = Sent(
      state: SentState.sent,
      chat: chat,
      seq: seq,
      messageId: messageId,
      tsMs: tsMs,
      clientMsgId: clientMsgId,
    );
    _confirm(item, sent.json);
  }

  void clear() => _items.toList().forEach(_remove);

  void resynced() {
    final waiting = _items.where((item) => item.sent != null).toList();
    if (waiting.isNotEmpty) Alarm(_context, () => waiting.forEach(_remove)).set(_resyncWaitMs);
  }

  void step({required bool canPipeline}) {
    final followers = _items.where((item) => item.follows && item.isOpen).toList();
    final pipelined = followers.map(_laneOf).toSet();
    final taken = <Object>{};
    for (final item in _items.toList()) {
      if (item.sent case final sent?) {
        if (_cache[sent.chat]?.has(sent.seq) ?? false) _remove(item);
      } else if (item.error == null) {
        final lane = _laneOf(item);
        if (!taken.add((lane, item.seq, item.type == 'send')) || taken.contains(lane)) continue;
        // Slow mode delays only a chat's messages, and cold storage only the changes to one message.
        if (item.call?.delay?.chatLimit.isEmpty ?? true) taken.add(lane);
        if (!item.started && !pipelined.contains(lane)) _start(item);
      }
    }
    if (canPipeline) _sendFollowers(followers.fold(_followersMax, (room, item) => room - item.weight));
  }

  Object _laneOf(_Item item) => (item.id == null, _chatOf(item) ?? item.frame['to']);

  void _sendFollowers(int room) {
    final last = <Object, _Item>{};
    for (final item in _items.where((item) => item.isOpen)) {
      final lane = _laneOf(item);
      final previous = last[lane];
      last[lane] = item;
      if (previous == null || !previous.followable || previous.call?.delay != null || previous.id == item.id) continue;
      if (item.started || item.type != 'send' || item.returns >= _returnsMax || item.weight > room) continue;
      // The server would accept the follower of a stored message ahead of the messages before it.
      if (_isStored(item)) continue;
      room -= item.weight;
      item.started = item.follows = item.followable = true;
      final wasInDoubt = item.inDoubt;
      final frame = {...item.frame, 'predecessor': previous.id};
      item.call = _requests.add(frame, (
        done: (response) => _confirm(item, response),
        fail: (error) => _followerFailed(item, error, wasInDoubt),
      ));
    }
  }

  bool _isStored(_Item item) =>
      _cache[_chatOf(item)]?.timeline.all.any((it) => it.clientMsgId == item.id && it.sender == _context.user) ?? false;

  /// After a temporary error, the follower returns to the queue until its chat has nothing in flight.
  void _followerFailed(_Item item, ParleyException error, bool wasInDoubt) {
    if (item.call?.delay == null && error.kind != ErrorKind.offline) return _reject(item, error);
    final lane = _laneOf(item);
    for (final other in _items.where((other) => other.followable && _laneOf(other) == lane)) {
      other.followable = false;
    }
    item.inDoubt = wasInDoubt || item.call?.inDoubt == true;
    item.started = item.follows = false;
    item.call = null;
    item.returns++;
    _save(item, item);
  }

  /// Stores which items the server may have executed, so that [cancel] also knows it after a restart.
  void saveAttempts() {
    for (final item in _items.where((item) => item.sent == null && item.call?.inDoubt == !item.inDoubt)) {
      item.inDoubt = !item.inDoubt;
      _save(item, item);
    }
  }

  /// An ID is unique only within its chat.
  Iterable<_Item> _withId(Object? id) => _items.where((item) => id != null && item.id == id);

  String? _chatOf(_Item item) => item.sent?.chat ?? item.frame['chat'] as String? ?? _cache.target(item.frame)?.id;

  bool _supersedes(_Item item, _Item old) =>
      const {'read', 'draft', 'device.push'}.contains(item.type) &&
      (old.type, old.frame['chat'], old.inDoubt) == (item.type, item.frame['chat'], false) &&
      old.seq <= item.seq;

  void _start(_Item item) {
    item.started = true;
    item.followable = item.type == 'send';
    if (!item.keepsMentions || _currentVersion(item) != null) return _send(item);
    _history.reload(_chatOf(item)!, item.seq, () {
      if (_items.contains(item)) _send(item);
    });
  }

  /// The message that [edit] changes, or a confirmed edit of it whose entry has not arrived.
  Json? _currentVersion(_Item edit) {
    final chat = _chatOf(edit);
    final earlier = _items.where((item) => item.sent?.chat == chat && item.seq == edit.seq).lastOrNull;
    return earlier?.frame ?? _cache[chat]?.timeline[edit.seq]?.json;
  }

  void _send(_Item item) {
    if (item.keepsMentions) {
      final current = _currentVersion(item);
      item.frame.addAll(writeFields({'mentions': current?['mentions'], 'mention_all': current?['mention_all']}));
      item.keepsMentions = false;
      _save(item, item); // a retry after a restart must be identical
    }
    item.call = _requests.add(item.frame, (
      done: (frame) => _confirm(item, frame),
      fail: (error) => _reject(item, error),
    ));
  }

  void _confirm(_Item item, Json response) {
    if (item.type == 'read') _cache.target(item.frame)?.applyRead(item.mark);
    if (item.type == 'send' || item.type == 'message.edit') {
      item.sent = Sent.fromJson(response); // it stays in memory until its entry arrives
      _requests.forget(item.call);
      _save(item, null);
    } else {
      _remove(item);
    }
    _onConfirmed(item.frame, response);
    for (final reply in item.replies) {
      reply.done(response);
    }
  }

  void _reject(_Item item, ParleyException error) {
    item.error = error;
    item.type == 'send' ? _save(item, item) : _remove(item);
    _fail(item, error);
  }

  void _fail(_Item item, ParleyException error) {
    for (final reply in item.replies) {
      reply.fail(error);
    }
    item.replies.clear();
  }

  void _remove(_Item item) {
    _requests.forget(item.call);
    _items.remove(item);
    _save(item, null);
  }

  void _save(_Item item, _Item? row) {
    version++;
    _context.save(item.key, row);
    if (_chatOf(item) case final chat?) _context.changed(chat);
  }
}
