import Foundation

private let patchBytesMax = 16 << 20  // URLSession takes a part of a file only from memory

/// Sends what the file storage lacks: the rest with tus, the next part, or the whole file.
struct UploadAttempt: Sendable {
  /// `stored` is the number of bytes that the file storage has confirmed. `sent` includes them.
  typealias Progress = @Sendable (_ stored: Int, _ sent: Int) -> Void

  let link: FileLink
  let url: URL
  let content: FileContent
  let attachment: Attachment

  /// No byte has been sent for the link's `ref`.
  let isNew: Bool
  let transport: HTTPTransport

  /// Replaces `transport` for the PUT of a whole file.
  var uploader: Uploader?

  /// Throws only if the file cannot be read.
  func run(progress: @escaping Progress) async throws -> UploadOutcome {
    if link.partSize > 0 { return try await sendPart(progress) }
    if link.resumable {
      let outcome = try await sendRest(progress)
      guard case .failed(let status) = outcome, status == 405 || status == 501 else { return outcome }
      // A proxy has rejected the method.
    }
    let status = await put(progress) ?? 0
    return status / 100 == 2 || (status == 412 && link.writeOnce) ? .stored : .failed(status: status)
  }

  private func put(_ progress: @escaping Progress) async -> Int? {
    let headers = ["Content-Type": attachment.contentType, "If-None-Match": link.writeOnce ? "*" : nil]
      .compactMapValues { $0 }
    if let uploader, case .file(let file) = content {
      return try? await uploader(FilePut(url: url, file: file, headers: headers)) { progress(0, $0) }
    }
    let call = HTTPCall(method: "PUT", url: url, headers: headers, body: content)
    return try? await call.perform(with: transport) { progress(0, $0) }.status
  }

  private func sendPart(_ progress: @escaping Progress) async throws -> UploadOutcome {
    let headers = ["Content-Type": "application/octet-stream"]
    let status = try await send("PUT", headers, from: link.partOffset, count: link.partSize, progress).status
    // After 404, the bucket has lost the upload, and the next link starts another one.
    return status / 100 == 2 ? .partStored : .failed(status: status == 404 ? 0 : status)
  }

  private func sendRest(_ progress: @escaping Progress) async throws -> UploadOutcome {
    var offset = 0
    var headers = ["Tus-Resumable": "1.0.0"]
    if !isNew {
      let head = try? await HTTPCall(method: "HEAD", url: url, headers: headers).perform(with: transport)
      guard let head, head.status / 100 == 2 else { return .failed(status: head?.status ?? 0) }
      guard let stored = head.uploadOffset, 0...attachment.size ~= stored else { return .failed(status: 0) }
      offset = stored
    }
    headers["Content-Type"] = "application/offset+octet-stream"
    while offset < attachment.size {
      let count = min(patchBytesMax, attachment.size - offset)
      headers["Upload-Offset"] = "\(offset)"
      let (status, stored) = try await send("PATCH", headers, from: offset, count: count, progress)
      offset += count
      guard status / 100 == 2, stored == offset else { return .failed(status: status / 100 == 2 ? 0 : status) }
    }
    return .stored
  }

  private func send(
    _ method: String, _ headers: [String: String], from: Int, count: Int, _ progress: @escaping Progress
  )
    async throws -> (status: Int, uploadOffset: Int?)
  {
    progress(from, from)
    let part = Data(try content.mapped().part(at: max(0, from), count))
    let call = HTTPCall(method: method, url: url, headers: headers, body: .data(part))
    let response = try? await call.perform(with: transport) { progress(from, from + $0) }
    return (response?.status ?? 0, response?.uploadOffset)
  }
}
