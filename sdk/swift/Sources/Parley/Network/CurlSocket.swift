#if os(Linux)
  import Foundation
  import ParleyLinux

  typealias DefaultSocket = CurlSocket

  /// The default transport on Linux, where `URLSessionWebSocketTask` splits long messages. One thread owns the handle.
  final class CurlSocket: ParleySocket {
    let receivesBinary = true
    private let state = Locked((queue: [String](), isClosed: false, isWoken: false))
    private let wakeup = Pipe()

    init(_ url: URL, _ listener: @escaping SocketListener) {
      Thread.detachNewThread { listener(self.run(url, listener)) }
    }

    func send(_ text: String) {
      state.withLock { $0.queue.append(text) }
      wake()
    }

    func close() {
      state.withLock { $0.isClosed = true }
      wake()
    }

    /// The pipe holds at most one byte, so neither side blocks.
    private func wake() {
      state.withLock {
        if !$0.isWoken { $0.isWoken = write(wakeup.fileHandleForWriting.fileDescriptor, "!", 1) == 1 }
      }
    }

    /// Returns the last event.
    private func run(_ url: URL, _ listener: SocketListener) -> SocketEvent {
      var link = Link()
      let headers = curl_slist_append(nil, "Sec-WebSocket-Protocol: \(subprotocol)")
      defer {
        curl_easy_cleanup(link.curl)
        curl_slist_free_all(headers)
      }
      var socket: Int32 = -1
      let result = parley_curl_connect(link.curl, url.absoluteString, headers, &socket)
      guard result == CURLE_OK else { return failure(result) }
      listener(.opened)
      while true {
        let isClosed = state.withLock {
          if $0.isWoken { _ = wakeup.fileHandleForReading.readData(ofLength: 1) }
          link.unsent += $0.queue.map { ArraySlice($0.utf8) }
          ($0.queue, $0.isWoken) = ([], false)
          return $0.isClosed
        }
        let sending = link.flush()
        if isClosed { return link.close() }
        if let last = link.receive(listener) { return last }
        guard sending == CURLE_OK || sending == CURLE_AGAIN else { return failure(sending) }
        var sources = [
          pollfd(fd: socket, events: Int16(link.unsent.isEmpty ? POLLIN : POLLIN | POLLOUT), revents: 0),
          pollfd(fd: wakeup.fileHandleForReading.fileDescriptor, events: Int16(POLLIN), revents: 0),
        ]
        poll(&sources, 2, -1)
      }
    }
  }

  /// A connection, and the messages that it has partly sent or received. Its calls do not block.
  private struct Link {
    let curl = curl_easy_init()
    var unsent: [ArraySlice<UInt8>] = []
    private var message = Data()
    private var buffer = [UInt8](repeating: 0, count: 65536)

    mutating func flush() -> CURLcode {
      while let bytes = unsent.first {
        var sent = 0
        let result = bytes.withUnsafeBytes {
          curl_ws_send(curl, $0.baseAddress, $0.count, &sent, 0, UInt32(CURLWS_TEXT))
        }
        guard result == CURLE_OK else { return result }
        unsent[0].removeFirst(sent)
        if unsent[0].isEmpty { unsent.removeFirst() }
      }
      return CURLE_OK
    }

    func close() -> SocketEvent {
      var (code, sent) = (UInt16(1000).bigEndian, 0)
      if unsent.isEmpty { curl_ws_send(curl, &code, 2, &sent, 0, UInt32(CURLWS_CLOSE)) }
      return .closed(code: 1000, reason: "")
    }

    /// Reports the messages that have arrived. Returns the last event if the connection has ended.
    mutating func receive(_ listener: SocketListener) -> SocketEvent? {
      while message.count <= messageBytesMax {
        var count = 0
        var header: UnsafePointer<curl_ws_frame>?
        let result = curl_ws_recv(curl, &buffer, buffer.count, &count, &header)
        if result == CURLE_AGAIN { return nil }
        guard result == CURLE_OK, let frame = header?.pointee else { return failure(result) }
        if frame.flags & (CURLWS_PING | CURLWS_PONG) != 0 { continue }
        let isClosing = frame.flags & CURLWS_CLOSE != 0
        if isClosing, frame.offset == 0 { message = Data() }
        message.append(buffer, count: count)
        if frame.bytesleft > 0 || frame.flags & CURLWS_CONT != 0 { continue }
        if isClosing {
          let code = message.count < 2 ? 1005 : Int(message[0]) << 8 | Int(message[1])
          return .closed(code: code, reason: String(decoding: message.dropFirst(2), as: UTF8.self))
        }
        listener(message.first == 0 ? .binary(message) : .text(String(decoding: message, as: UTF8.self)))
        message = Data()
      }
      return .closed(code: 1006, reason: "a message exceeds \(messageBytesMax) bytes")
    }
  }

  private func failure(_ result: CURLcode) -> SocketEvent {
    .closed(code: 1006, reason: String(cString: curl_easy_strerror(result)))
  }
#endif
