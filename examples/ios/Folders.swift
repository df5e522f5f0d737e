// The folders of the database and of the state that the app shares with its extension.
import Foundation
import Parley

enum Folders {
  static let local = FileManager.default.urls(for: .applicationSupportDirectory, in: .userDomainMask)[0]
    .appendingPathComponent("chat")
  static let shared = FileManager.default.containerURL(forSecurityApplicationGroupIdentifier: "group.com.example")!

  static func storage() throws -> SQLiteStorage {
    var (folder, values) = (local, URLResourceValues())
    values.isExcludedFromBackup = true
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    try folder.setResourceValues(values)
    return SQLiteStorage(folder.appendingPathComponent("parley.db"))
  }
}
