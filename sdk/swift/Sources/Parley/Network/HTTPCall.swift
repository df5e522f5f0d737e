import Foundation

#if os(Linux)
  import FoundationNetworking
#endif

/// One HTTP request. Its session is ephemeral, so that no message or file stays in the system's cache.
struct HTTPCall: Sendable {
  typealias Response = (status: Int, body: Data)

  var method = "GET"
  let url: URL
  var headers: [String: String] = [:]
  var body: FileContent?

  /// Receives the number of bytes sent so far.
  var progress: @Sendable (Int) -> Void = { _ in }

  /// Fails with `kind` if there is no response, or after 60 s without progress.
  func perform(failingWith kind: ParleyError.Kind) async throws -> Response {
    var request = URLRequest(url: url, timeoutInterval: 60)
    request.httpMethod = method
    request.allHTTPHeaderFields = headers
    let collector = Collector(kind, progress)
    let session = URLSession(configuration: .ephemeral, delegate: collector, delegateQueue: nil)
    let task: URLSessionTask =
      switch body {
      case .data(let data): session.uploadTask(with: request, from: data)
      case .file(let file): session.uploadTask(with: request, fromFile: file)
      case nil: session.dataTask(with: request)
      }
    task.resume()
    defer {
      if Task.isCancelled { task.cancel() }
      session.finishTasksAndInvalidate()
    }
    return try await collector.response.value()
  }
}

private final class Collector: NSObject, URLSessionDataDelegate {
  let response = Promise<HTTPCall.Response>()
  private let body = Locked(Data())
  private let kind: ParleyError.Kind
  private let progress: @Sendable (Int) -> Void

  init(_ kind: ParleyError.Kind, _ progress: @escaping @Sendable (Int) -> Void) {
    self.kind = kind
    self.progress = progress
  }

  func urlSession(
    _ session: URLSession, task: URLSessionTask, didSendBodyData bytesSent: Int64, totalBytesSent: Int64,
    totalBytesExpectedToSend: Int64
  ) {
    progress(Int(totalBytesSent))
  }

  func urlSession(_ session: URLSession, dataTask: URLSessionDataTask, didReceive data: Data) {
    body.withLock { $0.append(data) }
  }

  func urlSession(_ session: URLSession, task: URLSessionTask, didCompleteWithError error: (any Error)?) {
    // The full description would include the URL, and a signed URL is a credential.
    if let error { return response.fail(ParleyError(kind, error.localizedDescription)) }
    response.succeed(((task.response as? HTTPURLResponse)?.statusCode ?? 0, body.withLock { $0 }))
  }
}
