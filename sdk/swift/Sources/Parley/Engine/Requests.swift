let queryTimeoutMs = 30_000
private let resendMs = 30_000  // after no response, or an error with `retry: later`
private let postMs = 5000  // a post that its channel's limit rejects is not retried beyond this age
private let window = 64  // requests in flight
private let pauseMaxMs = 60_000  // a longer delay is a daily quota, which does not affect other requests
private let costBytes = 4096.0  // the rate limit counts this many bytes as one message
private let rateShare = 0.9  // the rest of the rate limit is for acks and hints
private let ackBytes = 64  // room for an ack in the same WebSocket message
private let earlyWindow = 8  // requests in flight before `welcome` has announced the limits
private let earlyBytes = 16_384  // an edge rejects much larger frames until it has verified the token
private let slowBytesPerMs = 4  // the slowest uplink to allow for
private let downloadMs = 10_000  // the time to allow for a large response, whose progress a WebSocket does not report
private let fewChats = 4  // `heads` for more chats has a large response
private let notExecuted: Set = ["out_of_order", "busy", "rate_limited", "disk_full"]

/// A request that has no final response yet.
final class Call {
  /// How the rule against plaintext in encrypted chats applies.
  enum Gate {
    case plaintext
    /// Its chat is about to be converted.
    case refused
    /// Its content is encrypted, or is meant to be public.
    case exempt
    /// The encryption library's own request. Its response is not decrypted, and it ends with its session.
    case library
  }

  /// The number of the outbox's newest item when the application made this request.
  var lastItem = 0
  var gate = Gate.plaintext
  let frame: JSONObject

  /// When the application made the request, which may have waited in the outbox since.
  var createdAt = 0

  /// Whether the server may have executed the request. Nil before the first attempt.
  fileprivate(set) var inDoubt: Bool?

  /// The last temporary error.
  fileprivate(set) var delay: ErrorFrame?

  fileprivate let id: Int
  fileprivate let text: String
  fileprivate let deadline: Int?
  fileprivate var reply: Reply<JSONObject>?  // nil once the call has ended, because it retains the call's owner
  fileprivate var inFlight = false
  fileprivate var rulesChanged = false  // since the last attempt
  fileprivate var nextAt = 0
  fileprivate var tries = 0

  fileprivate init(id: Int, frame: JSONObject, deadline: Int?, reply: @escaping Reply<JSONObject>) {
    self.id = id
    self.frame = frame
    self.deadline = deadline
    self.reply = reply
    text = frame.patched(["id": id]).description
  }

  /// The outbox's requests have no timeout.
  fileprivate var bypassesOutbox: Bool { deadline != nil && gate == .plaintext }
  fileprivate var bytes: Int { text.utf8.count + ackBytes }

  /// Such a message fails instead of being retried, because its predecessor may be rejected.
  fileprivate var follows: Bool { frame["predecessor"] != nil }

  /// The request's field that an older server would ignore.
  fileprivate var newField: String? {
    let changed: [String] = frame.get("changed", or: [])
    if !changed.isEmpty { return "changed" }
    if frame["ban_id"] != nil { return "ban_id" }
    return frame["forget"] == true ? "forget" : nil
  }

  fileprivate var isSlow: Bool { slowResponse.contains(frame.type) || HeadsRequest(json: frame).chats.count > fewChats }
}

/// Retries, timeouts and pacing. After a reconnect, requests are resent in their original order.
final class Requests {
  private let context: Context
  private unowned let session: Session
  private let alarm: Alarm
  private var calls: [Call] = []
  private var limits: Limits?  // nil while offline
  private var isEarly = false  // between `hello` and `welcome`
  private var lastId = 0
  private var pauses: [String?: Int] = [:]  // the end of each pause, by request type, or nil for all types
  private var refilledAt = 0.0  // when the server's token bucket is full again

  init(_ context: Context, _ session: Session) {
    self.context = context
    self.session = session
    alarm = Alarm(context)
  }

  var awaitsResponse: Bool { calls.contains { $0.inFlight } }
  private var inFlight: [Call] { calls.filter { $0.inFlight } }

  /// The unfinished requests that bypass the outbox.
  var unstored: [Call] { calls.filter { $0.bypassesOutbox } }

  func nextId() -> Int {
    lastId += 1
    return lastId
  }

  /// Without a timeout, retries until there is a final response.
  func add(_ frame: JSONObject, timeoutMs: Int? = nil, reply: @escaping Reply<JSONObject>) -> Call {
    let call = Call(id: nextId(), frame: frame, deadline: timeoutMs.map { context.now + $0 }, reply: reply)
    call.createdAt = context.now
    calls.append(call)
    return call
  }

  @discardableResult
  func ask<Request: ParleyRequest>(_ request: Request, timeoutMs: Int? = nil, reply: @escaping Reply<Request.Response>)
    -> Call
  {
    add(request.frame, timeoutMs: timeoutMs) { reply($0.map(Request.Response.init(json:))) }
  }

  func forget(_ call: Call?) {
    guard let call, let index = calls.firstIndex(where: { $0 === call }) else { return }
    calls.remove(at: index)
    call.reply = nil
  }

  func forgetAll() { calls.forEach(forget) }

  /// Lets a few small requests follow `hello`.
  func startEarly() {
    limits = Limits()
    isEarly = true
  }

  func start(_ announced: Limits) {
    limits = announced
    isEarly = false
  }

  /// How long the requests in flight and their responses may occupy a slow link.
  func transferMs(isCatchingUp: Bool) -> Int {
    let isDownloading = isCatchingUp || inFlight.contains { $0.isSlow }
    return inFlight.reduce(isDownloading ? downloadMs : 0) { $0 + $1.bytes / slowBytesPerMs }
  }

  func stop() {
    limits = nil
    pauses = [:]
    for call in calls {
      call.inFlight = false
      call.nextAt = 0
      if call.frame.type == "refresh" { forget(call) }  // the next `hello` has the newest token
      if call.follows || call.gate == .library { end(call, .failure(ParleyError(.offline, "the connection was lost"))) }
    }
  }

  /// The pending request that `frame` responds to.
  func call(for frame: JSONObject) -> Call? { frame.get("id").flatMap { (id: Int) in calls.first { $0.id == id } } }

  /// Returns false if `frame` does not respond to a pending request.
  func respond(_ frame: JSONObject) -> Bool {
    guard let call = call(for: frame) else { return false }
    session.registration.answered(call.frame, frame)
    frame.type == "error" ? rejected(call, ErrorFrame(json: frame)) : end(call, .success(frame))
    return true
  }

  /// Retries the messages that wait for a chat's slow mode, which may no longer apply to the user.
  func endSlowMode(_ chat: String) {
    for call in calls where call.frame.chat == chat {
      call.rulesChanged = true
      if !call.inFlight, call.delay?.chatLimit == "slow_mode" { call.nextAt = 0 }
    }
  }

  /// Fails the request that exceeded a proxy's size limit, because it would close the next connection too.
  func failLargest() {
    guard let call = inFlight.max(by: { $0.bytes < $1.bytes }) else { return }
    end(call, .failure(ParleyError(.tooBig, "the request is too large for the server or a proxy")))
  }

  /// Fails or sends the requests that are due, and sets the alarm for the others.
  func step() {
    alarm.cancel()
    for call in calls {
      if let error = problem(of: call) {
        end(call, .failure(error))
        alarm.set(after: 0)  // the failure may release other work
      } else if let deadline = call.deadline {
        wake(at: deadline)
      }
      if call.nextAt <= context.now { call.inFlight = false }
    }
    if let limits { sendDue(limits) }
  }

  private func sendDue(_ limits: Limits) {
    var free = (isEarly ? earlyWindow : window) - inFlight.count
    for call in calls {
      if call.nextAt <= context.now {
        if free == 0 || session.delegate.mustWait(call.frame) { continue }
        if let pauseEnd = pauses[call.frame.type], pauseEnd > context.now {
          wake(at: pauseEnd)
          continue
        }
        if isEarly, call.bytes > earlyBytes || call.follows || call.newField != nil { return }
        guard admit(call, limits) else { return }  // later requests wait too, to preserve the order
        free -= 1
        call.tries += 1
        call.inFlight = true
        call.rulesChanged = false
        call.inDoubt = true
        call.nextAt = context.now + resendMs
        let signed = call.frame.isRegistration ? session.registration.sign(call.frame) : nil
        session.writeRequest(signed?.patched(["id": call.id]).description ?? call.text)
      }
      wake(at: call.nextAt)
    }
  }

  /// Charges the request to an estimate of the server's token bucket. Returns false if it has to wait.
  private func admit(_ call: Call, _ limits: Limits) -> Bool {
    let messageMs = limits.rate == 0 ? 0 : 1000 / (Double(limits.rate) * rateShare)
    let cost = max(1, Double(call.bytes) / costBytes)
    let spare = max(0, Double(limits.burst) * rateShare - cost)
    let time = max(pauses[nil] ?? 0, Int((refilledAt - spare * messageMs).rounded(.up)))
    if time > context.now {
      wake(at: time)
      return false
    }
    refilledAt = max(refilledAt, Double(context.now)) + cost * messageMs
    return true
  }

  private func problem(of call: Call) -> ParleyError? {
    if let deadline = call.deadline, deadline <= context.now {
      return ParleyError(.offline, "the server did not respond in time")
    }
    if call.inFlight, call.nextAt > context.now { return nil }
    if call.bypassesOutbox, session.delegate.overtakesConversion(call.frame) { return .cannotEncrypt }
    if let limit = limits?.frameBytes, limit > 0, call.bytes > limit {
      return ParleyError(.tooBig, "the request has \(call.bytes) bytes; the limit is \(limit)")
    }
    if let field = call.newField, session.lacks(field == "changed" ? "forget" : field) {
      let message = "the server does not support the field \(field); upgrade it, and run `parley cluster finalize`"
      return ParleyError(.unsupported, message)
    }
    if call.gate == .refused { return .cannotEncrypt }
    return call.gate == .plaintext ? session.delegate.refusal(call.frame) : nil
  }

  private func rejected(_ call: Call, _ error: ErrorFrame) {
    if isEarly, error.name == "hello_first" { return }  // `hello` has failed; the next connection retries
    let isSlowMode = error.chatLimit == "slow_mode"
    // A subscriber does not learn that slow mode has ended, unless the channel is open.
    let afterMs = isSlowMode ? min(resendMs, error.afterMs) : error.afterMs
    let earliest = context.now + (error.retry == .later ? resendMs : afterMs)
    let nextAt = earliest + context.backoff(call.tries)
    let isFinal = error.retry == .no || error.retry == .resync || call.frame.type == "refresh"
    let isLate = error.chatLimit == "channel_posts" && nextAt > call.createdAt + postMs
    if isFinal || isLate || nextAt > call.deadline ?? nextAt { return end(call, .failure(ParleyError(error))) }
    call.inFlight = false
    call.nextAt = isSlowMode && call.rulesChanged ? 0 : nextAt
    call.delay = error
    call.inDoubt = !isSlowMode  // the server detects a duplicate before it applies slow mode
    if error.retry == .reauth { session.tokenRejected() }
    let isPause = error.name == "busy" || (error.name == "rate_limited" && error.chatLimit.isEmpty)
    let scope = error.name == "busy" && lowPriority.contains(call.frame.type) ? call.frame.type : nil
    if isPause, error.afterMs <= pauseMaxMs { pauses[scope] = max(pauses[scope] ?? 0, earliest) }
    guard call.follows else { return }
    call.inDoubt = call.tries > 1 || !notExecuted.contains(error.name)
    end(call, .failure(ParleyError(error)))
  }

  private func end(_ call: Call, _ result: Result<JSONObject, ParleyError>) {
    let reply = call.reply
    forget(call)
    reply?(result)
  }

  private func wake(at time: Int) { alarm.set(within: time - context.now) }
}
