import Foundation

#if os(Linux)
  import FoundationNetworking
#endif

package enum HTTPEvent: Sendable {
  /// The number of bytes of the request's body that have been sent so far.
  case sent(Int)
  case head(status: Int, uploadOffset: Int?)
  case body(Data)
}

/// Runs a request, reports its events in order, and stops when its task is cancelled. It throws if the response is
/// incomplete.
package typealias HTTPTransport = @Sendable (HTTPCall, @escaping @Sendable (HTTPEvent) -> Void) async throws -> Void

/// One HTTP request. Its session is ephemeral, so that no message or file stays in the system's cache.
package struct HTTPCall: Sendable {
  package var method = "GET"
  package let url: URL
  package var headers: [String: String] = [:]
  package var body: FileContent?

  /// The default transport. It also fails after 60 s without progress.
  static let urlSession: HTTPTransport = { call, listener in
    var request = URLRequest(url: call.url, timeoutInterval: 60)
    request.httpMethod = call.method
    request.allHTTPHeaderFields = call.headers
    let reporter = ResponseReader(listener)
    let session = URLSession(configuration: .ephemeral, delegate: reporter, delegateQueue: nil)
    let task: URLSessionTask =
      switch call.body {
      case .data(let data): session.uploadTask(with: request, from: data)
      case .file(let file): session.uploadTask(with: request, fromFile: file)
      case nil: session.dataTask(with: request)
      }
    task.resume()
    defer {
      if Task.isCancelled { task.cancel() }
      session.finishTasksAndInvalidate()
    }
    try await reporter.end.value()
  }

  /// `progress` receives the number of bytes sent so far.
  func perform(with transport: HTTPTransport = urlSession, progress: @escaping @Sendable (Int) -> Void = { _ in })
    async throws -> (status: Int, uploadOffset: Int?, body: Data)
  {
    let response = Locked((status: 0, uploadOffset: Int?.none, body: Data()))
    do {
      try await transport(self) { event in
        switch event {
        case .sent(let bytes): progress(bytes)
        case .head(let status, let offset): response.withLock { ($0.status, $0.uploadOffset) = (status, offset) }
        case .body(let data): response.withLock { $0.body.append(data) }
        }
      }
    } catch let error as ParleyError {
      // A server that rejects a large body closes the connection while the rest is being sent.
      if response.withLock({ $0.status }) < 400 { throw error }
    }
    return response.withLock { $0 }
  }

  /// Sends a request of the HTTP API. The frame is empty if the response is not a JSON object.
  static func post(_ body: JSONObject, to url: URL, headers: [String: String] = [:], timeout: TimeInterval) async throws
    -> (status: Int, frame: JSONObject)
  {
    let headers = headers.merging(["Content-Type": "application/json"]) { $1 }
    #if os(Linux)
      let response = try await curlPost(body.description, to: url, headers: headers, timeout: timeout)
    #else
      let response = try await urlSessionPost(body.description, to: url, headers: headers, timeout: timeout)
    #endif
    return (response.status, JSONObject(parsing: String(decoding: response.body, as: UTF8.self)) ?? [:])
  }
}

/// Sends a request of the HTTP API on Apple's systems. It also exists on Linux, so that the tests can run it.
package func urlSessionPost(_ text: String, to url: URL, headers: [String: String], timeout: TimeInterval) async throws
  -> (status: Int, body: Data)
{
  let call = HTTPCall(method: "POST", url: url, headers: headers, body: .data(Data(text.utf8)))
  guard let response = try await withTimeout(timeout, { try await call.perform() }) else {
    throw ParleyError(.offline, "the server did not respond in time")
  }
  return (response.status, response.body)
}

private final class ResponseReader: NSObject, URLSessionDataDelegate {
  let end = Promise<Void>()
  private let listener: @Sendable (HTTPEvent) -> Void
  private let hasHead = Locked(false)

  init(_ listener: @escaping @Sendable (HTTPEvent) -> Void) { self.listener = listener }

  func urlSession(
    _ session: URLSession, task: URLSessionTask, didSendBodyData bytesSent: Int64, totalBytesSent: Int64,
    totalBytesExpectedToSend: Int64
  ) {
    listener(.sent(Int(totalBytesSent)))
  }

  func urlSession(_ session: URLSession, dataTask: URLSessionDataTask, didReceive data: Data) {
    reportHead(of: dataTask)
    listener(.body(data))
  }

  func urlSession(_ session: URLSession, task: URLSessionTask, didCompleteWithError error: (any Error)?) {
    reportHead(of: task)
    // The full description would include the URL, and a signed URL is a credential.
    if let error { end.fail(ParleyError(.offline, error.localizedDescription)) } else { end.succeed(()) }
  }

  private func reportHead(of task: URLSessionTask) {
    guard !hasHead.withLock({ $0 }), let response = task.response as? HTTPURLResponse else { return }
    hasHead.withLock { $0 = true }
    let offset = response.value(forHTTPHeaderField: "Upload-Offset").flatMap { Int($0) }
    listener(.head(status: response.statusCode, uploadOffset: offset))
  }
}
