import Foundation

/// The layout of the rows, which the Dart and Kotlin SDKs share.
let formatVersion = 1

/// The rows that the server cannot restore.
private let irreplaceable: Set = [
  "format", "user", "tenant", "device", "attempt", "outbox", "action", "push", "logout", "encrypted", "drafts",
]

/// The contents of a storage at the start.
struct Stored: Sendable {
  var rows: [String: JSON] = [:]

  /// By chat and seq. They remain text until their timeline is first used.
  var messages: [String: [Int: String]] = [:]
  var wasRebuilt = false

  /// The sizes of the files in the cache's folder, by ID.
  var cachedFiles: [String: Int] = [:]

  subscript<Value: JSONConvertible>(key: String) -> Value? { rows[key].flatMap(Value.init(jsonValue:)) }

  /// The rows `name/ID`, by ID.
  func table(_ name: String) -> [String: JSONObject] {
    let prefix = "\(name)/"
    return rows.reduce(into: [:]) {
      if $1.key.hasPrefix(prefix) { $0[String($1.key.dropFirst(prefix.count))] = JSONObject(jsonValue: $1.value) }
    }
  }
}

/// A storage while a client uses it: converts JSON, repairs damage, and knows the keys that a logout must delete.
actor Rows {
  private let storage: any ParleyStorage
  private var keys: Set<String> = []

  init(_ storage: any ParleyStorage) throws {
    try (storage as? SQLiteStorage)?.isInUse.withLock {
      if $0 { throw ParleyError(.storage, "another client uses this storage") }
      $0 = true
    }
    self.storage = storage
  }

  func load() async throws -> Stored {
    let texts = try await storage.load()
    var (stored, rebuilt, isDamaged) = (Stored(), Stored(wasRebuilt: true), false)
    for (key, text) in texts {
      let path = key.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
        String(Substring($0))
      }
      if path.count == 3, path[0] == "message", let seq = Int(path[2]) {
        stored.messages[path[1], default: [:]][seq] = text
        continue
      }
      let row = JSON(parsing: text) ?? .null
      if hasShape(row, for: path) { stored.rows[key] = row } else { isDamaged = true }
      rebuilt.rows[key] = irreplaceable.contains(path[0]) ? stored.rows[key] : encryptedChat(in: row)
    }
    if let format: JSONObject = stored["format"], let version: Int = format.get("version"), version > formatVersion {
      throw ParleyError(.storage, "the storage has format \(version); this SDK reads up to \(formatVersion)")
    }
    keys = Set(texts.keys)
    if isDamaged { try await replace(with: rebuilt.rows) }
    return isDamaged ? rebuilt : stored
  }

  /// Null deletes a row.
  func write(_ rows: [String: JSON]) async throws {
    try await storage.write(rows.mapValues { $0 == .null ? nil : $0.description })
    for (key, value) in rows {
      if value == .null { keys.remove(key) } else { keys.insert(key) }
    }
  }

  /// Deletes all of the user's data including `folders`, as far as possible, and stores `rest` instead.
  func wipe(folders: [URL], keyFile: URL?, keeping rest: [String: JSON]) async throws {
    let sqlite = storage as? SQLiteStorage
    let copies = sqlite.map { [$0.damagedFile, $0.rebuiltFile] } ?? []
    let keyFiles = [keyFile, sqlite?.keyFile].compactMap { $0 }.flatMap {
      [$0, URL(fileURLWithPath: $0.path + "-wal")]
    }
    let results = (keyFiles + folders + copies).map { Result(catching: $0.remove) }
    try await replace(with: rest)
    for result in results { try result.get() }
  }

  func close() async {
    await storage.close()
    (storage as? SQLiteStorage)?.isInUse.withLock { $0 = false }
  }

  private func replace(with rows: [String: JSON]) async throws {
    try await write(rows.merging(keys.map { ($0, .null) }) { kept, _ in kept })
  }
}

/// Checks the parts that have no default. A model reads any other field of a wrong type as absent.
private func hasShape(_ row: JSON, for path: [String]) -> Bool {
  let object = JSONObject(jsonValue: row)
  return switch path[0] {
  case "user", "device": String(jsonValue: row) != nil
  case "attempt", "skew": Int(jsonValue: row) != nil
  case "cursor", "contacts", "listing", "settings", "status", "action", "push", "logout", "range": object != nil
  case "tenant", "encrypted", "drafts", "threads", "thread", "contact": object != nil
  case "chat": object?.get("summary") as JSONObject? != nil
  case "outbox": path.last.flatMap { Int($0) } != nil && object?.get("frame", or: JSONObject()).type.isEmpty == false
  default: row != .null
  }
}

/// A rebuilt storage must still know which chats may not receive plaintext.
private func encryptedChat(in row: JSON) -> JSON? {
  guard let summary: ChatSummary = JSONObject(jsonValue: row)?.get("summary"), summary.encrypted else { return nil }
  return ["summary": summary.jsonValue]
}
