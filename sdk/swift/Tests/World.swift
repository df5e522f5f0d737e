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

/// The surroundings of one client: virtual time, a fake socket, fake HTTP, and a storage that logs its writes.
@MainActor
final class World: ParleyClock, ParleySocket {
  nonisolated let receivesBinary = false
  var wallMs: Int { wall.withLock { $0 } }
  private(set) var elapsedMs = 0
  private(set) var wakeups = 0
  let wall: Locked<Int>
  var writes: [[String: String?]]
  var effects: [JSONObject] = []
  var isDiskFull = false
  var hasUploader = true
  private(set) lazy var crypto = FakeCrypto { [weak self] in self?.effects.append($0) }
  private(set) var token = Promise<String>()
  private(set) var socket: SocketListener = { _ in }
  private(set) var put: (progress: @Sendable (Int) -> Void, status: Promise<Int>)?
  private var requests: [(listener: @Sendable (HTTPEvent) -> Void, end: Promise<Void>)] = []
  private var timers: [(id: Int, time: Int, callback: @MainActor () -> Void)] = []
  private var lastTimer = 0

  init(wallMs: Int = 1_800_000_000_000, writes: [[String: String?]] = []) {
    wall = Locked(wallMs)
    self.writes = writes
  }

  func start(
    _ user: String = "ann", storage: (any ParleyStorage)? = nil, configure: (inout ParleyOptions) -> Void = { _ in }
  ) async throws -> ParleyClient {
    var options = ParleyOptions()
    options.clock = self
    options.prefetchChats = 0
    options.fileTransport = { try await self.perform($0, $1) }
    if hasUploader { options.uploader = { try await self.upload($0, $1) } }
    options.transport = { _, listener in
      self.effects.append(["is": "open"])
      self.socket = listener
      return self
    }
    options.freshToken = { @MainActor in try await self.fetchToken(rejected: true) }
    configure(&options)
    let storage = storage ?? LoggingStorage(world: self)
    return try await .start(url: "http://parley.test", user: user, storage: storage, options: options) { @MainActor in
      try await self.fetchToken(rejected: false)
    }
  }

  private func fetchToken(rejected: Bool) async throws -> String {
    effects.append(["is": "token", "rejected": .bool(rejected)])
    token = Promise()
    return try await token.value()
  }

  /// Advances the time, and returns when the client is idle.
  func run(ms: Int = 0) async {
    let end = elapsedMs + ms
    await Scheduler.settle()
    while let next = timers.min(by: { $0.time < $1.time }), next.time <= end {
      timers.removeAll { $0.id == next.id }
      if next.time > elapsedMs { wakeups += 1 }
      advance(to: next.time)
      next.callback()
      await Scheduler.settle()
    }
    advance(to: end)
  }

  /// Only the wall clock runs while a phone sleeps.
  func suspend(ms: Int) { wall.withLock { $0 += ms } }

  private func advance(to time: Int) {
    suspend(ms: time - elapsedMs)
    elapsedMs = time
  }

  func schedule(afterMs delay: Int, _ callback: @escaping @MainActor () -> Void) -> @MainActor () -> Void {
    lastTimer += 1
    timers.append((lastTimer, elapsedMs + delay, callback))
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
    await receive(["type": "welcome", "user": "ann", "features": ["remove_reactions"]])
  }

  func logIn(chats: [ChatSummary] = []) async {
    await greet()
    await receive(["type": "resync", "era": "1", "chats": chats.jsonValue], ["type": "live"])
    effects = []
  }

  /// Executes the command `http`.
  func respond(_ command: JSONObject) {
    let (listener, end) = requests[command.get("id", or: 0) - 1]
    if let bytes: Int = command.get("sent") { listener(.sent(bytes)) }
    if let status: Int = command.get("status") {
      let offset = command.get("headers", or: JSONObject()).get("upload-offset", or: "")
      listener(.head(status: status, uploadOffset: Int(offset)))
    }
    if let data = command.get("base64").flatMap({ Data(base64Encoded: $0 as String) }) { listener(.body(data)) }
    if command["end"] == "complete" { end.succeed(()) }
    if command["end"] == "failed" { end.fail(ParleyError(.offline, "the connection failed")) }
  }

  private func perform(_ call: HTTPCall, _ listener: @escaping @Sendable (HTTPEvent) -> Void) async throws {
    let end = Promise<Void>()
    requests.append((listener, end))
    let body: Data? =
      switch call.body {
      case .data(let data): data
      case .file(let url): try Data(contentsOf: url)
      case nil: nil
      }
    var headers = JSONObject()
    for (name, value) in call.headers { headers.set(name, value) }
    let id = requests.count
    effects.append(
      JSONObject(fields: [
        "is": "http", "id": id, "method": call.method, "url": call.url.absoluteString, "headers": headers,
        "base64": body?.base64EncodedString(),
      ]))
    defer { if Task.isCancelled { effects.append(["is": "http_abort", "id": .int(id)]) } }
    try await end.value()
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
    let size = rows.values.reduce(0) { $0 + ($1?.utf8.count ?? 0) }
    world.effects.append(JSONObject(fields: ["is": "write", "size": size]))
  }

  func close() {}
}

func inboxEntry(_ inboxSeq: Int, _ chat: String, _ seq: Int) -> JSONObject {
  Message(chat: chat, seq: seq, tsMs: inboxSeq, kind: .text, sender: "bob", count: seq, inboxSeq: inboxSeq, era: "1")
    .json.patched(["type": "message"])
}
