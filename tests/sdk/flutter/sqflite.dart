// The parts of sqflite that the Flutter example uses.
abstract class Database {
  Future<void> execute(String sql);
  Future<List<Map<String, Object?>>> query(String table);
  Batch batch();
  Future<void> close();
}

abstract class Batch {
  void rawInsert(String sql, [List<Object?>? arguments]);
  void rawDelete(String sql, [List<Object?>? arguments]);
  Future<List<Object?>> commit({bool? noResult});
}
