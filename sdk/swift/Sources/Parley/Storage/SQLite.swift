#if os(Linux)
  import ParleyLinux
#else
  import SQLite3
#endif

/// A blocking connection to a database. It closes when it is released.
final class SQLite {
  /// The file is corrupt, as opposed to locked, full or inaccessible.
  struct Damage: Error {
    let message: String
  }

  private var handle: OpaquePointer?

  init(path: String) throws { try check(sqlite3_open(path, &handle)) }

  deinit { sqlite3_close_v2(handle) }

  /// Runs one statement, and returns its rows. The arguments must not contain NUL.
  @discardableResult
  func run(_ sql: String, _ arguments: String...) throws -> [[String]] {
    var statement: OpaquePointer?
    defer { sqlite3_finalize(statement) }
    try check(sqlite3_prepare_v2(handle, sql, -1, &statement, nil))
    let transient = unsafeBitCast(-1, to: sqlite3_destructor_type.self)  // Swift does not import SQLITE_TRANSIENT
    for (index, argument) in arguments.enumerated() {
      try check(sqlite3_bind_text(statement, Int32(index + 1), argument, -1, transient))
    }
    var rows: [[String]] = []
    while try check(sqlite3_step(statement)) == SQLITE_ROW {
      let columns = 0..<sqlite3_column_count(statement)
      rows.append(columns.map { sqlite3_column_text(statement, $0).map { String(cString: $0) } ?? "" })
    }
    return rows
  }

  func transaction(_ work: () throws -> Void) throws {
    try run("BEGIN IMMEDIATE")
    defer { if sqlite3_get_autocommit(handle) == 0 { _ = try? run("ROLLBACK") } }
    try work()
    try run("COMMIT")
  }

  @discardableResult
  private func check(_ status: Int32) throws -> Int32 {
    if status == SQLITE_OK || status == SQLITE_ROW || status == SQLITE_DONE { return status }
    let message = String(cString: sqlite3_errmsg(handle))
    if status == SQLITE_CORRUPT || status == SQLITE_NOTADB { throw Damage(message: message) }
    throw ParleyError(.storage, "SQLite: \(message)\(status == SQLITE_BUSY ? "; close the other client" : "")")
  }
}
