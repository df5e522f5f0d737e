// Threads whose replies stay out of their chat. They need the option `threads`.
extension ParleyClient {
  /// The option is on, and the server has threads. Offer thread controls only then. It is also known offline.
  public var threadsAvailable: LiveValue<Bool> { shell.observers.threadsAvailable }

  /// The threads that the user follows, the one with the latest reply first.
  public var threads: LiveValue<[ThreadState]> { shell.observers.threads }

  /// The totals of ``threads``. The chats' unread counts exclude them.
  public var threadUnread: LiveValue<ThreadUnread> { shell.observers.threadUnread }

  /// Nil unless the user follows the thread that starts with the message `root`.
  public func thread(_ root: Int, in chat: String) -> ThreadState? { shell.engine.threads[chat, root] }

  /// Shows the thread that starts with the message `root`, by default its newest replies.
  public func openThread(_ root: Int, in chat: String, around seq: Int? = nil) -> Conversation {
    let window = ThreadWindow(chat: chat, thread: root, around: seq.flatMap { $0 > 0 ? $0 : nil })
    return Conversation(self, Screen(shell, .chat(chat), thread: root > 0 ? window : nil))
  }

  /// Returns a thread's first message from the cache or the server. Returns nil if it is gone or inaccessible.
  public func threadRoot(_ root: Int, in chat: String) async throws -> Message? {
    let found: Promise<Message?> = shell.call { $0.history.findCurrent(MessageAt(chat: chat, seq: root), reply: $1) }
    do {
      guard let message = try await found.value() else { return nil }
      return shell.engine.outbox.overlay(chat).message(message)
    } catch let error as ParleyError where error.kind == .notFound || error.kind == .denied {
      return nil
    }
  }

  public func followThread(_ root: Int, in chat: String, off: Bool = false) async throws {
    try await enqueue(ThreadFollowRequest(chat: chat, thread: root, off: off))
  }

  /// Marks a followed thread as read, by default up to its last reply.
  public func readThread(_ root: Int, in chat: String, upTo seq: Int? = nil) async throws {
    let known = thread(root, in: chat)
    let (position, end) = (known?.readSeq ?? 0, seq ?? known?.lastSeq ?? 0)
    // Skipping a request without effect lets an observer call this for each update without causing another one.
    if end > position { try await enqueue(ThreadReadRequest(chat: chat, thread: root, seq: end)) }
  }
}
