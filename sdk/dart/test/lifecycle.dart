// Checks of the storage lock, repair, push handlers and logout. They write files into the working directory.
// usage: lifecycle.dart URL UNREACHABLE_URL ANN_TOKEN BOB_TOKEN
import 'dart:async';
import 'dart:convert';
import 'dart:io';
import 'dart:isolate';

import 'package:parley/parley.dart';
import 'package:parley/src/engine/push_action.dart';

import 'checks.dart';
import 'fakes.dart';

late final String url, down, annToken, bobToken;
late final ParleyClient bob;
final logged = <String>[];

Future<void> main(List<String> arguments) async {
  url = arguments[0];
  down = arguments[1];
  annToken = arguments[2];
  bobToken = arguments[3];
  bob = await ParleyClient.start(url: url, user: 'bob', token: () => bobToken, storage: MemoryStorage());
  final lock = checkLock(); // waits for 10 s
  await checkRows();
  await checkDamage();
  await checkHandler();
  await checkSpool();
  await checkEncrypted();
  await checkLogout();
  await lock;
  await bob.close();
  if (hasFailed) exit(0); // a failed check leaves its clients running
}

Future<ParleyClient> start(String name, {String? at, String? token, ParleyStorage? storage, Transport? transport}) =>
    ParleyClient.start(
      url: at ?? url,
      user: 'ann',
      token: () => token ?? annToken,
      storage: storage ?? SqliteStorage('$name.db'),
      transport: transport ?? IoSocket.new,
      directory: name,
      log: (event, detail) {
        logged.add('$name $event $detail');
        throw StateError('a broken hook');
      },
    );

ParleyBackground handler(String name) => ParleyBackground(name, () => annToken);
ParleyBackground tokenless(String name) => ParleyBackground(name, () => throw Exception('no network'));
int spooled(String name) => Directory('$name/parley-spool').listSync().length - 1;

Future<String> newChat({bool? encrypted}) async =>
    (await bob.enqueue(ChatCreateRequest(name: 'Team', members: ['ann'], encrypted: encrypted))).chat;

Future<Iterable<String>> texts(String chat) async =>
    (await bob.request(HistoryRequest(chat: chat, messagesOnly: true))).messages.skip(1).map((one) => one.body);

Future<void> until(Future<bool> Function() test) async {
  for (var tries = 0; !await test(); tries++) {
    expect(tries < 500, true);
    await Future<void>.delayed(const Duration(milliseconds: 50));
  }
}

Future<void> holdLock(SendPort ready) async {
  await SqliteStorage('killed.db').load();
  ready.send(ReceivePort().sendPort); // the open port keeps the isolate alive
}

Future<void> checkLock() async {
  await check('a file has one client at a time, and the next one gets its outbox', () async {
    final storage = SqliteStorage('lock.db');
    final first = await start('lock', at: down, storage: storage);
    expect(await failure(start('lock', storage: storage).then((client) => client.close())), ErrorKind.storage);
    expect(await failure(start('lock').then((client) => client.close())), ErrorKind.storage);
    final waiting = start('lock', at: down);
    first.send(to: 'bob', body: 'kept').ignore();
    await first.close();
    expect((await waiting).pending.value.single.request.body, 'kept');
    await (await waiting).close();
  });
  await check('a killed isolate releases the lock', () async {
    final ready = ReceivePort();
    final isolate = await Isolate.spawn(holdLock, ready.sendPort);
    await ready.first;
    isolate.kill(priority: Isolate.immediate);
    expect(await failure(start('killed', at: down).then((client) => client.close())), null);
  });
}

Future<void> checkRows() => check('the format is stored, and a newer one is left untouched', () async {
  final storage = MemoryStorage();
  await (await start('format', at: down, storage: storage)).close();
  expect((await storage.load())['format'], '{"version":1}');
  await storage.write({'format': '{"version":2}', 'new': 'not JSON'});
  expect(await failure(start('format', storage: storage).then((client) => client.close())), ErrorKind.storage);
  expect((await storage.load())['new'], 'not JSON');
});

Future<void> checkDamage() async {
  // Pages have 4,096 bytes. The third one is the index, and the last one belongs to the filler.
  final damages = <String, List<int> Function(List<int>)>{
    'header': (bytes) => bytes..fillRange(0, 100, 7),
    'index': (bytes) => bytes..fillRange(8192, 12288, 7),
    'end': (bytes) => bytes.sublist(0, bytes.length - 4096),
    'row': (bytes) => bytes..[latin1.decode(bytes).indexOf('{"filler')] = 255,
  };
  for (final MapEntry(key: name, value: damage) in damages.entries) {
    await check('a database with a damaged $name is rebuilt and reported', () async {
      final first = await start(name, at: down);
      first.send(to: 'bob', body: 'kept').ignore();
      await first.close();
      final storage = SqliteStorage('$name.db');
      await storage.load();
      await storage.write({'chat/g:e': '{"summary":{"encrypted":true}}', 'filler': '{"filler":"${'x' * 20000}"}'});
      await storage.close();
      final file = File('$name.db');
      file.writeAsBytesSync(damage(file.readAsBytesSync()));

      final second = await start(name, at: down);
      await second.close();
      expect([second.storageWasRebuilt, logged.any((line) => line.startsWith('$name storage_rebuilt'))], [true, true]);
      final third = await start(name, at: down);
      if (name != 'header') {
        expect([third.device, third.pending.value.single.request.body], [first.device, 'kept']);
        expect(await failure(third.send(chat: 'g:e', body: 'secret')), ErrorKind.encryptionRequired);
        expect(logged.contains('$name call_failed encryption_required'), true);
      }
      final copy = File('$name.db.rebuilt')..createSync(); // as if a repair had been interrupted
      await third.logout();
      expect(copy.existsSync(), false);
      expect([third.storageWasRebuilt, File('$name.db.damaged').existsSync()], [false, false]);
    });
  }
}

Future<void> checkHandler() => check('a push handler fetches, marks as read and replies while the app runs', () async {
  final chat = await newChat();
  final app = await start('app');
  final first = await bob.send(chat: chat, body: 'one');
  await bob.send(chat: chat, body: 'two');
  for (var i = 0; i < 20; i++) {
    await bob.react(chat, first.seq, '👍', off: i.isOdd); // a page of entries that are not messages
  }
  await app.chats.firstWhere((_) => app.chat(chat)?.unread == 2);
  Future<Object?> fetch(Json push) async => (await handler('app').fetch(push))?.messages.map((one) => one.body);
  expect(await fetch({'chat_id': '', 'chat': pushHash(app.device, chat)}), '(one, two)');
  expect(await failure(handler('app').markRead(chat, first.seq, messageId: '1')), ErrorKind.notFound);
  expect(await failure(handler('app').reply(chat, 'no', replyTo: first.seq, replyToId: '1')), ErrorKind.notFound);
  expect(await handler('app').markRead(chat, first.seq, messageId: first.messageId), true);
  await until(() async => '${await fetch({'chat_id': chat})}' == '(two)');
  expect(
    [
      await fetch({'chat': '00'}),
      await fetch({}),
    ],
    [null, null],
  );
  expect(await failure(ParleyBackground('app', () => bobToken).fetch({'chat_id': chat})), ErrorKind.denied);
  expect((await handler('app').reply(chat, 'three'))?.seq, first.seq + 22);
  expect(await tokenless('app').reply(chat, 'four'), null);
  await until(() async => '${await texts(chat)}' == '(one, two, three, four)' && spooled('app') == 0);
  expect(logged.lastWhere((line) => line.startsWith('app ')), 'app connection live');
  await app.close();
});

Future<void> checkSpool() async {
  await check('spooled replies arrive once and in order', () async {
    final chat = await newChat();
    await (await start('spool')).close();
    await tokenless('spool').reply(chat, 'one');
    final file = Directory('spool/parley-spool').listSync().singleWhere((one) => one.path.endsWith('request')) as File;
    final bytes = file.readAsBytesSync();
    await handler('spool').reply(chat, 'two');
    expect([await failure(handler('spool').reply('g:none', 'lost')), spooled('spool')], [ErrorKind.notFound, 0]);
    file.writeAsBytesSync(bytes); // as if the handler had been killed before the response
    await tokenless('spool').reply(chat, 'three');
    final app = await start('spool');
    await app.send(chat: chat, body: 'four');
    await app.pending.firstWhere((all) => all.isEmpty);
    await app.close();
    expect(await texts(chat), '(one, two, three, four)');
  });
  await check('a reply that the handler may have sent cannot be cancelled', () async {
    await (await start('doubt', at: down)).close();
    await handler('doubt').reply('g:a', 'hi');
    final app = await start('doubt', at: down);
    final pending = await app.pending.firstWhere((all) => all.isNotEmpty);
    expect(await app.cancel(pending.single.request.clientMsgId), false);
    await app.close();
  });
  await check('the spool keeps requests during an outage, is bounded, and belongs to one user', () async {
    await (await start('outage', at: down)).close();
    final push = handler('outage');
    expect([await push.reply('g:a', 'hi'), await push.markRead('g:a', 1), spooled('outage')], [null, false, 2]);
    for (var i = 2; i < 1000; i++) {
      File('outage/parley-spool/$i.request').createSync();
    }
    expect(await failure(push.reply('g:a', 'hi')), ErrorKind.outboxFull);
    final other = ParleyClient.start(
      url: down,
      user: 'bob',
      token: () => '',
      storage: MemoryStorage(),
      directory: 'outage',
    );
    expect(await failure(other), ErrorKind.wrongUser);
  });
}

Future<void> checkEncrypted() => check('a reply to an encrypted chat never leaves the device', () async {
  void expectLocal(Object? error) => expect((error as ClientException).kind, ErrorKind.encryptionRequired);
  final first = await start('secret');
  await first.close();
  final chat = await newChat(encrypted: true);
  await handler('secret').reply(chat, 'secret').then(expectLocal, onError: expectLocal);
  expect([await tokenless('secret').reply(chat, 'secret'), spooled('secret')], [null, 1]);
  await until(() async => await handler('secret').fetch({'chat': pushHash(first.device, chat)}) != null);
  final app = await start('secret');
  expectLocal((await app.pending.firstWhere((all) => all.single.error != null)).single.error);
  await app.close();
  expect(await failure(tokenless('secret').reply(chat, 'secret')), ErrorKind.encryptionRequired);
});

/// Runs [work] with HTTP clients that cannot connect.
T withoutHttp<T>(T Function() work) => HttpOverrides.runZoned(
  work,
  createHttpClient: (_) =>
      Zone.root.run(HttpClient.new)..connectionFactory = (_, _, _) => throw const SocketException('no network'),
);

Future<void> checkLogout() async {
  final observer = await start('observer');
  for (final name in ['online', 'retry', 'restart']) {
    await check('a logout deletes the data and the push registration ($name)', () async {
      final isOffline = name != 'online';
      final app = await start(name);
      Future<bool> isRemoved() async => (await observer.request(PushesRequest())).devices.isEmpty;
      await app.registerPush(PushPlatform.apns, 'ab' * 32);
      await app.send(to: 'bob', body: 'canary');
      app.disconnect();
      app.send(to: 'bob', body: 'canary').ignore();
      expect(
        await (isOffline ? withoutHttp(app.logout) : app.logout()),
        isOffline ? LogoutResult.pending : LogoutResult.done,
      );
      expect([await isRemoved(), ...app.chats.value, ...app.pending.value], [!isOffline]);
      expect(File('$name.db').readAsStringSync(encoding: latin1).contains('canary'), false);
      expect(await failure(handler(name).reply('g:a', 'late')), ErrorKind.closed);
      final next = name == 'restart' ? await start(name) : null;
      if (next == null) expect(await ParleyClient.finishLogout(SqliteStorage('$name.db')), LogoutResult.done);
      await until(isRemoved);
      await next?.close();
    });
  }
  await check("a logout uses the app's own transport if HTTP is unavailable", () async {
    final root = Zone.current;
    final app = await start('own', transport: (to, listener) => root.run(() => IoSocket(to, listener)));
    await app.registerPush(PushPlatform.apns, 'ab' * 32);
    expect([await withoutHttp(app.logout), ...(await observer.request(PushesRequest())).devices], [LogoutResult.done]);
  });
  await check('a logout also removes a registration that has bypassed the outbox', () async {
    final app = await start('direct');
    await app.registerPush(PushPlatform.apns, 'ab' * 32);
    await app.request(DevicePushRequest(platform: PushPlatform.apns, token: 'cd' * 32));
    expect([await app.logout(), ...(await observer.request(PushesRequest())).devices], [LogoutResult.done]);
  });
  await observer.close();
  await check('a logout deletes the rows even if it cannot delete the spool', () async {
    final storage = MemoryStorage();
    final app = await start('stuck', at: down, storage: storage);
    Directory('stuck').deleteSync(recursive: true);
    File('stuck').createSync();
    expect([await failure(app.logout()), ...(await storage.load()).keys], [ErrorKind.storage, 'logout/${app.device}']);
  });
  await check('a logout with an invalid token says so, and keeps nothing', () async {
    final storage = MemoryStorage();
    var sockets = 0;
    final app = await start(
      'invalid',
      token: 'invalid',
      storage: storage,
      transport: (to, listener) => sockets++ == 0 ? World() : IoSocket(to, listener),
    );
    await until(() async => sockets > 0);
    expect([await app.logout(), await storage.load()], [LogoutResult.deletePushToken, '{}']);
  });
}
