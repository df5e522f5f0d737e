/// Followed threads. The server counts their replies; a device only hides what its user has read.
struct ThreadItems {
  var byId: [String: ThreadState] = [:]

  static func id(_ chat: String, _ thread: Int) -> String { "\(chat)/\(thread)" }
  static func isChanged(by type: String) -> Bool {
    ["thread.read", "thread.follow", "read.all", "chat.clear"].contains(type)
  }

  /// In the server's order.
  var sorted: [ThreadState] {
    let keyed = byId.values.map { (key: (-$0.lastMs, $0.chat, -$0.thread), item: $0) }
    return keyed.sorted { $0.key < $1.key }.map { $0.item }
  }

  /// Returns the item for a state of the server, which may predate a read that the server has confirmed since.
  func merged(_ state: ThreadState) -> ThreadState? {
    state.following ? state.read(upTo: byId[state.id]?.readSeq ?? 0) : nil
  }

  /// Adds the effect that one of the user's requests has on the server. `calledMs` is on the server's clock.
  mutating func apply(_ request: JSONObject, calledMs: Int) {
    let (chat, thread) = (request.chat ?? "", request.get("thread", or: 0))
    let id = Self.id(chat, thread)
    let item = byId[id]
    switch request.type {
    case "read.all": byId = byId.mapValues { $0.lastMs <= calledMs ? $0.read(upTo: $0.lastSeq) : $0 }
    case "chat.clear":
      let seq = request.get("seq", or: 0)
      byId = byId.filter { $0.value.chat != chat || $0.value.lastSeq > seq }
    case "thread.read": byId[id] = item?.read(upTo: request.get("seq", or: 0))
    case "thread.follow" where request["off"] == true: byId[id] = nil
    case "thread.follow" where item == nil:
      byId[id] = ThreadState(
        chat: chat, thread: thread, following: true, lastSeq: thread, lastMs: calledMs, readSeq: thread)
    default: break
    }
  }
}

extension ThreadState: Identifiable {
  public var id: String { ThreadItems.id(chat, thread) }

  fileprivate func read(upTo seq: Int) -> ThreadState {
    let position = min(lastSeq, max(readSeq, seq))
    let item = patched(["read_seq": position])
    return position == lastSeq ? item.patched(["unread": nil, "mentions": nil]) : item
  }
}
