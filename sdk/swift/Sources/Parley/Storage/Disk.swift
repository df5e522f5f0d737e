import Foundation

// Blocking operations on files.
extension URL {
  /// Deletes the file or folder, if it exists.
  func remove() throws { try unlessGone { try FileManager.default.removeItem(at: self) } }

  /// The sorted contents of the folder, if it exists.
  func children() throws -> [URL] {
    let names = try unlessGone { try FileManager.default.contentsOfDirectory(atPath: path) } ?? []
    return names.sorted().map { appendingPathComponent($0, isDirectory: false) }
  }

  func createFolder() throws { try FileManager.default.createDirectory(at: self, withIntermediateDirectories: true) }

  /// Replaces `target` atomically.
  func move(to target: URL) throws {
    if rename(path, target.path) != 0 { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
  }

  /// Stores the file so that it appears whole or not at all, even after a power failure.
  func store(_ write: (URL) throws -> Void) throws {
    let partial = appendingPathExtension("partial")
    defer { try? partial.remove() }
    try write(partial)
    try FileHandle(forWritingTo: partial).synchronize()
    try partial.move(to: self)
  }

  /// Nil if the file is missing, or has no JSON object.
  func readObject() throws -> JSONObject? {
    try unlessGone { try Data(contentsOf: self) }.flatMap { JSONObject(parsing: String(decoding: $0, as: UTF8.self)) }
  }

  func store(object: JSONObject) throws { try store { try Data(object.description.utf8).write(to: $0) } }

  private func unlessGone<Value>(_ work: () throws -> Value) throws -> Value? {
    do {
      return try work()
    } catch let error as CocoaError where error.code == .fileNoSuchFile || error.code == .fileReadNoSuchFile {
      return nil
    }
  }
}
