import Foundation

/// One user's connection, cache and outbox on this device. It closes when it is released.
///
/// Its calls throw a ``ParleyError``, or `CancellationError` if their task is cancelled. Cancelling a task only ends
/// its wait for a change, which stays in the outbox.
@MainActor
public final class ParleyClient {
  /// The storage was damaged at this start. The cache is loaded again, but unsent changes may be lost.
  public let storageWasRebuilt: Bool

  let shell: Shell

  /// Loads the cache and starts connecting, without waiting for the network.
  ///
  /// `url` is the server's address, such as `https://chat.example.com`. The client closes `storage`.
  public static func start(
    url: String, user: String, storage: any ParleyStorage, options: ParleyOptions = ParleyOptions(),
    token: @escaping TokenProvider
  ) async throws -> ParleyClient {
    let address = try ServerAddress(url)
    guard options.cachedChats > 0, options.cachedMessages > 0, options.prefetchChats >= 0 else {
      throw ParleyError(.invalid, "cachedChats and cachedMessages must be at least 1, and prefetchChats at least 0")
    }
    var options = options
    if let encryption = options.encryption, encryption.keyFile == nil {
      guard let file = (storage as? SQLiteStorage)?.keyFile else {
        throw ParleyError(.invalid, "to encrypt, use SQLiteStorage or set the encryption option keyFile")
      }
      options.encryption?.keyFile = file
    }
    let rows = try Rows(storage)
    do {
      let files = LocalFiles(storage, directory: options.directory, keyFile: options.encryption?.keyFile)
      var stored = try await rows.load()
      stored.cachedFiles = await files.cachedSizes()
      let context = Context(user: user, random: options.random)
      context.wallMs = options.clock.wallMs
      let engine = try Engine(context, stored, options, filesFolder: files.folder)
      return try ParleyClient(
        Shell(engine, address, options, rows, files, Logouts(stored.rows, options), token: token), stored)
    } catch {
      await rows.close()
      throw ParleyError.storage(error)
    }
  }

  /// Whether the key file of `storage`, or `keyFile`, exists. If it does, a missing store key may only be locked, and
  /// must not be replaced. The result is also true if the system does not say. It opens neither file.
  public nonisolated static func hasKeyFile(_ storage: any ParleyStorage, keyFile: URL? = nil) throws -> Bool {
    guard let file = keyFile ?? (storage as? SQLiteStorage)?.keyFile else {
      throw ParleyError(.invalid, "this storage needs a keyFile")
    }
    return access(file.path, F_OK) == 0 || errno != ENOENT
  }

  private init(_ shell: Shell, _ stored: Stored) {
    self.shell = shell
    storageWasRebuilt = stored.wasRebuilt
    if storageWasRebuilt { shell.options.log("storage_rebuilt", "the storage was damaged; unsent changes may be lost") }
    shell.run { $0.cipher?.open() }
    connect()
    shell.keeper?.importRequests()
    shell.finishLogouts()
  }

  deinit {
    Task { [shell] in await shell.stop() }
  }

  // MARK: State

  /// The server's HTTP address.
  public var url: URL { shell.address.base }
  public var user: String { shell.engine.context.user }
  public var device: String { shell.engine.session.device }

  /// The server's limits, features and policies. Nil before the first session.
  public var server: Welcome? { shell.engine.session.welcome }
  public var connection: LiveValue<Connection> { shell.observers.connection }

  /// The chat list, in display order.
  public var chats: LiveValue<Chats> { shell.observers.chats }

  /// The unsent and rejected messages of all chats, oldest first.
  public var pending: LiveValue<[PendingMessage]> { shell.observers.pending }

  /// The other unconfirmed changes, such as edits, and the last 100 rejected ones, oldest first.
  public var changes: LiveValue<[PendingChange]> { shell.observers.changes }

  /// The presence of the users passed to ``watch(_:)``, by user ID.
  public var presence: LiveValue<[String: PersonNow]> { shell.observers.presence }
  public var settings: LiveValue<UserSettings> { shell.observers.settings }

  /// New messages, after they are stored. A channel's subscriber gets its posts only while the channel is open.
  /// Each access starts a new stream, which buffers the newest 10,000 for a slow reader.
  public var messages: AsyncStream<Message> { shell.observers.messages.stream() }

  /// The custom events of the open chats, buffered like ``messages``.
  public var chatEvents: AsyncStream<ChatEventSent> { shell.observers.chatEvents.stream() }

  public var encryption: ClientEncryption { ClientEncryption(client: self) }

  public func chat(_ id: String) -> Chat? { shell.engine.isRefused ? nil : shell.engine.chats[id] }

  // MARK: The connection

  /// Reconnects after the status `closed`, or skips the backoff.
  public func connect() { shell.run { $0.session.connect() } }

  /// Checks the connection, or reconnects at once. Call it when `NWPathMonitor` reports a change.
  public func networkChanged() {
    shell.run { $0.session.networkChanged() }
    shell.keeper?.importRequests()
  }

  /// Sends queued messages with each login, instead of first learning which chats have become encrypted. This saves a
  /// round trip. Call it only if your app has no encrypted chats, because the server would see the rejected text.
  /// It has no effect with the option `encryption`.
  public func sendBeforeSync() { shell.run { $0.sendsBeforeSync = $0.cipher == nil } }

  /// Closes the connection until ``connect()`` is called. The cache and the outbox keep working.
  public func disconnect() { shell.run { $0.session.disconnect() } }

  /// Reports that the user sees the app, the default. Checks the connection, or reconnects, also after `replaced`.
  public func foreground() {
    shell.run {
      $0.session.setActivity(.active)
      $0.cipher?.foreground()
    }
    shell.keeper?.importRequests()
  }

  /// Reports that the app is hidden, so that the server sends push notifications.
  public func background() {
    shell.run { $0.session.setActivity(.inactive) }
    shell.keeper?.importRequests()  // this also ends the polling
  }

  /// Stops the client. Unfinished calls fail with `closed`, but the next client still sends the stored outbox.
  public func close() async { try? await shell.inOrder { self.shell.stop() }.value }

  /// Closes the client, and deletes the user's data including unsent messages and keys. Then tries to end the
  /// device's push notifications, and waits up to 5 s for each response.
  public func logout() async throws -> LogoutResult {
    var result = LogoutResult.pending
    let stopping = try await shell.inOrder { [shell] in
      if let reason = shell.stopReason { throw reason }
      return shell.stop { result = try await self.wipe() }
    }
    try await stopping.value
    return result
  }

  /// Retries a ``logout()`` whose result was not `done`, and closes `storage`.
  public static func finishLogout(_ storage: any ParleyStorage, options: ParleyOptions = ParleyOptions()) async throws
    -> LogoutResult
  {
    let rows = try Rows(storage)
    let task = Task { try await Logouts(rows.load().rows, options).finish { try await rows.write([$0: $1]) } }
    let result = await task.result
    await rows.close()
    return try result.mapError(ParleyError.storage).get()
  }

  /// Ends the push notifications of `storage`, but keeps its data, and closes it. Call it when another account takes
  /// over the device without a logout, and repeat it while the result is `pending`. `url` is that of `start`.
  public static func endPush(
    url: String, storage: any ParleyStorage, options: ParleyOptions = ParleyOptions()
  ) async throws -> LogoutResult {
    let address = try ServerAddress(url)
    let rows = try Rows(storage)
    let task = Task { () async throws -> LogoutResult in
      let stored = try await rows.load()
      let logouts = Logouts(stored.rows, options)
      let own = try await logouts.endRegistration(of: stored, at: address.socket) { try await rows.write([$0: $1]) }
      let earlier = try await logouts.finish { try await rows.write([$0: $1]) }
      return max(own, earlier)
    }
    let result = await task.result
    await rows.close()
    return try result.mapError(ParleyError.storage).get()
  }

  private func wipe() async throws -> LogoutResult {
    let (engine, rows, logouts) = (shell.engine, shell.rows, shell.logouts)
    logouts.rows["logout/\(device)"] = .object(shell.login)
    try? await shell.keyring?.erase()  // the wipe deletes the file too, and reports a failure
    try await rows.wipe(
      folders: [shell.keeper?.spool.folder, shell.files.folder, shell.files.cacheFolder].compactMap { $0 },
      keyFile: shell.options.encryption?.keyFile, keeping: logouts.rows)
    engine.outbox.clear()
    engine.actions.clear()
    engine.cache.clear()
    engine.threads.clear()
    shell.observers.publish(engine.context.take().changed)
    let removal = Task { await shell.keyring?.logOut() }
    let result = try await logouts.finish { try await rows.write([$0: $1]) }
    _ = await removal.value
    return result
  }

  // MARK: Reading

  /// Shows a chat: loads its newest messages, and subscribes to typing, posts and streamed text.
  ///
  /// With `around`, it starts at that seq, for example of a quote, a search result or a push notification.
  public func open(_ chat: String, around seq: Int? = nil) -> Conversation {
    Conversation(
      self, Screen(shell, .chat(chat), window: seq.flatMap { $0 > 0 ? Window(chat: chat, around: $0) : nil }))
  }

  /// Shows the direct chat with `user`, which need not exist yet.
  public func openDirect(_ user: String) -> Conversation { Conversation(self, Screen(shell, .user(user))) }

  /// Returns a page of a chat or of a thread, by default the newest. Offline, it returns what the cache has.
  public func history(
    _ chat: String, before: Int? = nil, after: Int? = nil, around: Int? = nil, thread: Int? = nil, limit: Int = 50
  ) async throws -> History {
    guard 1...pageMax ~= limit else {
      throw ParleyError(.invalid, "limit is \(limit); it must be from 1 to \(pageMax)")
    }
    let request = HistoryRequest(
      chat: chat, before: before, after: after, around: around, limit: limit, fromStart: after == 0 ? true : nil,
      thread: thread)
    let page: Promise<History> = shell.call { engine, reply in
      engine.history.page(request) { [outbox = engine.outbox, cache = engine.cache] result in
        let overlay = outbox.overlay(chat)
        reply(result.map { overlay.page($0, for: request, last: cache[chat]?.last) })
      }
    }
    return try await page.value()
  }

  /// Requests a page of the listed rooms, in no particular order. Pass its `next` as `after`, even if the page is
  /// empty.
  public func browse(prefix: String? = nil, after: String? = nil, limit: Int? = nil) async throws -> ChatPage {
    try await request(ChatBrowseRequest(prefix: prefix, after: after, limit: limit))
  }

  /// Searches one chat, or all chats, on the server. Yields each page as it arrives, including empty ones, until the
  /// search is complete. It waits while the user is rate limited, and sends no request after the task is cancelled.
  /// With the option `encryption`, an encrypted chat gives one page from ``searchLocal(_:in:filters:limit:)``.
  public func searchPages(
    _ query: String, in chat: String? = nil, filters: SearchFilters = SearchFilters(), after: String? = nil,
    limit: Int? = nil
  ) -> AsyncThrowingStream<SearchResults, any Error> {
    let next = Locked<SearchRequest?>(filters.request(query, in: chat, after: after, limit: limit))
    return AsyncThrowingStream(unfolding: { [self] in
      guard let search = next.withLock({ $0 }) else { return nil }
      let page = try await results(of: search)
      next.withLock { $0 = page.next.isEmpty ? nil : search.patched(["after": page.next]) }
      return await withoutCleared(page)
    })
  }

  /// Searches the text and the file names of the cached messages, newest first. The query matches as on the server
  /// (docs/guides/search.md).
  public func searchLocal(
    _ query: String, in chat: String? = nil, filters: SearchFilters = SearchFilters(), limit: Int = 50
  ) -> [Message] {
    searchCache(filters.request(query, in: chat), limit: limit)
  }

  /// A search can overtake a queued request to clear a chat.
  private func withoutCleared(_ page: SearchResults) async -> SearchResults {
    let kept = page.messages.filter { $0.seq > shell.engine.outbox.overlay($0.chat).clearedSeq }
    return kept.count == page.messages.count ? page : page.patched(["messages": kept])
  }

  private func searchCache(_ request: SearchRequest, limit: Int) -> [Message] {
    let (engine, search, chat) = (shell.engine, LocalSearch(request), request.json.chat)
    if engine.isRefused { return [] }
    let found = engine.cache.all.filter { chat == nil || $0.id == chat }.flatMap { record in
      let last = [record.last].compactMap { $0 }.filter { record.timeline[$0.seq] == nil }
      return engine.outbox.overlay(record.id).messages(record.timeline.all + last).filter(search.matches)
    }
    return Array(found.sorted { ($0.tsMs, $0.seq) > ($1.tsMs, $1.seq) }.prefix(max(0, limit)))
  }

  private func results(of search: SearchRequest) async throws -> SearchResults {
    do {
      return try await request(search)
    } catch let error as ParleyError where error.kind == .encryptionRequired && encryption.enabled {
      let limit = search.json.get("limit", or: pageSize)
      return SearchResults(messages: searchCache(search, limit: limit))
    }
  }

  /// Subscribes to the ``presence`` of at most 200 users, and replaces the previous list.
  public func watch(_ users: [String]) throws {
    let all = Set(users)
    guard all.count <= watchMax else {
      throw ParleyError(.invalid, "cannot watch \(all.count) users; the limit is \(watchMax)")
    }
    shell.run { $0.hints.watch(all) }
  }

  /// Updates the unread counts and last posts of the subscribed channels. Each new connection does this too.
  public func refreshChannels() { shell.run { $0.channels.refresh() } }

  /// Sends any request without storing it. Retries until `timeout`, and then fails with `offline`.
  @discardableResult
  public func request<Request: ParleyRequest>(_ request: Request, timeout: TimeInterval = 30) async throws
    -> Request.Response
  {
    let frame = request.identifiedFrame(serverMs: shell.serverMs)
    return Request.Response(json: try await shell.request(frame, timeoutMs: milliseconds(timeout)))
  }
}
