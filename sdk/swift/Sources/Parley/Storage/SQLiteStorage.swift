import Foundation

private let setup = [
  "PRAGMA busy_timeout = 10000",
  "PRAGMA synchronous = FULL",
  "PRAGMA fullfsync = ON",
  // Deleted text must not survive in free pages or in a write-ahead log.
  "PRAGMA secure_delete = ON",
  "PRAGMA journal_mode = TRUNCATE",
  // The mode is set once the lock is held. Otherwise, two waiting clients would each keep a shared lock.
  "BEGIN EXCLUSIVE",
  "PRAGMA locking_mode = EXCLUSIVE",
  "CREATE TABLE IF NOT EXISTS parley (key TEXT PRIMARY KEY, value TEXT NOT NULL)",
  "COMMIT",
]
private let salvaged = [
  "format", "user", "device", "attempt", "outbox/*", "action/*", "push", "logout/*", "chat/*", "encrypted", "drafts",
  "tenant",
]

/// Stores the rows in an SQLite file, on a queue of its own. `load` replaces a damaged file.
///
/// The file is locked from `load`, which waits up to 10 s for that lock, until `close`. Keep it outside app groups,
/// because iOS terminates a suspended app that holds a lock there.
public final class SQLiteStorage: ParleyStorage {
  public let file: URL

  /// The file's lock does not separate two clients that share this object.
  let isInUse = Locked(false)
  private let queue = DispatchQueue(label: "parley.sqlite")
  private let database = Locked<SQLite?>(nil)

  /// The file and its folder are created if they are missing.
  public init(_ file: URL) { self.file = file }

  var keyFile: URL { file.appendingPathExtension("keys") }
  var damagedFile: URL { file.appendingPathExtension("damaged") }
  var rebuiltFile: URL { file.appendingPathExtension("rebuilt") }

  public func load() async throws -> [String: String] {
    try await queue.run { [self] in
      try file.deletingLastPathComponent().createFolder()
      for isConfirmed in [false, true] {
        do {
          return try open()
        } catch is SQLite.Damage {
          if isConfirmed { try rebuild() }  // the previous holder of the lock may already have replaced the file
        }
      }
      return try open()
    }
  }

  public func write(_ rows: [String: String?]) async throws {
    try await queue.run { [database] in
      try database.withLock {
        guard let open = $0 else { throw ParleyError(.storage, "the storage is not loaded") }
        try open.write(rows)
      }
    }
  }

  public func close() async {
    try? await queue.run { [database] in database.withLock { $0 = nil } }
  }

  private func open() throws -> [String: String] {
    let exists = { (file: URL) in FileManager.default.fileExists(atPath: file.path) }
    // This completes a rebuild, even one whose process was killed.
    if !exists(file), exists(damagedFile), exists(rebuiltFile) { try rebuiltFile.move(to: file) }
    let next = try SQLite(path: file.path)
    database.withLock { $0 = next }
    return try next.lockAndRead()
  }

  private func rebuild() throws {
    var rows: [String: String?] = database.withLock { $0?.salvage() } ?? [:]
    rows["damaged"] = ""  // a row that is not JSON makes the client discard its cache
    try rebuiltFile.remove()
    let next = try SQLite(path: rebuiltFile.path)
    _ = try next.lockAndRead()
    try next.write(rows)
    try file.move(to: damagedFile)
  }
}

extension SQLite {
  fileprivate func lockAndRead() throws -> [String: String] {
    for statement in setup { try run(statement) }
    // A damaged index would let the load succeed, and then fail a write after every start.
    let verdict = try run("PRAGMA integrity_check(1)")
    guard verdict == [["ok"]] else { throw Damage(message: "\(verdict)") }
    return try run("SELECT key, value FROM parley").reduce(into: [:]) { $0[$1[0]] = $1[1] }
  }

  fileprivate func write(_ rows: [String: String?]) throws {
    try transaction {
      for (key, value) in rows {
        if let value {
          try run("REPLACE INTO parley VALUES (?, ?)", key, value)
        } else {
          try run("DELETE FROM parley WHERE key = ?", key)
        }
      }
    }
  }

  /// Reads both without and with the index, because either the index or the table may be damaged.
  fileprivate func salvage() -> [String: String] {
    func attempt(_ sql: String) -> [[String]] { (try? run(sql)) ?? [] }
    _ = attempt("ROLLBACK")
    _ = attempt("PRAGMA writable_schema = ON")  // lets SQLite read a truncated file
    var rows: [[String]] = []
    for keys in salvaged {
      rows += attempt("SELECT key, value FROM parley NOT INDEXED WHERE key GLOB '\(keys)'")
      for id in attempt("SELECT rowid FROM parley WHERE key GLOB '\(keys)'").joined() {
        rows += attempt("SELECT key, value FROM parley WHERE rowid = \(id)")
      }
    }
    return rows.reduce(into: [:]) { $0[$1[0]] = $1[1] }
  }
}
