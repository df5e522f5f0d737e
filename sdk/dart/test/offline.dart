// Checks of the outbox's files and limits, of the chat list, and of stored rows. checks.dart runs them.
import 'dart:convert';
import 'dart:io';
import 'dart:math';

import 'package:parley/parley.dart';

import 'checks.dart';
import 'fakes.dart';

Future<void> checkOutboxFiles(String folder, String url, String token) async {
  Future<ParleyClient> start([Transport transport = IoSocket.new]) => ParleyClient.start(
    url: url,
    user: 'ann',
    token: () => token,
    storage: SqliteStorage('$folder/photos.db'),
    transport: transport,
  );
  final copies = Directory('$folder/photos.db.files');
  final bytes = List.generate(300000, (i) => i % 251);
  final photo = OutgoingFile(bytes, contentType: 'image/png');
  await check('an offline file outlives its original, keeps its place, and leaves only a cached copy', () async {
    final original = File('$folder/größe 1.png')..writeAsBytesSync(bytes);
    final offline = await start((_, _) => World());
    final missing = failure(
      offline.send(
        to: 'cat',
        files: [
          photo,
          OutgoingFile.at('$folder/none', contentType: 'a/b'),
        ],
      ),
    );
    offline.send(
      to: 'cat',
      body: 'photo',
      files: [OutgoingFile.at(original.path, contentType: 'image/png')],
    );
    offline.send(to: 'cat', body: 'text');
    await offline.close();
    expect([await missing, copies.listSync().length], [ErrorKind.storage, 1]);
    original.renameSync('${copies.path}/orphan');

    final client = await start();
    final screen = client.openDirect('cat');
    final progress = await client.pending.takeWhile((all) => all.isNotEmpty).expand((all) => all.first.files).toList();
    final view = await screen.view.firstWhere((view) => view.messages.lastOrNull?.body == 'text');
    final sent = view.messages.firstWhere((one) => one.body == 'photo');
    expect(await client.download(sent.chat, sent.seq, sent.attachments.single.ref).expand((it) => it).toList(), bytes);
    await client.clearFileCache();
    await client.close();
    expect([progress.first.sentBytes, progress.last.sentBytes, ...copies.listSync()], [0, bytes.length]);
  });
  await check('a lost copy rejects its message, and a logout deletes the copies', () async {
    final client = (await start())..disconnect();
    final result = failure(client.send(to: 'cat', files: [photo, photo]));
    File((await client.pending.expand((all) => all).first).files.first.path).deleteSync();
    client.connect();
    expect(await result, ErrorKind.storage);
    await (client.logout(), failure(client.send(to: 'cat', files: [photo]))).wait;
    expect(copies.existsSync(), false);
  });
  await check('files need a place for their copies', () async {
    expect(await failure((await World().start('ann')).send(chat: 'a', files: [photo])), ErrorKind.invalid);
  });
}

Future<void> checkOutboxLimits(String folder) async {
  await check('only the last 100 rejected changes are kept', () async {
    final world = World(
      writes: [
        {'chat/a': '{"summary":{"encrypted":true}}'},
      ],
    );
    final client = await world.start('ann');
    await world.complete([for (var seq = 1; seq <= 102; seq++) failure(client.edit('a', seq, 'x', mentions: []))].wait);
    expect([client.changes.value.length, client.changes.value.first.frame['seq']], [100, 3]);
  });
  Future<void> spool(String name) =>
      ParleyBackground('$folder/$name', () => throw Exception('offline')).reply('a', 'hi');
  await check('a spooled reply cannot be cancelled after a temporary error', () async {
    final world = World();
    final client = await world.start('ann', directory: '$folder/slow');
    await world.logIn();
    await spool('slow');
    await world.run(1000);
    final send = world.sent.singleWhere((frame) => frame['type'] == 'send');
    await world.receive([
      {'type': 'error', 'id': send['id'], 'name': 'rate_limited', 'retry': 'same', 'chat_limit': 'slow_mode'},
    ]);
    expect(await world.complete(client.cancel('${send['client_msg_id']}')), false);
  });
  await check('a reply that does not fit into the outbox does not shorten the backoff', () async {
    final row = jsonEncode({'frame': SendRequest(chat: 'a').frame, 'error': ErrorFrame(name: 'denied')});
    final world = World(
      writes: [
        {for (var i = 0; i < 10000; i++) 'outbox/$i': row},
      ],
    );
    await world.start('ann', directory: '$folder/full', inBackground: true, random: 0);
    await spool('full');
    for (var second = 0; second < 12; second++) {
      await world.run(1000);
      if (!world.token.isCompleted) world.token.completeError('offline');
    }
    expect(world.effects.where((effect) => effect['is'] == 'token').length, 7);
  });
}

Future<void> checkChatList() async {
  final world = World();
  final client = await world.start('ann');
  await world.logIn();
  await check('the chat list stays sorted, and keeps its unchanged rows', () async {
    final random = Random(1);
    for (var i = 1; i <= 300; i++) {
      final (chat, before) = ('${random.nextInt(80)}', client.chats.value);
      await world.receive([
        {...entry(i, chat, i), 'ts_ms': random.nextInt(50)},
      ]);
      expect(client.chats.value.toSet().difference(before.toSet()).map((row) => row.id), '($chat)');
    }
    final restarted = await World(writes: world.writes).start('ann');
    expect([...client.chats.value.map((row) => row.id)], [...restarted.chats.value.map((row) => row.id)]);
  });
  await check('typing and streamed text publish only their conversation', () async {
    final screen = client.open('a');
    await world.run();
    await world.receive([
      {...entry(301, 'a', 1), 'stream': 'open'},
    ]);
    final lists = <Object>[];
    client.chats.skip(1).listen(lists.add);
    await world.receive([
      {
        'type': 'typing',
        ...TypingNow(chat: 'a', users: ['bob']).json,
      },
      {'type': 'stream.piece', 'chat': 'a', 'seq': 1, 'index': 1, 'text': 'Hi'},
    ]);
    expect([screen.view.value.messages.single.body, ...screen.view.value.typing, ...lists], ['Hi', 'bob']);
  });
  await check("offline changes to a chat's state show at once", () async {
    for (final change in [
      ChatMuteRequest(chat: 'a', untilMs: 5),
      ChatArchiveRequest(chat: 'a'),
      ChatUnreadRequest(chat: 'a'),
    ]) {
      client.enqueue(change).ignore();
    }
    final ChatState(:mutedUntilMs, :archived, :markedUnread) = client.chat('a')!.state;
    client.read('a');
    expect([mutedUntilMs, archived, markedUnread, client.chat('a')!.state.markedUnread], [5, true, true, false]);
  });
}

Future<void> checkPendingRows() => check('unsent messages leave the other rows of the list unchanged', () async {
  final world = World();
  final client = await world.start('ann', pendingInList: true);
  await world.logIn();
  await world.receive([entry(1, 'a', 1), entry(2, 'b', 1), entry(3, 'c', 1)]);
  client.send(chat: 'a', body: 'one');
  client.send(to: 'bob', body: 'two');
  final before = client.chats.value;
  client.send(chat: 'b', body: 'three');
  expect(client.chats.value.toSet().difference(before.toSet()).map((row) => row.pending?.request.body), '(three)');
  expect([client.chat('a')?.pending?.request.body, client.chat('')], ['one', null]);
});

Future<void> checkFlush(String folder) => check('flush waits for a read mark that only the spool has', () async {
  final world = World();
  final client = await world.start('ann', directory: '$folder/flush', inBackground: true);
  await world.logIn();
  await world.complete(client.flush());
  File('$folder/flush/parley-spool/1.a.request').writeAsStringSync('{"type":"read","chat":"a","seq":1}');
  var isDone = false;
  [client.flush(), client.flush()].wait.then((_) => isDone = true);
  await world.run(100);
  expect(isDone, false);
  await world.receive([
    {'type': 'done', 'id': world.sent.singleWhere((frame) => frame['type'] == 'read')['id']},
  ]);
  expect(isDone, true);
});

Future<void> checkBackground() => check('a disappearing message wakes a hidden app only when it ends', () async {
  final world = World();
  final client = await world.start('ann', inBackground: true);
  await world.logIn();
  await world.receive([
    {...entry(1, 'a', 1), 'expires_ms': world.wallMs + 1800000},
  ]);
  client.disconnect();
  await world.run(3600000);
  expect([client.chat('a')!.last!.deleted, world.wakeups < 5], [true, true]);
});

Future<void> checkStoredRows(String folder) async {
  final first = World();
  (await first.start('ann')).send(chat: 'a', body: 'kept');
  await first.logIn();
  await first.receive([for (var seq = 1; seq <= 3; seq++) entry(seq, 'a', seq)]);
  World changed(String key, String text) => World(
    writes: [
      ...first.writes,
      {key: text},
    ],
  );
  await check('messages are decoded only when their chat is used, and a damaged one ends the range', () async {
    final world = changed('message/a/2', '{"seq":2,"body":7}');
    bool isNoticed() => world.writes.lastWhere((rows) => rows.containsKey('message/a/2'))['message/a/2'] == null;
    final client = await world.start('ann');
    await world.run();
    expect([client.chats.value.length, isNoticed()], [1, false]);
    final view = client.open('a').view.value;
    await world.run();
    expect([view.messages.single.seq, view.hasMore, isNoticed()], [3, true, true]);
  });
  await check('a message that 1.0.0 has stored still disappears', () async {
    final world = changed('range/a', '{"from":1,"head":3}')..writes.add({'message/a/1': '{"seq":1,"expires_ms":5}'});
    expect((await world.start('ann')).open('a').view.value.messages.first.deleted, true);
  });
  await check('a message that an earlier release has stored is not shown as end-to-end encrypted', () async {
    const message = '{"seq":1,"kind":"text","body":"from the server","end_to_end":true}';
    for (final (push, isTrusted) in [('{"own_attempt":5}', true), ('{}', false)]) {
      final rows = {
        'attempt': '5',
        'push': push,
        'chat/a': '{"listed":true,"last":$message}',
        'range/b': '{"from":1,"head":1}',
        'message/b/1': message,
      };
      final client = await World(writes: [rows]).start('ann');
      final shown = [client.chats.value.single.last, client.open('b').view.value.messages.firstOrNull];
      expect([for (final one in shown) one?.endToEnd == true], [isTrusted, isTrusted]);
    }
  });
  await check('a row of the wrong shape is repaired', () async {
    for (final (key, text) in [
      ('user', '7'),
      ('device', '{}'),
      ('cursor', '{"inbox_seq":"7"}'),
      ('contacts', '{"bob":1}'),
      ('contact/bob', '{"name":1}'),
      ('logout/x', '{}'),
      ('outbox/9', '{"frame":{}}'),
      ('outbox/x', '{"frame":{"type":"read"}}'),
      ('range/a', '[]'),
      ('chat/a', '{"last":{"reactions":[{"count":"1"}]}}'),
      ('chat/e', '{"summary":{"encrypted":true,"name":1}}'),
    ]) {
      final world = changed(key, text);
      final client = await world.complete(world.start('ann'));
      expect([key, client.storageWasRebuilt, client.pending.value.single.request.body], [key, true, 'kept']);
      if (key == 'chat/e') expect(await world.complete(failure(client.send(chat: 'e'))), ErrorKind.encryptionRequired);
    }
  });
  await check('a repair that was killed between its renames is finished', () async {
    final (rebuilt, storage) = (SqliteStorage('$folder/killed.db.rebuilt'), SqliteStorage('$folder/killed.db'));
    await rebuilt.load();
    await rebuilt.write({'outbox/1': 'kept'});
    await rebuilt.close();
    File('$folder/killed.db.damaged').createSync();
    expect(await storage.load().whenComplete(storage.close), {'outbox/1': 'kept'});
  });
}
