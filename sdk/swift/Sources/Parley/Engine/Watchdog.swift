private let silenceMs = 1000  // minimum wait before the ping
private let pongMs = 3000  // minimum wait after the ping
private let calmMs = 60_000  // each timeout doubles the next one, until none has occurred for this long

/// Detects a dead connection sooner than the heartbeat does, with a ping when a request is followed by silence. The
/// edge answers pings itself, so a slow shard or webhook does not cause a reconnect.
final class Watchdog {
  var roundTripMs = 0
  private(set) var hasPinged = false
  private let context: Context
  private unowned let session: Session
  private lazy var alarm: Alarm = Alarm(context) { [unowned self] in hasPinged ? timeOut() : probe() }
  private var since = 0
  private var timeouts = 0
  private var calmAt = 0

  init(_ context: Context, _ session: Session) {
    self.context = context
    self.session = session
  }

  var timeoutMs: Int { max(pongMs, 4 * roundTripMs) }

  /// Records that a response is outstanding.
  func expect() {
    guard !alarm.isSet else { return }
    since = context.now
    alarm.set(after: max(silenceMs, 2 * roundTripMs))
  }

  func probe() {
    guard !hasPinged else { return }
    if context.now >= calmAt { timeouts = 0 }
    hasPinged = true
    since = context.now
    alarm.set(after: (timeoutMs + session.requests.transferMs(isCatchingUp: !session.live)) << min(timeouts, 16))
    session.send(PingRequest())
  }

  /// The estimate rises at once, and falls gradually.
  func received() {
    let sample = context.now - since
    if alarm.isSet, sample > 0 { roundTripMs = max(sample, (3 * roundTripMs + sample) / 4) }
    stop()
  }

  func stop() {
    hasPinged = false
    alarm.cancel()
  }

  private func timeOut() {
    timeouts += 1
    calmAt = context.now + calmMs
    session.timeOut()
  }
}
