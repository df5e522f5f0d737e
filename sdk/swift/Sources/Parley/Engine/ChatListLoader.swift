private let burstMs = 20  // the entries that arrive within this time cause one request
private let unavailableMs = 2000
private let delayMaxMs = 60_000
private let chatsPerPage = 100
private let pages = 5  // the server may join this many pages into one response

/// Fetches summaries: the rest of the list after a resync, and those of outdated chats.
final class ChatListLoader {
  /// Outdated chats, with their revisions at the start of a refresh.
  private typealias Wanted = [(chat: ChatRecord, revision: Int)]

  private let context: Context
  private let requests: Requests
  private let cache: Cache
  private lazy var alarm: Alarm = Alarm(context) { [unowned self] in refresh() }
  private var rest: ChatsRequest? {  // the next page after a resync
    didSet { context.save("listing", rest) }
  }
  private var call: Call?
  private var rounds = 0  // consecutive refreshes that left a chat outdated
  private var revisions = 0  // the sum of the outdated chats' revisions when the alarm was set

  init(_ context: Context, _ stored: Stored, _ requests: Requests, _ cache: Cache) {
    self.context = context
    self.requests = requests
    self.cache = cache
    rest = stored["listing"]
  }

  var isComplete: Bool { rest == nil }

  func restart(_ first: ChatList) {
    requests.forget(call)
    call = nil
    alarm.cancel()
    rounds = 0
    for summary in first.chats { cache.record(summary.chat).apply(summary: summary) }
    rest = first.nextRequest
  }

  func step() {
    guard call == nil else { return }
    if let rest {
      if !alarm.isSet { fetch(rest, among: cache.all) { self.rest = $0.nextRequest } }
      return
    }
    let outdated = cache.index.outdated
    let available = outdated.filter { !$0.summary.unavailable }
    let sum = available.reduce(0) { $0 + $1.revision }
    if sum > revisions { rounds = min(rounds, 4) }  // a change must not wait for the backoff of an unavailable chat
    revisions = sum
    if outdated.isEmpty {
      rounds = 0
    } else {
      alarm.set(within: min(delayMaxMs, (available.isEmpty ? unavailableMs : burstMs) << min(rounds, 12)))
    }
  }

  private func refresh() {
    guard call == nil, isComplete else { return }
    rounds += 1
    fetchHeads(cache.index.outdated.sorted { $0.id < $1.id }.map { ($0, $0.revision) }, omitted: [])
  }

  private func fetchHeads(_ wanted: Wanted, omitted: Wanted) {
    if wanted.isEmpty { return scan(ChatsRequest(), for: omitted) }
    let batch = Array(wanted.prefix(chatsPerPage))
    fetch(HeadsRequest(chats: batch.map { $0.chat.id }), among: batch.map { $0.chat }) { [self] page in
      let absent = missing(batch, from: page)
      markAbsent(absent.filter { $0.chat.readsLog })
      fetchHeads(Array(wanted.dropFirst(chatsPerPage)), omitted: omitted + absent.filter { !$0.chat.readsLog })
    }
  }

  /// Searches the list for chats that `heads` has omitted, such as a channel that the user can no longer read.
  private func scan(_ request: ChatsRequest?, for wanted: Wanted) {
    guard let request, !wanted.isEmpty else { return markAbsent(wanted) }
    fetch(request, among: cache.all) { self.scan($0.nextRequest, for: self.missing(wanted, from: $0)) }
  }

  private func missing(_ wanted: Wanted, from page: ChatList) -> Wanted {
    let found = Set(page.chats.map { $0.chat })
    return wanted.filter { !found.contains($0.chat.id) }
  }

  private func markAbsent(_ wanted: Wanted) {
    for (chat, revision) in wanted where chat.revision == revision { chat.applyAbsence() }
  }

  private func fetch<Request: ParleyRequest>(
    _ request: Request, among chats: [ChatRecord], done: @escaping (ChatList) -> Void
  )
  where Request.Response == ChatList {
    let before = Dictionary(uniqueKeysWithValues: chats.map { ($0, ($0.revision, $0.applied)) })
    call = requests.ask(request) { [self] result in
      call = nil
      guard let page = try? result.get() else { return alarm.set(after: delayMaxMs) }
      for summary in page.chats {
        let chat = cache.record(summary.chat)
        let (revision, applied) = before[chat] ?? (0, 0)
        if chat.listed, !chat.outdated { continue }
        if chat.revision == revision {
          chat.apply(summary: summary, isBehind: chat.applied != applied)
        } else {
          chat.apply(obsolete: summary)
        }
      }
      done(page)
    }
  }
}

extension ChatList {
  var nextRequest: ChatsRequest? {
    guard hasMore, let last = chats.last else { return nil }
    return ChatsRequest(
      before: last.inboxSeq, limit: chatsPerPage, pageToken: json.get("next_page_token"), pages: pages)
  }
}
