// The driver for the conformance suite (sdk/conformance/README.md). It uses only the public API.
import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'package:parley/parley.dart';

import 'fakes.dart';

Future<void> main(List<String> arguments) async {
  final commands = stdin
      .transform(utf8.decoder)
      .transform(const LineSplitter())
      .map((line) => jsonDecode(line) as Json);
  if (arguments case ['live', final url, final user, final token, final path]) {
    final client = await ParleyClient.start(url: url, user: user, token: () => token, storage: SqliteStorage(path));
    await commands.forEach(App(client, (effect) => print(jsonEncode([effect]))).execute);
    return client.close();
  }
  var world = World();
  late App app;
  await for (final command in commands) {
    switch (command) {
      case {'do': 'start', 'user': final String user, 'now_ms': final int now, 'random': final num random}:
        world = World(wallMs: now, writes: world.writes.take(command['writes'] as int));
        final inBackground = command['in_background'] == true;
        app = App(await world.start(user, random: random.toDouble(), inBackground: inBackground), world.effects.add);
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
      default:
        app.execute(command);
    }
    await world.run();
    print(jsonEncode(world.effects));
    world.effects.clear();
  }
}

/// Executes `call` and `view`. It reports what its listeners received, so that a missing notification shows.
class App {
  App(this.client, this.report) {
    client.connection.listen((connection) => view['connection'] = connection.status.name);
    client.chats.listen((chats) => view['chats'] = chats.map(describeChat).toList());
    client.pending.listen((all) {
      view['pending'] = [
        for (final one in all) {...one.request.json, 'error': ?one.error?.name},
      ];
    });
    client.presence.listen((all) {
      view['online'] = [
        for (final one in all.values)
          if (one.state == PresenceState.online) one.user,
      ];
    });
  }

  final ParleyClient client;
  final void Function(Json effect) report;
  final Json view = {'messages': <Message>[], 'typing': <String>[]};
  Conversation? conversation;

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
    final Message(:chat, :seq, :body, :reaction, :off, :mentions, :users, :clientMsgId) = Message.fromJson(args);
    switch (method) {
      case 'send':
        return client.send(
          chat: given('chat'),
          to: given('to'),
          body: body,
          replyTo: given('reply_to'),
          mentions: mentions,
          clientMsgId: given('client_msg_id'),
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
      case 'delete':
        await client.delete(chat, seq, forMe: given('for_me') ?? false);
      case 'react':
        await client.react(chat, seq, reaction, off: off);
      case 'read':
        await client.read(chat, seq);
      case 'open':
        open(chat);
      case 'typing':
        conversation?.typing();
      case 'watch':
        client.watch(users);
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
    return null;
  }

  void open(String chat) {
    conversation?.close();
    view.addAll({'messages': <Message>[], 'typing': <String>[]});
    conversation = chat.isEmpty ? null : client.open(chat);
    conversation?.view.listen((shown) => view.addAll({'messages': shown.messages, 'typing': shown.typing}));
  }
}

Json describeChat(Chat chat) => {
  'chat': chat.id,
  'title': chat.title,
  'role': chat.role.wire,
  'channel': chat.channel,
  'encrypted': chat.encrypted,
  'member_count': chat.memberCount,
  'unread': chat.unread,
  'mentions': chat.mentions,
  'read_seq': chat.readSeq,
  'others_delivered_seq': chat.state.othersDeliveredSeq,
  'others_read_seq': chat.state.othersReadSeq,
  'pinned_messages': chat.pinnedMessages,
  'last': ?chat.last,
};
