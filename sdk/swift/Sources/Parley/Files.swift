import Foundation

public enum FileContent: Sendable {
  case data(Data)
  case file(URL)

  func size() throws -> Int {
    switch self {
    case .data(let data): return data.count
    case .file(let url):
      do { return Int(try FileHandle(forReadingFrom: url).seekToEnd()) } catch { throw ParleyError.storage(error) }
    }
  }
}

/// A file to send.
public struct OutgoingFile: Sendable {
  let content: FileContent
  let attachment: Attachment

  /// `name` defaults to that of the file. `preview` marks a thumbnail of the preceding file.
  public init(
    _ content: FileContent, contentType: String = "application/octet-stream", name: String? = nil, width: Int? = nil,
    height: Int? = nil, preview: Bool? = nil
  ) {
    let ownName: String? = if case .file(let url) = content { url.lastPathComponent } else { nil }
    self.content = content
    attachment = Attachment(
      name: name ?? ownName, contentType: contentType, width: width, height: height, preview: preview)
  }
}

/// An HTTP PUT of a file of the outbox.
public struct FilePut: Sendable {
  public let url: URL
  public let file: URL
  public let headers: [String: String]
}

/// Makes one attempt to upload a file, and returns the HTTP status. It reports the number of bytes sent so far, and
/// stops when its task is cancelled. The outbox retries after an error.
public typealias Uploader = @Sendable (FilePut, _ progress: @escaping @Sendable (Int) -> Void) async throws -> Int

extension FileLink {
  func headers(for file: Attachment) -> [String: String] {
    ["Content-Type": file.contentType, "If-None-Match": writeOnce ? "*" : nil].compactMapValues { $0 }
  }
}

extension ParleyError {
  static func transfer(status: Int) -> ParleyError {
    ParleyError(.transfer, status == 0 ? "the server did not respond" : "the server responded with status \(status)")
  }
}

// Unlike the files of `send`, these calls need a connection.
extension ParleyClient {
  /// Uploads a file, such as a chat's picture. Use the result within 24 hours. `progress` receives the bytes sent.
  public func upload(
    _ file: OutgoingFile, to recipient: Recipient, progress: @escaping @Sendable (Int) -> Void = { _ in }
  ) async throws -> Attachment {
    let (details, size) = (file.attachment, try file.content.size())
    let link = try await request(
      UploadRequest(chat: recipient.chat, to: recipient.user, contentType: details.contentType, size: size))
    let url = try shell.address.resolve(link.url)
    _ = try await transfer(
      HTTPCall(method: "PUT", url: url, headers: link.headers(for: details), body: file.content, progress: progress))
    return details.patched(["ref": link.ref, "size": size])
  }

  /// Returns a URL for an attachment of the message `seq`. It needs no token, and lasts at least 15 minutes.
  public func fileURL(_ ref: String, of seq: Int, in chat: String) async throws -> URL {
    try await shell.address.resolve(request(DownloadRequest(chat: chat, seq: seq, ref: ref)).url)
  }

  /// Loads an attachment into memory. For a large one, pass its `fileURL` to a download task.
  public func download(_ ref: String, of seq: Int, in chat: String) async throws -> Data {
    try await transfer(HTTPCall(url: fileURL(ref, of: seq, in: chat)))
  }

  private func transfer(_ call: HTTPCall) async throws -> Data {
    let response = try await call.perform(failingWith: .transfer)
    guard response.status / 100 == 2 else { throw ParleyError.transfer(status: response.status) }
    return response.body
  }
}
