import 'dart:async';
import 'dart:io';
import 'dart:math';

import 'chat_listing.dart';
import 'clock.dart';
import 'download.dart';
import 'downloads.dart';
import 'encryption/encrypted_files.dart';
import 'encryption/keyring.dart';
import 'encryption/options.dart';
import 'encryption/types.dart';
import 'engine/cache.dart';
import 'engine/context.dart';
import 'engine/engine.dart';
import 'engine/entries.dart';
import 'engine/history.dart';
import 'engine/local_search.dart';
import 'engine/outbox_item.dart';
import 'engine/push_action.dart';
import 'engine/registration.dart';
import 'engine/requests.dart';
import 'engine/thread_window.dart';
import 'engine/timeline.dart';
import 'engine/upload.dart';
import 'engine/watched_roots.dart';
import 'engine/window.dart';
import 'errors.dart';
import 'file_system.dart';
import 'file_transport.dart';
import 'logout.dart';
import 'model.dart';
import 'models.g.dart';
import 'outbox_files.dart';
import 'rows.dart';
import 'search_filters.dart';
import 'shell.dart';
import 'spool.dart';
import 'spool_keeper.dart';
import 'sqlite_storage.dart';
import 'storage.dart';
import 'transport.dart';
import 'uploader.dart';
import 'value_stream.dart';
import 'views.dart';

part 'conversation.dart';
part 'encryption/client_encryption.dart';
part 'files.dart';
part 'push.dart';
part 'search.dart';
part 'stream_writer.dart';
part 'threads.dart';

/// One user's connection, cache and outbox on this device. Its futures fail with a [ParleyException].
final class ParleyClient {
  ParleyClient._(
    this.url,
    this._shell,
    this._downloads,
    this._keeper,
    this._logouts,
    this.storageWasRebuilt,
    bool pendingInList,
  ) {
    _list = ChatListing(_engine, pendingInList ? () => _engine.outbox.pending(_shell.files.pathOf) : null);
    _shell.onStep = _publish;
    _shell.onTimer = _keeper?.poll;
    _shell.events.stream.drain<void>().then((_) => _closeStreams());
    if (storageWasRebuilt) _shell.log('storage_rebuilt', 'the storage was damaged; unsent changes may be lost');
    connect();
    _keeper?.poll();
    if (_logouts.rows.isNotEmpty) _finishEarlierLogouts().ignore();
  }

  /// Loads the cache and starts connecting, without waiting for the network.
  ///
  /// [url] is the server's address, such as `https://chat.example.com`. [token] returns a new JWT for [user], and is
  /// called again before that one expires. The client closes [storage]. [random] is the source of jitter.
  /// After the server has rejected a token, [freshToken] replaces [token] until it has returned one. It must not use a
  /// cache.
  ///
  /// [directory] is shared with `ParleyBackground`. With [inBackground], the user is not active until [foreground].
  /// [log] receives diagnostic events. The newest messages of the first [prefetchChats] chats are loaded in advance.
  ///
  /// [fileCacheBytes] limits the downloaded and sent files that stay on the device; one file may take half of it.
  /// [fileTransport] runs the HTTP requests of `send` and `download`. An [uploader] replaces it for uploads.
  /// With [pendingInList], [chats] shows the unsent messages, and has rows with an empty ID for new direct chats.
  /// With [encryption], the client reads and writes end-to-end encrypted chats.
  /// With [threads], a chat omits its thread-only replies, which [Threads.openThread] shows.
  /// With [tenant], the storage of another tenant fails with `wrong_user` here, instead of at the first token.
  static Future<ParleyClient> start({
    required String url,
    required String user,
    required FutureOr<String> Function() token,
    required ParleyStorage storage,
    CacheLimits cacheLimits = (chats: 100, messages: 200),
    Transport transport = IoSocket.new,
    ParleyClock? clock,
    double Function()? random,
    String? directory,
    bool inBackground = false,
    void Function(String event, String detail)? log,
    int prefetchChats = 20,
    Uploader? uploader,
    FileTransport fileTransport = ioFileTransport,
    int fileCacheBytes = 256 << 20,
    bool pendingInList = false,
    EncryptionOptions? encryption,
    bool threads = false,
    String? tenant,
    FutureOr<String> Function()? freshToken,
  }) async {
    final base = _baseUrl(url);
    if (min(cacheLimits.chats, cacheLimits.messages) < 1) throw ArgumentError('cacheLimits must be at least 1');
    RangeError.checkNotNegative(prefetchChats, 'prefetchChats');
    RangeError.checkNotNegative(fileCacheBytes, 'fileCacheBytes');
    final keyFile = encryption == null ? null : _keyFile(storage, encryption.keyFile);
    clock ??= ParleyClock();
    final context = Context(
      user,
      random ?? Random().nextDouble,
      newId,
      resumesUploads: uploader == null,
      encrypts: encryption != null,
      requiresEncryption: encryption?.isRequired ?? false,
      hasThreads: threads,
      tenant: tenant,
    )..wallMs = clock.wallMs;
    final rows = Rows(storage);
    try {
      final stored = await rows.load();
      final folder = _filesFolder(storage, directory) ?? (keyFile == null ? null : '$keyFile.files');
      final engine = Engine(context, stored, cacheLimits, prefetchChats, folder == null ? 0 : fileCacheBytes);
      final files = OutboxFiles(folder, base, fileTransport, uploader);
      context.save('format', {'version': formatVersion});
      if (inBackground) engine.session.setActivity(UserActivity.inactive);
      ParleySocket connect(SocketListener listener) => transport(_socketUrl(base), listener);
      final shell = Shell(engine, rows, files, clock, connect, token, freshToken ?? token, log);
      final keeper = directory == null ? null : SpoolKeeper(Spool(directory), shell, base);
      files.keepOnly({...engine.outbox.fileIds, ...engine.files.fileIds});
      final (downloads, logouts) = (Downloads(shell, base, fileTransport), Logouts(stored, transport, clock));
      if (encryption != null) {
        shell.keyring = Keyring(shell, encryption, keyFile!);
        shell.encryptedFiles = EncryptedFiles(shell, encryption.library, downloads);
      }
      return ParleyClient._(base, shell, downloads, keeper, logouts, rows.wasRebuilt, pendingInList);
    } catch (error) {
      await rows.close();
      throw storageError(error);
    }
  }

  /// Retries the logouts whose result was not `done`, and closes [storage].
  static Future<LogoutResult> finishLogout(ParleyStorage storage, {Transport transport = IoSocket.new}) async {
    final rows = Rows(storage);
    try {
      return await Logouts(await rows.load(), transport, ParleyClock()).finish(rows.save);
    } catch (error) {
      throw storageError(error);
    } finally {
      await rows.close();
    }
  }

  /// Ends the push notifications of [storage], but keeps its data, and closes it. Call it when another account takes
  /// over the device without a logout, and repeat it while the result is `pending`. [url] is that of [start].
  static Future<LogoutResult> endPush(String url, ParleyStorage storage, {Transport transport = IoSocket.new}) async {
    final socketUrl = _socketUrl(_baseUrl(url));
    final rows = Rows(storage);
    try {
      final stored = await rows.load();
      final logouts = Logouts(stored, transport, ParleyClock());
      final own = await logouts.endRegistration(stored, socketUrl, rows.save);
      final earlier = await logouts.finish(rows.save);
      return own.index > earlier.index ? own : earlier;
    } catch (error) {
      throw storageError(error);
    } finally {
      await rows.close();
    }
  }

  /// Whether the key file of [storage], or the one at [keyFile], exists. If it does, a missing store key may only be
  /// locked, and must not be replaced. The result is also true if the system does not say. It opens neither file.
  static bool hasKeyFile(ParleyStorage storage, {String? keyFile}) {
    try {
      return unlessGone(File(_keyFile(storage, keyFile)).lengthSync) != null;
    } on FileSystemException {
      return true;
    }
  }

  /// The storage was damaged at this start. The cache is loaded again, but unsent changes may be lost.
  final bool storageWasRebuilt;

  /// The server's HTTP address.
  final Uri url;
  final Shell _shell;
  final Downloads _downloads;
  final SpoolKeeper? _keeper;
  final Logouts _logouts;
  late final ChatListing _list;
  Future<void>? _flushing;
  final _conversations = <Conversation>{};
  final _roots = <Computed<Message?>>{};
  late final _connection = Computed(() => _engine.session.connection);
  late final _chats = Computed(() => _shown(_list.sorted));
  late final _pending = Computed(
    () => _shown([..._engine.outbox.pending(_shell.files.pathOf), ..._engine.pushActions.pending]),
  );
  late final _changes = Computed(() => _shown(_engine.outbox.changes));
  late final _presence = Computed(() => _engine.hints.presence);
  late final _settings = Computed(() => _engine.cache.settings);
  late final _threads = Computed(() => _shown(_engine.threads.list));
  late final _threadsAvailable = Computed(() => _engine.threads.isAvailable);
  late final _threadUnread = Computed(() => _refusal == null ? _engine.threads.unread : (threads: 0, mentions: 0));

  /// The user's keys and devices.
  late final encryption = ClientEncryption._(this);

  Engine get _engine => _shell.engine;
  Keyring? get _keyring => _shell.keyring;
  ParleyException? get _refusal => _engine.session.tenant.refusal;

  List<T> _shown<T>(List<T> stored) => _refusal == null ? stored : const [];

  // ---- state ----

  String get user => _engine.context.user;
  String get device => _engine.session.device;

  /// The server's limits, features and policies. Null before the first session.
  Welcome? get server => _engine.session.welcome;
  ValueStream<Connection> get connection => _connection;

  /// The chat list, in display order. An unchanged row stays the same object.
  ValueStream<List<Chat>> get chats => _chats;

  /// The unsent and rejected messages of all chats, oldest first. Replies to notifications come last until their chat
  /// is known.
  ValueStream<List<PendingMessage>> get pending => _pending;

  /// The other unconfirmed changes, such as edits, and the last 100 rejected ones, oldest first.
  ValueStream<List<PendingChange>> get changes => _changes;

  /// The presence of the users passed to [watch], by user ID.
  ValueStream<Map<String, PersonNow>> get presence => _presence;
  ValueStream<Settings> get settings => _settings;

  /// New messages, after they are stored. A channel's subscriber gets its posts only while the channel is open.
  Stream<Message> get messages => _events();

  /// The custom events of the open chats.
  Stream<ChatEventSent> get chatEvents => _events();

  Chat? chat(String id) => _refusal == null ? _list[id] : null;

  // ---- the connection ----

  /// Reconnects after the status `closed`, or skips the backoff.
  void connect() => _shell.run(_engine.session.connect);

  /// Checks the connection, or reconnects at once. Call it when the network changes.
  void networkChanged() {
    _shell.run(_engine.session.networkChanged);
    _keeper?.poll();
  }

  /// Sends queued messages with each login, instead of first learning which chats have become encrypted. This saves a
  /// round trip. Call it only if your app has no encrypted chats, because the server would see the rejected text.
  /// It has no effect with the option `encryption`.
  void sendBeforeSync() => _shell.run(() => _engine.sendBeforeSync = true);

  /// Closes the connection until [connect] is called. The cache and the outbox keep working.
  void disconnect() => _shell.run(_engine.session.disconnect);

  /// Reports that the user sees the app, the default. Checks the connection, or reconnects, also after `replaced`.
  void foreground() {
    _shell.run(() => _engine.session.setActivity(UserActivity.active));
    _shell.run(_engine.wakeLibrary);
    _keeper?.poll();
  }

  /// Reports that the app is hidden, so that the server sends push notifications.
  void background() => _shell.run(() => _engine.session.setActivity(UserActivity.inactive));

  /// Skips the backoff, and completes when the server has confirmed or rejected everything in the outbox and in the
  /// push handlers' spool. It waits for as long as the device is offline. With the option `encryption`, it then tries
  /// once to deliver the keys that members have missed.
  Future<void> flush() => _shell.inOrder(() {
    _shell.run(_engine.session.hurry);
    _keeper?.poll();
    if (_engine.flush == null) _flushing = _shell.call<void>((reply) => _engine.flush = reply);
    return _flushing!;
  });

  /// Stops the client. Unfinished calls fail with `closed`, but the next client still sends the stored outbox.
  Future<void> close() => _shell.inOrder(_shell.stop);

  /// Closes the client, and deletes the user's data including unsent messages and keys. Then tries to end the device's
  /// push notifications, with a timeout of 5 s per request.
  Future<LogoutResult> logout() => _shell.inOrder(_logout);

  Json get _login => {'url': '${_socketUrl(url)}', ..._engine.session.credentials};

  Future<LogoutResult> _logout() async {
    if (_shell.stopReason case final reason?) throw reason;
    late final LogoutResult result;
    await _shell.stop((rows) async {
      _logouts.rows['logout/$device'] = {..._login, ..._engine.registration.removal};
      try {
        await Future.sync(() => _keeper?.spool.wipe()).whenComplete(() => _keyring?.erase());
      } finally {
        await rows.wipe(_logouts.rows).whenComplete(_shell.files.wipe);
      }
      _engine.outbox.clear();
      _engine.pushActions.clear();
      _engine.cache.clear();
      _engine.threads.clear();
      _publish(_engine.context.take().changed);
      final removal = _keyring?.logOut(url);
      result = await _logouts.finish(rows.save).whenComplete(() => removal);
    });
    return result;
  }

  /// [finishLogout] cannot open the storage while this client has it.
  Future<void> _finishEarlierLogouts() async {
    void save(String key, Json? row) => _shell.run(() => _engine.context.save(key, row));
    _engine.registration.onRegistered = () {
      for (final key in _logouts.stuck) {
        _logouts.rows.remove(key);
        save(key, null);
      }
    };
    await _logouts.finish(save);
    await for (final live in connection.map((connection) => connection.live).distinct()) {
      if (_logouts.rows.isEmpty || _shell.stopReason != null) return;
      if (live && _engine.session.live) await _logouts.finish(save, current: _login);
    }
  }

  // ---- reading ----

  /// Shows a chat: loads its newest messages, and subscribes to typing, posts and streamed text. Close the result.
  ///
  /// With [around], the view starts at that seq, for example of a quote, a search result or a push notification.
  Conversation open(String chat, {int? around}) =>
      Conversation._(this, chat, window: around != null && around > 0 ? Window(chat, around) : null);

  /// Shows the direct chat with [user], which need not exist yet. Send its messages with `send(to: user)`.
  Conversation openDirect(String user) => Conversation._(this, '', peer: user);

  /// Returns a page of a chat or of a [thread], by default the newest. Offline, it returns what the cache has.
  Future<History> history(String chat, {int? before, int? after, int? around, int? thread, int limit = pageSize}) {
    RangeError.checkValueInInterval(limit, 1, pageMax, 'limit');
    final request = HistoryRequest(
      chat: chat,
      before: before,
      after: after,
      around: around,
      thread: thread,
      limit: limit,
      fromStart: after == 0 ? true : null,
    );
    return _shell.call((reply) {
      void done(History page) =>
          reply.done(_engine.outbox.overlay(chat).page(page, request, _engine.cache[chat]?.last));
      _engine.history.page(request, (done: done, fail: reply.fail));
    });
  }

  /// Searches one [chat], or all chats, on the server. Emits each page as it arrives, including empty ones, until the
  /// search is complete. It waits while the user is rate limited, and sends no request after a cancellation.
  /// With the option `encryption`, an encrypted chat has one page, from [searchLocal].
  Stream<SearchResults> searchPages(String query, {String? chat, String? after, int? limit, SearchFilters? filters}) =>
      _Search(this, _searchRequest(query, filters, chat, after, limit)).pages.stream;

  /// Searches the texts and file names of the cached messages, and returns the newest matches. The query matches
  /// as on the server (docs/guides/search.md).
  List<Message> searchLocal(String query, {String? chat, int limit = pageSize, SearchFilters? filters}) =>
      _shown(searchCache(_engine.cache, _engine.outbox, _searchRequest(query, filters, chat, null, null), limit));

  /// Requests a page of the listed rooms, in no particular order. Pass its `next` as [after], even if the page is
  /// empty.
  Future<ChatPage> browse({String? prefix, String? after, int? limit}) =>
      request(ChatBrowseRequest(prefix: prefix, after: after, limit: limit));

  /// Subscribes to the [presence] of at most 200 users, and replaces the previous list.
  void watch(Iterable<String> users) => _shell.run(() => _engine.hints.watch(users.toSet()));

  /// Updates the unread counts and last posts of the subscribed channels. Each new connection does this too.
  void refreshChannels() => _shell.run(_engine.channels.refresh);

  // ---- changes, which go through the outbox ----

  /// Sends a message to a [chat], or [to] a user. The future may be ignored, because [pending] shows a rejection.
  ///
  /// The outbox copies [files], uploads them, and appends them to [attachments]. If the copy fails, only the future
  /// reports it. A storage other than [SqliteStorage] needs the `directory` of [start] for the copies.
  /// With [threadOnly], a reply stays in the thread of [replyTo].
  /// With [poll], [body] has the question and the options, and [react] votes (docs/guides/polls.md).
  Future<Sent> send({
    String? chat,
    String? to,
    String? body,
    int? replyTo,
    bool threadOnly = false,
    List<String>? mentions,
    List<Attachment>? attachments,
    Json? metadata,
    String? clientMsgId,
    List<OutgoingFile> files = const [],
    Poll? poll,
  }) {
    if ((chat == null) == (to == null)) throw ArgumentError('pass exactly one of chat and to');
    _engine.hints.messageSent(chat ?? _engine.cache.target({'to': to})?.id);
    final message = SendRequest(
      chat: chat,
      to: to,
      body: body,
      replyTo: replyTo,
      threadOnly: threadOnly ? true : null,
      mentions: mentions,
      attachments: attachments,
      metadata: metadata,
      clientMsgId: clientMsgId,
      poll: poll,
    );
    return _enqueue(message, files: [...files])..ignore();
  }

  /// Forwards the message [seq] of the chat [from] to a [chat], or [to] a user. Into or out of an encrypted chat, the
  /// client sends a copy, and uploads its files again.
  Future<Sent> forward(String from, int seq, {String? chat, String? to}) {
    if ((chat == null) == (to == null)) throw ArgumentError('pass exactly one of chat and to');
    return enqueue(
      SendRequest(
        chat: chat,
        to: to,
        forward: MessageAt(chat: from, seq: seq),
      ),
    )..ignore();
  }

  /// Permanently encrypts a direct chat, or a group whose history is `fromJoin`. Later messages wait for the result.
  Future<Sent> encryptChat(String chat) => enqueue(ChatRulesRequest(chat: chat, encrypted: Toggle.on));

  /// Removes an unsent or rejected message, or one of [changes], from the outbox. Returns false if it is too late.
  Future<bool> cancel(String clientMsgId) =>
      _amend(() => _engine.outbox.cancel(clientMsgId) || _engine.pushActions.cancel(clientMsgId));

  /// Queues a rejected message or change again. Returns false if there is none with this ID.
  Future<bool> retry(String id) => _amend(() => _engine.outbox.retry(id) || _engine.pushActions.retry(id));

  /// Replaces the text of an unsent or rejected message. Returns false if the server may have it; use [edit] once the
  /// message has a seq.
  Future<bool> editPending(String clientMsgId, String body) =>
      _amend(() => _engine.outbox.editPending(clientMsgId, body) || _engine.pushActions.editPending(clientMsgId, body));

  /// Replaces the text of a message. Without [mentions], the message keeps its mentions.
  Future<Sent> edit(String chat, int seq, String body, {List<String>? mentions}) => _enqueue(
    MessageEditRequest(chat: chat, seq: seq, body: body, mentions: mentions),
    keepsMentions: mentions == null,
  );

  Future<Sent> delete(String chat, int seq, {bool forMe = false}) =>
      enqueue(MessageDeleteRequest(chat: chat, seq: seq, forMe: forMe));

  Future<Sent> react(String chat, int seq, String reaction, {bool off = false}) =>
      enqueue(MessageReactRequest(chat: chat, seq: seq, reaction: reaction, off: off));

  Future<Sent> pin(String chat, int seq, {bool off = false}) =>
      enqueue(MessagePinRequest(chat: chat, seq: seq, off: off));

  /// Sets the chat's `state.draft` on all of the user's devices. An empty [body] deletes the draft.
  Future<void> saveDraft(String chat, String body, {int? replyTo}) =>
      enqueue(DraftRequest(chat: chat, body: body, replyTo: replyTo))..ignore();

  /// Marks a chat as read up to [seq], by default up to its last message. The future may be ignored.
  Future<void> read(String chat, [int? seq]) {
    final known = this.chat(chat);
    final last = known?.last?.seq ?? 0;
    final upTo = seq ?? last;
    // Skipping a request without effect lets a listener call this for each update without causing another one.
    if (upTo <= (known?.readSeq ?? 0) && known?.state.markedUnread != true) {
      return Future.value();
    }
    if (upTo == 0 && known?.cleared == true) return markUnread(chat, off: true);
    return enqueue(ReadRequest(chat: chat, seq: upTo, known: known?.channel == true ? max(upTo, last) : null))
      ..ignore();
  }

  /// Sets the chat's `state.markedUnread` on all of the user's devices, or clears it with [off]. [seq] becomes
  /// `state.unreadSeq`. No count changes. The future may be ignored.
  Future<void> markUnread(String chat, {int? seq, bool off = false}) =>
      enqueue(ChatUnreadRequest(chat: chat, off: off, seq: off ? null : seq))..ignore();

  /// Deletes a chat's messages on all of the user's devices, up to [seq] or else the newest known one. The server keeps
  /// them for the other members.
  Future<void> clearChat(String chat, {int? seq}) async {
    if (_shell.obstacle case final error?) throw error;
    final upTo = seq ?? _engine.newestSeq(chat);
    if (upTo == null) throw ClientException(ErrorKind.notFound, 'the chat $chat is not loaded; check the ID');
    await _enqueue(
      ChatClearRequest(chat: chat, seq: upTo),
      clearsAll: seq == null,
    );
  }

  /// Sends a message whose text grows while its readers watch. Returns how the stream ended.
  ///
  /// If a reader stops the stream, the subscription to [text] is cancelled. If [text] fails, the message is marked as
  /// interrupted and the error is rethrown. Unlike [send], this needs a connection. If slow mode or a channel's limit
  /// applies to the user, it sends one ordinary message at the end.
  Future<({Sent sent, StreamState state})> sendStream(
    Stream<String> text, {
    String? chat,
    String? to,
    int? replyTo,
    bool threadOnly = false,
  }) async {
    await _shell.inOrder(() async {}); // a conversion may still be on its way into the outbox
    Sent sent;
    try {
      sent = await request(
        SendRequest(chat: chat, to: to, replyTo: replyTo, threadOnly: threadOnly ? true : null, stream: true),
      );
    } on ServerException catch (error) {
      if (error.kind != ErrorKind.unsupported) rethrow;
      sent = await send(chat: chat, to: to, replyTo: replyTo, threadOnly: threadOnly, body: await text.join());
      return (sent: sent, state: StreamState.finished);
    }
    return (sent: sent, state: await _StreamWriter(this, sent).write(text));
  }

  // ---- any other request ----

  /// Stores a change in the outbox, and retries it until the server accepts or rejects it, also after a restart.
  Future<R> enqueue<R>(Request<R> request) => _enqueue(request);

  /// Sends a request without storing it. Retries until [timeout], and then fails with `offline`.
  Future<R> request<R>(Request<R> request, {Duration timeout = const Duration(milliseconds: queryTimeoutMs)}) =>
      _request(request, timeout.inMilliseconds).then(request.readResponse);

  Future<Json> _request(Request<Object?> request, int timeoutMs, [Origin origin = Origin.plain]) =>
      _shell.call((reply) {
        final (frame, calledMs) = (_engine.outbox.frameOf(request), _engine.context.serverMs);
        if (origin == Origin.plain && _engine.overtakesConversion(frame)) return reply.fail(plaintextRefused);
        if (isRegistration(frame)) _engine.registration.uncover();
        void done(Json response) {
          if (isRegistration(frame)) _engine.registration.uncover(); // again, in case it has followed a queued one
          _engine.confirmed(frame, response, calledMs);
          reply.done(response);
        }

        final lastItem = _engine.session.requests.lastItem;
        void fail(ParleyException error) {
          _engine.outbox.unstoredFailed(frame, lastItem);
          reply.fail(error);
        }

        _engine.session.requests.add(frame, (done: done, fail: fail), timeoutMs: timeoutMs, origin: origin);
      });

  Future<R> _enqueue<R>(
    Request<R> request, {
    bool keepsMentions = false,
    bool clearsAll = false,
    List<OutgoingFile> files = const [],
  }) {
    var copies = const <StoredFile>[];
    Future<void> copy() async => copies = await _shell.files.copy(files);
    void add(Reply<Json> reply) =>
        _engine.outbox.add(request, reply, keepsMentions: keepsMentions, clearsAll: clearsAll, files: copies);
    return _shell.inOrder(() => _shell.call(add), prepare: files.isEmpty ? null : copy).then(request.readResponse);
  }

  Future<bool> _amend(bool Function() work) => _shell.inOrder(() => _shell.call((reply) => reply.done(work())));

  Stream<T> _events<T>() => _shell.events.stream.where((event) => event is T).cast();

  void _publish(Set<String> changed) {
    _keeper?.update(changed);
    _downloads.update();
    _chats.publishIfNew((_list.version, _refusal));
    for (final conversation in _conversations) {
      conversation._publish(changed);
    }
    for (final root in _roots) {
      root.publishIfNew((root.value,));
    }
    _pending.publishIfNew((_engine.outbox.version, _engine.pushActions.version, _refusal));
    _changes.publishIfNew((_engine.outbox.version, _refusal));
    for (final stream in <Computed<Object>>[
      _connection,
      _presence,
      _settings,
      _threadsAvailable,
      _threads,
      _threadUnread,
    ]) {
      stream.publishIfNew(stream.value);
    }
  }

  void _closeStreams() {
    _keeper?.stop();
    for (final stream in [
      _connection,
      _chats,
      _pending,
      _changes,
      _presence,
      _settings,
      _threadsAvailable,
      _threads,
      _threadUnread,
      encryption._disabled,
      ..._conversations.map((one) => one._view),
      ..._roots,
    ]) {
      stream.close();
    }
  }
}

String? _pathOf(ParleyStorage storage) =>
    storage is SqliteStorage && !const {'', ':memory:'}.contains(storage.path) ? storage.path : null;

String _keyFile(ParleyStorage storage, String? keyFile) =>
    keyFile ?? '${_pathOf(storage) ?? (throw ArgumentError('with this storage, encryption needs a keyFile'))}.keys';

String? _filesFolder(ParleyStorage storage, String? directory) {
  if (_pathOf(storage) case final path?) return '$path.files';
  return directory == null ? null : '$directory/parley-files';
}

Uri _socketUrl(Uri base) => base.resolve('v1/ws').replace(scheme: base.isScheme('https') ? 'wss' : 'ws');

Uri _baseUrl(String text) {
  final url = Uri.tryParse(text.replaceFirst(RegExp('^ws'), 'http'));
  if (url == null || url.host.isEmpty || !(url.isScheme('http') || url.isScheme('https'))) {
    throw ArgumentError.value(text, 'url', 'must be an address such as https://chat.example.com');
  }
  return url.replace(path: url.path.replaceFirst(RegExp(r'(/v1/ws)?/*$'), '/'));
}
