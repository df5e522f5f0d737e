import Foundation

#if os(Linux)
  import FoundationNetworking
#else
  typealias DefaultSocket = URLSessionSocket
#endif

/// The default transport on Apple's systems.
public final class URLSessionSocket: ParleySocket {
  public let receivesBinary = true
  package let task: URLSessionWebSocketTask
  private let outgoing = AsyncStream.makeStream(of: String.self)

  public init(_ url: URL, _ listener: @escaping SocketListener, configuration: URLSessionConfiguration = .ephemeral) {
    let session = URLSession(configuration: configuration, delegate: Reader(listener), delegateQueue: nil)
    task = session.webSocketTask(with: url, protocols: [subprotocol])
    task.maximumMessageSize = messageBytesMax  // the default is 1 MiB
    task.resume()
    Task { [task, texts = outgoing.stream] in
      for await text in texts { try? await task.send(.string(text)) }  // the reader reports a broken connection
      task.cancel(with: .normalClosure, reason: nil)
      session.finishTasksAndInvalidate()
    }
  }

  public func send(_ text: String) { outgoing.continuation.yield(text) }

  /// The last messages have a second to leave, because a send on a dead connection would not end.
  public func close() {
    outgoing.continuation.finish()
    DispatchQueue.main.asyncAfter(deadline: .now() + 1) { [task] in task.cancel() }
  }
}

private final class Reader: NSObject, URLSessionWebSocketDelegate {
  private let listener: SocketListener
  private let hasOpened = Locked(false)

  init(_ listener: @escaping SocketListener) { self.listener = listener }

  func urlSession(_ session: URLSession, webSocketTask: URLSessionWebSocketTask, didOpenWithProtocol name: String?) {
    hasOpened.withLock { $0 = true }
    listener(.opened)
    Task { await read(webSocketTask) }
  }

  /// The end of an open socket is reported by `read`, so that it cannot overtake the last message.
  func urlSession(
    _: URLSession, webSocketTask: URLSessionWebSocketTask, didCloseWith: URLSessionWebSocketTask.CloseCode,
    reason: Data?
  ) {}

  func urlSession(_ session: URLSession, task: URLSessionTask, didCompleteWithError error: (any Error)?) {
    if !hasOpened.withLock({ $0 }) { listener(.closed(code: 1006, reason: error?.localizedDescription ?? "")) }
  }

  private func read(_ task: URLSessionWebSocketTask) async {
    do {
      while true {
        let message = try await task.receive()
        if case .string(let text) = message { listener(.text(text)) }
        if case .data(let data) = message { listener(.binary(data)) }
      }
    } catch {
      let code = task.closeCode.rawValue
      listener(.closed(code: code == 0 ? 1006 : code, reason: error.localizedDescription))
    }
  }
}
