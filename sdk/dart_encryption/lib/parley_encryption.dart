/// End-to-end encryption for the parley SDK. Pass [NativeCrypto] to [EncryptionOptions].
library;

import 'dart:async';
import 'dart:isolate';

import 'package:parley/parley.dart';

import 'src/core.dart';

/// Runs libparley_crypto. Each instance has its own isolate, so the UI does not wait for the disk or for cryptography.
final class NativeCrypto implements CryptoLibrary {
  /// [path] is the library's name, its path, or the folder that contains it. By default, the system searches for the
  /// library. On iOS, the default is the app itself.
  const NativeCrypto([this.path]);

  final String? path;

  @override
  CryptoInstance create() => _Instance(_spawn(path));
}

final class _Instance implements CryptoInstance {
  _Instance(this._worker);

  final Future<SendPort> _worker;

  @override
  Future<String> step(String input) async => switch (await _ask(input)) {
    final String output => output,
    final error => throw error!,
  };

  @override
  Future<void> close() async {
    await _ask(null);
    Isolate.current.removeOnExitListener(await _worker);
  }

  Future<Object?> _ask(String? input) async {
    final worker = await _worker;
    final response = ReceivePort();
    worker.send((response.sendPort, input));
    return response.first;
  }
}

Future<SendPort> _spawn(String? path) async {
  final ready = ReceivePort();
  await Isolate.spawn(_serve, (ready.sendPort, path), debugName: 'parley_crypto');
  final worker = await ready.first as SendPort;
  Isolate.current.addOnExitListener(worker); // a killed isolate must not keep the key file's lock
  return worker;
}

/// Owns the instance until it receives no input, or null from the exit of its caller.
Future<void> _serve((SendPort, String?) arguments) async {
  final (ready, path) = arguments;
  final requests = ReceivePort();
  ready.send(requests.sendPort);
  Core? core;
  await for (final request in requests) {
    if (request case (final SendPort response, final String input)) {
      try {
        response.send((core ??= Core(path)).step(input));
      } catch (error) {
        response.send(UnsupportedError('$error'));
      }
    } else {
      core?.close();
      if (request case (final SendPort response, null)) response.send(null);
      return;
    }
  }
}
