import 'dart:convert';
import 'dart:io';

import 'errors.dart';
import 'file_system.dart';
import 'model.dart';
import 'models.g.dart';

const _spoolMax = 1000;

typedef SpoolAccount = ({Uri url, String user, String device, Set<String> encrypted});
typedef Spooled = ({File file, Request<Object?> request});

/// The files that a client shares with push handlers. The client writes the account, and handlers add one file per
/// request. Each file appears by a rename, so that no lock is needed.
final class Spool {
  Spool(String directory) : _folder = Directory('$directory/parley-spool');

  final Directory _folder;
  late final _account = File('${_folder.path}/account.json');

  /// Null before the first client, and after a logout.
  SpoolAccount? readAccount() => switch (_read(_account)) {
    {'url': final String url, 'user': final String user, 'device': final String device, 'encrypted': final chats} => (
      url: Uri.parse(url),
      user: user,
      device: device,
      encrypted: readList<String>(chats).toSet(),
    ),
    _ => null,
  };

  void writeAccount(SpoolAccount account) {
    final (:url, :user, :device, :encrypted) = account;
    _folder.createSync(recursive: true);
    _write(_account, {'url': '$url', 'user': user, 'device': device, 'encrypted': encrypted.toList()});
  }

  File add(Request<Object?> request) {
    final files = _files();
    if (files.length >= _spoolMax) {
      throw const ClientException(ErrorKind.outboxFull, 'the spool already has $_spoolMax requests');
    }
    final last = int.tryParse(files.lastOrNull?.uri.pathSegments.last.split('.').first ?? '') ?? 0;
    final number = '${last + 1}'.padLeft(12, '0');
    return _write(File('${_folder.path}/$number.${newId()}.request'), request.frame);
  }

  /// The readable requests, oldest first.
  List<Spooled> list() => [
    for (final file in _files())
      ?switch (_read(file)) {
        final Json frame when frame['type'] == 'send' => (
          file: file,
          request: SendRequest.fromJson(frame..remove('type')),
        ),
        final Json frame when frame['type'] == 'read' => (
          file: file,
          request: ReadRequest.fromJson(frame..remove('type')),
        ),
        _ => null,
      },
  ];

  void remove(File file) => unlessGone(file.deleteSync);
  void wipe() => unlessGone(() => _folder.deleteSync(recursive: true));

  List<File> _files() =>
      [...?unlessGone(_folder.listSync)?.whereType<File>().where((file) => file.path.endsWith('.request'))]
        ..sort((a, b) => a.path.compareTo(b.path));

  Object? _read(File file) =>
      unlessGone<Object?>(() => tryDecode(utf8.decode(file.readAsBytesSync(), allowMalformed: true)));

  File _write(File file, Json json) =>
      (File('${file.path}.partial')..writeAsStringSync(jsonEncode(json), flush: true)).renameSync(file.path);
}
