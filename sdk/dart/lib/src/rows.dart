import 'dart:convert';
import 'dart:io';

import 'engine/row_shapes.dart';
import 'errors.dart';
import 'model.dart';
import 'sqlite_storage.dart';
import 'storage.dart';

/// The layout of the rows. A storage without the row `format` has version 1.
const formatVersion = 1;

/// The rows that the server cannot restore.
final _irreplaceable = RegExp(
  r'^(format|user|tenant|device|attempt|push|encrypted|drafts|outbox/\d+|action/\d+|logout/.+)$',
);
final _inUse = Expando<bool>();

/// A storage while a client uses it: checks the format, repairs damage, and knows the keys that a logout must delete.
final class Rows {
  Rows(this._storage) {
    if (_storage is! SqliteStorage) return;
    // The file's lock does not separate two clients that share a connection.
    if (_inUse[_storage] == true) throw const ClientException(ErrorKind.storage, 'another client uses this storage');
    _inUse[_storage] = true;
  }

  final ParleyStorage _storage;
  final _keys = <String>{};
  bool wasRebuilt = false;

  /// The rows of messages remain text, which their timeline decodes when it is first used.
  Future<Json> load() async {
    final texts = await _storage.load();
    final Json rows = texts.map((key, text) => MapEntry(key, key.startsWith('message/') ? text : decodeRow(key, text)));
    if (rows['format'] case {'version': final int version} when version > formatVersion) {
      throw ClientException(ErrorKind.storage, 'the storage has format $version; this SDK reads up to $formatVersion');
    }
    _keys.addAll(rows.keys);
    if (!rows.containsValue(null)) return rows;
    final Json kept = {
      for (final MapEntry(:key, :value) in rows.entries)
        if (_irreplaceable.hasMatch(key))
          key: ?value
        else if ((key.split('/'), tryDecode(texts[key]!)) case (['chat', final id], {'summary': final Json summary}))
          if (summary['encrypted'] == true)
            key: {
              'summary': {'chat': id, 'kind': summary['kind'], 'peer': '${summary['peer'] ?? ''}', 'encrypted': true},
            },
    };
    await _replace(kept);
    wasRebuilt = true;
    return kept;
  }

  Future<void> write(Map<String, String?> rows) async {
    await _storage.write(rows);
    rows.forEach((key, value) => value == null ? _keys.remove(key) : _keys.add(key));
  }

  /// Null deletes the row.
  Future<void> save(String key, Json? row) => write({key: row == null ? null : jsonEncode(row)});

  /// Deletes all of the user's data, and stores [rest] instead.
  Future<void> wipe(Json rest) async {
    await _replace(rest);
    if (_storage case SqliteStorage(:final path)) {
      for (final copy in const ['damaged', 'rebuilt', 'keys', 'keys-wal'].map((suffix) => File('$path.$suffix'))) {
        if (await copy.exists()) await copy.delete();
      }
    }
  }

  Future<void> close() => _storage.close().whenComplete(() => _inUse[_storage] = null);

  Future<void> _replace(Json rows) =>
      write({for (final key in _keys) key: null, for (final row in rows.entries) row.key: jsonEncode(row.value)});
}
