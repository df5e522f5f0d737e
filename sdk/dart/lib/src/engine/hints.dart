import 'dart:math';

import '../errors.dart';
import '../models.g.dart';
import 'cache.dart';
import 'context.dart';
import 'requests.dart';
import 'session.dart';

const _focusMax = 8;
const _refocusMinMs = 1000;
const _refocusMaxMs = 30000;
const _watchMax = 200;
const _typingMs = 3000; // the server shows the indicator for 5 s
const _watchMs = 500; // the server accepts 20 lists in 10 s

/// The subscriptions for what is on screen, and their updates: typing, read counts and presence.
final class Hints {
  Hints(this._context, this._session, this._cache, this._onFocus) : _watchPause = Alarm(_context);

  final Context _context;
  final Session _session;
  final Cache _cache;
  final void Function(String chat) _onFocus;
  final Alarm _watchPause;

  /// The open chats, once for each conversation, with the most recent last.
  final open = <String>[];
  final typing = <String, List<String>>{};
  final readBy = <String, ReadBy>{};

  /// The viewer count of each channel whose posts are arriving.
  final viewers = <String, int>{};

  /// Replaced at each change.
  var presence = const <String, PersonNow>{};

  /// The user's role in each focused channel, or null for another chat. The server selects the events by this when it
  /// receives `focus`, so a change needs a new request.
  final _focused = <String, Role?>{};
  final _typedAt = <String, int>{};
  var _watched = <String>{};
  bool _mustWatch = false;
  Call? _watchCall;
  late final _refocus = Alarm(_context, () => _awaited.toList().forEach(_blur));
  int _refocusMs = 0;

  /// The server does not tell a viewer who has not joined when a channel is created or becomes readable.
  Iterable<String> get _awaited => _focused.keys.where((id) {
    final chat = _cache.record(id);
    return chat.role == Role.none && (chat.summary.channel || !chat.listed) && !viewers.containsKey(id);
  });

  bool isFocused(String chat) => _focused.containsKey(chat);

  void watch(Set<String> users) {
    if (users.length > _watchMax) {
      throw ClientException(ErrorKind.invalid, 'cannot watch ${users.length} users; the limit is $_watchMax');
    }
    _watched = users;
    _mustWatch = true;
    applyPresence(Presence());
  }

  void setTyping(String chat, bool on) {
    final last = _typedAt[chat];
    if (!_focused.containsKey(chat) || _focused[chat] != null || (on && _cache.isInvisible)) return;
    if (on ? last != null && _context.now - last < _typingMs : last == null) return;
    on ? _typedAt[chat] = _context.now : _typedAt.remove(chat);
    _session.send(TypingRequest(chat: chat, off: on ? null : true));
    if (on && _context.encrypts && _cache.encrypted.chats.contains(chat)) {
      _context.act(CallLibrary('typing', {'chat': chat}));
    }
  }

  /// A message ends the user's typing indicator.
  void messageSent(String? chat) => _typedAt.remove(chat);

  void applyTyping(TypingNow event) {
    if (_focused.containsKey(event.chat)) typing[event.chat] = event.users;
    _context.changed(event.chat);
  }

  void applyReadBy(ReadBy event) {
    if (_focused.containsKey(event.chat)) readBy[event.chat] = event;
    _context.changed(event.chat);
  }

  void applyPosts(Posts posts) {
    viewers[posts.chat] = posts.viewerCount > 0 ? posts.viewerCount : viewers[posts.chat] ?? 0;
    if (posts.ended || !_focused.containsKey(posts.chat)) viewers.remove(posts.chat);
    _context.changed(posts.chat);
  }

  void applyPresence(Presence event) => presence = Map.unmodifiable({
    for (final person in [...presence.values, ...event.users])
      if (_watched.contains(person.user)) person.user: person,
  });

  /// The next session starts without subscriptions.
  void lost() {
    _focused.keys.toList().forEach(_blur);
    _session.requests.forget(_watchCall);
    _mustWatch = _watched.isNotEmpty;
  }

  void step() {
    if (!_session.live) return;
    _updateFocus();
    _updateWatch();
  }

  void _updateFocus() {
    final wanted = {
      for (final chat in open.reversed.toSet().take(_focusMax).map(_cache.record))
        chat.id: chat.summary.channel ? chat.role : null,
    };
    _focused.keys.where((id) => !wanted.containsKey(id) || wanted[id] != _focused[id]).toList().forEach(_blur);
    for (final id in wanted.keys.where((id) => !_focused.containsKey(id))) {
      _focused[id] = wanted[id];
      _session.send(FocusRequest(chat: id));
      _onFocus(id);
    }
    if (_awaited.isEmpty) {
      _refocusMs = 0;
      _refocus.cancel();
    } else if (!_refocus.isSet) {
      _refocus.set(_refocusMs = min(_refocusMaxMs, max(_refocusMinMs, 2 * _refocusMs)));
    }
  }

  void _updateWatch() {
    if (!_mustWatch || _watchPause.isSet) return;
    _mustWatch = false;
    _watchPause.set(_watchMs);
    _session.requests.forget(_watchCall);
    _watchCall = _session.requests.ask(WatchRequest(users: _watched.toList()), applyPresence, (_) {});
  }

  void _blur(String chat) {
    _session.send(FocusRequest(chat: chat, off: true));
    for (final table in [_focused, _typedAt, typing, readBy, viewers]) {
      table.remove(chat);
    }
    _context.changed(chat);
  }
}
