/// The loaded part of an open thread: the timeline lacks none of its replies from `from` to `to`. It is not stored.
final class ThreadWindow {
  let chat: String
  let thread: Int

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
    return (cached.filter { $0.seq >= from && $0.seq <= to }, from > thread, to != never)
  }

  func start(in timeline: Timeline, _ page: MessagePage) {
    if isIn(timeline) { return }
    source = timeline
    generation = timeline.generation
    setStart(page)
    setEnd(page, hasNewer: page.hasMoreAfter)
  }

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
