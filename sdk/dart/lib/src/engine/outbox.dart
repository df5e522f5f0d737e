import 'dart:convert';
import 'dart:math';

import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'changed_fields.dart';
import 'context.dart';
import 'conversions.dart';
import 'file_cache.dart';
import 'history.dart';
import 'key_waits.dart';
import 'outbox_item.dart';
import 'overlay.dart';
import 'registration.dart';
import 'requests.dart';
import 'sealing.dart';
import 'session.dart';
import 'targets.dart';
import 'upload.dart';

const outboxMax = 10000;
const _resyncWaitMs = 10000; // a resync may have skipped the entry that a confirmed message is waiting for
const _followersMax = 32; // in all chats together, so that stalled chats cannot fill the session's window
const _settleMs = 10000; // another device may overwrite a confirmed change before this one receives its effect
const _rejectedMax = 100; // changes, because an app need not cancel them
const _uploadsMax = 3;
const _refMs = 23 * 3600000; // the server accepts a file's ref for 24 hours
const _withText = {'send', 'message.edit', 'draft'};
const _returnsMax = 2; // a follower that has failed this often waits for its turn, which bounds the repeated work

/// The durable queue of the user's changes. The items of a chat are sent one at a time, so that a retried message is
/// not overtaken by the next one. The exception is a follower: a message that names the one before it as its
/// predecessor, so that the server keeps the order. Chats do not block each other. [KeyWaits] and [waitingAmong] have
/// the other exceptions.
final class Outbox {
  Outbox(
    this._context,
    this._session,
    this._gate,
    this._cache,
    this._history,
    this._files,
    this._registration,
    this._onConfirmed,
    Json rows,
  ) {
    for (final MapEntry(:key, :value) in rows.entries) {
      if (!key.startsWith('outbox/')) continue;
      if (key.split('/') case [_, final number]) _items.add(Item(int.parse(number), value as Json, _context.serverMs));
    }
    _items.sort((a, b) => a.number - b.number);
    _lastLoaded = _requests.lastItem = _items.lastOrNull?.number ?? 0;
  }

  final Context _context;
  final Session _session;
  final Gate _gate;
  final Cache _cache;
  final HistoryLoader _history;
  final FileCache _files;
  final Registration _registration;
  final void Function(Json request, Json response, int calledMs) _onConfirmed;
  final _items = <Item>[];
  final _uploads = <Item, Upload>{};
  final _sealings = <Item, Sealing>{};
  late final _alarm = Alarm(_context);
  Map<Object?, List<Item>>? _overlaid; // by chat
  int _lastLoaded = 0;

  /// Increases with each change.
  int version = 0;

  Requests get _requests => _session.requests;
  Iterable<Item> get open => _items.where((item) => item.isOpen);
  bool get isIdle => open.isEmpty;
  bool get isFull => _items.length >= outboxMax;
  Set<String> get fileIds => {for (final item in _items) ...item.files.expand((file) => file.ids)};

  List<PendingMessage> pending(String Function(String file) pathOf) => [
    for (final item in _items.where((item) => item.type == 'send'))
      PendingMessage(
        SendRequest.fromJson(item.frame),
        chat: _chatOf(item),
        sent: item.sent != null,
        error: item.error,
        delay: item.isOpen ? item.delay : null,
        createdMs: item.createdMs,
        files: [for (final it in item.files) (path: pathOf(it.id), attachment: it.attachment, sentBytes: it.sentBytes)],
      ),
  ];

  List<PendingChange> get changes => [
    for (final item in _items.where((item) => item.isChange && item.sent == null))
      PendingChange(item.handle, item.frame, createdMs: item.createdMs, error: item.error),
  ];

  /// The highest seq of a chat's confirmed items, whose entries may still be on their way.
  int sentSeq(String chat) => _items.fold(0, (seq, item) => item.sent?.chat == chat ? max(seq, item.sent!.seq) : seq);

  Overlay overlay(String chat) {
    if (_overlaid == null) {
      final byChat = _overlaid = {};
      for (final item in _items.where((item) => item.isOverlaid && item.error == null)) {
        (byChat[item.frame['chat']] ??= []).add(item);
      }
    }
    return Overlay(_overlaid![chat] ?? const [], _context.user, _cache[chat]?.clearedSeq ?? 0);
  }

  /// A deep copy of the request's frame, which is known to be storable, with an idempotency key and its targets' IDs.
  Json frameOf(Request<Object?> request) {
    final frame = jsonDecode(jsonEncode(request.frame)) as Json;
    if (request.hasIdempotencyKey && (frame['client_msg_id'] ?? '') == '') {
      frame['client_msg_id'] = newMessageId(_context.serverMs);
    }
    return withTargetIds(withChangedFields(frame), _cache, _session.era);
  }

  void add(
    Request<Object?> request,
    Reply<Json> reply, {
    bool keepsMentions = false,
    bool shared = false,
    bool clearsAll = false,
    int? createdMs,
    List<StoredFile> files = const [],
  }) {
    final frame = frameOf(request);
    final delaysDeletion = _endangersForward(frame);
    if (delaysDeletion) frame.remove('delete_messages');
    final item = Item(++_requests.lastItem, {
      'frame': frame,
      'keeps_mentions': keepsMentions,
      'shared': shared,
      'secret': _followsConversion(frame),
      if (clearsAll) 'clear_era': _session.era,
      if (frame case {'type': 'read' || 'chat.clear', 'seq': final int seq})
        'read_count': _cache[frame['chat']]?.markAt(seq).count,
    }, createdMs ?? _context.serverMs);
    item.files.addAll(files);
    bool hasSameTarget(Item item) => item.frame['chat'] == frame['chat'] && item.frame['to'] == frame['to'];
    if (_withId(item.id).where(hasSameTarget).firstOrNull case final known?) {
      if (known.error == null) {
        _deleteFiles(item);
        return known.sent == null ? known.replies.add(reply) : reply.done(known.sent!.json);
      }
      _handOver(known, item); // the caller retries a rejected message
    }
    if (isFull) {
      _deleteFiles(item);
      return reply.fail(const ClientException(ErrorKind.outboxFull, 'the outbox already has $outboxMax requests'));
    }
    item.replies.add(reply);
    for (final old in _items.where((old) => _supersedes(item, old)).toList()) {
      if (_session.tenant.isFirstToken && old.number <= _lastLoaded) continue; // see [rejectNew]
      item.replies.addAll(old.replies);
      _remove(old);
    }
    _items.add(item);
    _save(item, item);
    if (delaysDeletion) _addDeletion(item);
  }

  /// Whether [frame] is a ban that may delete the source of an unsent forward.
  bool _endangersForward(Json frame) {
    if (frame['type'] != 'chat.ban' || frame['delete_messages'] != true || frame['ban_id'] != null) return false;
    final sources = open.map((item) => item.frame['forward']).whereType<Json>().map(MessageAt.fromJson);
    return sources.where((source) => source.chat == frame['chat']).any((source) {
      final message = _cache[source.chat]?.timeline[source.seq];
      return message == null || message.sender == frame['user'];
    });
  }

  /// A ban is urgent, so only this second request waits for the forward.
  void _addDeletion(Item ban) {
    final id = newMessageId(_context.serverMs);
    final frame = <String, Object?>{...ban.frame, 'client_msg_id': id, 'ban_id': ban.id, 'delete_messages': true};
    final item = Item(++_requests.lastItem, {'frame': frame}, _context.serverMs);
    _items.add(item);
    _save(item, item);
  }

  /// Returns false if the item is unknown, or if the server may be executing it.
  bool cancel(String id) {
    final item = _revocable(id).firstOrNull;
    if (item == null) return false;
    if (item.isOpen) _rejectUndecided(item);
    _remove(item);
    _fail(item, const ClientException(ErrorKind.cancelled, 'the request was cancelled'));
    return true;
  }

  /// Moves a rejected item to the end of the queue.
  bool retry(String id) {
    final old = _revocable(id).where((item) => item.error != null).firstOrNull;
    if (old == null) return false;
    _moveToEnd(old);
    return true;
  }

  void _moveToEnd(Item old) {
    final item = Item(++_requests.lastItem, {
      'frame': old.frame,
      'keeps_mentions': old.keepsMentions,
      'shared': old.shared,
      'secret': _followsConversion(old.frame),
    }, _context.serverMs);
    item.replies.addAll(old.replies);
    _handOver(old, item);
    _items.add(item);
    _save(item, item);
  }

  bool editPending(String id, String body) {
    final item = _revocable(id).where((item) => item.type == 'send').firstOrNull;
    if (item == null) return false;
    item.frame = {...item.frame, 'body': body};
    if (item.isOpen && !item.secret && _gate.overtakesConversion(item.frame)) {
      _moveToEnd(item); // the new text must not precede the conversion
      return true;
    }
    item.call == null && !_sealings.containsKey(item) ? _save(item, item) : _requeue(item);
    return true;
  }

  /// Removes a confirmed change, whose effect the caller has fetched.
  void settle(Json frame) => _items.where((item) => identical(item.frame, frame)).toList().forEach(_remove);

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

  /// A conversion that bypasses the outbox precedes the items that were added later.
  Conversions get conversions => Conversions(_cache, [
    for (final (number, frame) in _requests.unstored)
      if (isConversion(frame)) Item(number, {'frame': frame}, 0),
    ...open.where((it) => isConversion(it.frame)),
  ]);

  bool _followsConversion(Json frame) => _withText.contains(frame['type']) && conversions.cover(frame);

  /// A message and a conversion may name one chat differently, and turn out to match only later. Returns the messages
  /// and edits that have to wait, because they follow a conversion of their chat or may do so.
  Set<Item> _matchConversions() {
    final (all, held) = (conversions, <Item>{});
    if (all.isEmpty) return held;
    for (final item in open.where((item) => (item.type == 'send' || item.type == 'message.edit') && !item.started)) {
      final earlier = all.before(item);
      final isCovered = earlier.cover(item.frame);
      if (isCovered && !item.secret) _save(item..secret = true, item);
      if (isCovered || earlier.mayCover(item.frame)) held.add(item);
    }
    return held;
  }

  /// Handles the failure of a request that bypassed the outbox, and followed the item [lastItem].
  void unstoredFailed(Json frame, int lastItem) => _rejectUndecided(Item(lastItem, {'frame': frame}, 0));

  /// If [failed] is a conversion, rejects the messages that may be for its chat, because they cannot be matched later.
  void _rejectUndecided(Item failed) {
    if (!isConversion(failed.frame)) return;
    final conversion = Conversions(_cache, [failed]);
    for (final item in open.where((it) => it.type == 'send' && !it.started).toList()) {
      if (conversion.before(item).mayCover(item.frame)) _reject(item, plaintextRefused);
    }
  }

  /// Retries the items that wait for keys.
  void resume() {
    for (final sealing in _sealings.values.toList()) {
      sealing.resume();
    }
  }

  /// Rejects the writes since the start, which came from a login of another tenant. Those of the spool stay.
  void rejectNew(ParleyException error) {
    for (final item in open.where((it) => it.number > _lastLoaded && !it.shared).toList()) {
      _reject(item, error);
    }
  }

  void clear() => _items.toList().forEach(_remove);

  void resynced() {
    final waiting = _items.where((item) => item.sent != null && item.type == 'send').toList();
    if (waiting.isNotEmpty) Alarm(_context, () => waiting.forEach(_remove)).set(_resyncWaitMs);
  }

  /// Rejects messages and edits during a ban, so that its end does not post them.
  void _rejectForBan(ParleyException ban) {
    for (final item in open.where((it) => it.type == 'send' || it.type == 'message.edit').toList()) {
      _reject(item, ban);
    }
  }

  void step() {
    _removeSettled();
    if (_session.ban case final ban?) _rejectForBan(ban);
    final held = _matchConversions();
    final followers = _items.where((item) => item.follows && item.isOpen).toList();
    final pipelined = followers.map(_laneOf).toSet();
    final taken = <Object>{};
    final keyWaits = KeyWaits(_context.now, _alarm, isLive: _session.live);
    final waiting = waitingAmong(open);
    for (final item in open.toList()) {
      if (waiting.contains(item) && !item.endsChat) continue; // a forward can wait for days, so later items go first
      final lane = _laneOf(item);
      if (taken.contains(lane) || keyWaits.holds(lane, item)) continue;
      if (!keyWaits.admits(lane, item)) {
        if (!taken.add((lane, item.seq, item.isAmongMessages))) continue;
        // Slow mode delays only a chat's messages, and cold storage only the changes to one message.
        // A chat has only one unread mark, whichever message it names.
        if (item.type == 'chat.unread' || (item.call?.delay?.chatLimit.isEmpty ?? true)) taken.add(lane);
      }
      if (!item.started && !pipelined.contains(lane) && !held.contains(item) && !waiting.contains(item)) _advance(item);
    }
    for (final upload in _uploads.values.toList()) {
      upload.step();
    }
    if (!_session.online) return;
    _sendFollowers(followers.fold(_followersMax, (room, item) => room - item.weight), held);
  }

  /// A confirmed item stays until the cache has its effect, so that the views do not flicker.
  void _removeSettled() {
    final awaited = <Object>{}; // the state fields that an earlier item is still going to change
    for (final item in _items.where((item) => item.sent != null).toList()) {
      final chat = _cache[_chatOf(item)];
      final fields = item.stateFields.keys.map((field) => (chat, field));
      final end = item.settlesAt = _session.live && item.type != 'send'
          ? item.settlesAt ?? _context.now + _settleMs
          : null;
      if ((chat != null && item.isIn(chat) && !fields.any(awaited.contains)) || (end != null && end <= _context.now)) {
        _remove(item);
      } else {
        awaited.addAll(fields);
        if (end != null) _alarm.setWithin(end - _context.now);
      }
    }
  }

  /// Extends a clear without a seq over the user's own leave or deletion, if no other entry lies between.
  void _coverEnd(Item item) {
    if (item.clearEra == null || _cache.target(item.frame)?.endSeq != item.seq + 1) return;
    item.frame = {...item.frame, 'seq': item.seq + 1, 'cursor_era': item.clearEra}..remove('message_id');
    _save(item, item);
  }

  void _advance(Item item) {
    _coverEnd(item);
    item.isSealed = _needsSealing(item);
    if (!item.isSealed) return item.nextFile == null ? _start(item) : _upload(item);
    if (item.type != 'draft' && (!_session.live || _gate.mustWait(item.frame))) return;
    final canUpload = item.nextFile != null && item.files.every((file) => file.sealed != null);
    canUpload ? _upload(item) : _newSealing(item).start();
  }

  bool _needsSealing(Item item) {
    if (item.secret) return true;
    if (!_context.encrypts) return false;
    if (item.type == 'report' || item.type == 'chat.leave') return _cache.isEncrypted(item.frame);
    if (item.frame['forward'] case final Json source when _cache.isEncrypted(source)) return true;
    return _withText.contains(item.type) && (_context.requiresEncryption || _cache.isEncrypted(item.frame));
  }

  Sealing _newSealing(Item item) {
    void end(void Function() work) {
      work();
      _alarm.set(0); // the item or its successor can start
    }

    final edits = _items.where((it) => it.type == 'message.edit' && it.sent != null && _chatOf(it) == _chatOf(item));
    item.started = true;
    return _sealings[item] = Sealing(
      _context,
      _session,
      _cache,
      _history,
      item,
      Overlay(edits.toList(), _context.user),
      () => _touch(item),
      (
        again: () => end(() => _requeue(item)),
        send: (frame) => _request(item, frame),
        kept: () => end(() => _keep(item)),
        fail: (error) => end(() => _reject(item, error)),
      ),
    );
  }

  /// Completes an item that stays on the device.
  void _keep(Item item) {
    _remove(item);
    for (final reply in item.replies) {
      reply.done(const {});
    }
  }

  void _upload(Item item) {
    if (_uploads.length >= _uploadsMax) return;
    item.started = true;
    _uploads[item] = Upload(_context, _session, _gate, item, () => _touch(item), (
      done: (_) => _requeue(item),
      fail: (error) {
        _refused(item, error);
        _alarm.set(0); // the chat's next item can start
      },
    ));
  }

  Object _laneOf(Item item) => (item.id == null && !item.isAmongMessages, _chatOf(item) ?? item.frame['to']);

  void _sendFollowers(int room, Set<Item> held) {
    final last = <Object, Item>{};
    for (final item in open) {
      final lane = _laneOf(item);
      final previous = last[lane];
      last[lane] = item;
      if (previous == null || !previous.followable || previous.call?.delay != null || previous.id == item.id) continue;
      if (item.started || item.type != 'send' || item.returns >= _returnsMax || item.weight > room) continue;
      // The server would accept the follower of a stored message ahead of the messages before it.
      if (_isStored(item) || item.files.isNotEmpty || _needsSealing(item) || held.contains(item)) continue;
      room -= item.weight;
      item.started = item.follows = item.followable = true;
      final wasInDoubt = item.inDoubt;
      final frame = {...item.frame, 'predecessor': previous.id};
      item.call = _requests.add(frame, (
        done: (response) => _confirm(item, response),
        fail: (error) => _followerFailed(item, error, wasInDoubt),
      ), createdMs: item.createdMs);
    }
  }

  bool _isStored(Item item) =>
      _cache[_chatOf(item)]?.timeline.all.any((it) => it.clientMsgId == item.id && it.sender == _context.user) ?? false;

  /// After a temporary error, the follower returns to the queue until its chat has nothing in flight.
  void _followerFailed(Item item, ParleyException error, bool wasInDoubt) {
    if (item.call?.delay == null && error.kind != ErrorKind.offline) return _refused(item, error);
    final lane = _laneOf(item);
    for (final other in _items.where((other) => other.followable && _laneOf(other) == lane)) {
      other.followable = false;
    }
    item.inDoubt = wasInDoubt || item.call?.inDoubt == true;
    item.returns++;
    _requeue(item);
  }

  void _requeue(Item item) {
    _stop(item);
    item.started = item.follows = item.followable = false;
    item.call = null;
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
  Iterable<Item> _withId(Object? id) => _items.where((item) => id != null && item.id == id);

  Iterable<Item> _revocable(String id) => _items.where((item) => item.handle == id && item.isRevocable);

  String? _chatOf(Item item) =>
      item.sent?.json['chat'] as String? ?? item.frame['chat'] as String? ?? _cache.target(item.frame)?.id;

  bool _supersedes(Item item, Item old) =>
      const {'read', 'thread.read', 'draft', 'device.push'}.contains(item.type) &&
      old.frame['thread'] == item.frame['thread'] &&
      (old.type, old.frame['chat'], old.isRevocable) == (item.type, item.frame['chat'], true) &&
      old.seq <= item.seq;

  void _start(Item item) {
    if (isRegistration(item.frame) && !_session.live) return; // its secret is stored with the tenant of `welcome`
    item.started = true;
    item.followable = item.type == 'send';
    if (!item.keepsMentions || _currentVersion(item) != null) return _send(item);
    _history.reload(_chatOf(item)!, item.seq, () {
      if (item.isOpen && _items.contains(item)) _send(item);
    });
  }

  /// The message that [edit] changes, or a confirmed edit of it whose entry has not arrived.
  Json? _currentVersion(Item edit) {
    final chat = _chatOf(edit);
    final earlier = _items.where((it) => it.editsText && it.sent?.chat == chat && it.seq == edit.seq).lastOrNull;
    return earlier?.frame ?? _cache[chat]?.timeline[edit.seq]?.json;
  }

  void _send(Item item) {
    if (item.keepsMentions) {
      final current = _currentVersion(item);
      item.frame.addAll(writeFields({'mentions': current?['mentions'], 'mention_all': current?['mention_all']}));
      item.keepsMentions = false;
      _save(item, item); // a retry after a restart must be identical
    }
    _request(item, isRegistration(item.frame) ? _registration.withSecret(item.frame) : item.frameWithFiles);
  }

  void _request(Item item, Json frame) {
    final Reply<Json> reply = (done: (frame) => _confirm(item, frame), fail: (error) => _sendFailed(item, error));
    final origin = item.isSealed ? Origin.sealed : Origin.plain;
    item.call = _requests.add(frame, reply, origin: origin, createdMs: item.createdMs);
  }

  /// Rejects the item, unless it can be encrypted, or encrypted again.
  void _refused(Item item, ParleyException error) {
    if (!_context.encrypts || !_withText.contains(item.type)) return _reject(item, error);
    if (item.isSealed) return _ciphertextRefused(item, error);
    if (error.kind != ErrorKind.encryptionRequired) return _reject(item, error);
    if (error is ServerException && item.frame['forward'] == null) {
      _cache.markEncrypted(_chatOf(item) ?? '', item.frame['to'] as String? ?? '');
    }
    if (!_needsSealing(item)) return _reject(item, error);
    if (error is ServerException) item.inDoubt = false;
    _requeue(item);
  }

  /// `invalid` may mean that a restore has undone the chat's conversion. One retry finds that out, and repairs it.
  void _ciphertextRefused(Item item, ParleyException error) {
    final isDoubted = error.kind == ErrorKind.invalid && !item.isDoubted && item.call != null;
    if (!isDoubted && error.kind != ErrorKind.staleKeys) return _reject(item, error);
    item.isDoubted |= isDoubted;
    _context.act(CallLibrary('refresh', {'chat': _cache.encrypted.chatOf(item.frame)}));
    _requeue(item..inDoubt = false);
    item.sealFailures == 0 ? item.sealFailures++ : _newSealing(item).pause();
  }

  /// Old refs are replaced only after a rejection, because the retry of a stored message must be identical.
  void _sendFailed(Item item, ParleyException error) {
    if (item.type == 'device.push' && error.kind == ErrorKind.conflict) _registration.spent();
    final expired = item.files.where((file) => _context.serverMs - file.refMs > _refMs);
    if (error.kind != ErrorKind.invalid || expired.isEmpty) return _refused(item, error);
    for (final file in expired) {
      file.setRef(null);
    }
    _requeue(item..inDoubt = false);
  }

  void _confirm(Item item, Json response) {
    if (item.type == 'device.push') _registration.confirmed(item.frame);
    if (item.type == 'read') _cache.target(item.frame)?.applyRead(item.mark);
    if (item.type == 'chat.clear') _cache.target(item.frame)?.applyRead((seq: 0, count: item.readCount));
    if (item.type == 'send' || item.isOverlaid) {
      final sent = item.sent = Sent.fromJson(response);
      for (final file in item.files) {
        _files.adopt(file, sent);
      }
      _stop(item);
      _save(item, item.isChange ? item : null);
    } else {
      _remove(item);
    }
    _onConfirmed(item.frame, response, item.createdMs);
    for (final reply in item.replies) {
      reply.done(response);
    }
  }

  void _reject(Item item, ParleyException error) {
    _rejectUndecided(item);
    item.error = error;
    _stop(item);
    item.isRead ? _remove(item) : _save(item, item);
    _fail(item, error);
    final rejected = _items.where((other) => other != item && other.isChange && other.error != null);
    if (item.isChange && rejected.length >= _rejectedMax) _remove(rejected.first);
  }

  void _fail(Item item, ParleyException error) {
    for (final reply in item.replies) {
      reply.fail(error);
    }
    item.replies.clear();
  }

  /// Removes an item. Its successor inherits the files, unless it has its own.
  void _handOver(Item old, Item next) {
    next.secret |= old.secret;
    if (next.files.isEmpty) {
      next.files.addAll(old.files);
      old.files.clear();
    }
    _remove(old);
  }

  void _stop(Item item) {
    _requests.forget(item.call);
    _uploads.remove(item)?.stop();
    _sealings.remove(item)?.stop();
  }

  void _remove(Item item) {
    _stop(item);
    _deleteFiles(item);
    _items.remove(item);
    _save(item, null);
  }

  void _deleteFiles(Item item) => item.files.expand(_files.spareIds).map(DeleteFile.new).forEach(_context.act);

  void _save(Item item, Item? row) {
    _context.save(item.key, row);
    _touch(item);
  }

  void _touch(Item item) {
    version++;
    if (item.isOverlaid) _overlaid = null;
    if (_chatOf(item) case final chat?) _context.changed(chat, row: item.isOverlaid);
  }
}
