private let storeKeyMs = 5000  // how long messages wait for the store key, before they become placeholders

/// The engine's side of the encryption library: opens the key file, and tracks calls, requests and the timer.
///
/// The inputs are actions, so the library learns of a message only after the client has stored it.
final class Cipher {
  let isRequired: Bool

  /// Called when the outbox items that wait for keys may succeed.
  var onResume: () -> Void = {}

  private let context: Context
  private let session: Session
  private let cache: Cache
  private let requests: LibraryRequests
  private let settings: JSONObject
  private lazy var timer: Alarm = Alarm(context) { [unowned self] in notify("wake") }
  private lazy var patience: Alarm = Alarm(context) { [unowned self] in
    endAttempt(ParleyError(name: "locked", "the storeKey callback has not returned"))
  }
  private var calls: [Int: Reply<JSONObject>] = [:]
  private var lastId = 0
  private var reported = JSONObject()
  private var isLazy: Bool
  private var isOpen = false
  private var isOpening = false
  private var isConnected = false
  private var openingError: ParleyError?

  /// The work that waits for the attempt to open the key file. Nil without an attempt, or if it takes too long.
  private var waiting: [() -> Void]?

  init(_ context: Context, _ session: Session, _ cache: Cache, _ history: HistoryLoader, _ options: EncryptionOptions) {
    self.context = context
    self.session = session
    self.cache = cache
    requests = LibraryRequests(context, session, cache, history)
    isRequired = options.required
    isLazy = options.lazy
    settings = JSONObject(fields: [
      "user": context.user, "login": session.device, "path": options.keyFile?.path,
      "recovery": options.recoveryKey != nil ? "provided" : options.recovery ? "generated" : "disabled",
      "keep_sessions": options.keepSessions,
    ])
  }

  var status: EncryptionStatus {
    EncryptionStatus(
      state: reported.get("state", or: .loading), recovery: reported.get("recovery", or: false),
      error: openingError ?? reported.get("error").map(ParleyError.init(library:)))
  }

  /// Releases the unfinished calls, which retain other parts of the engine.
  func discard() { (calls, waiting) = ([:], nil) }

  // MARK: Calls

  /// Tries to open the key file, unless it is open.
  func open(reply: @escaping Reply<Void> = { _ in }) {
    if !isOpen, !isOpening { beginAttempt() }
    afterAttempt { [unowned self] in reply(openingError.map { .failure($0) } ?? .success(())) }
  }

  /// Fails if the key file cannot be opened.
  func call(_ name: String, _ args: JSONObject, reply: @escaping Reply<JSONObject>) {
    open { [unowned self] in
      if case .failure(let error) = $0 { reply(.failure(error)) } else { start(name, args, reply) }
    }
  }

  /// Makes a call that also works without the key file. Without `reply`, its outcome is not reported.
  func notify(_ name: String, _ args: JSONObject = [:], reply: Reply<JSONObject>? = nil) {
    afterAttempt { [unowned self] in start(name, args, reply) }
  }

  /// Erases a key file that cannot be opened. This is part of the next attempt, so that no other one can interfere.
  func replaceKeyFile(reply: @escaping Reply<Void>) {
    open { [unowned self] in
      guard case .failure(let error) = $0 else {
        return reply(.failure(ParleyError(.conflict, "the key file is readable; call reset or logout instead")))
      }
      if error.name == "locked" { return reply(.failure(error)) }
      if isOpening { return replaceKeyFile(reply: reply) }
      (isOpening, waiting) = (true, [])
      let action = CryptoAction.erase { [unowned self] result in
        if case .failure(let error) = result { opened(error) } else { beginAttempt() }
      }
      context.act(.crypto(action))
      open(reply: reply)
    }
  }

  // MARK: Events

  func connected(_ welcome: Welcome) {
    isConnected = true
    open()
    notify("connected", JSONObject(fields: ["server_time_ms": welcome.json["server_time_ms"]]))
  }

  func disconnected() {
    let connection = session.connection
    guard isConnected || connection.status == .closed else { return }
    isConnected = false
    let error = connection.error ?? ParleyError(.closed, "the client is disconnected")
    notify("disconnected", JSONObject(fields: ["error": connection.status == .closed ? error.asFrame : nil]))
  }

  /// A suspension has stopped the timer, and the Keychain may have been unlocked.
  func foreground() {
    open()
    notify("wake")
  }

  func step() {
    guard isLazy, isOpen, !cache.encrypted.chats.isEmpty else { return }
    isLazy = false
    notify("loaded")
  }

  func handle(_ output: Result<[JSONObject], ParleyError>) {
    switch output {
    case .success(let items): items.forEach(handle(item:))
    case .failure(let error): for id in calls.keys.sorted() { calls.removeValue(forKey: id)?(.failure(error)) }
    }
  }

  private func handle(item: JSONObject) {
    if let request = item.libraryRequest {
      requests.answer(request) { [unowned self] in context.act(.crypto(.step(item.answered(with: $0)))) }
    } else if let event: String = item.get("event") {
      let detail = item.get("detail", or: JSONObject())
      if event == "status" { reported = detail }
      if event == "resume" { onResume() }
      context.act(.crypto(.emit(event: event, detail: detail)))
    } else if let ms: Int = item.get("wake_ms") {
      timer.set(after: ms)
    } else if let outcome = item.libraryOutcome {
      if let id: Int = item.get("id") { return calls.removeValue(forKey: id)?(outcome) ?? () }
      context.act(.log(event: "encryption_failed", detail: item.description))
    }
  }

  private func start(_ name: String, _ args: JSONObject, _ reply: Reply<JSONObject>?) {
    lastId += 1
    calls[lastId] = reply
    context.act(.crypto(.step(JSONObject(fields: ["id": reply == nil ? nil : lastId, "call": name, "args": args]))))
  }

  // MARK: Opening

  private func afterAttempt(_ work: @escaping () -> Void) {
    if waiting == nil { work() } else { waiting?.append(work) }
  }

  private func beginAttempt() {
    (isOpening, waiting) = (true, waiting ?? [])
    patience.set(after: storeKeyMs)
    let action = CryptoAction.fetchStoreKey { [unowned self] in
      patience.cancel()
      switch $0 {
      case .success(let key): openFile(with: key)
      case .failure(let error): opened(error)
      }
    }
    context.act(.crypto(action))
  }

  private func openFile(with key: String) {
    waiting = waiting ?? []
    isLazy = isLazy && cache.encrypted.chats.isEmpty
    start("open", settings.patched(["store_key": key, "lazy": isLazy])) { [unowned self] in
      if case .failure(let error) = $0 { opened(error) } else { opened(nil) }
    }
  }

  private func opened(_ error: ParleyError?) {
    (isOpening, isOpen) = (false, error == nil)
    endAttempt(error)
    if isOpen { onResume() }
  }

  private func endAttempt(_ error: ParleyError?) {
    let works = waiting ?? []
    (openingError, waiting) = (error, nil)
    for work in works { work() }
  }
}
