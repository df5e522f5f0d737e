/// The entries that have arrived since a page was requested.
final class Journal: Unique {
  var entries: [Message] = []
}

/// The cached messages of one chat. All of them reflect the entries up to `head`, and none is missing from `from` to
/// `head`. Messages outside that range come from threads and other pages that the user viewed.
final class Timeline: Unique {
  /// 1 if there are no older messages.
  private(set) var from = 1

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
    head = row.get("head", or: 0)
    deadline = row.get("deadline", or: messages.isEmpty ? never : 0)
    undecoded = messages
  }

  var all: [Message] { entries.map { $0.message } }
  var range: [Message] { entries.compactMap { covers($0.seq) ? $0.message : nil } }
  var hasOlder: Bool { head == 0 || from > 1 }
  var count: Int { undecoded.count + decoded.count }
  func covers(_ seq: Int) -> Bool { seq >= from && seq <= head }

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
    setRange(head == 0 ? entry.seq : from, max(head, entry.seq))
    for journal in journals { journal.entries.append(entry) }
    if entry.refSeq > 0 || entry.thread > 0 { updateAll { $0.applying(entry, me: context.user) } }
    if entry.isDisplayed, self[entry.seq] == nil { put(entry) }
  }

  /// Stores a page's messages, after applying the entries that overtook the page.
  func merge(_ page: MessagePage, _ journal: Journal) {
    if head == 0 { setRange(page.lastSeq + 1, page.lastSeq) }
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
    guard (before > 0 ? before : page.lastSeq + 1) >= from else { return }
    extend(to: page.hasMore ? page.messages.first?.seq ?? from : 1)
  }

  func extend(to seq: Int) { setRange(min(from, seq), head) }

  /// Discards all messages, and continues after the entry `seq`.
  func restart(after seq: Int = 0) {
    generation += 1
    for stored in undecoded.keys { context.save(key(of: stored), nil) }
    undecoded = [:]
    drop(before: .max)
    setRange(seq + 1, seq)
  }

  /// Keeps only the newest messages.
  func trim(to limit: Int) {
    guard entries.count > limit else { return }
    let first = decoded[decoded.count - limit].seq
    if first > head { return restart() }
    drop(before: first)
    setRange(max(from, first), head)
  }

  /// Returns as much of the requested page as the cache has.
  func read(_ request: HistoryRequest) -> History {
    let (before, after, around, thread, limit) = (
      request.before, request.after, request.around, request.thread, request.limit
    )
    let found = entries.filter { seq, message in
      guard seq > after, before == 0 || seq < before else { return false }
      return thread > 0 ? seq == thread || message.thread == thread : covers(seq)
    }
    if request.isForward {
      if after < from - 1 { return History(messages: [], hasMore: true, cached: true) }
      return History(messages: found.prefix(limit).map { $0.message }, hasMore: found.count > limit, cached: true)
    }
    let earlier = found.prefix(around > 0 ? found.countWhile { $0.seq <= around } + limit / 2 : found.count)
    let hasMore = earlier.count > limit || (thread > 0 ? !hasWhole(thread: thread) : hasOlder)
    return History(messages: earlier.suffix(limit).map { $0.message }, hasMore: hasMore, cached: true)
  }

  private func hasWhole(thread: Int) -> Bool {
    guard let first = self[thread] else { return !hasOlder }
    return covers(thread) || all.filter { $0.thread == thread }.count >= first.replies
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
        setRange(max(from, min(head, seq) + 1), head)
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
    setRange(from, head)
  }

  private func setRange(_ first: Int, _ last: Int) {
    (from, head) = (first, last)
    let row: JSONObject = ["from": .int(from), "head": .int(head), "deadline": .int(deadline)]
    context.save("range/\(chat.id)", head == 0 ? nil : row)
    context.changed(chat.id)
  }

  private func drop(before end: Int) {
    let count = place(of: end)
    for (seq, _) in decoded[..<count] {
      stale.remove(seq)
      context.save(key(of: seq), nil)
      context.changed(chat.id)
    }
    decoded.removeFirst(count)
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
