private let kinds: [String: EntryKind] = [
  "message.edit": .edited, "message.delete": .deleted, "message.react": .reacted,
]

extension OutboxItem {
  var isOverlaid: Bool { kinds[type] != nil || type == "message.pin" || !stateFields.isEmpty }
  fileprivate var isOn: Bool { !frame.get("off", or: false) }

  /// The fields of the chat's state that the request sets.
  var stateFields: Fields {
    switch type {
    case "draft" where frame.get("body", or: "").isEmpty: ["draft": nil, "draft_reply_to": nil]
    case "draft": ["draft": frame["body"], "draft_reply_to": frame["reply_to"]]
    case "chat.pin": ["pinned": isOn]
    case "chat.archive": ["archived": isOn]
    case "chat.mute": ["muted_until_ms": frame["until_ms"]]
    case "chat.unread" where isOn: ["marked_unread": true, "unread_seq": frame["seq"]]
    case "chat.unread", "read", "chat.clear": ["marked_unread": false, "unread_seq": nil]
    default: [:]
    }
  }

  /// Whether the cache shows the effect of this confirmed item.
  func isIn(_ chat: ChatRecord) -> Bool {
    func unlessDefault(_ value: JSON?) -> JSON? { [.bool(false), .int(0), .string("")].contains(value) ? nil : value }
    if type == "message.react", chat.summary.channel { return false }  // it has no entry
    if type == "message.pin", chat.outdated { return false }
    if frame["thread_only"] == true, chat.timeline.head == 0 { return true }  // `last` will not report it
    if stateFields.isEmpty { return chat.has(sent?.seq ?? 0) }
    return stateFields.allSatisfy { unlessDefault($1?.jsonValue) == unlessDefault(chat.state?.json[$0]) }
  }
}

/// Applies the outbox's changes to the views of one chat. The result is never stored, so a rejected change is rolled
/// back by leaving it out.
struct Overlay {
  let items: [OutboxItem]
  let me: String
  var confirmedSeq = 0

  /// The entries up to this seq are hidden. A queued request deletes nothing, because it can fail.
  var clearedSeq: Int { clears.reduce(confirmedSeq) { max($0, $1.seq) } }

  /// The number of messages up to the bound of the queued requests.
  var clearedCount: Int { clears.reduce(0) { max($0, $1.readCount) } }
  private var clears: [OutboxItem] { items.filter { $0.type == "chat.clear" } }
  private var isEmpty: Bool { items.isEmpty && confirmedSeq == 0 }

  /// The highest read position.
  var read: ReadMark? { items.filter { $0.type == "read" }.map { $0.mark }.max(by: <) }

  func message(_ cached: Message) -> Message { items.reduce(cached) { applying($1, to: $0) ?? $0 } }
  func messages(_ cached: [Message]) -> [Message] { isEmpty ? cached : cached.compactMap { shown($0) } }

  func shown(_ cached: Message?) -> Message? {
    guard let cached, cached.seq > clearedSeq else { return nil }
    return message(cached)
  }

  /// Whether all entries before `first` are cleared, or without it all up to the chat's `last` message.
  func clearsAll(before first: Int?, last: Message?) -> Bool {
    guard clearedSeq > 0 else { return false }
    if let first { return max(first, 1) - 1 <= clearedSeq }
    return (last?.seq ?? never) <= clearedSeq
  }

  func page(_ page: History, for request: HistoryRequest, last: Message?) -> History {
    var first = page.messages.first(where: { $0.seq != request.thread })?.seq
    if first == nil, request.before > 0 { first = request.before }
    let isAtStart = !request.isForward && clearsAll(before: first, last: request.thread == 0 ? last : nil)
    return History(messages: messages(page.messages), hasMore: page.hasMore && !isAtStart, cached: page.cached)
  }

  func state(_ cached: ChatState) -> ChatState {
    let changed = items.reduce(cached) { $0.patched($1.stateFields) }
    return clearedSeq > 0 ? changed.patched(["cleared_seq": clearedSeq]) : changed
  }

  func summary(_ cached: ChatSummary) -> ChatSummary {
    guard !isEmpty else { return cached }
    var pinned = cached.pinned
    for item in items {
      if item.type == "message.pin", item.isOn {
        if !pinned.contains(item.seq) { pinned.append(item.seq) }
      } else if item.type == "message.pin" || (item.type == "message.delete" && !item.frame.get("for_me", or: false)) {
        pinned.removeAll { $0 == item.seq }
      }
    }
    pinned.removeAll { $0 <= clearedSeq }
    return cached.patched(["pinned": pinned])
  }

  /// Applies the entry that the server will create.
  private func applying(_ item: OutboxItem, to message: Message) -> Message? {
    guard let kind = kinds[item.type], message.seq == item.seq || message.quote?.seq == item.seq else { return nil }
    if message.seq == item.seq, item.frame.get("message_id", or: message.messageId) != message.messageId { return nil }
    if item.frame["metadata_patch"] != nil { return nil }  // only the server can write annotations
    var entry = Message(json: item.frame)
    if kind == .reacted, message.hasOwnReaction(entry.reaction) == item.isOn { return nil }
    let keepsText = kind == .edited && !item.editsText
    if keepsText, message.seq != item.seq { return nil }
    entry = entry.patched([
      "kind": kind, "seq": message.asOf + 1, "ref_seq": item.seq, "sender": me, "edited_ms": item.createdMs,
      "unedited": nil,
    ])
    entry = entry.patched(message.metadataAfterEdit(item))
    if item.frame.get("for_me", or: false) { entry = entry.patched(["users": [me]]) }
    if message.endToEnd, message.seq == item.seq {
      entry = Message(json: endToEndKeys.reduce(into: entry.json) { $0[$1] = message.json[$1] })
    }
    if keepsText { entry = entry.patched(["body": message.body]) }
    if keepsText || item.keepsMentions {
      entry = entry.patched(["mentions": message.mentions, "mention_all": message.mentionAll])
    }
    return message.applying(entry, me: me)
  }
}
