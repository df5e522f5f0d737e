import Foundation
import Parley

/// Runs all tasks on the main queue, so that their order is fixed and a test can wait until the client is idle.
@MainActor
enum Scheduler {
  private typealias Enqueue = @convention(thin) (UnownedJob) -> Void
  private typealias Hook = @convention(thin) (UnownedJob, Enqueue) -> Void

  /// The runtime does not report the main actor's own jobs. This exceeds the longest chain of them.
  private nonisolated static let quietPasses = 20
  private nonisolated static let passesLeft = Locked(0)

  static func install() {
    dlsym(nil, "swift_task_enqueueGlobal_hook").assumingMemoryBound(to: Hook?.self).pointee = { job, _ in
      Scheduler.passesLeft.withLock { $0 = Scheduler.quietPasses }
      MainActor.shared.enqueue(job)
    }
  }

  static func settle() async {
    passesLeft.withLock { $0 = quietPasses }
    await withCheckedContinuation { resumeWhenIdle($0) }
  }

  private nonisolated static func resumeWhenIdle(_ waiter: CheckedContinuation<Void, Never>) {
    DispatchQueue.main.async {
      passesLeft.withLock { $0 -= 1 }
      passesLeft.withLock { $0 > 0 } ? resumeWhenIdle(waiter) : waiter.resume()
    }
  }
}

/// The surroundings of one client: virtual time, a fake socket and uploader, and a storage that logs its writes.
@MainActor
final class World: ParleyClock, ParleySocket {
  nonisolated let receivesBinary = false
  var wallMs: Int
  var elapsedMs: Int { wallMs }
  var writes: [[String: String?]]
  var effects: [JSONObject] = []
  var isDiskFull = false
  private(set) var token = Promise<String>()
  private(set) var socket: SocketListener = { _ in }
  private(set) var put: (progress: @Sendable (Int) -> Void, status: Promise<Int>)?
  private var timers: [(id: Int, time: Int, callback: @MainActor () -> Void)] = []
  private var lastTimer = 0

  init(wallMs: Int = 1_800_000_000_000, writes: [[String: String?]] = []) {
    self.wallMs = wallMs
    self.writes = writes
  }

  func start(
    _ user: String = "ann", storage: (any ParleyStorage)? = nil, configure: (inout ParleyOptions) -> Void = { _ in }
  ) async throws -> ParleyClient {
    var options = ParleyOptions()
    options.clock = self
    options.prefetchChats = 0
    options.uploader = { try await self.upload($0, $1) }
    options.transport = { _, listener in
      self.effects.append(["is": "open"])
      self.socket = listener
      return self
    }
    configure(&options)
    let storage = storage ?? LoggingStorage(world: self)
    return try await .start(url: "http://parley.test", user: user, storage: storage, options: options) { @MainActor in
      self.effects.append(["is": "token"])
      self.token = Promise()
      return try await self.token.value()
    }
  }

  /// Advances the time, and returns when the client is idle.
  func run(ms: Int = 0) async {
    let end = wallMs + ms
    await Scheduler.settle()
    while let next = timers.min(by: { $0.time < $1.time }), next.time <= end {
      timers.removeAll { $0.id == next.id }
      wallMs = next.time
      next.callback()
      await Scheduler.settle()
    }
    wallMs = end
  }

  func schedule(afterMs delay: Int, _ callback: @escaping @MainActor () -> Void) -> @MainActor () -> Void {
    lastTimer += 1
    timers.append((lastTimer, wallMs + delay, callback))
    return { [lastTimer] in self.timers.removeAll { $0.id == lastTimer } }
  }

  func send(_ text: String) { effects.append(["is": "send", "text": .string(text)]) }
  func close() { effects.append(["is": "close"]) }

  var sent: [JSONObject] { effects.flatMap { JSONObject.frames(in: $0.get("text", or: "")) }.compactMap { $0 } }

  func receive(_ frames: JSONObject...) async {
    socket(.text(frames.map(\.description).joined(separator: "\n")))
    await run()
  }

  func greet() async {
    await run()
    token.succeed("token")
    await run()
    socket(.opened)
    await receive(["type": "welcome", "user": "ann"])
  }

  func logIn(chats: [ChatSummary] = []) async {
    await greet()
    await receive(["type": "resync", "era": "1", "chats": chats.jsonValue], ["type": "live"])
    effects = []
  }

  private func upload(_ file: FilePut, _ progress: @escaping @Sendable (Int) -> Void) async throws -> Int {
    let text = try String(contentsOf: file.file, encoding: .utf8)
    effects.append(
      JSONObject(fields: [
        "is": "put", "url": file.url.absoluteString, "content_type": file.headers["Content-Type"],
        "write_once": file.headers["If-None-Match"] == "*",
        "text": text,
      ]))
    let status = Promise<Int>()
    put = (progress, status)
    defer { if Task.isCancelled { effects.append(["is": "abort"]) } }
    return try await status.value()
  }
}

@MainActor
private struct LoggingStorage: ParleyStorage {
  let world: World

  func load() -> [String: String] { world.writes.joined().reduce(into: [:]) { $0[$1.key] = $1.value } }

  func write(_ rows: [String: String?]) async throws {
    await withCheckedContinuation { idle in _ = world.schedule(afterMs: 0) { idle.resume() } }
    if world.isDiskFull { throw POSIXError(.ENOSPC) }
    world.writes.append(rows)
    world.effects.append(["is": "write"])
  }

  func close() {}
}

func inboxEntry(_ inboxSeq: Int, _ chat: String, _ seq: Int) -> JSONObject {
  Message(chat: chat, seq: seq, tsMs: inboxSeq, kind: .text, sender: "bob", count: seq, inboxSeq: inboxSeq, era: "1")
    .json.patched(["type": "message"])
}
