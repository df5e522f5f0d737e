/// Everything that a chat's screen shows.
public struct ConversationState: Sendable {
  /// Nil until the chat's summary is known.
  public let chat: Chat?

  /// The loaded messages, oldest first and without gaps. Offline, a chat without any shows its last message.
  public let messages: [Message]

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

/// A chat that is on screen. It closes when it is released, so a SwiftUI view can own it as a `@StateObject`.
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

  /// Adds a page of older messages.
  public func loadOlder() async throws {
    guard let chat = screen.chat else { return }
    _ = try await client.history(chat, before: screen.shownWindow?.from ?? screen.record?.timeline.range.first?.seq)
  }

  /// Adds a page of newer messages, if `hasNewer` is true.
  public func loadNewer() async throws {
    if let end = screen.shownWindow?.to { _ = try await client.history(chat, after: end) }
  }

  /// Reports that the user is typing, or has stopped. Call it for each keystroke; the client limits the rate.
  public func typing(off: Bool = false) { client.shell.run { $0.setTyping(!off, in: chat) } }

  public func close() { screen.close() }
}

/// The client's side of a conversation. It does not retain the conversation.
@MainActor
final class Screen {
  let recipient: Recipient
  private(set) var chat: String?
  private let shell: Shell
  private let window: Window?
  private weak var conversation: Conversation?
  private var shown = (isLoading: false, wasOffline: false, outboxVersion: -1)
  private var version = 0

  init(_ shell: Shell, _ recipient: Recipient, window: Window? = nil) {
    self.shell = shell
    self.recipient = recipient
    self.window = window
  }

  private var engine: Engine { shell.engine }
  var record: ChatRecord? { engine.cache[chat] }
  var shownWindow: Window? { record.flatMap { window?.isIn($0.timeline) == true ? window : nil } }

  var state: ConversationState {
    let id = chat ?? ""
    let (overlay, focus) = (engine.outbox.overlay(id), engine.hints.focused[id])
    let pending = shownWindow == nil ? engine.outbox.pending : []
    return ConversationState(
      chat: engine.chats[id],
      messages: overlay.messages(messages),
      hasMore: shownWindow.map { $0.from > 1 } ?? record?.timeline.hasOlder ?? (chat != nil),
      hasNewer: shownWindow != nil,
      loading: shown.isLoading,
      pending: pending.filter { $0.chat == id || $0.request.to == recipient.user },
      typing: focus?.typing ?? [],
      readBy: focus?.readBy,
      viewerCount: focus?.viewers ?? 0,
      error: engine.history.errors[id],
      cached: overlay.messages(record?.timeline.all ?? []))
  }

  private var messages: [Message] {
    guard let record else { return [] }
    if let window = shownWindow { return record.timeline.all.filter { $0.seq >= window.from && $0.seq <= window.to } }
    let range = record.timeline.range
    if range.isEmpty, shown.wasOffline, let last = record.last, !last.isStale { return [last] }
    return range
  }

  func open(for conversation: Conversation) {
    self.conversation = conversation
    shell.observers.screens.append(self)
    if let window { engine.history.windows.append(window) }
    update([])
    if shell.stopReason != nil { close() }
  }

  func update(_ changed: Set<String>) {
    if chat == nil, let id = recipient.chat ?? recipient.user.flatMap(engine.cache.directChat)?.id {
      chat = id
      shell.run { $0.hints.open.append(id) }
    }
    let isLoading = chat.map { engine.history.isLoading($0, window) } ?? false
    let next = (isLoading, shown.wasOffline || engine.session.isDown, chat == nil ? engine.outbox.version : -1)
    if next != shown || changed.contains(chat ?? "") { version += 1 }
    shown = next
    conversation?.publish(version: version)
  }

  func close() {
    guard let index = shell.observers.screens.firstIndex(where: { $0 === self }) else { return }
    shell.observers.screens.remove(at: index)
    shell.run { engine in
      if let index = chat.flatMap(engine.hints.open.firstIndex) { engine.hints.open.remove(at: index) }
      engine.history.windows.removeAll { $0 === window }
    }
    conversation?.finish()
  }
}
