private let ackMs = 50
private let ackQuietMs = 5000
private let ackEntries = 32

/// The device's cursor, and when to acknowledge it (docs/reference/protocol.md).
final class Inbox {
  private(set) var cursor: SyncCursor?
  private let context: Context
  private let alarm: Alarm
  private var unacked = 0
  private var sharesFrom = 0  // from this time on, an ack may accompany a request

  init(_ context: Context, _ cursor: SyncCursor?, onAckDue: @escaping () -> Void) {
    self.context = context
    self.cursor = cursor
    alarm = Alarm(context, onAckDue)
  }

  var next: Int { (cursor?.inboxSeq ?? 0) + 1 }
  var mustAck: Bool { unacked >= ackEntries }

  /// Forgets the pending ack, because the cursor in the next `hello` replaces it.
  func forgetAck() {
    unacked = 0
    alarm.cancel()
  }

  func restart(_ resync: Resync) {
    forgetAck()
    move(to: SyncCursor(era: resync.era, inboxSeq: resync.inboxSeq, stateSeq: 0))
  }

  func advance(past entry: Message) {
    move(to: SyncCursor(era: entry.era, inboxSeq: entry.inboxSeq, stateSeq: cursor?.stateSeq))
    unacked += 1
    alarm.set(within: isQuiet(entry) ? ackQuietMs : ackMs)
  }

  /// Returns false for changes that the device already has.
  func advance(past changes: StateChanges) -> Bool {
    guard let cursor, changes.era == cursor.era, changes.stateSeq > cursor.stateSeq else { return false }
    move(to: SyncCursor(era: cursor.era, inboxSeq: cursor.inboxSeq, stateSeq: changes.stateSeq))
    return true
  }

  /// Returns the pending ack. Acks count towards the rate limit, so a burst of requests gets only one.
  func takeAck(urgent: Bool) -> AckRequest? {
    guard unacked > 0, urgent || context.now >= sharesFrom else { return nil }
    forgetAck()
    sharesFrom = context.now + ackMs
    return AckRequest(inboxSeq: cursor?.inboxSeq)
  }

  /// A quiet entry causes no receipt or push notification, so its ack can wait for another request.
  private func isQuiet(_ entry: Message) -> Bool {
    switch entry.kind {
    case .text: entry.sender == context.user
    case .edited: !entry.endsStream
    case .reacted, .pinned: true
    default: false
    }
  }

  private func move(to next: SyncCursor) {
    cursor = next
    context.save("cursor", next)
  }
}
