/// The messages around one seq: a second range of a timeline, until it reaches the newest one. It is not stored.
final class Window {
  let chat: String
  let around: Int
  private(set) var from = 0
  private(set) var to = 0

  /// The timeline's range has absorbed the window, or the server has refused its page.
  var hasEnded = false
  var isFetching = false
  private weak var source: Timeline?
  private var generation = 0

  init(chat: String, around: Int) {
    self.chat = chat
    self.around = around
  }

  /// A restart of the timeline discards the window's messages.
  func isIn(_ timeline: Timeline) -> Bool { !hasEnded && source === timeline && generation == timeline.generation }
  func isMissing(from timeline: Timeline) -> Bool { !hasEnded && !isIn(timeline) && !timeline.covers(around) }

  func start(in timeline: Timeline, _ page: MessagePage) {
    source = timeline
    generation = timeline.generation
    from = page.hasMore ? page.messages.first?.seq ?? around : 1
    to = page.hasMoreAfter ? page.messages.last?.seq ?? around : page.lastSeq
  }

  /// Extends the window by a page of the chat that adjoins it.
  func extend(by page: MessagePage, _ request: HistoryRequest) {
    if request.before == from { from = page.hasMore ? page.messages.first?.seq ?? from : 1 }
    if request.after == to { to = page.hasMore ? page.messages.last?.seq ?? to : page.lastSeq }
  }

  func joinIfAdjacent(_ timeline: Timeline) {
    if isIn(timeline), to >= timeline.shownFrom - 1 {
      timeline.extend(to: from)
      hasEnded = true
    }
    if timeline.covers(around) { hasEnded = true }
  }
}
