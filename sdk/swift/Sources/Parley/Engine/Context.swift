typealias Reply<Value> = (Result<Value, ParleyError>) -> Void

enum Action {
  case fetchToken
  case openSocket(Int)
  case closeSocket
  case send(String)
  case emitMessage(Message)
  case emitEvent(ChatEventSent)
  case startPut(Upload, FileLink, isNew: Bool)
  case abortPut(Upload)
  case deleteFile(String)
  /// Moves a copy of the outbox into the cache.
  case cacheFile(String)
  case deleteCached(String, aborts: Bool)
  case pushRegistered
  case crypto(CryptoAction)
  case log(event: String, detail: String)
}

/// The caller must store `rows` before it executes `actions`. This one rule ensures that an entry is stored before its
/// ack, and an outbox item before its request. A null row is deleted. `changed` has the IDs of the changed chats.
typealias Output = (rows: [String: JSON], actions: [Action], changed: Set<String>)

/// What the parts of the engine share instead of doing I/O: the time, timers, and the output of the current step.
final class Context {
  let user: String

  /// Monotonic time in milliseconds, for timers.
  var now = 0

  /// Unix time in milliseconds according to the device, and the server's time minus that.
  var wallMs = 0
  var skewMs = 0
  var serverMs: Int { wallMs + skewMs }

  /// The user sees the app. Otherwise, timers must not poll.
  var isActive = true

  /// False if the application has its own `uploader`, which can only PUT a whole file.
  var resumesUploads = true

  /// The option `threads`.
  var hasThreads = false

  /// No cached message disappears before this time on the server's clock.
  var expiryMs = 0

  /// The chats that the cache must index again, and those whose row in the chat list must be built again.
  var unindexed: Set<String> = []
  var changedRows: Set<String> = []

  fileprivate var alarms: [Alarm] = []
  private let random: () -> Double
  private var rows: [String: () -> JSON] = [:]
  private var actions: [Action] = []
  private(set) var changedChats: Set<String> = []

  init(user: String, random: @escaping () -> Double) {
    self.user = user
    self.random = random
  }

  /// Nil deletes the row.
  func save(_ key: String, _ value: (any JSONConvertible)?) { rows[key] = { value?.jsonValue ?? .null } }

  /// `row` is called once, at the end of the step.
  func save(_ key: String, later row: @escaping () -> JSONObject) { rows[key] = { .object(row()) } }

  func act(_ action: Action) { actions.append(action) }
  func noteExpiry(_ ms: Int) { expiryMs = min(expiryMs, ms) }

  /// Without `row`, the change concerns only the chat's conversation.
  func changed(_ chat: String, row: Bool = false) {
    changedChats.insert(chat)
    unindexed.insert(chat)
    if row { changedRows.insert(chat) }
  }

  func take() -> Output {
    defer { (rows, actions, changedChats) = ([:], [], []) }
    return (rows.mapValues { $0() }, actions, changedChats)
  }

  /// Releases all that refers to other parts of the engine.
  func discard() { (rows, actions, alarms) = ([:], [], []) }

  func jitter(_ ms: Int) -> Int { Int(random() * Double(ms)) }

  /// Exponential backoff with full jitter, in milliseconds. Attempts count from 0.
  func backoff(_ attempt: Int) -> Int { jitter(min(10_000, 200 << min(attempt, 6))) }

  /// The time of the next alarm.
  var due: Int? { alarms.compactMap { $0.time }.min() }

  func fireAlarms() {
    for alarm in alarms where alarm.time ?? .max <= now {
      alarm.cancel()
      alarm.onDue()
    }
  }
}

/// A timer on the engine's clock. Without a callback, it only causes a step.
final class Alarm {
  private unowned let context: Context
  fileprivate let onDue: () -> Void
  fileprivate var time: Int?

  init(_ context: Context, _ onDue: @escaping () -> Void = {}) {
    self.context = context
    self.onDue = onDue
  }

  var isSet: Bool { time != nil }

  func set(after ms: Int) {
    if !isSet { context.alarms.append(self) }
    time = context.now + ms
  }

  /// Keeps an earlier time.
  func set(within ms: Int) {
    if context.now + ms < time ?? .max { set(after: ms) }
  }

  func cancel() {
    if isSet { context.alarms.removeAll { $0 === self } }
    time = nil
  }
}

/// An object that equals only itself.
protocol Unique: AnyObject, Hashable {}

extension Unique {
  static func == (a: Self, b: Self) -> Bool { a === b }
  func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
