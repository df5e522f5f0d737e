/// Everything that the screen of a chat or of a thread shows.
public struct ConversationState: Sendable {
  /// Nil until the chat's summary is known.
  public let chat: Chat?

  /// The loaded messages, oldest first and without gaps. Offline, a chat without any shows its last message.
  public let messages: [Message]

  /// The first message of an open thread, which is not in `messages`. Nil if it is gone, or not available offline.
  public let root: Message?

  /// Older messages may exist.
  public let hasMore: Bool

  /// `messages` ends before the newest message, because the chat was opened around an older one.
  public let hasNewer: Bool

  /// The first page is on its way. Until then, `messages` has the newest cached ones.
  public let loading: Bool

  /// The user's messages that follow `messages`. Empty while `hasNewer` is true.
  public let pending: [PendingMessage]

  /// The IDs of the users who are typing.
  public let typing: [String]

  /// How many members have read the last message.
  public let readBy: ReadBy?

  /// About how many connections have this channel open.
  public let viewerCount: Int

  /// Why the newest messages could not be loaded.
  public let error: ParleyError?

  let cached: [Message]

  /// The message `seq` and its replies, as far as they are loaded. The client's `history` loads more of a thread.
  public func thread(_ seq: Int) -> [Message] { cached.filter { $0.seq == seq || $0.thread == seq } }
}

/// A chat or thread on screen. It closes when it is released, so a SwiftUI view can own it as a `@StateObject`.
///
/// Only the 8 chats that were opened last receive typing, posts and streamed text.
@MainActor
public final class Conversation: LiveValue<ConversationState> {
  public let client: ParleyClient
  private let screen: Screen

  init(_ client: ParleyClient, _ screen: Screen) {
    self.client = client
    self.screen = screen
    super.init { screen.state }
    screen.open(for: self)
  }

  deinit {
    Task { [screen] in await screen.close() }
  }

  /// The chat's ID. It is empty while the chat of `openDirect` does not exist.
  public var chat: String { screen.chat ?? "" }

  /// The argument for the client's `send`.
  public var recipient: Recipient { screen.recipient }

  /// The seq of the root, if this is a thread.
  public var thread: Int? { screen.thread?.thread }

  /// Like the client's `send`. In a thread, the message is a reply, which stays there unless `alsoToChat` is set.
  @discardableResult
  public func send(
    _ body: String, alsoToChat: Bool = false, replyTo: Int? = nil, mentions: [String]? = nil,
    attachments: [Attachment]? = nil, files: [OutgoingFile] = [], metadata: JSONObject? = nil,
    clientMsgId: String? = nil
  ) async throws -> Sent {
    let threadOnly: Bool? = thread != nil && !alsoToChat ? true : nil
    let message = SendRequest(
      chat: recipient.chat, to: recipient.user, clientMsgId: clientMsgId, body: body, attachments: attachments,
      replyTo: replyTo ?? screen.replyTarget, mentions: mentions, metadata: metadata, threadOnly: threadOnly)
    // In a thread that no user follows, the server takes a reply in the chat for a mere quote.
    let follow = thread != nil && alsoToChat ? ThreadFollowRequest(chat: chat, thread: thread) : nil
    return try await client.post(message, files: files, follow: follow)
  }

  /// Adds a page of older messages.
  public func loadOlder() async throws {
    guard let chat = screen.chat else { return }
    if let window = screen.thread {
      let before = window.from > 0 ? window.from : nil
      if screen.state.hasMore { _ = try await client.history(chat, before: before, thread: window.thread) }
      return
    }
    _ = try await client.history(chat, before: screen.shownWindow?.from ?? screen.record?.timeline.range.first?.seq)
  }

  /// Adds a page of newer messages, if `hasNewer` is true.
  public func loadNewer() async throws {
    guard screen.state.hasNewer else { return }
    _ = try await client.history(chat, after: screen.thread?.to ?? screen.shownWindow?.to, thread: thread)
  }

  /// Reports that the user is typing, or has stopped. Call it for each keystroke; the client limits the rate.
  public func typing(off: Bool = false) { client.shell.run { $0.setTyping(!off, in: chat) } }

  public func close() { screen.close() }
}

/// The client's side of a conversation. It does not retain the conversation.
@MainActor
final class Screen {
  let recipient: Recipient
  let thread: ThreadWindow?
  private(set) var chat: String?
  private let shell: Shell
  private let window: Window?
  private weak var conversation: Conversation?
  private var shown = (isLoading: false, wasOffline: false, outboxVersion: -1)
  private var version = 0

  init(_ shell: Shell, _ recipient: Recipient, window: Window? = nil, thread: ThreadWindow? = nil) {
    self.shell = shell
    self.recipient = recipient
    self.window = window
    self.thread = thread
  }

  private var engine: Engine { shell.engine }
  var record: ChatRecord? { engine.isRefused ? nil : engine.cache[chat] }
  var shownWindow: Window? { record.flatMap { window?.isIn($0.timeline) == true ? window : nil } }

  var state: ConversationState {
    let id = chat ?? ""
    let (overlay, focus) = (engine.outbox.overlay(id), engine.hints.focused[id])
    let (messages, hasOlder, hasNewer) = page
    let isAtBound = overlay.clearsAll(before: messages.first?.seq, last: thread == nil ? record?.last : nil)
    return ConversationState(
      chat: engine.isRefused ? nil : engine.chats[id],
      messages: overlay.messages(messages),
      root: overlay.shown(root),
      hasMore: hasOlder && !isAtBound,
      hasNewer: hasNewer,
      loading: shown.isLoading,
      pending: hasNewer || engine.isRefused ? [] : engine.outbox.pending.filter { owns($0) },
      typing: focus?.typing ?? [],
      readBy: focus?.readBy,
      viewerCount: focus?.viewers ?? 0,
      error: engine.session.tenant.refusal ?? (thread == nil ? engine.history.errors[id] : thread?.error),
      cached: overlay.messages(record?.timeline.all ?? []))
  }

  /// The server rejects a reply to a root that has expired or predates the user, but accepts one to its replies.
  var replyTarget: Int? {
    guard let thread, let record, thread.isIn(record.timeline), root == nil else { return thread?.thread }
    return page.messages.last?.seq ?? thread.thread
  }

  private var root: Message? { thread.flatMap { record?.timeline[$0.thread] ?? record?.current($0.thread) } }

  private var page: (messages: [Message], hasOlder: Bool, hasNewer: Bool) {
    guard let record else { return ([], chat != nil, false) }
    let timeline = record.timeline
    if let thread { return thread.replies(in: timeline) }
    if let window = shownWindow { return (timeline.shown(from: window.from, to: window.to), window.from > 1, true) }
    var range = timeline.range
    if range.isEmpty, shown.wasOffline, let last = record.last, !last.isStale { range = [last] }
    return (range, timeline.hasOlder, false)
  }

  private var isLoading: Bool {
    guard let chat else { return false }
    guard let thread else { return engine.history.isLoading(chat, window) }
    return !engine.session.isDown && thread.error == nil && thread.isMissing(from: engine.cache.record(chat).timeline)
  }

  private func owns(_ message: PendingMessage) -> Bool {
    let request = message.request
    guard message.chat == (chat ?? "") || request.to == recipient.user else { return false }
    guard let root = thread?.thread else { return !(request.threadOnly && engine.context.hasThreads) }
    return request.replyTo == root || record?.timeline[request.replyTo]?.thread == root
  }

  func open(for conversation: Conversation) {
    self.conversation = conversation
    shell.observers.screens.append(self)
    if let window { engine.history.windows.append(window) }
    if let thread { engine.history.threads.append(thread) }
    update([])
    if shell.stopReason != nil { close() }
  }

  func update(_ changed: Set<String>) {
    if chat == nil, let id = recipient.chat ?? recipient.user.flatMap(engine.cache.directChat)?.id {
      chat = id
      shell.run { $0.hints.open.append(id) }
    }
    let next = (isLoading, shown.wasOffline || engine.session.isDown, chat == nil ? engine.outbox.version : -1)
    if next != shown || changed.contains(chat ?? "") { version += 1 }
    shown = next
    conversation?.publish(version: version + engine.session.tenant.version)
  }

  func close() {
    guard let index = shell.observers.screens.firstIndex(where: { $0 === self }) else { return }
    shell.observers.screens.remove(at: index)
    shell.run { engine in
      if let index = chat.flatMap(engine.hints.open.firstIndex) { engine.hints.open.remove(at: index) }
      engine.history.windows.removeAll { $0 === window }
      engine.history.threads.removeAll { $0 === thread }
    }
    conversation?.finish()
  }
}
