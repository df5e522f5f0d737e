let watchMax = 200
private let focusMax = 8
private let refocusMinMs = 1000
private let refocusMaxMs = 30_000
private let typingMs = 3000  // the server shows the indicator for 5 s
private let watchMs = 500  // the server accepts 20 lists in 10 s

/// The subscriptions for what is on screen, and their updates: typing, read counts and presence.
final class Hints {
  struct Focus {
    /// The user's role, if the chat is a channel. The server selects the events by this when it receives `focus`, so a
    /// change needs a new request.
    let channelRole: Role?
    var typing: [String] = []
    var readBy: ReadBy?

    /// Nil unless a channel's posts are arriving.
    var viewers: Int?
    var typedAt: Int?
  }

  /// The open chats, once for each conversation, with the most recent last.
  var open: [String] = []
  private(set) var focused: [String: Focus] = [:]
  private(set) var presence: [String: PersonNow] = [:]

  private let context: Context
  private let session: Session
  private let cache: Cache
  private let streams: Streams
  private let watchPause: Alarm
  private lazy var refocus: Alarm = Alarm(context) { [unowned self] in awaited.forEach(blur) }
  private var refocusMs = 0
  private var watched: Set<String> = []
  private var mustWatch = false
  private var watchCall: Call?

  init(_ context: Context, _ session: Session, _ cache: Cache, _ streams: Streams) {
    self.context = context
    self.session = session
    self.cache = cache
    self.streams = streams
    watchPause = Alarm(context)
  }

  func watch(_ users: Set<String>) {
    watched = users
    mustWatch = true
    presence = presence.filter { users.contains($0.key) }
  }

  func setTyping(_ isOn: Bool, in chat: String) {
    guard let focus = focused[chat], focus.channelRole == nil else { return }
    let isRecent = focus.typedAt.map { context.now - $0 < typingMs } ?? false
    if isOn ? isRecent || cache.isInvisible : focus.typedAt == nil { return }
    focused[chat]?.typedAt = isOn ? context.now : nil
    session.send(TypingRequest(chat: chat, off: isOn ? nil : true))
  }

  /// A message ends the user's typing indicator.
  func messageSent(in chat: String) { focused[chat]?.typedAt = nil }

  func apply(_ event: TypingNow) {
    focused[event.chat]?.typing = event.users
    context.changed(event.chat)
  }

  func apply(_ event: ReadBy) {
    focused[event.chat]?.readBy = event
    context.changed(event.chat)
  }

  func apply(_ posts: Posts) {
    let count = posts.viewerCount > 0 ? posts.viewerCount : focused[posts.chat]?.viewers ?? 0
    focused[posts.chat]?.viewers = posts.ended ? nil : count
    context.changed(posts.chat)
  }

  func apply(_ event: Presence) {
    for person in event.users where watched.contains(person.user) { presence[person.user] = person }
  }

  /// The next session starts without subscriptions.
  func lost() {
    focused.keys.forEach(blur)
    session.requests.forget(watchCall)
    mustWatch = !watched.isEmpty
  }

  func step() {
    guard session.live else { return }
    updateFocus()
    updateWatch()
  }

  /// The server does not tell a viewer who has not joined when a channel is created or becomes readable.
  private var awaited: [String] {
    focused.keys.filter {
      let chat = cache.record($0)
      return chat.role == .none && (chat.summary.channel || !chat.listed) && focused[$0]?.viewers == nil
    }
  }

  private func channelRole(_ id: String) -> Role? { cache[id].flatMap { $0.summary.channel ? $0.role : nil } }

  private func updateFocus() {
    var wanted: [String] = []
    for id in open.reversed() where wanted.count < focusMax && !wanted.contains(id) { wanted.append(id) }
    for (id, focus) in focused where !wanted.contains(id) || focus.channelRole != channelRole(id) { blur(id) }
    for id in wanted where focused[id] == nil {
      focused[id] = Focus(channelRole: channelRole(id))
      session.send(FocusRequest(chat: id))
      streams.catchUp(id)
    }
    if awaited.isEmpty {
      refocusMs = 0
      refocus.cancel()
    } else if !refocus.isSet {
      refocusMs = min(refocusMaxMs, max(refocusMinMs, 2 * refocusMs))
      refocus.set(after: refocusMs)
    }
  }

  private func updateWatch() {
    guard mustWatch, !watchPause.isSet else { return }
    mustWatch = false
    watchPause.set(after: watchMs)
    session.requests.forget(watchCall)
    watchCall = session.requests.ask(WatchRequest(users: watched.sorted())) { try? self.apply($0.get()) }
  }

  private func blur(_ chat: String) {
    session.send(FocusRequest(chat: chat, off: true))
    focused[chat] = nil
    context.changed(chat)
  }
}
