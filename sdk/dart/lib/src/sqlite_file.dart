import 'dart:io';

import 'errors.dart';
import 'file_system.dart';
import 'sqlite.dart';

const _setup = [
  'PRAGMA busy_timeout = 10000',
  'PRAGMA synchronous = FULL',
  'PRAGMA fullfsync = ON',
  // Deleted text must not survive in free pages or in a write-ahead log.
  'PRAGMA secure_delete = ON',
  'PRAGMA journal_mode = TRUNCATE',
  // The mode is set once the lock is held. Otherwise, two waiting clients would each keep a shared lock.
  'BEGIN EXCLUSIVE',
  'PRAGMA locking_mode = EXCLUSIVE',
  'CREATE TABLE IF NOT EXISTS parley (key TEXT PRIMARY KEY, value TEXT NOT NULL)',
  'COMMIT',
];
const _salvaged = [
  'format',
  'user',
  'device',
  'attempt',
  'tenant',
  'push',
  'encrypted',
  'drafts',
  'outbox/*',
  'action/*',
  'logout/*',
  'chat/*',
];

/// The table of rows in a locked file. Its calls block.
final class SqliteFile {
  SqliteFile(this._library, this._path);

  final String _library, _path;
  Sqlite? _connection;

  Sqlite get _database => _connection ??= Sqlite.open(_library, _path);

  Map<String, String> load() {
    for (final isConfirmed in [false, true]) {
      try {
        _finishRebuild();
        return _read();
      } on SqliteDamage {
        if (isConfirmed) _rebuild(); // the previous holder of the lock may already have replaced the file
        close();
      }
    }
    return _read();
  }

  void write(Map<String, String?> rows) {
    void put(String key, String? value) => value == null
        ? _database.run('DELETE FROM parley WHERE key = ?', [key])
        : _database.run('REPLACE INTO parley VALUES (?, ?)', [key, value]);
    _database.transaction(() => rows.forEach(put));
  }

  void close() {
    _connection?.close();
    _connection = null;
  }

  Map<String, String> _read() {
    _setup.forEach(_database.run);
    // A damaged index would let the load succeed, and then fail a write after every start.
    final verdict = _database.run('PRAGMA integrity_check(1)').first.first;
    if (verdict != 'ok') throw SqliteDamage(verdict);
    return {for (final [key, value] in _database.run('SELECT key, value FROM parley')) key: value};
  }

  void _rebuild() {
    final file = File('$_path.rebuilt')..writeAsBytesSync(const []);
    final next = SqliteFile(_library, file.path);
    try {
      next._read();
      next.write({..._salvage(), 'damaged': ''}); // a row that is not JSON makes the client discard its cache
    } finally {
      next.close();
    }
    File(_path).renameSync('$_path.damaged');
    _finishRebuild();
  }

  /// The process can be killed between the two renames, so each start looks for an unfinished rebuild.
  void _finishRebuild() {
    if (File(_path).existsSync() || !File('$_path.damaged').existsSync()) return;
    unlessGone(() => File('$_path.rebuilt').renameSync(_path));
  }

  /// Reads both without and with the index, because either the index or the table may be damaged.
  Map<String, String> _salvage() {
    _attempt('ROLLBACK');
    _attempt('PRAGMA writable_schema = ON'); // lets SQLite read a truncated file
    final rows = [
      for (final keys in _salvaged) ...[
        ..._attempt("SELECT key, value FROM parley NOT INDEXED WHERE key GLOB '$keys'"),
        for (final [id] in _attempt("SELECT rowid FROM parley WHERE key GLOB '$keys'"))
          ..._attempt('SELECT key, value FROM parley WHERE rowid = $id'),
      ],
    ];
    return {for (final [key, value] in rows) key: value};
  }

  List<List<String>> _attempt(String sql) {
    try {
      return _database.run(sql);
    } on SqliteDamage {
      return const [];
    } on ParleyException {
      return const [];
    }
  }
}
