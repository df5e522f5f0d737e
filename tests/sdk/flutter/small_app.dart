// Runs `chat.dart` of the Flutter guide's small app, as the phones of Ann and Bob.
import 'dart:io';

import 'package:flutter_secure_storage/flutter_secure_storage.dart';
import 'package:hello/chat.dart';
import 'package:parley/parley.dart';
import 'package:path_provider/path_provider.dart';

Future<void> main(List<String> arguments) async {
  final [url, annToken, bobToken] = arguments;
  Future<ParleyClient> start(String user, String token) {
    supportDirectory = Directory(user);
    return startClient(url, user, token);
  }

  var ann = await start('ann', annToken);
  await ann.encryption.loaded();
  final conversation = ann.openDirect('bob');
  final sending = ann.send(to: 'bob', body: 'Hello');
  final waiting = await conversation.view.expand((view) => view.pending).firstWhere((one) => one.delay != null);
  print('waiting: ${waiting.delay!.name}');

  final bob = await start('bob', bobToken);
  final messages = bob.open((await sending).chat).view.expand((view) => view.messages);
  final message = await messages.firstWhere((one) => one.endToEnd && !one.encrypted);
  print('${message.sender}: ${message.body}');
  await (ann.close(), bob.close()).wait;

  final stored = {...keychain};
  keychain.clear();
  ann = await start('ann', annToken);
  final status = await ann.encryption.status.firstWhere((it) => it.error != null);
  print('locked Keychain: ${status.error!.name} $keychain');
  keychain.addAll(stored);
  print('unlocked Keychain: ${(await ann.encryption.loaded()).name}');
  await ann.close();
}
