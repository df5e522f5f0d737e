private let blockRechecks = 5
private let details = ["role", "member_count", "pinned", "rules", "picture", "metadata", "authors"]

/// A read position, and the number of messages up to it.
typealias ReadMark = (seq: Int, count: Int)

/// What the device knows about one chat. Frequent entries are applied here. Rare ones only mark the record as
/// `outdated`, so that the server's summary replaces it.
final class ChatRecord: Unique {
  let id: String
  private(set) lazy var timeline = Timeline(context, self)
  private(set) var summary: ChatSummary
  private(set) var state: ChatState?
  private(set) var last: Message?

  /// False while only the chat's state or history is known.
  private(set) var listed: Bool
  private(set) var outdated: Bool

  /// An entry from the middle of the chat has listed it, so that only its summary can tell whether it is encrypted.
  private(set) var lacksRules: Bool

  /// Counts the calls of `outdate`. A summary that was requested before the last call is obsolete.
  private(set) var revision = 0

  /// The seq of the last entry that was applied.
  private(set) var applied: Int

  /// The server has confirmed that the user cleared the entries up to this seq. None of them is stored.
  private(set) var clearedSeq: Int

  /// The seq of the entry with which this device last left or deleted the chat.
  var endSeq: Int {
    didSet { save() }
  }

  /// The seq of the last entry that is known to exist.
  var newest = 0 {
    didSet { context.unindexed.insert(id) }
  }

  private let context: Context
  private var count: Int  // unread = count - seen
  private var seen: Int
  private var readSeq: Int
  private var rechecks = 0

  init(_ context: Context, _ id: String, row: JSONObject = [:]) {
    self.context = context
    self.id = id
    summary = row.get("summary") ?? ChatSummary(chat: id, kind: id.hasPrefix("d:") ? .direct : .group)
    state = row.get("state")
    last = row.get("last")
    listed = row.get("listed", or: false)
    outdated = row.get("outdated", or: false)
    lacksRules = row.get("lacks_rules", or: false)
    applied = row.get("applied", or: 0)
    clearedSeq = row.get("cleared_seq", or: 0)
    endSeq = row.get("end_seq", or: 0)
    count = row.get("count", or: 0)
    seen = row.get("seen", or: 0)
    readSeq = row.get("read_seq", or: 0)
  }

  var role: Role { state?.left == true ? .none : summary.role }
  var lastSeq: Int { last?.seq ?? 0 }

  /// The cache evicts the messages of the chat with the lowest rank first.
  var rank: Int { (state?.pinned == true ? never : 0) + (last?.tsMs ?? 0) }

  /// The server omits the chat from its list. Inbox entries and state changes can overtake each other, so both count.
  var isEnded: Bool { state?.ended == true && role == .none }

  /// An ended channel can be open, and a direct chat's summary says whether a message to its user is encrypted.
  var needsNoSummary: Bool { isEnded && !summary.channel && summary.kind != .direct }

  /// The entries come from `posts` and `history`. Only a channel's staff gets them through the inbox.
  var readsLog: Bool { summary.channel && role != .owner && role != .admin }

  /// A channel's timeline is behind its log. It restarts if the gap is large, so it must not absorb a window yet.
  var isLagging: Bool { timeline.head > 0 && timeline.head < newest && readsLog }

  /// The inbox reports every change to the messages. It omits a channel's reactions.
  var followsInbox: Bool { !summary.channel && role != .none }

  func has(_ seq: Int) -> Bool { seq <= max(applied, timeline.head > 0 ? timeline.head : lastSeq) }

  func mark(at seq: Int) -> ReadMark {
    if seq < lastSeq { return (seq, timeline[seq]?.count ?? 0) }
    // Without the option `threads`, a thread-only reply is silent, and lacks the count that it repeats.
    let repeats = last?.silent == true && !(readsLog && outdated)
    return (seq, repeats ? count : last?.count ?? 0)
  }

  /// The message, unless it must be fetched.
  func current(_ seq: Int) -> Message? {
    [timeline[seq], last].compactMap { $0 }.first { $0.seq == seq && !$0.isStale }.map(redact)
  }

  /// `draft` is the one that stays on the device.
  func view(_ overlay: Overlay, key: Recipient, contactName: String?, draft: JSONObject?, unsent: [PendingMessage])
    -> Chat
  {
    var state = state ?? ChatState(chat: id)
    if let draft { state = state.patched(["draft": draft["draft"], "draft_reply_to": draft["draft_reply_to"]]) }
    let read = overlay.read ?? (0, 0)
    let bound = overlay.clearedSeq
    let cleared = bound > clearedSeq ? max(overlay.clearedCount, mark(at: bound).count) : 0
    let unread = max(0, count - max(seen, cleared, read.count))
    let names = summary.kind == .direct ? [contactName ?? "", summary.peerName, summary.peer] : [summary.name]
    return Chat(
      id: id, key: key, summary: overlay.summary(summary), state: overlay.state(state),
      last: overlay.shown(last), role: role, unread: role == .none ? 0 : unread,
      readSeq: max(readSeq, read.seq), title: names.first { !$0.isEmpty } ?? id, unsent: unsent)
  }

  /// Removes what the device must not keep. Every message passes through here before it is stored or shown.
  func redact(_ message: Message) -> Message {
    if state?.hidden.contains(message.seq) == true { return message.asHidden() }
    var result = message.withoutExpired(at: context.serverMs).withoutCiphertext(isChatEncrypted: summary.encrypted)
    result = result.withoutCleared(upTo: clearedSeq)
    if quotesHidden(result) { result = result.withoutQuotedText() }
    if !context.hasThreads { result = result.patched(["last_reply_ms": nil]) }  // the server's pages lack it too
    context.noteExpiry(result.deadline)
    return result
  }

  /// Removes the content that has disappeared, and a mute or ban that has ended.
  func expire() {
    func check(_ message: Message) -> Message? {
      guard message.deadline != never else { return nil }
      let result = redact(message)
      if result.deleted, !message.deleted { unpin(message.seq) }
      return result == message ? nil : result
    }
    expireRestriction()
    timeline.expire(check)
    if let expired = last.flatMap(check) { setLast(expired) }
  }

  func patch(_ fields: Fields) {
    summary = summary.patched(fields)
    save()
  }

  func outdate() {
    outdated = true
    revision += 1
    save()
  }

  /// Discards the messages, because entries that the device will not apply may have changed them.
  func invalidate(after seq: Int = 0) {
    timeline.restart(after: seq)
    last = last?.patched(["stale": true])
    outdate()
  }

  /// An earlier release stores `end_to_end` if the server sends it, and keeps it after a plaintext edit.
  func distrustEndToEnd(rows: [Int: String]) {
    func isMarked(_ row: String) -> Bool { JSONObject(parsing: row)?["end_to_end"] != nil }
    guard last?.endToEnd == true || rows.values.contains(where: isMarked) else { return }
    last = last?.withoutForgedFields()
    invalidate()
  }

  /// The server reports a block or unblock before it has updated the direct chat, so the summary may lag.
  func expect(blocked: Bool) {
    rechecks = blocked == (role == .none) ? 0 : blockRechecks
    blocked ? outdate() : invalidate()
  }

  /// Copies the last message from the timeline, after a page or a live update has changed it there.
  func refreshLast() {
    if let last, let message = timeline[last.seq], message.asOf >= last.asOf { setLast(message) }
  }

  func apply(read mark: ReadMark) {
    readSeq = max(readSeq, mark.seq)
    seen = max(seen, mark.count)
    save()
  }

  /// Deletes the entries up to `seq`, and counts them as read. A late response or state cannot lower the bound.
  func applyClear(upTo seq: Int) {
    guard seq > clearedSeq, seq < never else { return }
    clearedSeq = seq
    apply(read: (0, mark(at: seq).count))
    timeline.dropCleared()
    setLast(last)
  }

  /// For a former subscriber, the server raises no bound, and only ends the channel.
  func confirmClear(upTo seq: Int) {
    if !summary.channel || role != .none { applyClear(upTo: seq) }
  }

  /// Applies the bound of the state and the summary. Release 1.3.0 stores them without doing so.
  func applyReportedClear() { applyClear(upTo: max(state?.clearedSeq ?? 0, summary.clearedSeq)) }

  /// The cached polls in which the user has voted between the current state and `next`.
  func voted(until next: ChatState) -> [Int] {
    let known = max(0, state?.votes ?? 0)
    guard next.votes > known else { return [] }
    return Set(next.votedSeqs.suffix(next.votes - known)).sorted().filter { $0 == lastSeq || timeline[$0] != nil }
  }

  /// Whether the user's vote from another device has overtaken this poll, which must then be fetched again.
  func lacksVote(_ entry: Message) -> Bool {
    state?.votedSeqs.contains(entry.seq) == true && !entry.reactions.contains { $0.mine }
  }

  func apply(state next: ChatState) {
    if next.left != state?.left ?? false { outdate() }
    if next.restriction != state?.restriction { apply(restriction: next.restriction) }
    if listed, !next.ended, next.convertedMs != state?.convertedMs ?? 0 { noteConversion() }
    state = next
    patch(["mentions": next.mentions, "request": next.request])
    apply(read: (next.readSeq, next.readCount))
    applyReportedClear()
    for seq in next.hidden {
      if let message = timeline[seq], !message.hidden { timeline.put(message) }
    }
    if summary.encrypted, !next.hidden.isEmpty { timeline.updateAll { quotesHidden($0) ? $0 : nil } }
    setLast(last)
  }

  /// Returns false for a duplicate, which occurs when a user changes between a channel's staff and its subscribers.
  func apply(entry: Message) -> Bool {
    let (me, seq, head) = (context.user, entry.seq, timeline.head)
    if seq <= applied, seq <= head { return false }
    let skips = head > 0 && seq > (entry.adds(me) ? head : head + 1)
    let wasChannel = entry.channel && !summary.channel && seq <= lastSeq  // see `apply(summary:isBehind:)`
    if skips || wasChannel || entry.chatDeleted { invalidate(after: seq - 1) }
    timeline.append(entry)
    if !listed { list(lacksRules: seq > 1) }
    if entry.chatEncrypted { patch(["encrypted": true]) }
    if seq > lastSeq { applyDetails(entry, me: me) }

    applied = max(applied, seq)
    count = max(count, entry.count)
    let joins = entry.adds(me) || entry.kind == .created
    let reads = entry.readsChat(for: me)
    if joins || reads || seq <= clearedSeq { seen = max(seen, entry.count) }
    setLast(entry.canBeLast && seq >= lastSeq ? timeline[seq] ?? entry : last?.applying(entry, me: me) ?? last)
    if entry.thread == last?.seq { refreshLast() }  // a summary may have counted this reply already
    if isRare(entry) || (last?.isStale == true && !outdated) { outdate() }
    save()
    return true
  }

  /// Events and summaries can overtake each other, so a new summary has the last word.
  func apply(restriction: Restriction?) {
    guard let restriction, restriction != summary.restriction else { return }
    patch(["restriction": restriction.kind == .none ? nil : restriction])
    expireRestriction()
    outdate()
  }

  func apply(notice: ChannelNotice) {
    if notice.reason == .roster, !notice.detailsOnly, role == .none { seen = max(seen, notice.count) }
    count = max(count, notice.count)
    listed = true
    patch(["channel": true, "role": notice.role])
    if !notice.name.isEmpty { patch(["name": notice.name]) }
    if notice.memberCount > 0 { patch(["member_count": notice.memberCount]) }
    if notice.role == .none { applyAbsence() }
    outdate()
  }

  /// Handles a chat that the server no longer lists. For a channel, the user has lost access.
  func applyAbsence() {
    (outdated, lacksRules) = (false, false)
    patch(["unavailable": nil])
    guard summary.channel else { return }
    summary = ChatSummary(chat: id, name: summary.name, restriction: summary.restriction, channel: true)
    last = nil
    timeline.restart()
  }

  /// `isBehind` is true if entries arrived while the summary was being fetched.
  func apply(summary next: ChatSummary, isBehind: Bool = false) {
    listed = true
    outdated = next.unavailable
    if next.unavailable { return patch(["unavailable": true]) }
    lacksRules = false
    if next.kind == .direct, summary.role == .none, next.role != .none, last != nil {
      invalidate()  // no entries arrived while the user was away
    }
    // A channel's reactions have no entries, so the cached counts cannot be the base for those of the group.
    if summary.channel, !next.channel { invalidate() }
    rechecks = next.role == summary.role ? max(0, rechecks - 1) : 0
    let old = summary
    summary = next
    patch(["last": nil])
    if old.encrypted { patch(["encrypted": true]) }
    if next.kind == .direct, next.peer.isEmpty { patch(["peer": context.user]) }
    if state != nil { patch(["mentions": old.mentions, "request": old.request]) }  // `state` frames are more current
    expireRestriction()
    applyReportedClear()
    applyLast(of: next, isBehind: isBehind)
    if rechecks > 0 || last?.isStale == true { outdated = true }
  }

  /// In a group that changes constantly, every summary is obsolete. Its details serve until the next one arrives.
  func apply(obsolete next: ChatSummary) {
    guard followsInbox, next.kind == .group, !next.channel, next.role != .none else { return }
    for key in details { patch([key: next.json[key]]) }
  }

  /// `heads` omits a channel that a former member may not read, so the chat counts as one until a summary arrives.
  private func noteConversion() {
    if role == .none { patch(["channel": true]) }
    outdate()
  }

  /// The device builds the quotes of encrypted messages from its own copies.
  private func quotesHidden(_ message: Message) -> Bool {
    guard message.endToEnd, let quote = message.quote, !quote.deleted else { return false }
    return state?.hidden.contains(quote.seq) == true
  }

  private func list(lacksRules: Bool) {
    listed = true
    self.lacksRules = lacksRules
    if !summary.channel { patch(["role": Role.member]) }
    outdate()
  }

  private func isRare(_ entry: Message) -> Bool {
    switch entry.kind {
    case .text: entry.count == 0  // imported
    case .edited, .reacted: false
    // A summary that is being fetched may still have the message as a pin or as the avatar.
    case .deleted: outdated || summary.picture?.seq == entry.refSeq || (readsLog && count > seen)
    default: true
    }
  }

  /// Applies the details that cannot wait for the next summary, or that change too often to fetch one.
  private func applyDetails(_ entry: Message, me: String) {
    let (kind, sender) = (entry.kind, entry.sender)
    if !entry.name.isEmpty { patch(["name": entry.name]) }
    if entry.channel { patch(["channel": true]) }
    if entry.count > 0, summary.importedMs > 0 { patch(["imported_ms": nil]) }
    if kind == .deleted, entry.users.isEmpty { unpin(entry.refSeq) }
    if kind == .created, sender == me { patch(["role": Role.owner]) }
    if entry.adds(me) { patch(["role": Role.member]) }
    if kind == .left ? sender == me : kind == .removed && entry.users.contains(me) { patch(["role": Role.none]) }
    guard summary.kind == .direct, sender != me, !entry.byAdmin else { return }
    if summary.peer.isEmpty { patch(["peer": sender]) }
    guard sender == summary.peer, !entry.senderName.isEmpty else { return }
    if !entry.senderAlias {
      patch(["peer_name": entry.senderName, "peer_alias": false])
    } else if entry.senderName != summary.peerName, summary.peerAlias || summary.peerName.isEmpty {
      // A new alias becomes the title only if the user still has no name, which the summary reports.
      outdate()
    }
  }

  private func expireRestriction() {
    guard let until = summary.restriction?.untilMs, until > 0 else { return }
    until > context.serverMs ? context.noteExpiry(until) : patch(["restriction": nil])
  }

  private func applyLast(of next: ChatSummary, isBehind: Bool) {
    let total = next.last?.count ?? 0
    count = max(count, total)
    apply(read: (next.readSeq, total - next.unread))
    // A copy that the inbox maintains is kept, because the summary may include a reaction whose entry is still to come.
    let lead = (next.last?.seq ?? 0) - lastSeq
    let isReplaceable = last?.isStale == true || (lead == 0 && !followsInbox)
    if lead > 0 || (isReplaceable && !isBehind) { setLast(next.last) }
  }

  private func unpin(_ seq: Int) {
    if summary.pinned.contains(seq) { patch(["pinned": summary.pinned.filter { $0 != seq }]) }
  }

  private func setLast(_ message: Message?) {
    let next = message.map(redact)
    if next != last { save() }
    last = next
  }

  private func save() {
    context.changed(id, row: true)
    context.save("chat/\(id)") { [self] in
      JSONObject(fields: [
        "summary": summary, "state": state, "last": last, "listed": listed, "outdated": outdated, "applied": applied,
        "count": count, "seen": seen, "read_seq": readSeq, "lacks_rules": lacksRules ? true : nil,
        "cleared_seq": clearedSeq > 0 ? clearedSeq : nil, "end_seq": endSeq > 0 ? endSeq : nil,
      ])
    }
  }
}
