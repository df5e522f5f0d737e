import struct Foundation.URL

/// Whether the server must not see this request if its chat is encrypted. A search would reveal the chat's words.
private func hasContent(_ frame: JSONObject) -> Bool {
  switch frame.type {
  case "search": frame.chat?.isEmpty == false
  case "stream.finish": frame["metadata_patch"] != nil
  default: withContent.contains(frame.type)
  }
}

/// The sync engine of one device. It does no I/O: the caller sets the time in `context`, passes events and calls to
/// the parts, and then executes the output of `step`.
final class Engine: SessionDelegate {
  let context: Context
  let session: Session
  let cache: Cache
  let history: HistoryLoader
  let channels: Channels
  let hints: Hints
  let roots: WatchedRoots
  let files: FileCache
  let outbox: Outbox
  let actions: PushActions
  let threads: FollowedThreads
  let chats: ChatRows
  let conversionWaits: ConversionWaits

  /// Nil without the option `encryption`.
  let cipher: Cipher?
  var sendsBeforeSync = false

  /// The calls that wait until everything is sent.
  var flushes: [Reply<Void>] = []
  private let list: ChatListLoader
  private let streams: Streams
  private let prefetch: Prefetch
  private let decryption: Decryption?
  private let keyFlush: KeyFlush

  init(_ context: Context, _ stored: Stored, _ options: ParleyOptions, filesFolder: URL?) throws {
    if let owner: String = stored["user"], owner != context.user {
      throw ParleyError(.wrongUser, "the storage belongs to \(owner); give each user a separate one")
    }
    let tenant = try Tenant(context, stored, option: options.tenant)
    self.context = context
    context.hasThreads = options.threads
    session = Session(context, stored, tenant)
    cache = Cache(context, stored, limits: (options.cachedChats, options.cachedMessages))
    history = HistoryLoader(context, session, cache)
    list = ChatListLoader(context, stored, session.requests, cache)
    streams = Streams(cache, history)
    channels = Channels(session.requests, cache)
    hints = Hints(context, session, cache, streams)
    roots = WatchedRoots(context, session, cache, history, hints)
    files = FileCache(context, stored, cache, bytesMax: filesFolder == nil ? 0 : options.fileCacheBytes)
    if let encryption = options.encryption {
      let cipher = Cipher(context, session, cache, history, encryption)
      (self.cipher, decryption) = (cipher, Decryption(session, cache, cipher))
    } else {
      (cipher, decryption) = (nil, nil)
    }
    conversionWaits = ConversionWaits(context, session)
    keyFlush = KeyFlush(session, cache, cipher)
    outbox = Outbox(context, stored, session, cache, history, files, cipher, folder: filesFolder)
    actions = PushActions(context, stored, session, cache, outbox)
    threads = FollowedThreads(context, stored, session, cache, outbox)
    chats = ChatRows(context, cache, outbox, showsPending: options.pendingInList)
    prefetch = Prefetch(context, cache, history, chats: options.prefetchChats)
    session.delegate = self
    channels.applyEntry = { [unowned self] in apply($0) }
    outbox.onConfirmed = { [unowned self] in confirmed($0, $1, calledMs: $2) }
    cipher?.onResume = { [unowned self] in outbox.resume() }

    context.resumesUploads = options.customUploader == nil
    context.save("user", context.user)
    context.save("format", JSONObject(fields: ["version": formatVersion]))
    if options.inBackground { session.setActivity(.inactive) }
    rememberEncrypted()
    cache.step(open: [], roots: threads.roots)  // messages may have disappeared while the app was not running
  }

  /// Unfinished requests and unsaved rows retain the parts that they belong to.
  deinit {
    session.requests.forgetAll()
    cipher?.discard()
    context.discard()
  }

  /// The last token was for another tenant, so the application must see no stored data.
  var isRefused: Bool { session.tenant.refusal != nil }

  /// Lets each part start the work that the current state calls for.
  func step() -> Output {
    context.fireAlarms()
    decryption?.step()
    threads.step()
    roots.step()
    cache.step(open: hints.open + roots.chats, roots: threads.roots)
    hints.step()
    streams.step()
    actions.step(isListComplete: list.isComplete)
    outbox.step()
    history.step(open: hints.open)
    if session.online {
      list.step()
      channels.step()
    }
    if session.live, list.isComplete { prefetch.step(chats.sorted, open: hints.open) }
    session.requests.step()
    conversionWaits.step()
    outbox.saveAttempts()
    rememberEncrypted()
    cipher?.step()
    files.step()
    if keyFlush.step(isDue: !flushes.isEmpty && outbox.isIdle && actions.isIdle) {
      while !flushes.isEmpty { flushes.removeFirst()(.success(())) }
    }
    return context.take()
  }

  /// Sends a request of the application without storing it.
  func request(_ frame: JSONObject, timeoutMs: Int, reply: @escaping Reply<JSONObject>) -> Call {
    let identified = withTargetIds(withChangedFields(frame), cache, era: session.era)
    let calledMs = context.serverMs
    let lastItem = outbox.lastNumber
    let call = session.requests.add(identified, timeoutMs: timeoutMs) { [unowned self] in
      switch $0 {
      case .success(let response): confirmed(frame, response, calledMs: calledMs)
      case .failure: outbox.unstoredFailed(frame, lastItem: lastItem)
      }
      reply($0)
    }
    if overtakesConversion(frame) { call.gate = .refused }
    call.lastItem = lastItem
    return call
  }

  /// Ends a request of the application whose task was cancelled.
  func withdraw(_ call: Call?) {
    if let open = session.requests.unstored.first(where: { $0 === call }) {
      outbox.unstoredFailed(open.frame, lastItem: open.lastItem)
    }
    session.requests.forget(call)
  }

  func setTyping(_ isOn: Bool, in chat: String) {
    hints.setTyping(isOn, in: chat)
    if isOn, session.online, cache.isEncrypted(chat) { cipher?.notify("typing", ["chat": .string(chat)]) }
  }

  /// Takes over a request that a push handler has left in the spool.
  func add(spooled frame: JSONObject) -> Result<Void, ParleyError> {
    session.tenant.save()  // it may be known only from the directory
    if frame["push"] != nil { return actions.add(PushAction(json: frame)) }
    var problem: ParleyError?
    outbox.add(frame, shared: true) { if case .failure(let error) = $0 { problem = error } }
    return problem.map { .failure($0) } ?? .success(())
  }

  /// Content waits until the device knows whether its chat is encrypted, which may have changed while it was offline.
  /// A conversion waits as long, so that it is still open when the messages behind it are matched with their chats.
  func mustWait(_ frame: JSONObject) -> Bool {
    if frame.isRegistration { return !session.live }  // its secret is stored with the tenant of `welcome`
    guard !sendsBeforeSync, hasContent(frame) || frame["encrypted"] == "on" else { return false }
    guard session.live else { return true }
    if cipher != nil, cache.isEncrypted(target: frame) { return false }
    if let chat = cache.target(frame), chat.listed {
      return chat.summary.unavailable || chat.lacksRules || (chat.outdated && !list.isComplete)
    }
    guard list.isComplete else { return true }
    return frame["to"] != nil && cache.index.outdated.contains { $0.summary.kind == .direct && $0.summary.peer.isEmpty }
  }

  func refusal(_ frame: JSONObject) -> ParleyError? {
    guard hasContent(frame) else { return nil }
    if cipher != nil, frame.type == "draft", frame.get("body", or: "").isEmpty { return nil }
    if cache.isEncrypted(target: frame) || (cipher?.isRequired == true && frame.type != "search") {
      return .cannotEncrypt
    }
    guard SendRequest(json: frame).attachments.contains(where: { !$0.key.isEmpty }), !mustWait(frame) else {
      return nil
    }
    return ParleyError(.invalid, "the file was uploaded for an encrypted chat; upload it again for this chat")
  }

  func overtakesConversion(_ frame: JSONObject) -> Bool {
    hasContent(frame) && (outbox.conversions.cover(frame) || outbox.conversions.mayCover(frame))
  }

  var holdsFrames: Bool { decryption?.isIdle == false }

  func admit(_ frame: JSONObject) {
    let call = session.requests.call(for: frame)
    if call?.gate == .library, session.requests.respond(frame) { return }  // `decrypt` may be waiting for it
    let checked = frame.withoutForgedReports().mappingEntries(in: nil) { entry, _ in entry.withoutForgedFields() }
    if let decryption { decryption.add(checked, for: call) } else { session.handle(checked) }
  }

  func handle(_ frame: JSONObject) {
    switch frame.type {
    case "welcome":
      threads.welcomed()
      channels.refresh()
      cipher?.connected(Welcome(json: frame))
      outbox.resume()
    case "resync":
      rememberEncrypted()
      cache.clear()
      threads.clear()
      list.restart(ChatList(json: frame))
      outbox.resynced()
    case "message" where frame.get("seq", or: 0) == 0 && frame["notice"] == nil:
      threads.apply(notice: Message(json: frame))
    case "message": apply(Message(json: frame).patched(["type": nil, "era": nil, "inbox_seq": nil]))
    case "state": apply(StateChanges(json: frame))
    case "posts" where hints.open.contains(frame.chat ?? ""):
      let posts = Posts(json: frame)
      channels.apply(posts)
      hints.apply(posts)
      if !posts.ended { history.retry(posts.chat) }
    case "stream.piece": streams.add(StreamPiece(json: frame))
    case "typing": hints.apply(TypingNow(json: frame))
    case "read.by": hints.apply(ReadBy(json: frame))
    case "presence": hints.apply(Presence(json: frame))
    case "chat.event": context.act(.emitEvent(ChatEventSent(json: frame)))
    default: break
    }
  }

  func sessionLost() {
    if session.tenant.isFirstToken, let refusal = session.tenant.refusal { outbox.rejectNew(refusal) }
    hints.lost()
    streams.clear()
    prefetch.reset()
    decryption?.clear()
    cipher?.disconnected()
  }

  /// The seq of a chat's newest entry that the device knows of, or nil for an unknown chat.
  func newestSeq(in id: String) -> Int? {
    guard let chat = cache[id], chat.listed, chat.last != nil || !chat.summary.unavailable else { return nil }
    let replies: [Int] = threads.shown.list.filter { $0.chat == id }.map { $0.lastSeq }
    let own = max(chat.endSeq, outbox.sentSeq(in: id))
    return max(1, chat.lastSeq, chat.applied, chat.timeline.head, own, replies.max() ?? 0)
  }

  private func rememberEncrypted() {
    if cipher != nil { cache.rememberEncrypted(among: context.changedChats) }
  }

  /// A channel's live counts do not say which votes are the user's own, so those polls are fetched again.
  private func apply(_ changes: StateChanges) {
    for state in changes.chats {
      for seq in cache[state.chat]?.voted(until: state) ?? [] { history.reload(state.chat, seq) {} }
    }
    cache.apply(changes)
  }

  private func apply(_ entry: Message) {
    let chat = cache.record(entry.chat)
    if let notice = entry.notice { return chat.apply(notice: notice) }
    let isShown = entry.isDisplayed && entry.seq > outbox.overlay(chat.id).clearedSeq
    if chat.apply(entry: entry), isShown { context.act(.emitMessage(chat.redact(entry))) }
    if entry.kind == .rules || entry.kind == .role { session.requests.endSlowMode(chat.id) }
    if entry.erased { cache.erase(entry.sender) }
    if chat.lacksVote(entry) { history.reload(chat.id, entry.seq) {} }
    outbox.arrived(entry)
  }

  /// Applies the effects of a successful request that no inbox entry reports, or none in time.
  private func confirmed(_ request: JSONObject, _ response: JSONObject, calledMs: Int) {
    threads.confirmed(request, calledMs: calledMs)
    let (type, creation) = (request.type, ChatCreateRequest(json: request))
    if type == "chat.clear" { cache[request.chat]?.confirmClear(upTo: request.get("seq", or: 0)) }
    let peer = creation.kind == .direct && creation.members.count == 1 ? creation.members[0] : nil
    let encrypts = creation.encrypted || ChatRulesRequest(json: request).encrypted == .on
    // The request decides, because a lying server could name another chat, or none.
    if encrypts, cipher != nil { cache.markEncrypted(request.chat ?? "", peer: peer ?? "") }
    // Content for a user then waits for the chat's summary.
    if encrypts, let chat = request.chat, cache.lacksPeer(chat) { cache.record(chat).outdate() }
    guard let id = response.chat ?? request.chat, request["client_msg_id"] != nil || type == "chat.notify" else {
      return
    }
    let chat = cache.record(id)
    // Leaving a direct chat creates no entry, so its response names one that may be the peer's.
    if type == "chat.delete" || (type == "chat.leave" && chat.summary.kind != .direct) {
      chat.endSeq = Sent(json: response).seq
    }
    if encrypts { cache.record(request.chat ?? id).patch(["encrypted": true]) }
    if let peer = request["to"] { chat.patch(["peer": peer]) }
    if let peer { chat.patch(["peer": peer]) }
    if type == "chat.join", chat.role == .none { chat.apply(summary: ChatSummary(json: response)) }
    guard chat.summary.channel else { return }
    if type == "message.react" {
      return history.reload(id, request.get("seq", or: 0)) { [outbox] in outbox.settle(request) }
    }
    chat.newest = max(chat.newest, Sent(json: response).seq)
    if type != "send" || chat.timeline.head == 0 { chat.outdate() }
  }
}
