import 'dart:convert';
import 'dart:io';

import 'engine/push_action.dart';
import 'engine/row_shapes.dart';
import 'engine/tenant.dart';
import 'errors.dart';
import 'file_system.dart';
import 'model.dart';
import 'models.g.dart';

const _spoolMax = 1000;
final _suffixes = RegExp(r'\.(request|action)$');

typedef SpoolAccount = ({
  Uri url,
  String user,
  String device,
  TenantRecord tenant,
  int skewMs,
  Set<String> encrypted,
  Set<String> converting,
  bool encrypts,
  bool requiresEncryption,
  bool hasThreads,
});

/// `content` is a [Request] or a [PushAction].
typedef Spooled = ({File file, Model content});

final _listeners = <(String, void Function())>{}; // the clients of this isolate, with their folders

/// The files that a client shares with push handlers. The client writes the account, and handlers add one file per
/// request. Each file appears by a rename, so that no lock is needed.
final class Spool {
  Spool(String directory) : _folder = Directory('$directory/parley-spool');

  final Directory _folder;
  late final _account = File('${_folder.path}/account.json');

  /// Null before the first client, and after a logout.
  SpoolAccount? readAccount() => switch (_read(_account)) {
    {'url': final String url, 'user': final String user, 'device': final String device} && final Json row => (
      url: Uri.parse(url),
      user: user,
      device: device,
      tenant: TenantRecord({...?row['owner'] as Json?}),
      skewMs: row['skew_ms'] as int? ?? 0,
      encrypted: readList<String>(row['encrypted']).toSet(),
      converting: readList<String>(row['converting']).toSet(),
      encrypts: row['encrypts'] == true,
      requiresEncryption: row['required'] == true,
      hasThreads: row['threads'] == true,
    ),
    _ => null,
  };

  void writeAccount(SpoolAccount account) {
    _folder.createSync(recursive: true);
    _write(_account, {
      'url': '${account.url}',
      'user': account.user,
      'device': account.device,
      'owner': account.tenant,
      'skew_ms': account.skewMs,
      'encrypted': account.encrypted.toList(),
      'converting': account.converting.toList(),
      'encrypts': account.encrypts,
      'required': account.requiresEncryption,
      'threads': account.hasThreads,
    });
  }

  /// An action has a suffix of its own, so that release 1.1.0 does not send it without a chat.
  File add(Model content) {
    final files = _files();
    if (files.length >= _spoolMax) {
      throw const ClientException(ErrorKind.outboxFull, 'the spool already has $_spoolMax requests');
    }
    final last = int.tryParse(files.lastOrNull?.uri.pathSegments.last.split('.').first ?? '') ?? 0;
    final number = '${last + 1}'.padLeft(12, '0');
    final (suffix, json) = content is Request<Object?> ? ('request', content.frame) : ('action', content.json);
    return _write(File('${_folder.path}/$number.${newId()}.$suffix'), json);
  }

  /// The readable requests, oldest first.
  List<Spooled> list() => [
    for (final file in _files())
      if (_contentOf(file) case final content?) (file: file, content: content),
  ];

  void listen(void Function() listener) => _listeners.add((_folder.path, listener));
  void unlisten(void Function() listener) => _listeners.remove((_folder.path, listener));

  /// Wakes a client in this isolate.
  void notify() {
    for (final (_, listener) in _listeners.where((one) => one.$1 == _folder.path)) {
      listener();
    }
  }

  void remove(File file) => unlessGone(file.deleteSync);
  void wipe() => unlessGone(() => _folder.deleteSync(recursive: true));

  List<File> _files() =>
      [...?unlessGone(_folder.listSync)?.whereType<File>().where((file) => file.path.contains(_suffixes))]
        ..sort((a, b) => a.path.compareTo(b.path));

  Model? _contentOf(File file) => switch (_read(file)) {
    final Json row when file.path.endsWith('.action') => hasShape('action/0', row) ? PushAction.fromJson(row) : null,
    final Json frame when frame['type'] == 'send' => SendRequest.fromJson(frame..remove('type')),
    final Json frame when frame['type'] == 'read' => ReadRequest.fromJson(frame..remove('type')),
    _ => null,
  };

  Object? _read(File file) =>
      unlessGone<Object?>(() => tryDecode(utf8.decode(file.readAsBytesSync(), allowMalformed: true)));

  File _write(File file, Json json) =>
      (File('${file.path}.partial')..writeAsStringSync(jsonEncode(json), flush: true)).renameSync(file.path);
}
