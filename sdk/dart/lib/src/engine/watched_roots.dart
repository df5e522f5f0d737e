import '../errors.dart';
import '../models.g.dart';
import 'cache.dart';
import 'context.dart';
import 'hints.dart';
import 'history.dart';
import 'session.dart';

const _refreshMs = 30000;

/// The root of a thread that a list shows.
final class RootWatch {
  RootWatch(this.chat, this.thread);

  final String chat;
  final int thread;
  Object? _loaded; // the circumstances in which the root was requested
  bool _isFetching = false, _hasFailed = false, _opensChat = false;
}

/// Keeps the watched roots in the cache, and current. A subscriber learns of changes only in the channels that have the
/// focus, so the roots in other channels are requested periodically.
final class WatchedRoots {
  WatchedRoots(this._context, this._session, this._cache, this._history, this._hints);

  final Context _context;
  final Session _session;
  final Cache _cache;
  final HistoryLoader _history;
  final Hints _hints;
  final _watches = <RootWatch>{};
  late final _refresh = Alarm(_context, () {
    for (final watch in _watches.where(_mayBeOld)) {
      watch._loaded = null;
    }
  });

  /// The cache must not evict the messages of these chats.
  Iterable<String> get chats => _watches.map((watch) => watch.chat);

  Message? operator [](RootWatch watch) {
    final chat = _cache[watch.chat];
    return chat?.timeline[watch.thread] ?? chat?.current(watch.thread);
  }

  void add(RootWatch watch) => _watches.add(watch);

  void remove(RootWatch watch) {
    _watches.remove(watch);
    _setOpen(watch, false);
  }

  void step() {
    for (final watch in _watches) {
      _setOpen(watch, _cache.record(watch.chat).readsLog);
    }
    if (!_session.live) return;
    _watches.forEach(_load);
    if (!_refresh.isSet && _watches.any(_mayBeOld)) _refresh.set(_refreshMs);
  }

  bool _mayBeOld(RootWatch watch) => watch._hasFailed || (watch._opensChat && !_hints.isFocused(watch.chat));

  /// The channel counts as opened first, so that it takes the focus from no conversation.
  void _setOpen(RootWatch watch, bool isOpen) {
    if (isOpen && !watch._opensChat) _hints.open.insert(0, watch.chat);
    if (!isOpen && watch._opensChat) _hints.open.remove(watch.chat);
    watch._opensChat = isOpen;
  }

  void _load(RootWatch watch) {
    final chat = _cache.record(watch.chat);
    final circumstances = _history.circumstancesOf(chat);
    if (watch._isFetching || watch._loaded == circumstances) return;
    watch._loaded = circumstances;
    watch._hasFailed = false;
    if (!chat.readsLog && chat.timeline[watch.thread] != null) return;
    watch._isFetching = true;
    void end(ParleyException? error) {
      watch._isFetching = false;
      watch._hasFailed = error != null && isTemporary(error);
    }

    final request = HistoryRequest(chat: watch.chat, around: watch.thread, limit: 1);
    _history.refetch(request, (done: (_) => end(null), fail: end));
  }
}
