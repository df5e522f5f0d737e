import Foundation

/// Does the engine's I/O. Events that occur during a storage write share the next write.
@MainActor
final class Shell {
  let engine: Engine
  let address: ServerAddress
  let options: ParleyOptions
  let rows: Rows
  let files: OutboxFiles
  let observers: Observers
  private(set) var keeper: SpoolKeeper?
  private(set) var stopReason: ParleyError?

  private let token: TokenProvider
  private var calls: [ObjectIdentifier: (ParleyError) -> Void] = [:]  // how to fail each unfinished call
  private var results: [() -> Void] = []
  private var puts: [Upload: Task<Void, Never>] = [:]
  private var socket: (any ParleySocket)?
  private var cancelTimer: (@MainActor () -> Void)?
  private var draining: Task<Void, Never>?
  private var stopping: Task<Void, any Error>?
  private var queue: Task<Void, Never>?
  private var isDirty = false
  private var logged: Connection?

  init(
    _ engine: Engine, _ address: ServerAddress, _ options: ParleyOptions, _ rows: Rows, _ files: OutboxFiles,
    token: @escaping TokenProvider
  ) throws {
    self.engine = engine
    self.address = address
    self.options = options
    self.rows = rows
    self.files = files
    self.token = token
    observers = Observers(engine, folder: files.folder)
    keeper = try options.directory.map { try SpoolKeeper(Spool($0), self) }
    files.keepOnly(engine.outbox.fileIds)
  }

  /// Passes an event or call to the engine, and schedules a step. Does nothing once the shell is stopping.
  func run(_ work: (Engine) -> Void) {
    guard stopReason == nil else { return }
    setTime()
    isDirty = true
    if draining == nil { draining = Task { await drain() } }
    work(engine)
  }

  /// Like `run`, for work with a result. The result is delivered after its effects are stored.
  /// With `hurries`, the work does not wait for the long backoff of the background.
  func call<Value: Sendable>(hurries: Bool = true, _ work: (Engine, @escaping Reply<Value>) -> Void) -> Promise<Value> {
    let promise = Promise<Value>()
    if let stopReason { promise.fail(stopReason) }
    run { engine in
      calls[ObjectIdentifier(promise)] = promise.fail
      if hurries { engine.session.shortenBackoff() }
      work(engine) { [weak self] result in self?.results.append { self?.deliver(result, to: promise) } }
    }
    return promise
  }

  /// Forgets a call whose work the engine has abandoned.
  func forget<Value>(_ promise: Promise<Value>) { calls[ObjectIdentifier(promise)] = nil }

  /// Runs `work` after all earlier work, which keeps the order of the application's calls while a file is being copied.
  func inOrder<Value: Sendable>(suspends: Bool = false, _ work: @escaping @MainActor () async throws -> Value)
    async throws -> Value
  {
    if queue == nil, !suspends { return try await work() }
    let task = Task { [queue] in
      await queue?.value
      return try await work()
    }
    let end = Task { _ = await task.result }
    queue = end
    defer { if queue == end { queue = nil } }
    return try await task.value
  }

  /// `last` runs after the last step, while the storage is still open.
  @discardableResult
  func stop(last: @escaping @MainActor () async throws -> Void = {}) -> Task<Void, any Error> {
    if let stopping { return stopping }
    run { $0.session.disconnect() }
    let reason = stopReason ?? ParleyError(.closed, "the client is closed")
    let task = Task {
      await draining?.value
      release(failingCallsWith: reason)
      let result = await Task { try await last() }.result
      observers.finish()
      await rows.close()
      try result.mapError(ParleyError.storage).get()
    }
    (stopReason, stopping) = (reason, task)
    return task
  }

  private func release(failingCallsWith error: ParleyError) {
    cancelTimer?()
    keeper?.stop()
    execute(.closeSocket)
    for put in puts.values { put.cancel() }
    for fail in calls.values { fail(error) }
    results = []
  }

  private func deliver<Value>(_ result: Result<Value, ParleyError>, to promise: Promise<Value>) {
    forget(promise)
    switch result {
    case .success(let value):
      promise.succeed(value)
    case .failure(let error):
      options.log("call_failed", error.name)
      promise.fail(error)
    }
  }

  private func setTime() {
    engine.context.now = options.clock.elapsedMs
    engine.context.wallMs = options.clock.wallMs
  }

  private func drain() async {
    defer { draining = nil }
    while isDirty {
      isDirty = false
      setTime()
      let output = engine.step()
      let deliveries = results
      results = []
      do {
        if !output.rows.isEmpty { try await rows.write(output.rows) }
      } catch {
        return fail(.storage(error))
      }
      for action in output.actions { execute(action) }
      publish(output.changed)
      for deliver in deliveries { deliver() }
    }
    cancelTimer?()
    guard let due = engine.context.due else { return }
    cancelTimer = options.clock.schedule(afterMs: max(0, due - options.clock.elapsedMs)) { [weak self] in
      self?.run { _ in }
    }
  }

  /// A failed write stops the client, because it must neither acknowledge nor send what it has not stored.
  private func fail(_ error: ParleyError) {
    stopReason = error
    engine.session.disconnect(error)
    publish([])
    stop()
  }

  private func publish(_ changed: Set<String>) {
    let connection = engine.session.connection
    if connection != logged {
      logged = connection
      let status = connection.live ? "live" : connection.status.rawValue
      options.log("connection", connection.error.map { "\(status), \($0)" } ?? status)
    }
    keeper?.update(changed)
    observers.publish(changed)
  }

  private func execute(_ action: Action) {
    switch action {
    case .fetchToken: fetchToken()
    case .openSocket(let number):
      socket = options.transport(address.socket, Incoming.listener { [weak self] in self?.handle($0, from: number) })
    case .closeSocket:
      socket?.close()
      socket = nil
    case .send(let text): socket?.send(text)
    case .emitMessage(let message): observers.messages.send(message)
    case .emitEvent(let event): observers.chatEvents.send(event)
    case .startPut(let upload, let link): puts[upload] = Task { await put(upload, to: link) }
    case .abortPut(let upload): puts[upload]?.cancel()
    case .deleteFile(let id): files.delete(id)
    case .log(let event, let detail): options.log(event, detail)
    }
  }

  private func handle(_ event: Incoming, from number: Int) {
    guard engine.session.socket == number else { return }
    run {
      switch event {
      case .opened: $0.session.opened(inflates: socket?.receivesBinary == true)
      case .frames(let frames): $0.session.received(frames)
      case .closed(let code, let reason): $0.session.closed(code: code, reason: reason)
      }
    }
  }

  private func fetchToken() {
    Task { [weak self, token] in
      do {
        let text = try await token()
        self?.run { $0.session.tokenGiven(text) }
      } catch {
        self?.run { error is SessionEnded ? $0.session.tokenEnded() : $0.session.tokenFailed("\(error)") }
      }
    }
  }

  private func put(_ upload: Upload, to link: FileLink) async {
    defer { puts[upload] = nil }
    let (counts, progress) = AsyncStream.makeStream(of: Int.self, bufferingPolicy: .bufferingNewest(1))
    Task { for await bytes in counts { run { _ in upload.progressed(to: bytes) } } }
    defer { progress.finish() }
    do {
      try Task.checkCancellation()
      let put = try FilePut(
        url: address.resolve(link.url), file: files.url(of: upload.file),
        headers: link.headers(for: upload.file.attachment))
      let status = try? await options.uploader(put) { progress.yield($0) }
      run { _ in upload.ended(.success(status ?? 0)) }
    } catch {
      run { _ in upload.ended(.failure(.storage(error))) }
    }
  }
}
