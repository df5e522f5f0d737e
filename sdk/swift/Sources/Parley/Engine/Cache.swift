private let expiryCheckMs = 2000  // the clock is read this often, because timers stop while a phone sleeps
private let expiryCheckIdleMs = 3_600_000  // in the background, where every other wake-up reads it too

/// The records of all chats, and the work that spans them: expiry, erasure and eviction.
final class Cache {
  /// The chats that need work, so that no step has to look at all chats.
  struct Index {
    var outdated: Set<ChatRecord> = []
    var lagging: Set<ChatRecord> = []
    var stale: Set<ChatRecord> = []
    fileprivate var oversized: Set<ChatRecord> = []
    fileprivate var ranks: [ChatRecord: Int] = [:]  // of the chats that have messages
    fileprivate var byPeer: [String: ChatRecord] = [:]
  }

  let limits: (chats: Int, messages: Int)
  let encrypted: EncryptedChats
  private(set) var settings: UserSettings {
    didSet { context.save("settings", settings) }
  }
  private var status: Status {
    didSet { context.save("status", status) }
  }
  private let contacts: Contacts
  private let context: Context
  private let alarm: Alarm
  private var records: [String: ChatRecord] = [:]
  private var lastIndex = Index()
  private var erased: Set<String> = []

  init(_ context: Context, _ stored: Stored, limits: (chats: Int, messages: Int)) {
    self.context = context
    self.limits = limits
    encrypted = EncryptedChats(context, stored)
    alarm = Alarm(context)
    settings = stored["settings"] ?? UserSettings()
    status = stored["status"] ?? Status()
    contacts = Contacts(context, stored)
    let (chats, ranges) = (stored.table("chat"), stored.table("range"))
    for id in Set(chats.keys).union(ranges.keys).union(stored.messages.keys) {
      records[id] = ChatRecord(context, id, row: chats[id] ?? [:])
      records[id]?.timeline.restore(ranges[id] ?? [:], messages: stored.messages[id] ?? [:])
      context.changed(id, row: true)
    }
    for id in encrypted.chats { markEncrypted(id) }
    for chat in all { chat.applyReportedClear() }
    if stored.isFromEarlierRelease {
      for chat in all { chat.distrustEndToEnd(rows: stored.messages[chat.id] ?? [:]) }
    }
  }

  var isInvisible: Bool { status.show == .invisible && (status.untilMs == 0 || status.untilMs > context.serverMs) }
  var all: [ChatRecord] { Array(records.values) }

  var index: Index {
    for id in context.unindexed {
      if let chat = records[id] { reindex(chat) }
    }
    context.unindexed = []
    return lastIndex
  }

  subscript(id: String?) -> ChatRecord? { id.flatMap { records[$0] } }

  func record(_ id: String) -> ChatRecord {
    if let chat = records[id] { return chat }
    let chat = ChatRecord(context, id)
    records[id] = chat
    if encrypted.chats.contains(id) { chat.patch(["encrypted": true]) }
    return chat
  }

  func directChat(with user: String) -> ChatRecord? {
    index.byPeer[user].flatMap { $0.summary.peer == user ? $0 : nil }
  }

  /// The chat that a request addresses with `chat` or `to`.
  func target(_ frame: JSONObject) -> ChatRecord? {
    let user = frame.get("to", or: "")
    return user.isEmpty ? self[frame.chat] : directChat(with: user)
  }

  func contactName(_ user: String) -> String? { contacts[user] }

  func clear() {
    for chat in all {
      chat.timeline.restart()
      context.save("chat/\(chat.id)", nil)
      context.changed(chat.id, row: true)
    }
    lastIndex = Index()
    records = [:]
    contacts.clear()
    settings = UserSettings()
    status = Status()
  }

  func apply(_ changes: StateChanges) {
    for state in changes.chats { record(state.chat).apply(state: state) }
    for user in changes.unblocked { directChat(with: user)?.expect(blocked: false) }
    for user in changes.blocked { directChat(with: user)?.expect(blocked: true) }
    for contact in changes.contacts {
      contacts[contact.user] = contact.off ? nil : contact.name
      if let chat = directChat(with: contact.user) { context.changed(chat.id, row: true) }
    }
    if let next = changes.settings { settings = next }
    if let next = changes.status { status = next }
  }

  /// Discards everything that names `user`, in the next step. An erasure causes many entries at once.
  func erase(_ user: String) { erased.insert(user) }

  /// `roots` returns the old messages of a chat that are worth keeping.
  func step(open: [String], roots: (_ chat: String) -> [Int]) {
    for chat in index.outdated where chat.needsNoSummary { chat.applyAbsence() }
    while let user = erased.popFirst() {
      for chat in all {
        let isNamed = chat.last?.names(user) == true || chat.timeline.all.contains { $0.names(user) }
        if isNamed || chat.summary.peer == user { chat.invalidate() }
      }
    }
    expire()
    evict(sparing: Set(open.compactMap { records[$0] }), roots)
  }

  private func reindex(_ chat: ChatRecord) {
    func include(in subset: inout Set<ChatRecord>, if belongs: Bool) {
      if belongs { subset.insert(chat) } else { subset.remove(chat) }
    }
    let (peer, timeline) = (chat.summary.peer, chat.timeline)
    if !peer.isEmpty, lastIndex.byPeer[peer]?.summary.peer != peer { lastIndex.byPeer[peer] = chat }
    lastIndex.ranks[chat] = timeline.head > 0 ? chat.rank : nil
    include(in: &lastIndex.outdated, if: chat.outdated)
    include(in: &lastIndex.lagging, if: chat.isLagging)
    include(in: &lastIndex.stale, if: !timeline.stale.isEmpty)
    include(in: &lastIndex.oversized, if: timeline.count > limits.messages)
  }

  private func expire() {
    if context.expiryMs <= context.serverMs {
      context.expiryMs = never
      for chat in all { chat.expire() }
    }
    guard context.expiryMs != never else { return }
    alarm.set(within: min(context.isActive ? expiryCheckMs : expiryCheckIdleMs, context.expiryMs - context.serverMs))
  }

  private func evict(sparing open: Set<ChatRecord>, _ roots: (String) -> [Int]) {
    func isIdle(_ chat: ChatRecord) -> Bool { chat.timeline.journals.isEmpty && !open.contains(chat) }
    if index.ranks.count - open.filter({ $0.timeline.head > 0 }).count > limits.chats {
      var idle = Array(index.ranks.lazy.filter { isIdle($0.key) })
      while idle.count > limits.chats, let lowest = idle.indices.min(by: { idle[$0].value < idle[$1].value }) {
        idle.remove(at: lowest).key.timeline.restart()
      }
    }
    for chat in index.oversized where isIdle(chat) { chat.timeline.trim(to: limits.messages, sparing: roots(chat.id)) }
  }
}
