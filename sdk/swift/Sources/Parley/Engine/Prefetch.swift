/// Loads the newest page of the first chats of the list, one at a time, so that they are readable offline.
final class Prefetch {
  private let context: Context
  private let cache: Cache
  private let history: HistoryLoader
  private let count: Int
  private let size: Int
  private var tried: Set<ChatRecord> = []
  private var isFetching = false

  init(_ context: Context, _ cache: Cache, _ history: HistoryLoader, chats: Int) {
    self.context = context
    self.cache = cache
    self.history = history
    count = min(chats, cache.limits.chats)
    size = min(pageSize, cache.limits.messages)
  }

  /// Allows another attempt for each chat.
  func reset() { tried = [] }

  func step(_ list: Chats, open: [String]) {
    guard !isFetching else { return }
    let recent = list.prefix(count).compactMap { cache[$0.id] }
    guard let chat = recent.first(where: { !tried.contains($0) && needsPage($0) && !open.contains($0.id) }) else {
      return
    }
    tried.insert(chat)
    isFetching = true
    // Filling a channel's gap would report its posts as new messages.
    history.collect(HistoryRequest(chat: chat.id, limit: size), replaces: chat.readsLog) { _ in self.isFetching = false
    }
  }

  private func isBehind(_ chat: ChatRecord) -> Bool { chat.readsLog && chat.timeline.head < chat.lastSeq }

  private func hasPage(_ timeline: Timeline) -> Bool {
    context.hasThreads ? timeline.covers(atLeast: size) : timeline.head - timeline.from + 1 >= size
  }

  private func needsPage(_ chat: ChatRecord) -> Bool {
    let isShort = chat.timeline.hasOlder && !hasPage(chat.timeline)
    return (isShort || isBehind(chat)) && !chat.outdated && chat.role != .none
  }
}
