// The driver for the conformance suite (sdk/conformance/README.md). It uses only the public API.
import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'package:parley/parley.dart';

import 'encryption.dart';
import 'fakes.dart';

Future<void> main(List<String> arguments) => run(arguments);

/// [library] turns on encryption in live mode.
Future<void> run(List<String> arguments, [CryptoLibrary? library]) async {
  final commands = stdin
      .transform(utf8.decoder)
      .transform(const LineSplitter())
      .map((line) => jsonDecode(line) as Json);
  if (arguments case ['live', final url, final user, final token, final path]) {
    final directory = '$path.shared';
    final (encryption, previews) = library == null ? (null, null) : liveOptions(library, File('$path.preview'));
    final client = await ParleyClient.start(
      url: url,
      user: user,
      token: () => token,
      storage: SqliteStorage(path),
      encryption: encryption,
      directory: directory,
      threads: (Platform.environment['PARLEY_THREADS'] ?? '') != '',
    );
    final fresh = Platform.environment['PARLEY_FRESH_TOKEN'] ?? token;
    final app = App(client, (effect) => print(jsonEncode([effect])))
      ..handler = ParleyBackground(directory, () => token, previews: previews, freshToken: () => fresh)
      ..hasKeyFile = () => ParleyClient.hasKeyFile(SqliteStorage(path));
    await commands.forEach(app.execute);
    return client.close();
  }
  if (arguments case ['finish_logout', _, _, final path]) {
    return print((await ParleyClient.finishLogout(SqliteStorage(path))).name);
  }
  if (arguments case ['end_push', final url, _, final path]) {
    return print((await ParleyClient.endPush(url, SqliteStorage(path))).name);
  }
  await simulate(commands);
}

Future<App> start(World world, Json command) async {
  final (needs, directory) = (command['needs'] as List<Object?>, command['directory'] as String?);
  final client = await world.start(
    command['user'] as String,
    tenant: command['tenant'] as String?,
    random: (command['random'] as num).toDouble(),
    inBackground: command['in_background'] == true,
    prefetchChats: needs.contains('prefetch') ? 20 : 0,
    directory: directory,
    resumes: needs.contains('resume'),
    fileCacheBytes: command['file_cache_bytes'] as int? ?? 256 << 20,
    pendingInList: needs.contains('pending_list'),
    threads: command['threads'] == true,
    encryption: needs.contains('encryption') && command['encryption'] != false
        ? world.crypto.optionsFor(command)
        : null,
  );
  return App(client, world.effects.add)
    ..handler = ParleyBackground('$directory', () => throw Exception('offline'), clock: world)
    ..hasKeyFile = () => ParleyClient.hasKeyFile(MemoryStorage(), keyFile: '$directory/keys');
}

Future<void> simulate(Stream<Json> commands) async {
  var world = World();
  late App app;
  await for (final command in commands) {
    switch (command) {
      case {'do': 'start', 'now_ms': final int now}:
        world = World(wallMs: now, writes: world.writes.take(command['writes'] as int));
        if (command['without_tenant'] == true) {
          for (final rows in world.writes) {
            rows.remove('tenant');
          }
        }
        try {
          app = await start(world, command);
        } on ParleyException catch (error) {
          world.effects.add({'is': 'start_failed', 'error': error.name});
        }
      case {'do': 'token', 'ended': true}:
        world.token.completeError(const SessionEnded());
      case {'do': 'token', 'token': final String token}:
        world.token.complete(token);
      case {'do': 'token', 'error': final Object error}:
        world.token.completeError(error);
      case {'do': 'opened'}:
        world.socket.opened();
      case {'do': 'receive', 'text': final String text}:
        world.socket.received(text);
      case {'do': 'closed', 'code': final int code}:
        world.socket.closed(code, '');
      case {'do': 'tick', 'ms': final int ms}:
        await world.run(ms);
      case {'do': 'suspend', 'ms': final int ms}:
        world.suspend(ms);
      case {'do': 'crypto'}:
        world.crypto.receive(command);
      case {'method': 'unlock_store_key'}:
        world.crypto.isStoreKeyLocked = false;
      case {'method': 'give_recovery_key', 'args': {'index': final int index, 'key': final String key}}:
        world.crypto.recoveryKeys[index].complete(key);
      case {'do': 'http'}:
        world.http.receive(command);
      case {'do': 'put_progress', 'bytes': final int bytes}:
        world.put.progress(bytes);
      case {'do': 'put_done', 'status': final int status}:
        world.put.done(status);
      case {'args': {'files': [_, ...]}}:
        app.execute(command);
        await world.complete(app.client.cancel('')); // this call waits for the copies
      default:
        app.view.addAll({
          'wakeups': world.wakeups,
          'policies': app.client.server?.policies,
          'preview_keys': world.crypto.previewKeys,
        });
        app.execute(command);
    }
    await world.run();
    print(jsonEncode(world.effects));
    world.effects.clear();
  }
}

/// Describes the chats only when they are printed, so that a benchmark measures the SDK instead of the driver.
class DescribedChats {
  DescribedChats(this.chats);

  final List<Chat> chats;

  List<Json> toJson() => chats.map(describeChat).toList();
}

/// Executes `call` and `view`. It reports what its listeners received, so that a missing notification shows.
class App {
  App(this.client, this.report) {
    observeEncryption(client.encryption, view);
    client.connection.listen(
      (connection) => view.addAll({
        'connection': connection.status.name,
        'live': connection.live,
        'connection_error': connection.error?.name,
        'logged_out': connection.error?.loggedOut,
      }),
    );
    client.chats.listen((chats) => view['chats'] = DescribedChats(chats));
    client.pending.listen((all) {
      view['pending'] = [for (final one in all) describePending(one)];
    });
    client.changes.listen((all) {
      view['changes'] = [
        for (final one in all) {'type': one.type, 'error': ?one.error?.name},
      ];
    });
    client.threadsAvailable.listen((isAvailable) => view['threads_available'] = isAvailable);
    client.threads.listen((all) => view['threads'] = all);
    client.threadUnread.listen((sum) => view['thread_unread'] = {'threads': sum.threads, 'mentions': sum.mentions});
    client.presence.listen((all) {
      view['online'] = [
        for (final one in all.values)
          if (one.state == PresenceState.online) one.user,
      ];
    });
  }

  final ParleyClient client;
  final void Function(Json effect) report;
  final Json view = {
    'capabilities': [
      'changes',
      'files',
      'pending',
      'prefetch',
      'around',
      'direct',
      'phone',
      'search',
      'push_actions',
      'push_secret',
      'suspension',
      'pending_list',
      'offline_threads',
      'threads',
      'resume',
      'file_cache',
      'photos',
      'encryption',
      'phone_encryption',
      'search_filters',
      'active_threads',
      'thread_roots',
      'unread_seq',
      'changed_fields',
      'clear',
      'polls',
      'browse',
    ],
  };
  late final ParleyBackground handler;
  late final bool Function() hasKeyFile;
  Conversation? conversation;
  StreamSubscription<SearchResults>? search;
  StreamSubscription<Message?>? watchedRoot;

  Future<void> execute(Json command) async {
    if (command['do'] == 'view') return report({'is': 'view', 'value': view});
    final result = {'is': 'result', 'id': command['id']};
    try {
      report({...result, 'value': await call(command['method'] as String, command['args'] as Json? ?? {}) ?? {}});
    } on ParleyException catch (error) {
      report({...result, 'error': error.name});
    }
  }

  Future<Object?> call(String method, Json args) async {
    T? given<T>(String key) => args[key] as T?;
    final Message(:chat, :seq, :thread, :body, :reaction, :off, :mentions, :clientMsgId) = Message.fromJson(args);
    switch (method) {
      case 'send':
        return client.send(
          chat: given('chat'),
          to: given('to'),
          body: body,
          replyTo: given('reply_to'),
          mentions: mentions,
          clientMsgId: given('client_msg_id'),
          poll: SendRequest.fromJson(args).poll,
          files: [...?given<List<Object?>>('files')?.cast<Json>().map(outgoingFile)],
        );
      case 'history':
        final page = await client.history(
          chat,
          before: given('before'),
          thread: given('thread'),
          limit: given('limit') ?? 50,
        );
        return {'messages': page.messages, 'has_more': page.hasMore};
      case 'cancel':
        await client.cancel(clientMsgId);
      case 'edit':
        await client.edit(chat, seq, body);
      case 'edit_metadata':
        await client.enqueue(MessageEditRequest.fromJson(args));
      case 'delete':
        await client.delete(chat, seq, forMe: given('for_me') ?? false);
      case 'react':
        await client.react(chat, seq, reaction, off: off);
      case 'read':
        await client.read(chat, seq);
      case 'read_all':
        await client.enqueue(ReadAllRequest());
      case 'reply_in_thread':
        final screen = client.openThread(chat, thread)..close();
        return screen.send(body: body, alsoToChat: given('also_to_chat') ?? false);
      case 'follow_thread':
        await client.followThread(chat, thread, off: off);
      case 'read_thread':
        await client.readThread(chat, thread, given('seq'));
      case 'thread_root':
        return {'root': ?await client.threadRoot(chat, thread)};
      case 'watch_root':
        unawaited(watchedRoot?.cancel());
        if (thread == 0) return null;
        watchedRoot = client.watchThreadRoot(chat, thread).listen((root) => view['watched_root'] = root ?? Message());
      case 'hold_roots':
        for (final id in HeadsRequest.fromJson(args).chats) {
          client.watchThreadRoot(id, 1).listen(null);
        }
      case 'active_threads':
        return {'threads': await client.activeThreads(chat, limit: given('limit'))};
      case 'clear_chat':
        await client.clearChat(chat, seq: given('seq'));
      case 'browse':
        return client.browse(prefix: given('prefix'), after: given('after'), limit: given('limit'));
      case 'set_listed':
        await client.enqueue(ChatRulesRequest(chat: chat, listed: off ? Toggle.off : Toggle.on));
      case 'save_settings':
        await client.enqueue(SettingsRequest.fromJson(args));
      case 'set_status':
        await client.enqueue(StatusRequest.fromJson(args));
      case 'set_audience':
        await client.enqueue(AudienceRequest.fromJson(args));
      case 'set_card':
        await client.enqueue(CardSetRequest.fromJson(args));
      case 'mark_unread':
        await client.markUnread(chat, seq: given('seq'), off: off);
      case 'pin':
        await client.pin(chat, seq, off: off);
      case 'pin_chat':
        await client.enqueue(ChatPinRequest(chat: chat, off: off));
      case 'draft':
        await client.saveDraft(chat, body, replyTo: given('reply_to'));
      case 'retry':
        await client.retry(clientMsgId);
      case 'edit_pending':
        await client.editPending(clientMsgId, body);
      case 'cancel_change':
        await client.cancel(client.changes.value[args['index'] as int].id);
      case 'retry_change':
        await client.retry(client.changes.value[args['index'] as int].id);
      case 'search':
        final found = view['search_pages'] = <SearchResults>[];
        final pages = client.searchPages(
          given('query')!,
          chat: given('chat'),
          after: given('after'),
          limit: given('limit'),
          filters: filtersIn(args),
        );
        await (search = pages.listen(found.add)).asFuture<void>();
      case 'cancel_search':
        await search?.cancel();
      case 'push_reply' when args['payload'] == null:
        return handler.reply(chat, body);
      case 'push_reply' || 'push_read' || 'push_fetch' || 'resolve_push':
        return onPush(method, args['payload'] as Json, args);
      case 'register_push':
        await client.registerPush(PushPlatform.apns, given('token')!);
      case 'download':
        return {'base64': base64.encode(await client.download(chat, seq, given('ref')!).expand((it) => it).toList())};
      case 'clear_file_cache':
        await client.clearFileCache();
      case 'logout':
        return {'result': (await client.logout()).name};
      case 'encryption':
        return callEncryption(client.encryption, args);
      case 'create_chat':
        return client.enqueue(ChatCreateRequest.fromJson(args));
      case 'upload':
        final bytes = utf8.encode(given('text')!);
        return client.upload(Stream.value(bytes), size: bytes.length, chat: chat);
      case 'encrypt_chat' when args['unstored'] == true:
        return client.request(ChatRulesRequest(chat: chat, encrypted: Toggle.on));
      case 'encrypt_chat':
        return client.encryptChat(chat);
      case 'forward':
        return client.forward(given('from')!, seq, chat: given('chat'), to: given('to'));
      case 'report':
        await client.enqueue(ReportRequest(chat: chat, seq: seq));
      case 'reports':
        return client.request(ReportsRequest());
      case 'leave':
        await client.enqueue(ChatLeaveRequest(chat: chat));
      case 'delete_chat':
        await client.enqueue(ChatDeleteRequest.fromJson(args));
      case 'add_members':
        await client.enqueue(ChatAddRequest.fromJson(args));
      case 'remove_members':
        await client.enqueue(ChatRemoveRequest.fromJson(args));
      case 'ban':
        await client.enqueue(ChatBanRequest.fromJson(args));
      case 'end_timer':
        await client.enqueue(ChatRulesRequest(chat: chat, noDisappear: true));
      case 'flush':
        await client.flush();
      case 'has_key_file':
        return {'exists': hasKeyFile()};
      case 'search_local':
        return {'messages': client.searchLocal(given('query')!, chat: given('chat'), filters: filtersIn(args))};
      case 'stream':
        await client.sendStream(Stream.value(given('text')!), chat: chat);
      default:
        await control(method, args);
    }
    return null;
  }

  Future<Object?> onPush(String method, Json payload, Json args) async {
    switch (method) {
      case 'push_reply':
        return handler.replyToPush(payload, '${args['body']}', clientMsgId: args['client_msg_id'] as String?);
      case 'push_read':
        return {'done': await handler.markPushRead(payload, receivedMs: args['received_ms'] as int?)};
      case 'push_fetch':
        final content = await handler.fetch(payload);
        return {'chat': ?content?.chat, 'messages': ?content?.messages};
      default:
        final target = await client.resolvePush(payload);
        return {'chat': ?target?.chat, 'seq': ?target?.seq, 'thread': ?client.threadOfPush(payload)};
    }
  }

  Future<void> control(String method, Json args) async {
    switch (method) {
      case 'open':
        open(args);
      case 'load_older':
        await conversation!.loadOlder();
      case 'load_newer':
        await conversation!.loadNewer();
      case 'typing':
        conversation?.typing();
      case 'watch':
        client.watch(WatchRequest.fromJson(args).users);
      case 'network_changed':
        client.networkChanged();
      case 'send_before_sync':
        client.sendBeforeSync();
      case 'foreground':
        client.foreground();
      case 'background':
        client.background();
      case 'connect':
        client.connect();
      default:
        throw ArgumentError.value(method, 'method');
    }
  }

  void open(Json args) {
    conversation?.close();
    view.addAll({'messages': <Message>[], 'typing': <String>[]});
    conversation = switch (args) {
      {'to': final String user} => client.openDirect(user),
      {'chat': final String chat, 'thread': final int thread} => client.openThread(
        chat,
        thread,
        around: args['around'] as int?,
      ),
      {'chat': final String chat} when chat.isNotEmpty => client.open(chat, around: args['around'] as int?),
      _ => null,
    };
    conversation?.view.map(describeConversation).listen(view.addAll);
  }
}

SearchFilters filtersIn(Json args) => SearchFilters(
  sender: args['sender'] as String?,
  since: args['since_ms'] as int?,
  until: args['until_ms'] as int?,
  hasFile: args['has_file'] == true,
  exclude: args['exclude'] as String?,
);

OutgoingFile outgoingFile(Json file) => OutgoingFile(
  file['base64'] == null ? utf8.encode('${file['text']}') : base64.decode('${file['base64']}'),
  contentType: '${file['content_type']}',
  name: file['name'] as String?,
  width: file['width'] as int?,
  height: file['height'] as int?,
  thumbnail: file['thumbnail'] == null ? null : outgoingFile(file['thumbnail'] as Json),
  stripMetadata: file['strip_metadata'] as bool? ?? OutgoingFile([], contentType: '').stripMetadata,
);

Json describePending(PendingMessage message) => {
  ...message.request.json,
  'error': ?message.error?.name,
  'delay': ?message.delay?.name,
  'created_ms': message.createdMs,
  'files': [
    for (final file in message.files) {...file.attachment.json, 'sent_bytes': file.sentBytes},
  ],
};

Json describeConversation(ConversationView view) => {
  'messages': view.messages,
  'root': view.root ?? const <String, Object?>{},
  'typing': view.typing,
  'has_more': view.hasMore,
  'has_newer': view.hasNewer,
  'loading': view.loading,
  'open_pending': view.pending.map(describePending).toList(),
};

Json describeChat(Chat chat) => {
  'chat': chat.id,
  'title': chat.title,
  'role': chat.role.wire,
  'channel': chat.channel,
  'encrypted': chat.encrypted,
  'member_count': chat.memberCount,
  'rules': ?chat.rules,
  'unread': chat.unread,
  'mentions': chat.mentions,
  'read_seq': chat.readSeq,
  'others_delivered_seq': chat.state.othersDeliveredSeq,
  'others_read_seq': chat.state.othersReadSeq,
  'pinned_messages': chat.pinnedMessages,
  'metadata': chat.metadata,
  'pinned': chat.state.pinned,
  'marked_unread': chat.state.markedUnread,
  'unread_seq': chat.state.unreadSeq,
  'cleared_seq': chat.clearedSeq,
  'cleared': chat.cleared,
  'draft': chat.state.draft,
  'draft_reply_to': chat.state.draftReplyTo,
  'last': ?chat.last,
  'peer': chat.peer,
  'pending': ?chat.pending?.request,
  'failed': chat.failed,
};
