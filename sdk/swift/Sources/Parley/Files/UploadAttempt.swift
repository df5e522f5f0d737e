import Foundation

private let patchBytesMax = 16 << 20  // URLSession takes a part of a file only from memory
private let tus = ["Tus-Resumable": "1.0.0"]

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

  /// Shared by the attempts of one upload.
  let fallback: Locked<TusFallback>

  /// Replaces `transport` for the PUT of a whole file.
  var uploader: Uploader?

  /// Throws only if the file cannot be read.
  func run(progress: @escaping Progress) async throws -> UploadOutcome {
    if link.partSize > 0 { return try await sendPart(progress) }
    if link.resumable {
      if let outcome = try await sendRest(progress) { return outcome }
      return await fallBack(progress)
    }
    let status = await put(progress) ?? 0
    return status / 100 == 2 || (status == 412 && link.writeOnce) ? .stored : .failed(status: status)
  }

  private var wholePut: HTTPCall {
    let headers = ["Content-Type": attachment.contentType, "If-None-Match": link.writeOnce ? "*" : nil]
    return HTTPCall(method: "PUT", url: url, headers: headers.compactMapValues { $0 }, body: content)
  }

  private func put(_ progress: @escaping Progress) async -> Int? {
    if let uploader, case .file(let file) = content {
      return try? await uploader(FilePut(url: url, file: file, headers: wholePut.headers)) { progress(0, $0) }
    }
    return try? await wholePut.perform(with: transport) { progress(0, $0) }.status
  }

  private func fallBack(_ progress: @escaping Progress) async -> UploadOutcome {
    let stored = fallback.withLock { $0.storedBytes }  // the edge keeps them until the PUT is complete
    progress(stored, 0)
    let response = try? await wholePut.perform(with: transport) { progress(stored, $0) }
    return fallback.withLock { $0.outcomeOfPut(status: response?.status ?? 0, body: response?.body ?? Data()) }
  }

  private func sendPart(_ progress: @escaping Progress) async throws -> UploadOutcome {
    let headers = ["Content-Type": "application/octet-stream"]
    let status = try await send("PUT", headers, from: link.partOffset, count: link.partSize, progress).status
    // After 404, the bucket has lost the upload, and the next link starts another one.
    return status / 100 == 2 ? .partStored : .failed(status: status == 404 ? 0 : status)
  }

  /// Returns nil if the file needs a single PUT.
  private func sendRest(_ progress: @escaping Progress) async throws -> UploadOutcome? {
    var offset = 0
    if !isNew {
      let head = try? await HTTPCall(method: "HEAD", url: url, headers: tus).perform(with: transport)
      guard let stored = validOffset(head?.status ?? 0, head?.uploadOffset) else {
        return await tusFailed(head?.status ?? 0, isHead: true)
      }
      offset = stored
    }
    var headers = tus
    headers["Content-Type"] = "application/offset+octet-stream"
    while offset < attachment.size {
      if fallback.withLock({ $0.isDue(at: offset) }) { return nil }
      let count = min(patchBytesMax, attachment.size - offset)
      headers["Upload-Offset"] = "\(offset)"
      let (status, reported) = try await send("PATCH", headers, from: offset, count: count, progress)
      offset += count
      let stored = validOffset(status, reported)
      if stored != offset { return await tusFailed(stored == nil ? status : 0, isHead: false) }
    }
    return .stored
  }

  private func validOffset(_ status: Int, _ offset: Int?) -> Int? {
    guard status / 100 == 2, let offset, 0...attachment.size ~= offset else { return nil }
    return offset
  }

  /// Returns nil if the file needs a single PUT.
  private func tusFailed(_ status: Int, isHead: Bool) async -> UploadOutcome? {
    let isRefusal = TusFallback.isRefusal(status)
    if isHead, !isRefusal {
      // The edge denies a GET of this URL, which shows that it is reachable.
      let probe = try? await HTTPCall(url: url).perform(with: transport)
      if isTemporary(status: probe?.status ?? 0) {
        fallback.withLock { $0.reset() }
        return .failed(status: status)
      }
    }
    if fallback.withLock({ $0.isDue(after: status, isHead: isHead) }) { return nil }
    return .failed(status: isRefusal ? 0 : status)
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
