// Checks of what the shared tests do not reach, with the native library and a real server.
import 'dart:convert';
import 'dart:io';

import 'package:parley/parley.dart';
import 'package:parley_encryption/parley_encryption.dart';
import 'package:parley_encryption/src/core.dart';

import '../../dart/test/checks.dart';

Future<void> main(List<String> arguments) async {
  final [path, url, ...tokens] = arguments;
  final storeKey = EncryptionOptions.newStoreKey();
  final library = NativeCrypto(path);
  Future<ParleyClient> start(String user, String device, EncryptionOptions options) => ParleyClient.start(
    url: url,
    user: user,
    token: () => tokens[['ann', 'bob', 'cat'].indexOf(user)],
    storage: SqliteStorage('$user-$device.db'),
    encryption: options,
  );
  Future<String?> errorOf(Future<Object?> call) =>
      call.then((_) => null, onError: (Object it) => (it as ParleyException).name);
  Future<void> isReady(ParleyClient client) =>
      client.encryption.status.firstWhere((it) => it.state == EncryptionState.ready);

  await check('the library has the name that Cargo gives it on each system', () async {
    expect(['android', 'macos', 'windows'].map(libraryName).toList(), [
      'libparley_crypto.so',
      'libparley_crypto.dylib',
      'parley_crypto.dll',
    ]);
  });
  await check('a lazy device starts with its first encrypted chat, and upload encrypts unless told not to', () async {
    final ann = await start('ann', 'phone', EncryptionOptions(library, storeKey: () => storeKey, lazy: true));
    await ann.send(to: 'bob', body: 'plain');
    expect(ann.encryption.status.value.state, EncryptionState.loading);
    final chat = (await ann.enqueue(ChatCreateRequest(name: 'Files', encrypted: true))).chat;
    await isReady(ann);
    final files = [
      for (final encrypt in [true, false])
        await ann.upload(Stream.value(utf8.encode('content')), size: 7, chat: chat, encrypt: encrypt),
    ];
    final seq = (await ann.send(chat: chat, attachments: files)).seq;
    final http = HttpClient();
    for (final file in files) {
      final response = await (await http.getUrl(await ann.fileUrl(chat, seq, file.ref))).close();
      expect(await latin1.decodeStream(response) == 'content', file == files.last);
      expect(await utf8.decodeStream(ann.download(chat, seq, file.ref)), 'content');
    }
    http.close();
    expect(await failure(ann.send(to: 'bob', attachments: [files.first])), ErrorKind.invalid);
    await ann.close();
  });
  await check('a device with another store key starts again, with the recovery key from the backend', () async {
    final key = base64Url.encode(EncryptionOptions.newStoreKey()).replaceAll('=', '');
    EncryptionOptions options(List<int> secret) =>
        EncryptionOptions(library, storeKey: () => secret, recoveryKey: () => key);
    final first = await start('bob', 'phone', options(storeKey));
    final chat = (await first.enqueue(ChatCreateRequest(name: 'Notes', encrypted: true))).chat;
    await first.send(chat: chat, body: 'one');
    await first.close();
    final restored = await start('bob', 'phone', options(EncryptionOptions.newStoreKey()));
    expect(await errorOf(restored.encryption.loaded()), 'wrong_store_key');
    final sent = restored.send(chat: chat, body: 'two');
    await restored.encryption.discardKeyFile();
    await sent;
    await restored.close();
  });
  await check('without a recovery key, a device approves another one by emoji', () async {
    final options = EncryptionOptions(library, storeKey: () => storeKey, recovery: false);
    final old = await start('cat', 'old', options);
    await isReady(old);
    final fresh = await start('cat', 'new', options);
    expect([await old.encryption.recoveryKey(), await fresh.encryption.loaded()], [null, EncryptionState.locked]);
    final emoji = <Object>[];
    for (final ClientEncryption(:approvals, :answerApproval) in [old.encryption, fresh.encryption]) {
      approvals.listen((it) {
        if (it.state == ApprovalState.compare) emoji.add(it.emoji);
        if (it.state.index <= ApprovalState.compare.index) answerApproval(it.id, accept: true).ignore();
      });
    }
    await fresh.encryption.requestApproval();
    await isReady(fresh);
    expect([emoji.length, emoji.first], [2, emoji.last]);
    await (old.close(), fresh.close()).wait;
  });
  await check('without the library, plain chats work, and a logout deletes the key file', () async {
    final missing = EncryptionOptions(const NativeCrypto('./none.so'), storeKey: () => storeKey, keyFile: 'other');
    final file = File('other')..createSync();
    final ann = await start('ann', 'broken', missing);
    expect(
      [await errorOf(ann.encryption.loaded()), await errorOf(ann.send(to: 'bob', body: 'hi'))],
      ['unsupported', null],
    );
    expect([await ann.logout(), file.existsSync()], [LogoutResult.done, false]);
  });
  if (hasFailed) exit(0); // a failed check leaves its clients open
}
