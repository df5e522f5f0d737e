import Foundation

/// The copies of the pending messages' files, and the cached files.
struct LocalFiles: Sendable {
  let folder: URL?
  let cacheFolder: URL?

  init(_ storage: any ParleyStorage, directory: URL?, keyFile: URL?) {
    func folder(_ name: String) -> URL? {
      (storage as? SQLiteStorage)?.file.appendingPathExtension(name)
        ?? directory?.appendingPathComponent("parley-\(name)") ?? keyFile?.appendingPathExtension(name)
    }
    (self.folder, cacheFolder) = (folder("files"), folder("cache"))
  }

  // MARK: The outbox

  /// Copies all of `files` or none, outside the main actor.
  func copy(_ files: [OutgoingFile]) async throws -> [StoredFile] {
    guard let folder else {
      throw ParleyError(.invalid, "to send files, use SQLiteStorage or set the option directory")
    }
    var copies: [StoredFile] = []
    do {
      try folder.createFolder()
      for file in files.flatMap({ $0.parts }) {
        let copy = folder.appendingPathComponent(newId())
        try await file.store(at: copy)
        let attachment = file.attachment.patched(["size": try FileContent.file(copy).size()])
        copies.append(StoredFile(json: JSONObject(fields: ["id": copy.lastPathComponent, "attachment": attachment])))
      }
      return copies
    } catch {
      for copy in copies { delete(copy.id) }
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

  /// A path for a temporary file. In the outbox's folder, a logout or the next start deletes what a crash has left.
  func newScratchFile() -> URL {
    try? folder?.createFolder()
    return (folder ?? FileManager.default.temporaryDirectory).appendingPathComponent("parley-\(newId())")
  }

  /// Deletes the copies that a crash has left behind.
  func keepOnly(_ ids: Set<String>) {
    try? folder?.children().map { $0.lastPathComponent }.filter { !ids.contains($0) }.forEach(delete)
  }

  // MARK: The cache

  /// The sizes of the cached files, by ID. They are read outside the main actor.
  func cachedSizes() async -> [String: Int] {
    let files = (try? cacheFolder?.children()) ?? []
    return files.reduce(into: [:]) { $0[$1.lastPathComponent] = (try? FileContent.file($1).size()) ?? 0 }
  }

  /// Returns the place of a cached file. Its folder is created if it is missing.
  func prepareCached(_ id: String) -> URL? {
    guard var folder = cacheFolder else { return nil }
    if !FileManager.default.fileExists(atPath: folder.path) {
      var values = URLResourceValues()
      values.isExcludedFromBackup = true
      try? folder.createFolder()
      try? folder.setResourceValues(values)
    }
    return folder.appendingPathComponent(id)
  }

  /// After a failure, the file is downloaded again.
  func moveToCache(_ id: String) {
    if let target = prepareCached(id) { try? folder?.appendingPathComponent(id).move(to: target) }
    delete(id)
  }

  func deleteCached(_ id: String) {
    if !id.isEmpty { try? cacheFolder?.appendingPathComponent(id).remove() }
  }
}
