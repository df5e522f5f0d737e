private let patienceMs = 10_000
private let keysMissing: Set<String?> = ["locked", "no_keys", "identity_changed"]

/// Decides, for one pass over the outbox, which items may pass those that wait for keys. Such a wait can last for days,
/// so only the items with a common topic keep their order.
struct KeyWaits<Lane: Hashable> {
  private let now: Int
  private let alarm: Alarm
  private let isLive: Bool
  private var held: [Lane: Set<String>] = [:]  // the topics of the waiting items, and of those that must follow them

  /// The alarm causes the next pass.
  init(now: Int, alarm: Alarm, isLive: Bool) {
    self.now = now
    self.alarm = alarm
    self.isLive = isLive
  }

  /// Whether the item must follow an earlier one that waits.
  mutating func holds(_ item: OutboxItem, in lane: Lane) -> Bool {
    guard held[lane]?.isDisjoint(with: item.topics) == false else { return false }
    held[lane]?.formUnion(item.topics)
    return true
  }

  /// Whether later items may pass this one: it lacks keys, or its encryption has taken too long while connected.
  mutating func admits(_ item: OutboxItem, in lane: Lane) -> Bool {
    item.stallsAt = isLive && item.needsKeys ? item.stallsAt ?? now + patienceMs : nil
    guard item.call == nil else { return false }
    if !keysMissing.contains(item.delay?.name), item.stallsAt ?? .max > now {
      if let end = item.stallsAt { alarm.set(within: end - now) }
      return false
    }
    held[lane, default: []].formUnion(item.topics)
    return true
  }
}

extension OutboxItem {
  /// A waiting message must not reach a member who was added later, or outlive its timer. A deletion makes the earlier
  /// changes of its message moot.
  fileprivate var topics: [String] {
    let user: String? = frame.get("user")
    let users = frame.get("members", or: user.map { [$0] } ?? []).map { "user \($0)" }
    let endsTimer = frame.get("no_disappear", or: false) || frame.get("disappear_s", or: 1) == 0
    switch type {
    case _ where isAmongMessages: return ["messages"]
    case "message.delete" where !frame.get("for_me", or: false): return []
    case "chat.rules": return endsTimer ? [type, "messages"] : [type]
    case "chat.add": return users + ["messages"]
    default: return seq > 0 ? ["\(seq)"] : users
    }
  }
}
