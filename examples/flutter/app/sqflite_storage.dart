// Optional: a storage that needs no bundled library. It has no lock, so only one client may run.
import 'package:parley/parley.dart';
import 'package:sqflite/sqflite.dart';

class SqfliteStorage implements ParleyStorage {
  SqfliteStorage(this.db);
  final Database db;

  @override
  Future<Map<String, String>> load() async {
    await db.execute('CREATE TABLE IF NOT EXISTS parley (key TEXT PRIMARY KEY, value TEXT NOT NULL)');
    return {for (final row in await db.query('parley')) row['key'] as String: row['value'] as String};
  }

  @override
  Future<void> write(Map<String, String?> rows) {
    final batch = db.batch();
    rows.forEach(
      (key, value) => value == null
          ? batch.rawDelete('DELETE FROM parley WHERE key = ?', [key])
          : batch.rawInsert('REPLACE INTO parley VALUES (?, ?)', [key, value]),
    );
    return batch.commit(noResult: true);
  }

  @override
  Future<void> close() => db.close();
}
