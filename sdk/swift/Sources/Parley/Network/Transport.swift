import Foundation

#if os(Linux)
  import ParleyLinux
#else
  import zlib
#endif

/// Above the server's maximum of 5 MiB.
let messageBytesMax = 8 << 20
let subprotocol = "parley.v1.json"

public enum SocketEvent: Sendable {
  case opened
  case text(String)
  /// A compressed message. The client decompresses it.
  case binary(Data)
  /// A socket that fails to open reports the code 1006.
  case closed(code: Int, reason: String)
}

/// Receives a socket's events in order, on any thread.
public typealias SocketListener = @Sendable (SocketEvent) -> Void

/// Starts to open a WebSocket with the subprotocol `parley.v1.json`. It must accept messages of 5 MiB.
public typealias Transport = @MainActor (URL, @escaping SocketListener) -> any ParleySocket

public protocol ParleySocket: Sendable {
  /// Whether the socket reports binary messages. If so, the client asks the server for compression.
  var receivesBinary: Bool { get }

  @MainActor func send(_ text: String)

  /// Closes the socket, or stops opening it. The client ignores later events.
  @MainActor func close()
}

/// A socket's event after decoding.
enum Incoming: Sendable {
  case opened
  case frames([JSONObject?])
  case closed(code: Int, reason: String)

  /// Returns a listener that decodes on the socket's thread, and passes the results to the main actor in order.
  static func listener(_ handle: @escaping @MainActor (Incoming) -> Void) -> SocketListener {
    { event in
      let decoded = decode(event)
      DispatchQueue.main.async { MainActor.assumeIsolated { handle(decoded) } }
    }
  }

  private static func decode(_ event: SocketEvent) -> Incoming {
    switch event {
    case .opened: .opened
    case .text(let text): .frames(JSONObject.frames(in: text))
    case .binary(let data): .frames(decompress(data).map(JSONObject.frames) ?? [nil])
    case .closed(let code, let reason): .closed(code: code, reason: reason)
    }
  }
}

/// Returns the text of a compressed message, which has its size in 4 bytes and then raw deflate data.
private func decompress(_ message: Data) -> String? {
  let size = message.prefix(4).reduce(0) { $0 << 8 | Int($1) }
  guard message.count > 4, size <= messageBytesMax else { return nil }
  var input = [UInt8](message.dropFirst(4))
  var output = [UInt8](repeating: 0, count: size)
  let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)  // zlib needs a fixed address
  defer { stream.deallocate() }
  stream.initialize(to: z_stream())
  guard inflateInit2_(stream, -MAX_WBITS, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK else { return nil }
  defer { inflateEnd(stream) }
  let status = input.withUnsafeMutableBufferPointer { input in
    output.withUnsafeMutableBufferPointer { output in
      stream.pointee.next_in = input.baseAddress
      stream.pointee.avail_in = UInt32(input.count)
      stream.pointee.next_out = output.baseAddress
      stream.pointee.avail_out = UInt32(size)
      return inflate(stream, Z_FINISH)
    }
  }
  return status == Z_STREAM_END && stream.pointee.avail_out == 0 ? String(decoding: output, as: UTF8.self) : nil
}
