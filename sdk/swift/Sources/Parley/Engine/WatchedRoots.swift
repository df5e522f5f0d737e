private let refreshMs = 30_000

/// The root of a thread that a list shows.
final class RootWatch {
  let chat: String
  let thread: Int

  fileprivate var loaded: HistoryLoader.Circumstances?
  fileprivate var isFetching = false
  fileprivate var hasFailed = false
  fileprivate var opensChat = false

  init(chat: String, thread: Int) {
    self.chat = chat
    self.thread = thread
  }
}

/// Keeps the watched roots in the cache, and current. A subscriber learns of changes only in the channels that have the
/// focus, so the roots in other channels are requested periodically.
final class WatchedRoots {
  private let context: Context
  private let session: Session
  private let cache: Cache
  private let history: HistoryLoader
  private let hints: Hints
  private var watches: [RootWatch] = []
  private lazy var refresh = Alarm(context) { [unowned self] in
    for watch in watches where mayBeOld(watch) { watch.loaded = nil }
  }

  init(_ context: Context, _ session: Session, _ cache: Cache, _ history: HistoryLoader, _ hints: Hints) {
    self.context = context
    self.session = session
    self.cache = cache
    self.history = history
    self.hints = hints
  }

  /// The cache must not evict the messages of these chats.
  var chats: [String] { watches.map { $0.chat } }

  subscript(watch: RootWatch) -> Message? {
    cache[watch.chat].flatMap { $0.timeline[watch.thread] ?? $0.current(watch.thread) }
  }

  func add(_ watch: RootWatch) { watches.append(watch) }

  func remove(_ watch: RootWatch) {
    watches.removeAll { $0 === watch }
    setOpen(false, watch)
  }

  func step() {
    for watch in watches { setOpen(cache.record(watch.chat).readsLog, watch) }
    guard session.live else { return }
    watches.forEach(load)
    if watches.contains(where: mayBeOld), !refresh.isSet { refresh.set(after: refreshMs) }
  }

  private func mayBeOld(_ watch: RootWatch) -> Bool {
    watch.hasFailed || (watch.opensChat && hints.focused[watch.chat] == nil)
  }

  /// The channel counts as opened first, so that it takes the focus from no conversation.
  private func setOpen(_ isOpen: Bool, _ watch: RootWatch) {
    if isOpen, !watch.opensChat { hints.open.insert(watch.chat, at: 0) }
    if !isOpen, watch.opensChat, let index = hints.open.firstIndex(of: watch.chat) { hints.open.remove(at: index) }
    watch.opensChat = isOpen
  }

  private func load(_ watch: RootWatch) {
    let chat = cache.record(watch.chat)
    guard !watch.isFetching, history.renew(&watch.loaded, for: chat) else { return }
    watch.hasFailed = false
    guard chat.readsLog || chat.timeline[watch.thread] == nil else { return }
    watch.isFetching = true
    history.fetch(HistoryRequest(chat: watch.chat, around: watch.thread, limit: 1), timeoutMs: queryTimeoutMs) {
      watch.isFetching = false
      if case .failure(let error) = $0 { watch.hasFailed = error.isTemporary }
    }
  }
}
