part of 'client.dart';

/// Everything that a chat's screen shows.
final class ConversationView {
  ConversationView._(Conversation of, Engine engine, String id)
    : chat = of._client.chat(id),
      _cached = of._client._shown(engine.outbox.overlay(id).messages(of._timeline?.all ?? const [])),
      messages = of._client._shown(engine.outbox.overlay(id).messages(of._messages)),
      hasMore = of._hasOlder && !engine.outbox.overlay(id).clearsBefore(of._start),
      root = of._client._refusal != null ? null : engine.outbox.overlay(id).shown(of._root),
      hasNewer = of._hasNewer,
      loading = of._isLoading,
      pending = of._hasNewer ? [] : of._client.pending.value.where(of._owns).toList(),
      typing = engine.hints.typing[id] ?? const [],
      readBy = engine.hints.readBy[id],
      viewerCount = engine.hints.viewers[id] ?? 0,
      error = of._client._refusal ?? of._error;

  final List<Message> _cached;

  /// Null until the chat's summary is known.
  final Chat? chat;

  /// The loaded messages, oldest first and without gaps. Offline, a chat without any shows its last message.
  final List<Message> messages;

  /// The first message of an open thread, which is not in [messages]. Null if it is gone, or not available offline.
  final Message? root;

  /// Older messages may exist.
  final bool hasMore;

  /// [messages] ends before the newest message, because the chat was opened around an older one.
  final bool hasNewer;

  /// The first page is on its way. Until then, [messages] has the newest cached ones.
  final bool loading;

  /// The user's messages that follow [messages]. Empty while [hasNewer] is true.
  final List<PendingMessage> pending;

  /// The IDs of the users who are typing.
  final List<String> typing;

  /// How many members have read the last message.
  final ReadBy? readBy;

  /// About how many connections have this channel open.
  final int viewerCount;

  /// Why the newest messages could not be loaded.
  final ParleyException? error;

  /// The message [seq] and its replies, as far as they are loaded. [ParleyClient.history] loads more of a thread.
  List<Message> thread(int seq) => _cached.where((message) => message.seq == seq || message.thread == seq).toList();
}

/// A chat that is on screen. Only the 8 chats that were opened last receive typing, posts and streamed text.
final class Conversation {
  Conversation._(this._client, this._chat, {Window? window, String? peer}) : _window = window, _peer = peer {
    _client._conversations.add(this);
    if (window != null) _engine.history.windows.add(window);
    if (peer == null) _focus();
    _publish(const {});
  }

  final ParleyClient _client;
  final Window? _window;
  final String? _peer;
  String _chat;
  bool _wasOffline = false;
  int _changes = 0;
  late final _view = Computed(() => ConversationView._(this, _engine, chat));

  /// Empty while the chat of [ParleyClient.openDirect] does not exist.
  String get chat => _chat;
  ValueStream<ConversationView> get view => _view;

  /// Adds a page of older messages to the [view].
  Future<void> loadOlder() async {
    if (!_awaitsChat) await _client.history(chat, before: _shownWindow?.from ?? _timeline?.range.firstOrNull?.seq);
  }

  /// Adds a page of newer messages to the [view], if it has `hasNewer`.
  Future<void> loadNewer() async {
    if (_shownWindow case final window?) await _client.history(chat, after: window.to);
  }

  /// Reports that the user is typing, or has stopped. Call it for each keystroke; the client limits the rate.
  void typing({bool off = false}) => _client._shell.run(() => _engine.hints.setTyping(chat, !off));

  void close() {
    if (!_client._conversations.remove(this)) return;
    _client._shell.run(() => _engine.hints.open.remove(chat));
    _engine.history.windows.remove(_window);
    _view.close();
  }

  Engine get _engine => _client._engine;
  Timeline? get _timeline => _engine.cache[chat]?.timeline;
  Window? get _shownWindow => _timeline != null && _window?.isIn(_timeline!) == true ? _window : null;
  bool get _awaitsChat => _peer != null && chat.isEmpty;
  bool get _isLoading => !_awaitsChat && _engine.history.isLoading(chat, _window);
  bool get _hasNewer => _shownWindow != null;
  ParleyException? get _error => _engine.history.errors[chat];
  Message? get _root => null;
  bool get _hasOlder => _shownWindow == null ? _timeline?.hasOlder ?? !_awaitsChat : _window!.from > 1;

  /// The seq before which older messages may be missing.
  int? get _start {
    final last = _engine.cache[chat]?.last;
    return _messages.firstOrNull?.seq ?? (last == null ? null : last.seq + 1);
  }

  Iterable<Message> get _messages {
    if (_shownWindow case Window(:final from, :final to)) {
      return _timeline!.shown.where((message) => message.seq >= from && message.seq <= to);
    }
    final range = _timeline?.range ?? const [];
    final last = _engine.cache[chat]?.last;
    return range.isEmpty && _wasOffline && last != null && !last.stale ? [last] : range;
  }

  bool _owns(PendingMessage message) =>
      (message.chat == chat || message.request.to == _peer) &&
      !(message.request.threadOnly && _engine.context.hasThreads);

  void _focus() => _client._shell.run(() => _engine.hints.open.add(chat));

  void _publish(Set<String> changed) {
    if (_awaitsChat) {
      _chat = _engine.cache.target({'to': _peer})?.id ?? '';
      if (!_awaitsChat) _focus();
    }
    if (changed.contains(chat)) _changes++;
    _wasOffline |= _engine.session.isDown;
    final outboxVersion = _awaitsChat ? _engine.outbox.version : 0;
    _view.publishIfNew((chat, _changes, _isLoading, _wasOffline, outboxVersion, _client._refusal));
  }
}
