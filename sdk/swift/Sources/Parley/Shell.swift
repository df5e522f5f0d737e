import Foundation

/// Does the engine's I/O. Events that occur during a storage write share the next write.
@MainActor
final class Shell {
  let engine: Engine
  let address: ServerAddress
  let options: ParleyOptions
  let rows: Rows
  let files: LocalFiles
  let logouts: Logouts
  let observers: Observers
  private(set) lazy var downloads = Downloads(self)
  private(set) var keeper: SpoolKeeper?
  private(set) var keyring: Keyring?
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
  private var finishing: Task<Void, Never>?
  private var isDirty = false
  private var logged: Connection?

  init(
    _ engine: Engine, _ address: ServerAddress, _ options: ParleyOptions, _ rows: Rows, _ files: LocalFiles,
    _ logouts: Logouts, token: @escaping TokenProvider
  ) throws {
    self.engine = engine
    self.address = address
    self.options = options
    self.rows = rows
    self.files = files
    self.logouts = logouts
    self.token = token
    observers = Observers(engine)
    keeper = try options.directory.map { try SpoolKeeper(Spool($0), self) }
    keyring = options.encryption.map { Keyring(self, $0) }
    files.keepOnly(engine.outbox.fileIds)
  }

  /// Why the client accepts no call.
  var obstacle: ParleyError? { stopReason ?? engine.session.tenant.refusal }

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
    if let obstacle {
      promise.fail(obstacle)
      return promise
    }
    run { engine in
      calls[ObjectIdentifier(promise)] = promise.fail
      if hurries { engine.session.shortenBackoff() }
      work(engine) { [weak self] result in
        var checked = result
        if let error = self?.engine.session.tenant.refusal { checked = .failure(error) }  // it may come from the cache
        self?.results.append { [checked] in self?.deliver(checked, to: promise) }
      }
    }
    return promise
  }

  /// Returns when the effects of all earlier work are stored and executed.
  func settle() async throws { try await call(hurries: false) { _, reply in reply(.success(())) }.value() as Void }

  /// Sends a request without storing it. Cancelling the task withdraws it.
  func request(_ frame: JSONObject, timeoutMs: Int, isExempt: Bool = false) async throws -> JSONObject {
    try Task.checkCancellation()
    var sent: Call?
    let response = call {
      sent = $0.request(frame, timeoutMs: timeoutMs, reply: $1)
      if isExempt { sent?.gate = .exempt }
    }
    defer {
      if Task.isCancelled {
        run { $0.withdraw(sent) }
        forget(response)
      }
    }
    return try await response.value()
  }

  /// Forgets a call whose work the engine has abandoned.
  private func forget<Value>(_ promise: Promise<Value>) { calls[ObjectIdentifier(promise)] = nil }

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
      await keyring?.close()
      let result = await Task { try await last() }.result
      observers.finish()
      await rows.close()
      try result.mapError(ParleyError.storage).get()
    }
    (stopReason, stopping) = (reason, task)
    return task
  }

  /// The session's credentials and its server, as a logout stores them.
  var login: JSONObject { engine.session.credentials.patched(["url": address.socket.absoluteString]) }

  /// Retries the logouts of earlier logins. `finishLogout` cannot open the storage while this client has it.
  func finishLogouts() {
    guard !logouts.rows.isEmpty else { return }
    let current = engine.session.live ? login : [:]
    finishing = Task { [finishing] in
      await finishing?.value
      if stopReason == nil { await logouts.finish(current: current) { key, row in run { $0.context.save(key, row) } } }
    }
  }

  private func release(failingCallsWith error: ParleyError) {
    cancelTimer?()
    keeper?.stop()
    execute(.closeSocket)
    downloads.stop(error)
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

  /// The server's current time. The engine's own is that of its last step.
  var serverMs: Int { options.clock.wallMs + engine.context.skewMs }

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
      if self?.engine.context.isActive == false { self?.keeper?.importRequests() }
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
      if connection.live {
        keeper?.importRequests()
        finishLogouts()
      }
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
    case .startPut(let upload, let link, let isNew): puts[upload] = Task { await put(upload, to: link, isNew: isNew) }
    case .abortPut(let upload): puts[upload]?.cancel()
    case .deleteFile(let id): files.delete(id)
    case .cacheFile(let id): files.moveToCache(id)
    case .deleteCached(let id, let aborts):
      if aborts { downloads.abort(id) }
      files.deleteCached(id)
    case .pushRegistered: for key in logouts.dropStuck() { run { $0.context.save(key, nil) } }
    case .crypto(let action): keyring?.execute(action)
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
    var provider = token
    if engine.session.isTokenRejected, let fresh = options.freshToken { provider = fresh }
    Task { [weak self, provider] in
      do {
        let text = try await provider()
        self?.run { $0.session.tokenGiven(text) }
      } catch {
        self?.run { error is SessionEnded ? $0.session.tokenEnded() : $0.session.tokenFailed("\(error)") }
      }
    }
  }

  private func put(_ upload: Upload, to link: FileLink, isNew: Bool) async {
    defer { puts[upload] = nil }
    let (counts, progress) = AsyncStream.makeStream(of: (Int, Int).self, bufferingPolicy: .bufferingNewest(1))
    let reporter = Task {
      for await (stored, sent) in counts { run { _ in upload.progressed(stored: stored, sent: sent) } }
    }
    let result: Result<UploadOutcome, ParleyError>
    do {
      try Task.checkCancellation()
      let attempt = try UploadAttempt(
        link: link, url: address.resolve(link.url), content: .file(files.url(of: upload.file.uploaded)),
        attachment: upload.file.uploaded.attachment, isNew: isNew, transport: options.fileTransport,
        fallback: upload.fallback, uploader: options.customUploader)
      result = .success(try await attempt.run { progress.yield(($0, $1)) })
    } catch {
      result = .failure(.storage(error))
    }
    progress.finish()
    await reporter.value
    run { _ in upload.ended(result) }
  }
}
