import Foundation

private let features = ["state", "edits", "requests", "channels", "events", "streams", "previews", "backlog"]
private let requiredFeature = "remove_reactions"  // the newest feature that every supported server has
private let tooOld = "the server is too old for this SDK; upgrade it to 2.0.0 or later, and finalize the upgrade"
private let tokenMs = 30_000  // timeout of the token callback
private let welcomeMs = 10_000
private let diskFullMs = 120_000  // a server with a full disk delays `welcome` until there is space
private let steadyMs = 5000  // a session that lasts this long resets the backoff
private let refreshMs = 60_000  // a token is replaced this long before it expires
private let quietMs = 25_000  // a ping follows this much silence; shorter intervals keep a phone's radio awake
private let pongMs = 10_000
private let doubtMs = 5000  // after this much silence, a waking app is not `live` until the server has responded
private let deadMs = 40_000  // the heartbeat allows less silence, so the app was suspended
private let quickRetries = 6  // in the background, the long backoff starts after this many failures
private let idleMinMs = 20_000
private let idleMaxMs = 300_000

protocol SessionDelegate: AnyObject {
  // These two decide before each attempt whether a frame may leave the device.
  func mustWait(_ frame: JSONObject) -> Bool
  func refusal(_ frame: JSONObject) -> ParleyError?

  /// Whether a request that bypasses the outbox would overtake the conversion of its chat.
  func overtakesConversion(_ frame: JSONObject) -> Bool

  /// Receives each frame first, and passes it to the session's `handle`, at once or after decrypting it.
  func admit(_ frame: JSONObject)
  var holdsFrames: Bool { get }

  /// Receives the server's events. Inbox entries and state changes arrive once, and in order.
  func handle(_ frame: JSONObject)
  func sessionLost()
}

/// The connection: login, reconnecting with backoff, heartbeats and token refresh.
///
///     closed -> token -> opening -> greeting -> online
///                 ^                               |
///                 +----------- waiting <----------+
final class Session {
  private enum Phase { case closed, token, opening, greeting, online, waiting }

  let device: String
  let tenant: Tenant
  let registration: Registration
  unowned var delegate: (any SessionDelegate)!

  /// The number of the current socket. The caller must discard the events of earlier ones.
  private(set) var socket = 0
  private(set) var welcome: Welcome?
  private(set) var live = false

  /// The server has rejected a token since the last one was given.
  private(set) var isTokenRejected = false

  /// The number of the last `hello`.
  private(set) var attempt: Int
  var era: String? { inbox.cursor?.era }
  private(set) lazy var requests = Requests(context, self)

  private let context: Context
  private let storedCursor: SyncCursor?
  private lazy var inbox: Inbox = Inbox(context, storedCursor) { [unowned self] in flushAck() }
  private lazy var deadline: Alarm = Alarm(context) { [unowned self] in deadlinePassed() }
  private lazy var heartbeat: Alarm = Alarm(context) { [unowned self] in ping() }
  private lazy var refresh: Alarm = Alarm(context) { [unowned self] in fetchNextToken() }
  private lazy var watchdog = Watchdog(context, self)
  private var phase = Phase.closed
  private var error: ParleyError?
  private var lastBan: ParleyError?  // set if a ban has ended the last connection, because a retry does not end a ban
  private var token: String?
  private var helloToken: String?
  private var welcomedToken: String?
  private var wasReplaced = false
  private var helloAt = 0
  private var heardAt = (now: 0, wallMs: 0)  // of the last frame, or else of the connection attempt
  private var isInDoubt = false
  private var failures = 0
  private var onlineSince = 0
  private var notBefore = 0  // the earliest time to reconnect, as requested by the server
  private var missing = 0  // the inbox entry that the last pong announced, if it has not arrived

  init(_ context: Context, _ stored: Stored, _ tenant: Tenant) {
    self.tenant = tenant
    self.context = context
    device = stored["device"] ?? newId()
    registration = Registration(context, stored)
    attempt = stored["attempt"] ?? 0
    storedCursor = stored["cursor"]
    context.skewMs = stored["skew"] ?? 0
    context.save("device", device)
  }

  var online: Bool { phase == .online }
  var isDown: Bool { phase == .waiting || phase == .closed }
  func lacks(_ feature: String) -> Bool { online && welcome?.features.contains(feature) != true }
  private var activity: UserActivity { context.isActive ? .active : .inactive }
  private var hasSocket: Bool { phase == .opening || phase == .greeting || online }

  /// What a later session needs to delete this device's push registration.
  var credentials: JSONObject {
    let trusted = tenant.trusts(token) ? token : nil
    return registration.removal.patched([
      "user": context.user, "device": device, "token": trusted, "attempt": attempt, "owner": tenant.record.json,
    ])
  }

  var connection: Connection {
    switch phase {
    case .online: Connection(status: .online, live: live && !isInDoubt, error: nil)
    case .closed: Connection(status: .closed, live: false, error: error)
    case .waiting: Connection(status: .offline, live: false, error: error)
    case .token, .opening, .greeting: Connection(status: .connecting, live: false, error: error ?? lastBan)
    }
  }

  /// The connection's error, if it says that the user is banned.
  var ban: ParleyError? { connection.error?.kind == .banned ? connection.error : nil }

  // MARK: Calls from the application

  func connect() { phase == .closed ? begin() : hurry() }

  func networkChanged() {
    if online { return watchdog.probe() }
    hasSocket ? deadline.set(within: watchdog.timeoutMs) : hurry()
  }

  func disconnect(_ error: ParleyError? = nil) {
    flushAck()
    leave(to: .closed, error)
  }

  func setActivity(_ next: UserActivity) {
    flushAck()  // only an active device's ack prevents a push notification
    if next != activity { send(StateRequest(state: next)) }
    context.isActive = next == .active
    if next == .active { wasReplaced ? connect() : wake() }
  }

  /// Checks that the socket has survived a suspension, or replaces it. Without a socket, it skips the backoff.
  func wake() {
    // The monotonic clock stops while a phone sleeps.
    let silenceMs = max(context.now - heardAt.now, context.wallMs - heardAt.wallMs)
    if hasSocket, silenceMs > deadMs { retry(nil) }
    guard online else { return skipBackoff() }
    if silenceMs >= doubtMs { isInDoubt = true }
    watchdog.probe()
    planRefresh()
  }

  func skipBackoff() {
    guard phase == .waiting, context.now >= notBefore else { return }
    failures = 0
    begin()
  }

  /// A call from the application does not wait for the long backoff of the background.
  func shortenBackoff() {
    guard phase == .waiting, activity != .active, failures > quickRetries else { return }
    deadline.set(within: max(0, notBefore - context.now) + context.backoff(failures))
  }

  /// Sends a request without an ID or retries, if the session is online.
  func send(_ request: some ParleyRequest) {
    if online { write(request.frame.description) }
  }

  // MARK: Events

  func tokenGiven(_ next: String) {
    if let error = tenant.check(token: next) { return refuse(error) }
    token = next
    isTokenRejected = false
    if phase == .token { open() }
    guard online else { return }
    guard tenant.trusts(next) else { return reconnect() }  // only `welcome` can confirm its tenant
    planRefresh()
    requests.ask(RefreshRequest(token: next)) {
      if case .failure = $0 { self.tokenFailed("the server did not accept the token") }
    }
  }

  func tokenFailed(_ message: String) {
    tenant.isFirstToken = false
    if phase == .token { retry(ParleyError(.noToken, message)) }
    if online { refresh.set(within: context.backoff(6)) }
  }

  func tokenRejected() { refresh.set(within: context.backoff(5)) }

  func tokenEnded() { disconnect(ParleyError(.noToken, "the token callback has ended the session")) }

  func opened(inflates: Bool) {
    phase = .greeting
    attempt = max(context.wallMs, attempt + 1)
    context.save("attempt", attempt)
    registration.attempted(attempt)
    var declared = features
    if context.hasThreads { declared.append("threads") }
    if inflates { declared.append("deflate") }
    let hello = HelloRequest(
      token: token, device: device, cursor: inbox.cursor, features: declared, client: "parley-swift", attempt: attempt,
      state: activity)
    write(hello.frame.patched(["id": requests.nextId()]).description)
    helloAt = context.now
    helloToken = token
    guard tenant.trusts(token) else { return }
    // With another user's token, the requests would run as that user before `welcome` reveals the mistake.
    if token == welcomedToken || (inbox.cursor != nil && claims?["sub"] == .string(context.user)) {
      requests.startEarly()
    }
  }

  /// URLSession may not report the server's own close codes, so the error that preceded one counts too.
  func closed(code: Int, reason: String) {
    let text = "the connection closed with code \(code) \(reason)".trimmingCharacters(in: .whitespaces)
    let cause = error ?? ParleyError(.closed, text)
    let isReplaced = code == 4001 || cause.kind == .replaced
    if code / 100 == 40 || isReplaced { return leave(to: .closed, cause, wasReplaced: isReplaced) }
    if code / 100 == 43 || cause.frame?.retry == .reauth { token = nil }
    if code / 100 == 43, cause.kind != .banned { isTokenRejected = true }
    if code == 1009 { requests.failLargest() }
    retry(cause, atOnce: code / 100 == 42)
  }

  func reconnect() { retry(nil) }
  func timeOut() { retry(error ?? ParleyError(.offline, "the server does not respond")) }

  func received(_ frames: [JSONObject?]) {
    (heardAt, isInDoubt) = ((context.now, context.wallMs), false)
    for frame in frames where hasSocket {
      guard let frame else { return retry(ParleyError(.malformed, "a frame is not a JSON object")) }
      let isPong = frame.type == "pong"
      // The watchdog's pongs can be too close together to show that an entry is lost.
      let endsProbe = watchdog.hasPinged && isPong && frame["id"] == nil
      watchdog.received()
      if !endsProbe { delegate.admit(frame) }
      if online, !isPong, requests.awaitsResponse { watchdog.expect() }
    }
    guard online, let interval = welcome?.heartbeatMs else { return }
    deadline.cancel()
    heartbeat.set(after: interval > 0 ? min(quietMs, interval) : quietMs)
  }

  func handle(_ frame: JSONObject) {
    switch frame.type {
    case "welcome":
      accept(Welcome(json: frame))
    case "resync":
      inbox.restart(Resync(json: frame))
      delegate.handle(frame)
    case "message":
      accept(Message(json: frame))
    case "state":
      if inbox.advance(past: StateChanges(json: frame)) { delegate.handle(frame) }
    case "live":
      live = true
    case "reconnect":
      let delay = Reconnect(json: frame)
      notBefore = context.now + delay.afterMs + context.jitter(delay.jitterMs)
    case "pong":
      if !requests.respond(frame) { checkHead(Pong(json: frame).inboxHead) }
    case "error":
      let failure = ErrorFrame(json: frame)
      if failure.retry == .reauth { isTokenRejected = true }
      if !requests.respond(frame) || failure.loggedOut { noteError(failure) }
    default:
      if !requests.respond(frame) { delegate.handle(frame) }
    }
  }

  // MARK: Connecting

  private func deadlinePassed() {
    switch phase {
    case .waiting: begin()
    case .token: tokenFailed("the token callback timed out")
    default: timeOut()
    }
  }

  private func begin() {
    if token != nil, tokenLeftMs ?? 1 > 0 { return open() }
    phase = .token
    error = nil
    deadline.set(after: tokenMs)
    context.act(.fetchToken)
  }

  private func open() {
    phase = .opening
    error = nil
    heardAt = (context.now, context.wallMs)
    deadline.set(after: welcomeMs)
    context.act(.openSocket(socket))
  }

  /// Skips the backoff, or checks that the socket still works.
  private func hurry() {
    guard online else { return skipBackoff() }
    ping()
    planRefresh()
  }

  private func accept(_ frame: Welcome) {
    guard frame.features.contains(requiredFeature) else { return refuse(ParleyError(.unsupported, tooOld)) }
    guard frame.user == context.user else {
      return refuse(ParleyError(.wrongUser, "the token is for \(frame.user), not \(context.user)"))
    }
    if let error = tenant.check(frame, token: helloToken) { return refuse(error) }
    welcome = frame
    registration.welcomed(frame)
    welcomedToken = helloToken
    watchdog.roundTripMs = context.now - helloAt
    phase = .online
    error = nil
    onlineSince = context.now
    if frame.serverTimeMs > 0 {
      context.skewMs = frame.serverTimeMs - context.wallMs
      context.save("skew", context.skewMs)
    }
    planRefresh()
    send(StateRequest(state: activity))  // the activity in `hello` does not suppress push notifications
    requests.start(frame.limits ?? Limits())
    delegate.handle(frame.json)
  }

  private func refuse(_ error: ParleyError) {
    token = nil
    disconnect(error)
    tenant.isFirstToken = false
  }

  private func leave(to next: Phase, _ cause: ParleyError?, wasReplaced: Bool = false) {
    self.wasReplaced = wasReplaced
    if hasSocket { context.act(.closeSocket) }
    socket += 1
    phase = next
    error = cause
    lastBan = ban
    live = false
    missing = 0
    for alarm in [deadline, heartbeat, refresh] { alarm.cancel() }
    watchdog.stop()
    inbox.forgetAck()
    requests.stop()
    delegate.sessionLost()
  }

  private func retry(_ cause: ParleyError?, atOnce: Bool = false) {
    if online, context.now - onlineSince >= steadyMs { failures = 0 }
    leave(to: .waiting, cause)
    let pause = atOnce && failures == 0 ? 0 : backoff()
    failures += 1
    deadline.set(after: max(0, notBefore - context.now) + pause)
  }

  /// The long backoff has little jitter, so that an hour has at most 30 attempts.
  private func backoff() -> Int {
    if activity == .active || failures < quickRetries { return context.backoff(failures) }
    let quarter = min(idleMaxMs, idleMinMs << min(failures - quickRetries, 4)) / 4
    return 3 * quarter + context.jitter(quarter)
  }

  /// Records why `hello` failed, or why the server is about to close the connection.
  private func noteError(_ frame: ErrorFrame) {
    if online, frame.retry != .reauth, frame.name != "replaced", frame.name != "banned" { return }
    error = ParleyError(frame)
    if frame.retry == .later { deadline.set(after: diskFullMs) }
  }

  // MARK: The token

  /// Nil if the token is not a JWT with an expiry time.
  private var tokenLeftMs: Int? { claims?.get("exp").map { milliseconds($0) - context.serverMs } }

  private var claims: JSONObject? { claimsOf(token) }

  private func planRefresh() {
    guard let left = tokenLeftMs else { return refresh.cancel() }
    refresh.set(after: max(left - refreshMs, left / 2, 1000))
  }

  private func fetchNextToken() {
    refresh.set(after: tokenMs)  // in case the callback never completes
    context.act(.fetchToken)
  }

  // MARK: The inbox and heartbeats

  private func accept(_ entry: Message) {
    guard entry.era == inbox.cursor?.era, entry.inboxSeq >= inbox.next else { return }
    if entry.inboxSeq > inbox.next { return retry(nil) }  // the next session starts with the missing entry
    delegate.handle(entry.json)
    inbox.advance(past: entry)
    if inbox.mustAck { flushAck() }
  }

  /// An entry that two consecutive pongs announce is no longer in flight, but lost.
  private func checkHead(_ head: Int) {
    let announced = live && !delegate.holdsFrames && head >= inbox.next ? inbox.next : 0
    if announced > 0, announced == missing { return retry(nil) }
    missing = announced
  }

  private func ping() {
    send(PingRequest())
    deadline.set(within: pongMs)
  }

  private func flushAck() {
    if let ack = inbox.takeAck(urgent: true) { send(ack) }
  }

  func writeRequest(_ line: String) {
    write(line)
    if online { watchdog.expect() }
  }

  private func write(_ line: String) {
    context.act(.send(inbox.takeAck(urgent: false).map { "\($0.frame)\n\(line)" } ?? line))
  }
}
