/// The loaded part of an open thread: the timeline lacks none of its replies from `from` to `to`. It is not stored.
final class ThreadWindow {
  let chat: String

  /// The seq of the root. It changes if that message turns out to be a reply.
  private(set) var thread: Int

  /// The screen has all cached replies, as it had offline, until the window has grown to cover them.
  var showsCache = false

  /// How many more pages may be loaded for that. The cached replies can be far apart.
  var pagesLeft = 0

  /// Where the first page is loaded, until the window has reached the newest reply.
  private(set) var around: Int?

  /// 0 if there are no older replies, and `never` if there are no newer ones.
  private(set) var from = 0
  private(set) var to = never

  var filled: HistoryLoader.Circumstances?
  var isFetching = false
  var error: ParleyError?
  private weak var source: Timeline?
  private var generation = 0

  init(chat: String, thread: Int, around: Int?) {
    self.chat = chat
    self.thread = thread
    self.around = around
  }

  /// A restart of the timeline discards the window's replies.
  func isIn(_ timeline: Timeline) -> Bool { source === timeline && generation == timeline.generation }
  func isMissing(from timeline: Timeline) -> Bool { !isIn(timeline) && !timeline.hasWhole(thread: thread) }

  /// Without a page, as when offline, it returns all cached replies.
  func replies(in timeline: Timeline) -> (messages: [Message], hasOlder: Bool, hasNewer: Bool) {
    let cached = timeline.all.filter { $0.thread == thread }
    if timeline.hasWhole(thread: thread) { return (cached, false, false) }
    guard isIn(timeline) else { return (cached, true, false) }
    if showsCache { return (cached, from > thread, false) }
    return (cached.filter { $0.seq >= from && $0.seq <= to }, from > thread, to != never)
  }

  func start(in timeline: Timeline, _ page: MessagePage) {
    if isIn(timeline) { return }
    source = timeline
    generation = timeline.generation
    setStart(page)
    setEnd(page, hasNewer: page.hasMoreAfter)
    pagesLeft = cached(in: timeline).count / pageMax + 2
  }

  func move(to root: Int) {
    thread = root
    from = 0
    to = never
    source = nil
    filled = nil
    error = nil
  }

  /// The request for the next page towards the cached replies that are outside the window, if there are any.
  func widening(in timeline: Timeline) -> HistoryRequest? {
    guard pagesLeft > 0, !timeline.hasWhole(thread: thread) else { return nil }
    let replies = cached(in: timeline)
    guard let first = replies.first, let last = replies.last else { return nil }
    let (older, newer) = (from - first.seq, last.seq - to)
    func limit(_ distance: Int) -> Int { min(pageMax, max(pageSize, distance)) }
    if older > 0 { return HistoryRequest(chat: chat, before: from, limit: limit(older), thread: thread) }
    if newer > 0 { return HistoryRequest(chat: chat, after: to, limit: limit(newer), thread: thread) }
    return nil
  }

  private func cached(in timeline: Timeline) -> [Message] { timeline.all.filter { $0.thread == thread } }

  /// Extends the window by a page of the thread that adjoins it.
  func extend(by page: MessagePage, _ request: HistoryRequest) {
    if request.before > 0, request.before == from { setStart(page) }
    if request.after == to { setEnd(page, hasNewer: page.hasMore) }
  }

  private func setStart(_ page: MessagePage) { from = page.hasMore ? page.messages.first?.seq ?? 0 : 0 }

  private func setEnd(_ page: MessagePage, hasNewer: Bool) {
    to = hasNewer ? page.messages.last?.seq ?? never : never
    if to == never { around = nil }
  }
}
