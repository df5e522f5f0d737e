// The few functions of libsqlite3 that the storage needs.
import 'dart:convert';
import 'dart:ffi';

import 'errors.dart';

typedef _Handle = Pointer<Void>;
typedef _Text = Pointer<Uint8>;

const _ok = 0, _busy = 5, _corrupt = 11, _notADatabase = 26, _row = 100, _done = 101;

/// The file is corrupt, as opposed to locked, full or inaccessible.
final class SqliteDamage implements Exception {
  const SqliteDamage(this._message);
  final String _message;

  @override
  String toString() => 'SQLite: $_message';
}

/// A blocking connection to a database. It closes when its isolate is killed, as in a hot restart.
final class Sqlite implements Finalizable {
  Sqlite.open(String library, String path) : _library = DynamicLibrary.open(library) {
    final out = _allocate(sizeOf<IntPtr>()).cast<_Handle>();
    final status = _open(_text(path), out);
    _database = out.value;
    _finalizer.attach(this, _database, detach: this);
    _freeAll();
    try {
      _check(status);
    } on Exception {
      close();
      rethrow;
    }
  }

  final DynamicLibrary _library;
  final _allocated = <_Text>[];
  late final _Handle _database;

  late final _finalizer = NativeFinalizer(_library.lookup('sqlite3_close_v2'));
  late final _malloc = _library.lookupFunction<_Text Function(Int), _Text Function(int)>('sqlite3_malloc');
  late final _free = _library.lookupFunction<Void Function(_Text), void Function(_Text)>('sqlite3_free');
  late final _open = _library
      .lookupFunction<Int Function(_Text, Pointer<_Handle>), int Function(_Text, Pointer<_Handle>)>('sqlite3_open');
  late final _prepare = _library
      .lookupFunction<
        Int Function(_Handle, _Text, Int, Pointer<_Handle>, _Handle),
        int Function(_Handle, _Text, int, Pointer<_Handle>, _Handle)
      >('sqlite3_prepare_v2');
  late final _bind = _library
      .lookupFunction<Int Function(_Handle, Int, _Text, Int, _Handle), int Function(_Handle, int, _Text, int, _Handle)>(
        'sqlite3_bind_text',
      );
  late final _column = _library.lookupFunction<_Text Function(_Handle, Int), _Text Function(_Handle, int)>(
    'sqlite3_column_text',
  );
  late final _error = _library.lookupFunction<_Text Function(_Handle), _Text Function(_Handle)>('sqlite3_errmsg');
  late final _step = _unary('sqlite3_step');
  late final _columnCount = _unary('sqlite3_column_count');
  late final _finalize = _unary('sqlite3_finalize');

  /// Runs one statement, and returns its rows. [arguments] must not contain NUL.
  List<List<String>> run(String sql, [List<String> arguments = const []]) {
    final statement = _allocate(sizeOf<IntPtr>()).cast<_Handle>()..value = nullptr;
    try {
      _check(_prepare(_database, _text(sql), -1, statement, nullptr));
      for (final (i, argument) in arguments.indexed) {
        _check(_bind(statement.value, i + 1, _text(argument), -1, nullptr));
      }
      final rows = <List<String>>[];
      while (_check(_step(statement.value)) == _row) {
        rows.add(List.generate(_columnCount(statement.value), (i) => _string(_column(statement.value, i))));
      }
      return rows;
    } finally {
      _finalize(statement.value);
      _freeAll();
    }
  }

  void transaction(void Function() work) {
    run('BEGIN IMMEDIATE');
    try {
      work();
      run('COMMIT');
    } finally {
      if (_unary('sqlite3_get_autocommit')(_database) == 0) run('ROLLBACK');
    }
  }

  void close() {
    _finalizer.detach(this);
    _unary('sqlite3_close')(_database);
  }

  int Function(_Handle) _unary(String name) =>
      _library.lookupFunction<Int Function(_Handle), int Function(_Handle)>(name);

  int _check(int status) {
    if (status == _ok || status == _row || status == _done) return status;
    final message = _string(_error(_database));
    if (status == _corrupt || status == _notADatabase) throw SqliteDamage(message);
    throw ClientException(ErrorKind.storage, 'SQLite: $message${status == _busy ? '; close the other client' : ''}');
  }

  _Text _allocate(int bytes) {
    final memory = _malloc(bytes);
    if (memory == nullptr) throw const OutOfMemoryError();
    _allocated.add(memory);
    return memory;
  }

  void _freeAll() => _allocated
    ..forEach(_free)
    ..clear();

  _Text _text(String text) {
    final bytes = utf8.encode('$text\x00');
    return _allocate(bytes.length)..asTypedList(bytes.length).setAll(0, bytes);
  }

  String _string(_Text text) {
    if (text == nullptr) return '';
    var length = 0;
    while (text[length] != 0) {
      length++;
    }
    return utf8.decode(text.asTypedList(length), allowMalformed: true);
  }
}
