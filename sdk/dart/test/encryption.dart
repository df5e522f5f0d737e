// The driver's part of the capability `encryption`.
import 'dart:async';
import 'dart:convert';
import 'dart:io';

import 'package:parley/parley.dart';

final storeKey = List.filled(32, 7);

/// Reports each step as an effect, and takes its output from the command `crypto`.
class FakeCrypto implements CryptoLibrary {
  FakeCrypto(this.report);

  static int _instances = 0;
  final void Function(Json effect) report;
  final steps = <int, Completer<String>>{};
  bool isStoreKeyLocked = false;
  String? previewKeys;

  /// One for each call of the callback `recoveryKey`.
  final recoveryKeys = <Completer<String>>[];

  @override
  CryptoInstance create() => _FakeInstance(this, ++_instances);

  void receive(Json command) => steps.remove(command['instance'])?.complete(jsonEncode(command['output']));

  EncryptionOptions optionsFor(Json start) {
    isStoreKeyLocked = start['store_key_locked'] == true;
    return EncryptionOptions(
      this,
      storeKey: () => isStoreKeyLocked ? throw Exception('the Keychain is locked') : storeKey,
      keyFile: '${start['directory']}/keys',
      recoveryKey: start['asks_for_recovery_key'] == true ? () => (recoveryKeys..add(Completer())).last.future : null,
      isRequired: start['required'] == true,
      keepSessions: start['keep_sessions'] == true,
      onPreviewKeys: (keys) => previewKeys = keys,
    );
  }
}

class _FakeInstance implements CryptoInstance {
  _FakeInstance(this._library, this._number);

  final FakeCrypto _library;
  final int _number;

  @override
  Future<String> step(String input) {
    _library.report({'is': 'crypto', 'instance': _number, 'input': jsonDecode(input)});
    return (_library.steps[_number] = Completer()).future;
  }

  @override
  Future<void> close() async => _library.report({'is': 'crypto_close', 'instance': _number});
}

/// Keeps the preview keys in [file].
(EncryptionOptions, PreviewOptions) liveOptions(CryptoLibrary library, File file) => (
  EncryptionOptions(library, storeKey: () => storeKey, onPreviewKeys: (keys) => file.writeAsStringSync(keys ?? '')),
  PreviewOptions(library, keys: () => file.lengthSync() > 0 ? file.readAsStringSync() : null),
);

void observeEncryption(ClientEncryption encryption, Json view) {
  final events = view['encryption_events'] = <Json>[];
  void record<T>(String event, Stream<T> stream, Json Function(T) describe) =>
      stream.listen((one) => events.add({'event': event, ...describe(one)}));
  encryption.status.listen(
    (it) => view['encryption'] = {'state': it.state.name, 'recovery': it.recovery, 'error': ?it.error?.name},
  );
  record('identity', encryption.identityChanges, _describeIdentity);
  record('recipients', encryption.recipients, (it) => {'chat': it.chat, 'added': it.added, 'removed': it.removed});
  record('missed_keys', encryption.missedKeys, (it) => {'chat': it.chat, 'users': it.users, 'state': it.state.name});
  record('keys_dropped', encryption.keysDropped, (it) => {'count': it.count, 'chats': it.chats, 'reset': it.reset});
  record('approval', encryption.approvals, (it) {
    final emoji = it.emoji.map((one) => {'symbol': one.symbol, 'description': one.description});
    return {'id': it.id, 'state': it.state.name, 'emoji': emoji.toList()};
  });
}

Future<Object?> callEncryption(ClientEncryption encryption, Json args) async {
  String text(String key) => args[key] as String;
  Future<Object?> none(Future<void> call) => call.then((_) => null);
  return switch (args['name']) {
    'loaded' => {'state': (await encryption.loaded()).name},
    'recovery_key' => {'key': await encryption.recoveryKey()},
    'unlock' => await none(encryption.unlock(text('key'))),
    'reset' => {'key': await encryption.reset(args['key'] as String?)},
    'clean_backup' => {'count': await encryption.cleanBackup()},
    'devices' => {
      'devices': [
        for (final it in await encryption.devices())
          {'id': it.id, 'current': it.current, 'approved': it.approved, 'used_ms': it.usedMs},
      ],
    },
    'remove_device' => await none(encryption.removeDevice(text('id'))),
    'request_approval' => {'id': await encryption.requestApproval()},
    'answer_approval' => await none(encryption.answerApproval(text('id'), accept: args['accept'] == true)),
    'identity' => _describeIdentity(await encryption.identity(text('user'))),
    'verify' => await none(encryption.verify(text('user'), text('identity'))),
    'discard_key_file' => await none(encryption.discardKeyFile()),
    final name => throw ArgumentError.value(name, 'name'),
  };
}

Json _describeIdentity(EncryptionIdentity it) => {
  'user': it.user,
  'identity': it.identity,
  'verified': it.verified,
  'changed': it.changed,
};
