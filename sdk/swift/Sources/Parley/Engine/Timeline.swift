/// The entries that have arrived since a page was requested.
final class Journal: Unique {
  var entries: [Message] = []
}

/// The cached messages of one chat. All of them reflect the entries up to `head`, and none is missing from `from` to
/// `head`. Messages outside that range come from threads and other pages that the user viewed.
///
/// With the option `threads`, pages omit thread-only replies, so they extend only a second range, from `shownFrom`. A
/// client without the option ignores that range, and therefore fetches the replies that it lacks.
final class Timeline: Unique {
  /// 1 if there are no older messages.
  private(set) var from = 1

  /// No message that the chat's screen shows is missing from here to `head`. It is at most `from`.
  private(set) var shownFrom = 1

  /// 0 if nothing is cached.
  private(set) var head = 0

  /// Counts the restarts. A page that was requested before a restart may lack changes.
  private(set) var generation = 0

  /// The seqs of the messages that must be fetched again.
  private(set) var stale: Set<Int> = []

  /// One for each page in flight.
  var journals: Set<Journal> = []

  private let context: Context
  private unowned let chat: ChatRecord
  private var decoded: [(seq: Int, message: Message)] = []  // in ascending order
  private var undecoded: [Int: String] = [:]  // the stored rows, until the first use of the messages
  private var deadline = never  // no message or quote disappears before this time

  init(_ context: Context, _ chat: ChatRecord) {
    self.context = context
    self.chat = chat
  }

  func restore(_ row: JSONObject, messages: [Int: String]) {
    from = row.get("from", or: 1)
    shownFrom = context.hasThreads ? row.get("main_from", or: from) : from
    head = row.get("head", or: 0)
    deadline = row.get("deadline", or: messages.isEmpty ? never : 0)
    undecoded = messages
  }

  var all: [Message] { entries.map { $0.message } }
  var range: [Message] { shown(from: shownFrom, to: head) }
  var hasOlder: Bool { head == 0 || shownFrom > 1 }
  var count: Int { undecoded.count + decoded.count }
  func covers(_ seq: Int) -> Bool { seq >= shownFrom && seq <= head }

  /// Whether `range` has this many messages.
  func covers(atLeast size: Int) -> Bool {
    var found = 0
    for (seq, message) in entries.reversed() where covers(seq) && isShown(message) {
      found += 1
      if found == size { return true }
    }
    return false
  }

  /// The messages for the chat's screen.
  func shown(from first: Int, to last: Int) -> [Message] {
    entries.compactMap { $0.seq >= first && $0.seq <= last && isShown($0.message) ? $0.message : nil }
  }

  /// Whether no reply of a thread is missing.
  func hasWhole(thread: Int) -> Bool {
    guard let root = self[thread] else { return head > 0 && from == 1 }
    if from <= thread, thread <= head { return true }
    let end = max(head, root.asOf)
    return entries.filter { $0.seq <= end && $0.message.thread == thread }.count == root.replies
  }

  subscript(seq: Int) -> Message? {
    let index = place(of: seq)
    return index < decoded.count && decoded[index].seq == seq ? decoded[index].message : nil
  }

  /// Adds a message in memory only.
  func show(_ message: Message) {
    let seq = message.seq
    let index = place(of: seq)
    if self[seq] == nil { decoded.insert((seq, message), at: index) } else { decoded[index].message = message }
    if message.isStale { stale.insert(seq) } else { stale.remove(seq) }
    context.changed(chat.id)
  }

  func put(_ message: Message) {
    guard message.seq > chat.clearedSeq else { return }
    let redacted = chat.redact(message)
    show(redacted)
    context.save(key(of: message.seq), redacted)
    if redacted.deadline < deadline { setDeadline(redacted.deadline) }
  }

  /// `change` returns nil for a message that stays the same.
  func updateAll(_ change: (Message) -> Message?) { all.compactMap(change).forEach(put) }

  /// Passes the messages through `check` if one of them is due to disappear.
  func expire(_ check: (Message) -> Message?) {
    if deadline <= context.serverMs {
      updateAll(check)
      setDeadline(all.reduce(never) { min($0, $1.deadline) })
    }
    context.noteExpiry(deadline)
  }

  func append(_ entry: Message) {
    if head == 0 { startRange(after: entry.seq - 1) }
    head = max(head, entry.seq)
    saveRange()
    for journal in journals { journal.entries.append(entry) }
    if entry.refSeq > 0 || entry.thread > 0 { updateAll { $0.applying(entry, me: context.user) } }
    if entry.isDisplayed, self[entry.seq] == nil { put(entry) }
  }

  /// Stores a page's messages, after applying the entries that overtook the page.
  func merge(_ page: MessagePage, _ journal: Journal) {
    if head == 0 { startRange(after: page.lastSeq) }
    for message in page.messages where message.isDisplayed {
      let copy = journal.entries.reduce(message.patched(["as_of": page.lastSeq])) {
        $0.applying($1, me: context.user) ?? $0
      }
      if !isOutdated(copy) { put(copy) }
    }
    drop(before: page.oldestAvailable)
  }

  /// Extends the range by a merged page that has all entries before `before`, or the newest ones if that is 0.
  func extend(by page: MessagePage, before: Int) {
    guard (before > 0 ? before : page.lastSeq + 1) >= shownFrom else { return }
    extend(to: page.hasMore ? page.messages.first?.seq ?? shownFrom : 1)
  }

  func extend(to seq: Int) {
    shownFrom = min(shownFrom, seq)
    if !context.hasThreads { from = shownFrom }
    saveRange()
  }

  /// Discards all messages, and continues after the entry `seq`.
  func restart(after seq: Int = 0) {
    generation += 1
    for stored in undecoded.keys { context.save(key(of: stored), nil) }
    undecoded = [:]
    drop(before: .max)
    startRange(after: seq)
  }

  func dropCleared() {
    drop(before: chat.clearedSeq + 1)
    updateAll { $0.withoutCleared(upTo: chat.clearedSeq) == $0 ? nil : $0 }
    saveRange()
  }

  /// Keeps only the newest messages, and the first of `roots`, which may take a quarter of the room.
  func trim(to limit: Int, sparing roots: [Int]) {
    if context.hasThreads { trimReplies(to: limit) }
    let excess = entries.count - limit
    guard excess > 0 else { return }
    let spared = Set(roots.filter { self[$0] != nil }.prefix(limit / 4))
    let oldest = decoded.prefix(excess + spared.count + 1).map { $0.seq }.filter { !spared.contains($0) }
    if oldest[excess] > head { return restart() }
    drop(Array(oldest[..<excess]))
    cutRange(at: oldest[excess])
  }

  /// Returns as much of the requested page as the cache has.
  func read(_ request: HistoryRequest) -> History {
    let (before, after, around, thread, limit) = (
      request.before, request.after, request.around, request.thread, request.limit
    )
    let found = entries.filter { seq, message in
      guard seq > after, before == 0 || seq < before else { return false }
      return thread > 0 ? seq == thread || message.thread == thread : covers(seq) && isShown(message)
    }
    let start = thread == 0 ? shownFrom : context.hasThreads && hasWhole(thread: thread) ? 1 : from
    if request.isForward {
      if after < start - 1 { return History(messages: [], hasMore: true, cached: true) }
      return History(messages: found.prefix(limit).map { $0.message }, hasMore: found.count > limit, cached: true)
    }
    let earlier = found.prefix(around > 0 ? found.countWhile { $0.seq <= around } + limit / 2 : found.count)
    let hasMore = earlier.count > limit || (thread > 0 ? !hasWhole(thread: thread) : hasOlder)
    return History(messages: earlier.suffix(limit).map { $0.message }, hasMore: hasMore, cached: true)
  }

  private func isShown(_ message: Message) -> Bool { !(context.hasThreads && message.threadOnly) }

  /// Thread-only replies go first until they fill only half of the room, so that they cannot displace the others.
  private func trimReplies(to limit: Int) {
    let replies = entries.filter { $0.message.threadOnly }.map { $0.seq }
    let oldest = Array(replies.prefix(max(0, min(count - limit, replies.count - limit / 2))))
    guard let last = oldest.last else { return }
    drop(oldest)
    from = max(from, min(head, last) + 1)
    saveRange()
  }

  private var entries: [(seq: Int, message: Message)] {
    if !undecoded.isEmpty { decode() }
    return decoded
  }

  /// A damaged row ends the range, so that it is fetched again like any older message.
  private func decode() {
    for (seq, text) in undecoded.sorted(by: { $0.key < $1.key }) {
      if let message = JSONObject(parsing: text).map(Message.init(json:)), message.seq == seq {
        decoded.append((seq, message))
        if message.isStale { stale.insert(seq) }
      } else {
        context.save(key(of: seq), nil)
        context.act(.log(event: "message_damaged", detail: key(of: seq)))
        cutRange(at: min(head, seq) + 1)
      }
    }
    undecoded = [:]
    context.unindexed.insert(chat.id)
  }

  private func key(of seq: Int) -> String { "message/\(chat.id)/\(seq)" }
  private func place(of seq: Int) -> Int { entries.countWhile { $0.seq < seq } }

  private func isOutdated(_ copy: Message) -> Bool {
    guard let cached = self[copy.seq] else { return false }
    let isBehindStream = cached.stream != .open || cached.pieces > copy.pieces
    return cached.asOf > copy.asOf || (copy.stream == .open && isBehindStream)
  }

  private func setDeadline(_ ms: Int) {
    deadline = ms
    saveRange()
  }

  private func startRange(after seq: Int) {
    (from, shownFrom, head) = (seq + 1, seq + 1, seq)
    saveRange()
  }

  private func cutRange(at first: Int) {
    (from, shownFrom) = (max(from, first), max(shownFrom, first))
    saveRange()
  }

  /// Nothing precedes a range that reaches the cleared entries.
  private func saveRange() {
    if from - 1 <= chat.clearedSeq { from = 1 }
    if shownFrom - 1 <= chat.clearedSeq { shownFrom = 1 }
    var row: JSONObject = ["from": .int(from), "head": .int(head), "deadline": .int(deadline)]
    if shownFrom < from { row["main_from"] = .int(shownFrom) }
    context.save("range/\(chat.id)", head == 0 ? nil : row)
    context.changed(chat.id)
  }

  private func drop(before end: Int) { drop(entries.prefix(place(of: end)).map { $0.seq }) }

  /// `seqs` is in ascending order.
  private func drop(_ seqs: [Int]) {
    for seq in seqs.reversed() {
      let index = place(of: seq)
      decoded.remove(at: index)
      stale.remove(seq)
      context.save(key(of: seq), nil)
      context.changed(chat.id)
    }
  }
}

extension Array {
  /// A binary search: the elements that pass `test` must precede all others.
  func countWhile(_ test: (Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = (low + high) / 2
      if test(self[middle]) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
