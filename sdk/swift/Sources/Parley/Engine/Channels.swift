/// Keeps a subscriber's copy of a channel in step with its log (docs/reference/channel-posts.md).
final class Channels {
  var applyEntry: (Message) -> Void = { _ in }
  private let requests: Requests
  private let cache: Cache

  /// The channels whose gap is being filled, with the live entries that wait behind the gap.
  private var gaps: [ChatRecord: (call: Call, waiting: [Message])] = [:]

  init(_ requests: Requests, _ cache: Cache) {
    self.requests = requests
    self.cache = cache
  }

  func apply(_ posts: Posts) {
    let chat = cache.record(posts.chat)
    if posts.ended || !chat.summary.channel { chat.outdate() }
    if !posts.ended, !chat.summary.channel { chat.patch(["channel": true]) }
    if posts.memberCount > 0 { chat.patch(["member_count": posts.memberCount]) }
    if posts.memberCount > 0, chat.role == .none, chat.last == nil { chat.outdate() }  // access has returned
    chat.apply(restriction: posts.restriction)
    if chat.readsLog {
      chat.newest = max(chat.newest, posts.lastSeq)
      // A post's reply count already includes the replies that follow it in this event.
      let entries = posts.messages.map { $0.replies > 0 ? $0.patched(["as_of": posts.lastSeq]) : $0 }
      append(entries, to: chat)
      fillGap(chat)
      if let count = gaps[chat]?.waiting.count, count < pageMax { gaps[chat]?.waiting += entries }
    }
    for counts in posts.reactions {
      if let post = chat.timeline[counts.seq], !post.deleted { chat.timeline.put(post.withCounts(counts.reactions)) }
    }
    chat.refreshLast()
  }

  /// Fetches the exact unread counts. A subscriber is not notified of every post.
  func refresh() {
    for chat in cache.all where chat.readsLog && chat.role != .none { chat.outdate() }
  }

  func step() { cache.index.lagging.forEach(fillGap) }

  private func append(_ entries: [Message], to chat: ChatRecord) {
    for entry in entries where chat.timeline.head == 0 || entry.seq == chat.timeline.head + 1 {
      applyEntry(entry.patched(["chat": chat.id]))
    }
  }

  private func fillGap(_ chat: ChatRecord) {
    let (head, generation, newest) = (chat.timeline.head, chat.timeline.generation, chat.newest)
    guard head > 0, head < newest, chat.readsLog, gaps[chat] == nil else { return }
    let request = HistoryRequest(chat: chat.id, after: head, limit: pageMax)
    let call = requests.ask(request, timeoutMs: queryTimeoutMs) { [self] result in
      guard let gap = gaps.removeValue(forKey: chat), chat.timeline.generation == generation else { return }
      // Without a response, the copy is kept for offline use.
      if case .failure(let error) = result, error.frame == nil, gap.call.delay == nil { return }
      if chat.newest == newest { chat.newest = 0 }
      // Starting again is cheaper than replaying more than one page.
      guard let page = try? result.get(), !page.hasMore, page.messages.first?.seq == head + 1 else {
        return chat.invalidate()
      }
      append(page.messages.map { $0.patched(["as_of": page.lastSeq]) } + gap.waiting, to: chat)
    }
    gaps[chat] = (call, [])
  }
}
