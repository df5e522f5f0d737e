import Foundation

/// The copies of the pending messages' files.
struct OutboxFiles: Sendable {
  let folder: URL?

  init(_ storage: any ParleyStorage, directory: URL?) {
    folder =
      (storage as? SQLiteStorage)?.file.appendingPathExtension("files")
      ?? directory?.appendingPathComponent("parley-files")
  }

  /// Copies all of `files` or none, outside the main actor.
  func copy(_ files: [OutgoingFile]) async throws -> [StoredFile] {
    guard let folder else {
      throw ParleyError(.invalid, "to send files, use SQLiteStorage or set the option directory")
    }
    let ids = files.map { _ in newId() }
    do {
      try folder.createFolder()
      return try zip(ids, files).map { id, file in
        let copy = folder.appendingPathComponent(id)
        try copy.store(file.content)
        let attachment = file.attachment.patched(["size": try FileContent.file(copy).size()])
        return StoredFile(json: JSONObject(fields: ["id": id, "attachment": attachment]))
      }
    } catch {
      ids.forEach(delete)
      throw ParleyError.storage(error)
    }
  }

  func url(of file: StoredFile) throws -> URL {
    guard let url = folder?.appendingPathComponent(file.id), (try? FileContent.file(url).size()) == file.attachment.size
    else {
      throw ParleyError(.storage, "the copy \(file.id) of a file is missing or damaged")
    }
    return url
  }

  /// After a failure, the next start tries again.
  func delete(_ id: String) {
    if !id.isEmpty { try? folder?.appendingPathComponent(id).remove() }
  }

  /// Deletes the copies that a crash has left behind.
  func keepOnly(_ ids: Set<String>) {
    try? folder?.children().map { $0.lastPathComponent }.filter { !ids.contains($0) }.forEach(delete)
  }
}
