import Foundation

/// Collects a download in memory, and appends it to a file of the cache. A failing disk costs only that file.
final class DownloadBuffer: Sendable {
  private struct State {
    var bytes = Data()
    var status = 0
    var file: FileHandle?

    mutating func onDisk(_ work: (FileHandle) throws -> Void) {
      do { try file.map(work) } catch { file = nil }
    }
  }

  private let url: URL?
  private let state: Locked<State>

  /// Opens the file at once, so that a later deletion cannot be undone by creating it again.
  init(_ url: URL?) {
    self.url = url
    let descriptor = url.map { open($0.path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600) } ?? -1
    state = Locked(State(file: descriptor < 0 ? nil : FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)))
  }

  var bytes: Data { state.withLock { $0.bytes } }
  var count: Int { state.withLock { $0.bytes.count } }

  /// Reads what earlier downloads have stored.
  func load() async {
    guard let url, let stored = try? Data(contentsOf: url) else { return clear() }
    state.withLock { $0.bytes = stored }
  }

  func clear() {
    state.withLock {
      $0.bytes = Data()
      $0.onDisk { try $0.truncate(atOffset: 0) }
    }
  }

  /// Requests the missing bytes. Returns 200 if there are no more, and 0 if the connection has failed.
  func fetchRest(from source: URL, with transport: HTTPTransport) async -> Int {
    var call = HTTPCall(url: source, headers: ["Accept-Encoding": "identity"])
    if count > 0 { call.headers["Range"] = "bytes=\(count)-" }
    state.withLock { $0.status = 0 }
    let isComplete = (try? await transport(call) { self.handle($0) }) != nil
    let status = state.withLock { $0.status }
    guard [200, 206, 416].contains(status) else { return status }
    return isComplete ? 200 : 0
  }

  func synchronize() async { state.withLock { $0.onDisk { try $0.synchronize() } } }

  /// Returns the size of the file, or nil if it is unusable.
  func close() -> Int? {
    state.withLock { state in
      defer { state.file = nil }
      return (try? state.file?.seekToEnd()).map { Int($0) }
    }
  }

  private func handle(_ event: HTTPEvent) {
    switch event {
    case .sent: break
    case .head(let status, _):
      state.withLock { $0.status = status }
      if status == 200 { clear() }  // the server has ignored the range
    case .body(let data):
      state.withLock {
        guard $0.status == 200 || $0.status == 206 else { return }
        $0.bytes.append(data)
        $0.onDisk { try $0.write(contentsOf: data) }
      }
    }
  }
}
