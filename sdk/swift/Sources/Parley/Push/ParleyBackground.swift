import Foundation

private let fetchMax = 20
private let threadsMax = 5
private let leftForClient = ParleyError(.offline, "the client has to encrypt the reply")

/// What a notification is about.
public struct PushContent: Sendable {
  /// The chat, without `last`.
  public let chat: ChatSummary

  /// The newest unread messages, in ascending order. With the client's option `threads`, they include the unread
  /// replies of up to 5 followed threads.
  public let messages: [Message]
}

/// Acts on push notifications from the app or from an extension. It uses neither a session nor the client's storage.
public struct ParleyBackground: Sendable {
  /// If the server rejects a token, the request is repeated with one from this callback. It must not use a cache.
  public var freshToken: TokenProvider?

  package var wallMs: @Sendable () -> Int = { Int(Date().timeIntervalSince1970 * 1000) }
  private let spool: Spool
  private let previews: PreviewOptions?
  private let token: TokenProvider

  /// `directory` is the one in the app's ``ParleyOptions``. `token` is called once per operation.
  /// Without `previews`, `fetch` returns placeholders for encrypted messages.
  public init(directory: URL, previews: PreviewOptions? = nil, token: @escaping TokenProvider) {
    spool = Spool(directory)
    self.previews = previews
    self.token = token
  }

  /// Loads what a notification is about. Returns nil if it names no chat.
  public func fetch(_ payload: PushPayload) async throws -> PushContent? {
    try await use(for: payload) { api in
      let trusted = payload.chat.map { PushPayload(["chat_id": $0]) } ?? payload
      guard let chat = try await api.find(trusted) else { return nil }
      let page = try await api.request(HistoryRequest(chat: chat.chat, limit: fetchMax, messagesOnly: true, main: true))
      let isEncrypted = chat.encrypted || api.account.encrypted.contains(chat.chat)
      let (summary, inChat) = unread(in: page, of: chat, me: api.account.user)
      let inThreads = try await unreadReplies(in: chat.chat, api).filter { reply in
        !inChat.contains { $0.seq == reply.seq }
      }
      // The user's own message can be unread, but causes no notification.
      let others = (inChat + inThreads).filter { $0.sender != api.account.user }
      let messages = others.sorted { $0.seq < $1.seq }.map { $0.withoutForgedFields() }
      if isEncrypted, let previews {
        return PushContent(chat: summary, messages: await previews.decrypt(messages, in: chat.chat, api))
      }
      return PushContent(chat: summary, messages: messages.map { $0.withoutCiphertext(isChatEncrypted: isEncrypted) })
    }
  }

  /// Stores a reply to a notification, and tries to send it. Returns nil if it is left for the client to send,
  /// which is always so if the client has to encrypt it.
  ///
  /// A rejected reply throws, and also appears in the client's `pending` with its error, so that its text is not lost.
  /// Calls with the same `clientMsgId` are one message. With the client's option `threads`, the answer to a reply in a
  /// followed thread stays in that thread.
  @discardableResult
  public func reply(to payload: PushPayload, _ body: String, clientMsgId: String? = nil) async throws -> Sent? {
    try await use(for: payload) { api in
      let id = clientMsgId.flatMap { $0.isEmpty ? nil : $0 } ?? newMessageId(serverMs: wallMs() + api.account.skewMs)
      let action = try self.action(on: payload, SendRequest(clientMsgId: id, body: body), atMs: nil, api)
      return try await deliver(action.json, keepsRejected: true) { file in
        let account = api.account
        try account.checkPlaintext(isEncrypted: account.secretChats.contains { payload.names($0, on: account.device) })
        guard let chat = try await api.find(payload) else { throw ParleyError.noChat }
        return try await send(action.message(in: chat.chat), to: chat, spooledAs: file, api)
      }
    }
  }

  /// Stores a message, and tries to send it. Returns nil if it is left for the client to send.
  /// `replyToId` is the `messageId` of the message `replyTo`, whose seq a restore from backup may reuse.
  @discardableResult
  public func reply(_ body: String, in chat: String, replyTo: Int? = nil, replyToId: String? = nil) async throws
    -> Sent?
  {
    try await use { api in
      if api.account.encrypted.contains(chat), !api.account.encrypts { throw ParleyError.cannotEncrypt }
      let id = newMessageId(serverMs: wallMs() + api.account.skewMs)
      let message = SendRequest(chat: chat, clientMsgId: id, body: body, replyTo: replyTo, replyToId: replyToId)
      return try await deliver(message.frame) { file in
        try api.account.checkPlaintext(isEncrypted: api.account.secretChats.contains(chat))
        return try await send(message, to: api.request(ChatGetRequest(chat: chat)), spooledAs: file, api)
      }
    }
  }

  /// Marks a notification's chat as read. Returns false if the request is left for the client to send.
  ///
  /// If the payload has no `seq`, the messages after `receivedMs` stay unread. That is the Unix time in milliseconds at
  /// which the notification arrived, by default the time of this call. With the client's option `threads`, a
  /// notification about a reply in a followed thread marks only that thread.
  @discardableResult
  public func markRead(_ payload: PushPayload, receivedMs: Int? = nil) async throws -> Bool {
    try await use(for: payload) { api in
      let action = try self.action(on: payload, ReadRequest(), atMs: receivedMs, api)
      return try await deliver(action.json) { _ -> Done in
        guard let chat = try await api.find(payload)?.chat else { throw ParleyError.noChat }
        if let read = action.read(in: chat) { return Done(json: try await api.post(read)) }
        var search = ReadSearch(chat, untilMs: receivedMs.map { $0 + api.account.skewMs } ?? .max)
        while let request = search.next { search.add(try await api.request(request)) }
        guard let read = search.found else { return Done() }
        return try await api.request(read)
      } != nil
    }
  }

  /// Marks a chat as read. Returns false if the request is left for the client to send.
  /// `messageId` is the ID of the message `seq`, whose seq a restore from backup may reuse.
  @discardableResult
  public func markRead(_ chat: String, upTo seq: Int, messageId: String? = nil) async throws -> Bool {
    let read = ReadRequest(chat: chat, seq: seq, messageId: messageId)
    return try await use { api in try await deliver(read.frame) { _ in try await api.request(read) } != nil }
  }

  private func action(on payload: PushPayload, _ request: some ParleyRequest, atMs: Int?, _ api: HandlerAPI) throws
    -> PushAction
  {
    if payload.hash.isEmpty, payload.chat == nil { throw ParleyError(.invalid, "the payload names no chat") }
    let push = payload.forClient(hasThreads: api.account.hasThreads)
    return PushAction(json: request.frame.patched(["push": push.json, "at_ms": atMs ?? wallMs()]))
  }

  /// Most payloads do not name their thread.
  private func unreadReplies(in chat: String, _ api: HandlerAPI) async throws -> [Message] {
    guard api.account.hasThreads else { return [] }
    let list: ThreadList
    do {
      list = try await api.request(ThreadsRequest(unread: true, chat: chat, limit: threadsMax))
    } catch let error as ParleyError where !error.isTemporary {
      return []  // the server has no threads
    }
    var replies: [Message] = []
    for item in list.threads {
      let page = try await api.request(HistoryRequest(chat: chat, limit: fetchMax, thread: item.thread))
      replies += page.messages.filter { $0.thread > 0 && $0.isUnread(after: item.readSeq) }
    }
    return replies
  }

  private func use<Value>(for payload: PushPayload? = nil, _ work: (HandlerAPI) async throws -> Value) async throws
    -> Value
  {
    do {
      guard var account = try spool.readAccount() else { throw ParleyError(.closed, "no user is logged in") }
      if let error = account.tenant.refusal(ofName: payload?.json.tenant) { throw error }
      account.tenant = account.tenant.adopting(payload?.json.tenant)
      return try await work(HandlerAPI(account, token, fresh: freshToken))
    } catch  where !(error is CancellationError) {
      throw ParleyError.storage(error)
    }
  }

  /// Spools a request before `attempt` sends it. A running client may send it too, and the server deduplicates it.
  private func deliver<Response>(
    _ frame: JSONObject, keepsRejected: Bool = false, attempt: (URL) async throws -> Response
  ) async throws -> Response? {
    let file = try spool.add(frame)
    do {
      let response = try await attempt(file)
      try file.remove()
      return response
    } catch let error as ParleyError {
      let isKept = error.isTemporary || (keepsRejected && error.kind != .wrongUser)
      if isKept { await SpoolKeeper.signal(spool) } else { try file.remove() }
      if error.isTemporary { return nil }
      throw error
    }
  }

  /// Sends a message after the chat's earlier requests in the spool.
  private func send(_ message: SendRequest, to chat: ChatSummary, spooledAs own: URL, _ api: HandlerAPI) async throws
    -> Sent
  {
    try api.account.checkPlaintext(isEncrypted: chat.encrypted || api.account.secretChats.contains(chat.chat))
    if chat.unavailable { throw ParleyError(.offline, "the chat is unavailable") }
    for (file, spooled) in try spool.list() where file.lastPathComponent < own.lastPathComponent {
      let action = PushAction(json: spooled)
      let isReply = action.isReply && action.payload.names(chat.chat, on: api.account.device)
      guard isReply || spooled.chat == chat.chat else { continue }
      do {
        _ = try await api.post(isReply ? action.message(in: chat.chat).frame : spooled)
        try file.remove()
      } catch let error as ParleyError where !error.isTemporary {
        continue  // a rejected message stays, so that the client shows it in `pending`
      }
    }
    do {
      return try await api.request(message)
    } catch let error as ParleyError where api.account.encrypts {
      guard error.kind == .encryptionRequired || error.kind == .conflict else { throw error }
      throw leftForClient  // a conflict means that the client has sent the ciphertext already
    }
  }
}

extension Spool.Account {
  /// A handler cannot encrypt. Its error is temporary if the client can.
  fileprivate func checkPlaintext(isEncrypted: Bool) throws {
    if isEncrypted || isRequired { throw encrypts ? leftForClient : ParleyError.cannotEncrypt }
  }
}

extension Message {
  /// An imported message has no `count`.
  fileprivate func isUnread(after position: Int) -> Bool {
    kind == .text && seq > position && !deleted && !silent && (count > 0 || threadOnly)
  }
}

/// Applies the unread rule of docs/reference/derived-state.md to a chat's newest messages.
private func unread(in page: MessagePage, of chat: ChatSummary, me: String) -> (ChatSummary, [Message]) {
  let own = page.messages.last { $0.readsChat(for: me) || $0.adds(me) }
  let position = chat.role == .none ? Int.max : max(chat.readSeq, own?.seq ?? 0)
  let unread = page.messages.filter { $0.isUnread(after: position) }
  let isComplete = !page.hasMore || page.messages.contains { $0.seq <= position }
  let summary = chat.patched(["last": nil, "unread": isComplete ? unread.count : chat.unread])
  return (summary, unread)
}
