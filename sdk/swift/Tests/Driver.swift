// The driver for the conformance suite (sdk/conformance/README.md).
import Foundation
import Parley

private let capabilities = [
  "changes", "files", "pending", "prefetch", "around", "direct", "phone", "search", "push_actions", "push_secret",
  "suspension", "pending_list", "offline_threads", "resume", "file_cache", "photos", "encryption", "threads",
  "search_filters", "active_threads", "thread_roots", "unread_seq", "phone_encryption", "clear", "polls", "browse",
  "changed_fields",
]

@MainActor
private func startApp(in world: World, _ command: JSONObject) async throws -> App {
  let (needs, directory) = (command.get("needs", or: [""]), command.get("directory").map(file))
  world.hasUploader = !needs.contains("resume")
  world.crypto.isLocked = command.get("store_key_locked", or: false)
  let client = try await world.start(command.get("user", or: "")) {
    $0.random = { command.get("random", or: 0.0) }
    $0.inBackground = command.get("in_background", or: false)
    $0.prefetchChats = needs.contains("prefetch") ? 20 : 0
    $0.pendingInList = needs.contains("pending_list")
    $0.threads = command.get("threads", or: false)
    $0.tenant = command.get("tenant")
    $0.directory = directory
    $0.fileCacheBytes = command.get("file_cache_bytes", or: $0.fileCacheBytes)
    if needs.contains("encryption"), command["encryption"] != false {
      $0.encryption = world.crypto.options(keyFile: (directory ?? file(".")).appendingPathComponent("keys"))
      $0.encryption?.required = command.get("required", or: false)
      $0.encryption?.keepSessions = command.get("keep_sessions", or: false)
      if command.get("asks_for_recovery_key", or: false) {
        $0.encryption?.recoveryKey = { [crypto = world.crypto] in try await crypto.recoveryKey() }
      }
    }
  }
  let app = App(client) { world.effects.append($0) }
  app.world = world
  app.handler = directory.map { ParleyBackground(directory: $0) { throw POSIXError(.ENETDOWN) } }
  app.handler?.wallMs = { [wall = world.wall] in wall.withLock { $0 } }
  return app
}

@MainActor
func runDriver() async throws {
  Scheduler.install()
  var world = World()
  var app: App?
  while let line = readLine(), let command = JSONObject(parsing: line) {
    let number = { command.get($0, or: 0) }
    switch command.get("do", or: "") {
    case "start":
      world = World(wallMs: number("now_ms"), writes: Array(world.writes.prefix(number("writes"))))
      if command["without_tenant"] == true { world.writes = world.writes.map { $0.filter { $0.key != "tenant" } } }
      do {
        app = try await startApp(in: world, command)
      } catch let error as ParleyError {
        world.effects.append(["is": "start_failed", "error": .string(error.name)])
      }
    case "token" where command["token"] != nil: world.token.succeed(command.get("token", or: ""))
    case "token": world.token.fail(command["ended"] == true ? SessionEnded() : POSIXError(.EIO))
    case "opened": world.socket(.opened)
    case "receive": world.socket(.text(command.get("text", or: "")))
    case "closed": world.socket(.closed(code: number("code"), reason: ""))
    case "tick": break
    case "http": world.respond(command)
    case "crypto": world.crypto.finishStep(of: number("instance"), with: command["output"] ?? [])
    case "suspend": world.suspend(ms: number("ms"))
    case "put_progress": world.put?.progress(number("bytes"))
    case "put_done": world.put?.status.succeed(number("status"))
    default: app?.execute(command)
    }
    await world.run(ms: command["do"] == "tick" ? number("ms") : 0)
    output(world.effects)
    world.effects = []
  }
}

@MainActor
func runLiveDriver(url: String, user: String, token: String, path: String, library: String?) async throws {
  let (directory, keysFile) = (file("\(path).shared"), file("\(path).preview"))
  let crypto = library.map { NativeCrypto(path: $0) }
  var options = ParleyOptions(directory: directory)
  options.threads = ProcessInfo.processInfo.environment["PARLEY_THREADS"] == "1"
  options.encryption = crypto.map { EncryptionOptions($0) { storeKey } }
  options.encryption?.onPreviewKeys = { keys in
    guard let keys else { return (try? FileManager.default.removeItem(at: keysFile)) ?? () }
    try? Data(keys.utf8).write(to: keysFile, options: .atomic)
  }
  let client = try await ParleyClient.start(url: url, user: user, storage: SQLiteStorage(file(path)), options: options)
  { token }
  let app = App(client) { output([$0]) }
  app.storage = SQLiteStorage(file(path))
  let previews = crypto.map { PreviewOptions($0) { try String(contentsOf: keysFile, encoding: .utf8) } }
  app.handler = ParleyBackground(directory: directory, previews: previews) { token }
  let fresh = ProcessInfo.processInfo.environment["PARLEY_FRESH_TOKEN"] ?? token
  app.handler?.freshToken = { fresh }
  let (commands, input) = AsyncStream.makeStream(of: JSONObject.self)
  Thread.detachNewThread {
    while let line = readLine(), let command = JSONObject(parsing: line) { input.yield(command) }
    input.finish()
  }
  for await command in commands { app.execute(command) }
  await client.close()
}

/// Executes `call` and `view`. It reports what its observers received, so that a missing notification shows.
@MainActor
private final class App {
  var handler: ParleyBackground?
  var world: World?
  var storage: any ParleyStorage = MemoryStorage()
  private let client: ParleyClient
  private let report: (JSONObject) -> Void
  private var conversation: Conversation?
  private var search: Task<Void, any Error>?
  private var heldRoots: [LiveValue<Message?>] = []
  private var searchPages: [SearchResults] = []
  private var encryptionEvents: [JSONObject] = []
  private var observers: [String: Task<Void, Never>] = [:]
  private var received: [String: () -> Fields] = [:]

  init(_ client: ParleyClient, report: @escaping (JSONObject) -> Void) {
    self.client = client
    self.report = report
    observe(client.connection) {
      [
        "connection": $0.status.rawValue, "live": $0.live, "connection_error": $0.error?.name,
        "logged_out": $0.error?.loggedOut,
      ]
    }
    observe(client.chats) { ["chats": $0.map(describe)] }
    observe(client.pending) { ["pending": $0.map(describe)] }
    observe(client.changes) { ["changes": $0.map { $0.frame.patched(["error": $0.error?.name]) }] }
    observe(client.presence) { ["online": $0.filter { $1.state == .online }.keys.sorted()] }
    observe(client.threadsAvailable) { ["threads_available": $0] }
    observe(client.threads) { ["threads": $0] }
    observe(client.threadUnread) {
      ["thread_unread": JSONObject(fields: ["threads": $0.threads, "mentions": $0.mentions])]
    }
    let encryption = client.encryption
    observe(encryption.status) {
      ["encryption": JSONObject(fields: ["state": $0.state, "recovery": $0.recovery, "error": $0.error?.name])]
    }
    record(encryption.approvals, as: "approval")
    record(encryption.identityChanges, as: "identity")
    record(encryption.recipients, as: "recipients")
    record(encryption.missedKeys, as: "missed_keys")
    record(encryption.keysDropped, as: "keys_dropped")
  }

  private func record(_ events: AsyncStream<some ParleyModel>, as name: String) {
    Task { for await event in events { encryptionEvents.append(event.json.patched(["event": name])) } }
  }

  func execute(_ command: JSONObject) {
    if command["do"] == "view" {
      let view = JSONObject(fields: [
        "capabilities": capabilities, "search_pages": searchPages, "wakeups": world?.wakeups,
        "encryption_events": encryptionEvents, "preview_keys": world?.crypto.previewKeys,
        "policies": client.server?.policies,
      ])
      return report(["is": "view", "value": .object(received.values.reduce(view) { $0.patched($1()) })])
    }
    Task {
      let result = JSONObject(fields: ["is": "result", "id": command["id"]])
      do {
        let value = try await call(command.get("method", or: ""), command.get("args", or: [:]))
        report(result.patched(["value": value ?? JSONObject()]))
      } catch {
        report(result.patched(["error": (error as? ParleyError)?.name ?? "\(error)"]))
      }
    }
  }

  /// Replaces the observer of the same type of value.
  private func observe<Value>(_ source: LiveValue<Value>?, _ fields: @escaping (Value) -> Fields) {
    let name = "\(Value.self)"
    observers[name]?.cancel()
    received[name] = nil
    guard let source else { return }
    received[name] = { [first = source.value] in fields(first) }
    observers[name] = Task { for await value in source where !Task.isCancelled { received[name] = { fields(value) } } }
  }

  private func call(_ method: String, _ args: JSONObject) async throws -> JSONObject? {
    let given = Message(json: args)
    let (chat, seq, body, id) = (given.chat, given.seq, given.body, given.clientMsgId)
    let payload = pushPayload(args.get("payload", or: [:]))
    let recipient = args.get("to").map(Recipient.user) ?? .chat(chat)
    switch method {
    case "send":
      if let poll = given.poll { return try await client.send(body, to: recipient, poll: poll).json }
      let files = args.get("files", or: [JSONObject]()).map(outgoingFile)
      return try await client.send(
        body, to: recipient, replyTo: args.get("reply_to"), mentions: given.mentions, files: files, clientMsgId: id
      ).json
    case "history":
      let page = try await client.history(
        chat, before: args.get("before"), thread: args.get("thread"), limit: args.get("limit", or: 50))
      return JSONObject(fields: ["messages": page.messages, "has_more": page.hasMore])
    case "push_reply" where args["payload"] == nil: return try await handler?.reply(body, in: chat)?.json
    case "push_reply": return try await handler?.reply(to: payload, body, clientMsgId: id)?.json
    case "push_read":
      return JSONObject(fields: ["done": try await handler?.markRead(payload, receivedMs: args.get("received_ms"))])
    case "push_fetch":
      return try await handler?.fetch(payload).map { JSONObject(fields: ["chat": $0.chat, "messages": $0.messages]) }
    case "resolve_push":
      guard let target = await client.resolvePush(payload) else { return nil }
      return JSONObject(fields: ["chat": target.chat, "seq": target.seq, "thread": target.thread])
    case "reply_in_thread":
      let thread = client.openThread(given.thread, in: chat)
      thread.close()
      return try await thread.send(body, alsoToChat: args.get("also_to_chat", or: false)).json
    case "thread_root":
      let root = try await client.threadRoot(given.thread, in: chat)
      return JSONObject(fields: ["root": root ?? Message()])
    case "watch_root":
      observe(given.thread > 0 ? client.watchThreadRoot(given.thread, in: chat) : nil) {
        ["watched_root": $0 ?? Message()]
      }
    case "hold_roots": heldRoots += args.get("chats", or: [String]()).map { client.watchThreadRoot(1, in: $0) }
    case "active_threads":
      return JSONObject(fields: ["threads": try await client.activeThreads(in: chat, limit: args.get("limit"))])
    case "clear_chat": try await client.clearChat(chat, upTo: args.get("seq"))
    case "browse":
      return try await client.browse(prefix: args.get("prefix"), after: args.get("after"), limit: args.get("limit"))
        .json
    case "set_listed": try await client.enqueue(ChatRulesRequest(chat: chat, listed: given.off ? .off : .on))
    case "save_settings": try await client.enqueue(SettingsRequest(json: args))
    case "set_status": try await client.enqueue(StatusRequest(json: args))
    case "set_audience": try await client.enqueue(AudienceRequest(json: args))
    case "set_card": try await client.enqueue(CardSetRequest(json: args))
    case "mark_unread": try await client.markUnread(chat, from: args.get("seq"), off: given.off)
    case "follow_thread": try await client.followThread(given.thread, in: chat, off: given.off)
    case "read_thread": try await client.readThread(given.thread, in: chat, upTo: args.get("seq"))
    case "read_all": try await client.enqueue(ReadAllRequest())
    case "register_push": try await client.enqueue(DevicePushRequest(platform: .apns, token: args.get("token")))
    case "logout": return JSONObject(fields: ["result": "\(try await client.logout())"])
    case "download":
      let bytes = try await client.download(args.get("ref", or: ""), of: seq, in: chat)
      return ["base64": .string(bytes.base64EncodedString())]
    case "clear_file_cache": try await client.clearFileCache()
    case "encryption": return try await call(client.encryption, args)
    case "unlock_store_key": world?.crypto.isLocked = false
    case "create_chat": return try await client.enqueue(ChatCreateRequest(json: args)).json
    case "upload": return try await client.upload(outgoingFile(args), to: recipient, encrypt: true).json
    case "encrypt_chat" where args["unstored"] == true:
      try await client.request(ChatRulesRequest(chat: chat, encrypted: .on))
    case "encrypt_chat": try await client.encryptChat(chat)
    case "forward": return try await client.forward(seq, from: args.get("from", or: ""), to: recipient).json
    case "report": try await client.enqueue(ReportRequest(json: args))
    case "reports": return try await client.request(ReportsRequest()).json
    case "leave": try await client.enqueue(ChatLeaveRequest(chat: chat))
    case "delete_chat": try await client.enqueue(ChatDeleteRequest(json: args))
    case "add_members": try await client.enqueue(ChatAddRequest(json: args))
    case "remove_members": try await client.enqueue(ChatRemoveRequest(json: args))
    case "ban": try await client.enqueue(ChatBanRequest(json: args))
    case "end_timer": try await client.enqueue(ChatRulesRequest(chat: chat, noDisappear: true))
    case "flush": try await client.flush()
    case "has_key_file":
      return JSONObject(fields: ["exists": try ParleyClient.hasKeyFile(storage, keyFile: world?.crypto.keyFile)])
    case "give_recovery_key": world?.crypto.recoveryKeys[args.get("index", or: 0)].succeed(args.get("key", or: ""))
    case "search_local":
      let found = client.searchLocal(args.get("query", or: ""), in: args.get("chat"), filters: searchFilters(args))
      return JSONObject(fields: ["messages": found])
    case "stream":
      let (pieces, input) = AsyncStream<String>.makeStream()
      input.yield(args.get("text", or: ""))
      input.finish()
      return try await client.sendStream(pieces, to: recipient).sent.json
    case "cancel": try await client.cancel(id)
    case "retry": try await client.retry(id)
    case "edit_pending": try await client.editPending(id, body: body)
    case "cancel_change": try await client.cancel(client.changes.value[args.get("index", or: 0)].id)
    case "retry_change": try await client.retry(client.changes.value[args.get("index", or: 0)].id)
    case "edit": try await client.edit(seq, in: chat, body: body)
    case "edit_metadata": try await client.enqueue(MessageEditRequest(json: args))
    case "delete": try await client.delete(seq, in: chat, forMe: args.get("for_me", or: false))
    case "react": try await client.react(given.reaction, to: seq, in: chat, off: given.off)
    case "read": try await client.markRead(chat, upTo: seq)
    case "pin": try await client.pin(seq, in: chat, off: given.off)
    case "pin_chat": try await client.enqueue(ChatPinRequest(chat: chat, off: given.off))
    case "draft": try await client.saveDraft(body, in: chat, replyTo: args.get("reply_to"))
    case "search":
      let pages = client.searchPages(
        args.get("query", or: ""), in: args.get("chat"), filters: searchFilters(args), after: args.get("after"),
        limit: args.get("limit"))
      search = Task { for try await page in pages { searchPages.append(page) } }
      try await search?.value
    case "cancel_search": search?.cancel()
    case "open": open(chat, args)
    case "load_older": try await conversation?.loadOlder()
    case "load_newer": try await conversation?.loadNewer()
    case "typing": conversation?.typing()
    case "watch": try client.watch(given.users)
    case "network_changed": client.networkChanged()
    case "send_before_sync": client.sendBeforeSync()
    case "foreground": client.foreground()
    case "background": client.background()
    case "connect": client.connect()
    default: fatalError("unknown method \(method)")
    }
    return nil
  }

  private func call(_ encryption: ClientEncryption, _ args: JSONObject) async throws -> JSONObject? {
    let (id, user) = (args.get("id", or: ""), args.get("user", or: ""))
    switch args.get("name", or: "") {
    case "loaded": return JSONObject(fields: ["state": try await encryption.loaded()])
    case "recovery_key": return JSONObject(fields: ["key": try await encryption.recoveryKey()])
    case "unlock": try await encryption.unlock(args.get("key", or: ""))
    case "reset": return JSONObject(fields: ["key": try await encryption.reset(args.get("key"))])
    case "clean_backup": return JSONObject(fields: ["count": try await encryption.cleanBackup()])
    case "devices": return JSONObject(fields: ["devices": try await encryption.devices()])
    case "remove_device": try await encryption.removeDevice(id)
    case "request_approval": return JSONObject(fields: ["id": try await encryption.requestApproval()])
    case "answer_approval": try await encryption.answerApproval(id, accept: args.get("accept", or: false))
    case "identity": return try await encryption.identity(of: user, in: args.chat).json
    case "verify": try await encryption.verify(user, identity: args.get("identity", or: ""))
    case "discard_key_file": try await encryption.discardKeyFile()
    case let name: fatalError("unknown call \(name)")
    }
    return nil
  }

  private func open(_ chat: String, _ args: JSONObject) {
    conversation?.close()
    if chat.isEmpty {
      conversation = args.get("to").map { client.openDirect($0) }
    } else if let root: Int = args.get("thread") {
      conversation = client.openThread(root, in: chat, around: args.get("around"))
    } else {
      conversation = client.open(chat, around: args.get("around"))
    }
    observe(conversation) {
      [
        "messages": $0.messages, "typing": $0.typing, "has_more": $0.hasMore, "has_newer": $0.hasNewer,
        "loading": $0.loading, "open_pending": $0.pending.map(describe), "root": $0.root ?? Message(),
      ]
    }
  }
}

private func searchFilters(_ args: JSONObject) -> SearchFilters {
  SearchFilters(
    sender: args.get("sender"), since: args.get("since_ms"), until: args.get("until_ms"),
    hasFile: args.get("has_file", or: false), exclude: args.get("exclude"))
}

private func outgoingFile(_ json: JSONObject) -> OutgoingFile {
  func content(of file: JSONObject) -> FileContent {
    .data(file.get("base64").flatMap { Data(base64Encoded: $0 as String) } ?? Data(file.get("text", or: "").utf8))
  }
  let thumbnail = json.get("thumbnail").map { (small: JSONObject) in
    OutgoingFile.Thumbnail(
      content(of: small), contentType: small.get("content_type", or: ""), width: small.get("width"),
      height: small.get("height"))
  }
  let (type, name): (String, String?) = (json.get("content_type", or: ""), json.get("name"))
  let (width, height): (Int?, Int?) = (json.get("width"), json.get("height"))
  guard let strips: Bool = json.get("strip_metadata") else {
    return OutgoingFile(
      content(of: json), contentType: type, name: name, width: width, height: height, thumbnail: thumbnail)
  }
  return OutgoingFile(
    content(of: json), contentType: type, name: name, width: width, height: height, stripMetadata: strips,
    thumbnail: thumbnail)
}

private func pushPayload(_ json: JSONObject) -> PushPayload {
  let texts = json.values.map { String(jsonValue: $0) ?? $0.description }
  return PushPayload(Dictionary(uniqueKeysWithValues: zip(json.keys, texts)))
}

private func describe(_ message: PendingMessage) -> JSONObject {
  let files = message.files.map { $0.attachment.json.patched(["sent_bytes": $0.sentBytes]) }
  return message.request.json.patched([
    "error": message.error?.name, "delay": message.delay?.name, "created_ms": message.createdMs, "files": files,
  ])
}

private func describe(_ chat: Chat) -> JSONObject {
  chat.state.json.patched([
    "chat": chat.id, "title": chat.title, "role": chat.role, "channel": chat.channel, "encrypted": chat.encrypted,
    "member_count": chat.memberCount, "unread": chat.unread, "mentions": chat.mentions, "read_seq": chat.readSeq,
    "pinned_messages": chat.pinnedMessages, "last": chat.last, "peer": chat.peer, "metadata": chat.metadata,
    "pending": chat.pending.map(describe), "failed": chat.failed, "rules": chat.rules, "cleared": chat.cleared,
  ])
}
