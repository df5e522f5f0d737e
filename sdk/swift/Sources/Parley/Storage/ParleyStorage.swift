/// A key-value store for one user on one device. Only one client may use it at a time. Its calls never overlap.
public protocol ParleyStorage: Sendable {
  /// Returns all rows. The client calls it once, first.
  func load() async throws -> [String: String]

  /// Stores all of `rows` or none, and returns when they would survive a power failure. Nil deletes a row.
  func write(_ rows: [String: String?]) async throws

  func close() async
}

/// Keeps the rows only as long as this object exists.
public actor MemoryStorage: ParleyStorage {
  private var stored: [String: String] = [:]

  public init() {}

  public func load() -> [String: String] { stored }

  public func write(_ rows: [String: String?]) {
    for (key, value) in rows { stored[key] = value }
  }

  public func close() {}
}
