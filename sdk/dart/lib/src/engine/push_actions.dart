import 'dart:collection';

import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'context.dart';
import 'outbox.dart';
import 'push_action.dart';
import 'requests.dart';
import 'session.dart';

const _actionsMax = 1000;
const _newestChats = 100;

/// Keeps the actions on notifications until they can enter the outbox. That needs their chat to be listed, because only
/// then does the gate know whether it is encrypted.
final class PushActions {
  PushActions(this._context, this._session, this._cache, this._outbox, Json rows) {
    for (final MapEntry(:key, :value) in rows.entries) {
      if (key.startsWith('action/')) _actions[int.parse(key.split('/').last)] = PushAction.fromJson(value as Json);
    }
    _lastNumber = _actions.lastKey() ?? 0;
  }

  final Context _context;
  final Session _session;
  final Cache _cache;
  final Outbox _outbox;
  final _actions = SplayTreeMap<int, PushAction>();
  final _hashes = <String, String>{}; // by chat
  final _searched = <int>{}, _lookedUp = <int>{}; // the actions about which this connection has asked the server
  final _calls = <Call>{};
  int _lastNumber = 0;

  /// Increases with each change.
  int version = 0;

  bool get isIdle => _waiting.isEmpty;

  Iterable<PendingMessage> get pending => [
    for (final action in _actions.values.where((action) => action.isReply))
      PendingMessage(action.replyIn(null), chat: null, sent: false, error: action.error, createdMs: _timeOf(action)),
  ];

  /// Returns false if too many actions are waiting.
  bool add(PushAction action) {
    if (action.isReply && _actions.values.any((other) => other.id == action.id)) return true;
    if (_actions.length >= _actionsMax) return false;
    _save(++_lastNumber, action);
    _moveListed(); // at once, to keep the order of the spool
    return true;
  }

  bool cancel(String id) => _amend(id, (_) => null);
  bool retry(String id) => _amend(id, (action) => action.patch({'error': null}));
  bool editPending(String id, String body) => _amend(id, (action) => action.patch({'body': body}));

  void clear() => _actions.keys.toList().forEach(_save);

  void lost() {
    _calls.forEach(_session.requests.forget);
    for (final set in [_calls, _searched, _lookedUp]) {
      set.clear();
    }
  }

  void step({required bool isListComplete}) {
    if (_actions.isEmpty) return;
    _moveListed();
    if (!_session.live) return;
    final unknown = <int>[];
    for (final MapEntry(key: number, value: action) in _waiting) {
      if (_find(action) case final chat?) {
        if (action.requestIn(chat) == null && _searched.add(number)) _searchRead(number, chat);
      } else if (isListComplete && _lookedUp.add(number)) {
        unknown.add(number);
      }
    }
    if (unknown.isNotEmpty) _ask(ChatsRequest(limit: _newestChats), (page) => _rejectForeign(unknown, page), (_) {});
  }

  List<MapEntry<int, PushAction>> get _waiting => _actions.entries.where((it) => it.value.error == null).toList();

  int _timeOf(PushAction action) => action.atMs + _context.skewMs;
  String _hashOf(String chat) => _hashes[chat] ??= pushHash(_session.device, chat);

  String? _find(PushAction action) {
    final subject = action.subject;
    return _cache.all.where((chat) => chat.listed && subject.names(chat.id, _hashOf)).firstOrNull?.id;
  }

  void _moveListed() {
    for (final MapEntry(key: number, value: action) in _waiting) {
      if (_session.tenant.record.refusalOfName(action.subject.tenant) case final error?) {
        _reject(number, error);
        continue;
      }
      final chat = _find(action);
      if (chat == null) continue;
      if (action.requestIn(chat) case final request?) _move(number, request);
    }
  }

  void _move(int number, Request<Object?> request) {
    if (_outbox.isFull) return;
    final action = _actions[number]!;
    _outbox.add(request, (done: (_) {}, fail: (_) {}), shared: true, createdMs: _timeOf(action));
    _save(number);
  }

  void _searchRead(int number, String chat, [MessagePage? page]) =>
      switch (_actions[number]?.searchRead(chat, _context.skewMs, page)) {
        final HistoryRequest next => _ask(next, (page) => _searchRead(number, chat, page), (it) => _reject(number, it)),
        final read? => _move(number, read),
        null => _save(number),
      };

  /// If the inbox only lags behind a notification, its chat is among the server's newest ones.
  void _rejectForeign(List<int> numbers, ChatList newest) {
    for (final number in numbers) {
      final action = _actions[number];
      if (action == null || _find(action) != null) continue;
      if (!newest.chats.any((one) => action.subject.names(one.chat, _hashOf))) _reject(number, unknownPushChat);
    }
  }

  void _reject(int number, ParleyException error) {
    final action = _actions[number];
    if (action == null) return;
    if (!action.isReply) _context.act(Log('push_unresolved', error.name));
    _save(
      number,
      action.isReply ? action.patch({'error': ErrorFrame(name: error.name, message: error.message)}) : null,
    );
  }

  /// Only a rejected reply can be changed, because the handler may have sent any other.
  bool _amend(String id, PushAction? Function(PushAction) change) {
    final found = _actions.entries.where((it) => it.value.id == id && it.value.error != null).firstOrNull;
    if (found == null) return false;
    _lookedUp.remove(found.key);
    _save(found.key, change(found.value));
    return true;
  }

  void _ask<R>(Request<R> request, void Function(R) done, void Function(ParleyException) fail) =>
      _calls.add(_session.requests.ask(request, done, fail));

  /// Without [action], deletes the row.
  void _save(int number, [PushAction? action]) {
    action == null ? _actions.remove(number) : _actions[number] = action;
    _context.save('action/$number', action);
    version++;
  }
}
