import Foundation
import Parley

/// The storage lock, repair, push handlers and logout. The checks write files into the working directory.
@MainActor
final class LifecycleChecks {
  private let url: String
  private let down: String
  private let annToken: String
  private let bobToken: String
  private let bob: ParleyClient
  private var logged: [String: [String]] = [:]

  init(url: String, down: String, annToken: String, bobToken: String) async throws {
    (self.url, self.down, self.annToken, self.bobToken) = (url, down, annToken, bobToken)
    bob = try await .start(url: url, user: "bob", storage: MemoryStorage()) { bobToken }
  }

  func run() async {
    async let lock: Void = check("a file has one client at a time, and the next one gets its outbox", checkLock)
    for part in ["header", "index", "end", "row"] {
      await check("a database with a damaged \(part) is rebuilt and reported") { try await self.checkDamage(part) }
    }
    await check("an interrupted repair is completed", checkInterruptedRepair)
    await check("a push handler fetches, marks as read and replies while the app runs", checkHandler)
    await check("spooled replies arrive once and in order", checkSpoolOrder)
    await check("the spool keeps requests during an outage, is bounded, and belongs to one user", checkOutage)
    await check("a reply to an encrypted chat never leaves the device", checkEncrypted)
    await check("a file survives a restart, keeps its place, and leaves no copy; a lost copy is reported", checkFiles)
    for name in ["online", "retry", "restart"] {
      await check("a logout deletes the data and the push registration (\(name))") { try await self.checkLogout(name) }
    }
    await check("a logout deletes the rows even if it cannot delete the spool", checkStuckLogout)
    await check("a logout with an invalid token says so, and keeps nothing", checkInvalidLogout)
    await lock
  }

  private func start(
    _ name: String, at address: String? = nil, token: String? = nil, storage: (any ParleyStorage)? = nil,
    transport: Transport? = nil
  ) async throws -> ParleyClient {
    var options = ParleyOptions(directory: file(name))
    options.log = { self.logged[name, default: []].append("\($0) \($1)") }
    if let transport { options.transport = transport }
    let storage = storage ?? SQLiteStorage(file("\(name).db"))
    return try await .start(url: address ?? url, user: "ann", storage: storage, options: options) {
      token ?? self.annToken
    }
  }

  private func handler(_ name: String) -> ParleyBackground { ParleyBackground(directory: file(name)) { self.annToken } }
  private func tokenless(_ name: String) -> ParleyBackground { .init(directory: file(name)) { throw POSIXError(.EIO) } }
  private func push(_ app: ParleyClient, _ chat: String) -> PushPayload {
    PushPayload(["chat": String(sha256Hex("\(app.device)\0\(chat)").prefix(32))])
  }

  private func spooled(_ name: String) throws -> [URL] {
    try FileManager.default.contentsOfDirectory(at: file("\(name)/parley-spool"), includingPropertiesForKeys: nil)
      .filter { $0.pathExtension == "request" }
  }

  private func newChat(encrypted: Bool? = nil) async throws -> String {
    try await bob.enqueue(ChatCreateRequest(name: "Team", members: ["ann"], encrypted: encrypted)).chat
  }

  private func texts(_ chat: String) async throws -> [String] {
    try await bob.request(HistoryRequest(chat: chat, messagesOnly: true)).messages.dropFirst().map(\.body)
  }

  private func queue(_ body: String, on app: ParleyClient, files: [OutgoingFile] = []) async throws {
    Task { try await app.send(body, to: .user("bob"), files: files) }
    try await until { app.pending.value.contains { $0.request.body == body } }
  }

  private func checkLock() async throws {
    let storage = SQLiteStorage(file("lock.db"))
    let first = try await start("lock", at: down, storage: storage)
    try await expectError(.storage) { try await start("lock", storage: storage) }
    try await expectError(.storage) { try await start("lock") }  // waits for 10 s
    async let waiting = start("lock", at: down)
    try await queue("kept", on: first)
    await first.close()
    try await expect(waiting.pending.value.map(\.request.body), ["kept"])
  }

  private func checkDamage(_ name: String) async throws {
    let first = try await start(name, at: down)
    try await queue("kept", on: first)
    await first.close()
    let storage = SQLiteStorage(file("\(name).db"))
    _ = try await storage.load()
    try await storage.write(["chat/g:e": #"{"summary":{"encrypted":true}}"#])
    try await storage.write(["filler": #"{"filler":"\#(String(repeating: "x", count: 20_000))"}"#])
    await storage.close()
    // Pages have 4,096 bytes. The third one is the index, and the last one belongs to the filler.
    var bytes = try Data(contentsOf: storage.file)
    switch name {
    case "header": bytes[0..<100] = Data(repeating: 7, count: 100)
    case "index": bytes[8192..<12288] = Data(repeating: 7, count: 4096)
    case "end": bytes.removeLast(4096)
    default: bytes[bytes.range(of: Data(#"{"filler"#.utf8))!.lowerBound] = 255
    }
    try bytes.write(to: storage.file)

    let second = try await start(name, at: down)
    await second.close()
    try expect([second.storageWasRebuilt, logged[name]?.contains { $0.hasPrefix("storage_rebuilt") }], [true, true])
    let third = try await start(name, at: down)
    if name != "header" {
      try expect([third.device] + third.pending.value.map(\.request.body), [first.device, "kept"])
      try await expectError(.encryptionRequired) { try await third.send("secret", to: .chat("g:e")) }
      try expect(logged[name]?.contains("call_failed encryption_required"), true)
    }
    try Data().write(to: file("\(name).db.rebuilt"))  // as if a repair had been interrupted
    _ = try await third.logout()
    try expect(
      [third.storageWasRebuilt, exists("\(name).db.damaged"), exists("\(name).db.rebuilt")], [false, false, false])
  }

  private func checkInterruptedRepair() async throws {
    let first = try await start("repair", at: down)
    await first.close()
    try FileManager.default.moveItem(atPath: "repair.db", toPath: "repair.db.rebuilt")
    try Data().write(to: file("repair.db.damaged"))
    try await expect(start("repair", at: down).device, first.device)
  }

  private func checkHandler() async throws {
    let chat = try await newChat()
    let (app, handler) = (try await start("app"), handler("app"))
    let first = try await bob.send("one", to: .chat(chat))
    try await bob.send("two", to: .chat(chat))
    // A page of entries that are not messages.
    for i in 0..<20 { try await bob.react("👍", to: first.seq, in: chat, off: i % 2 == 1) }
    try await until { app.chat(chat)?.unread == 2 }
    try await expect(handler.fetch(push(app, chat))?.messages.map(\.body), ["one", "two"])
    try await expectError(.notFound) { try await handler.markRead(chat, upTo: first.seq, messageId: "1") }
    try await expectError(.notFound) { try await handler.reply("no", in: chat, replyTo: first.seq, replyToId: "1") }
    try await expect(handler.markRead(chat, upTo: first.seq, messageId: first.messageId), true)
    try await until { try await handler.fetch(PushPayload(["chat_id": chat]))?.messages.map(\.body) == ["two"] }
    for unknown in [["chat": "00"], [:]] { try await expect(handler.fetch(PushPayload(unknown))?.chat, nil) }
    try await expectError(.denied) {
      try await ParleyBackground(directory: file("app")) { self.bobToken }.fetch(push(app, chat))
    }
    try await expectError(.unauthorized) {
      try await ParleyBackground(directory: file("app")) { "invalid" }.fetch(push(app, chat))
    }
    try await expect(handler.reply("three", in: chat)?.seq, first.seq + 22)
    try await expect(tokenless("app").reply("four", in: chat), nil)
    try await until { try await texts(chat) == ["one", "two", "three", "four"] && spooled("app").isEmpty }
    try expect(logged["app"]?.last, "connection live")
    await app.close()
  }

  private func checkSpoolOrder() async throws {
    let chat = try await newChat()
    try await start("spool").close()
    try await tokenless("spool").reply("one", in: chat)
    let request = try spooled("spool")[0]
    let bytes = try Data(contentsOf: request)
    try await handler("spool").reply("two", in: chat)
    try await expectError(.notFound) { try await handler("spool").reply("lost", in: "g:none") }
    try expect(spooled("spool"), [])
    try bytes.write(to: request)  // as if the handler had been killed before the response
    try await tokenless("spool").reply("three", in: chat)
    let app = try await start("spool")
    try await app.send("four", to: .chat(chat))
    try await until { app.pending.value.isEmpty }
    try await expect(texts(chat), ["one", "two", "three", "four"])
  }

  private func checkOutage() async throws {
    try await start("outage", at: down).close()
    try await expect(handler("outage").reply("hi", in: "g:a"), nil)
    try await expect(handler("outage").markRead("g:a", upTo: 1), false)
    for i in 2..<1000 { try Data().write(to: file("outage/parley-spool/\(i).request")) }
    try await expectError(.outboxFull) { try await handler("outage").reply("hi", in: "g:a") }
    try await expectError(.wrongUser) { try await World().start("bob") { $0.directory = file("outage") } }
    let app = try await start("outage", at: down)
    try await until { !app.pending.value.isEmpty }
    try await expect(app.cancel(app.pending.value[0].id), false)  // the handler may have sent it
  }

  private func checkEncrypted() async throws {
    let first = try await start("secret")
    await first.close()
    let chat = try await newChat(encrypted: true)
    let refusal = try await expectError(.encryptionRequired) { try await handler("secret").reply("secret", in: chat) }
    try expect(refusal.frame, nil)
    try await expect(tokenless("secret").reply("secret", in: chat), nil)
    try await until { try await handler("secret").fetch(push(first, chat)) != nil }
    let app = try await start("secret")
    try await until { app.pending.value.map(\.error) == [refusal] }
    await app.close()
    try await expectError(.encryptionRequired) { try await tokenless("secret").reply("secret", in: chat) }
  }

  private func checkFiles() async throws {
    let chat = try await newChat()
    let first = try await start("files", at: down)
    Task { try await first.send("photo", to: .chat(chat), files: [OutgoingFile(.data(Data(count: 100_000)))]) }
    Task { try await first.send("text", to: .chat(chat)) }
    await Task { await first.close() }.value
    try Data().write(to: file("files.db.files/orphan"))
    let second = try await start("files")
    try await until { try await texts(chat) == ["photo", "text"] }
    try await until { try FileManager.default.contentsOfDirectory(atPath: "files.db.files").isEmpty }

    second.disconnect()
    try await queue("lost", on: second, files: [OutgoingFile(.data(Data(count: 1)))])
    try FileManager.default.removeItem(at: second.pending.value.last!.files[0].url)
    second.connect()
    try await until { second.pending.value.map(\.error?.kind) == [.storage] }
  }

  private func checkLogout(_ name: String) async throws {
    let observer = try await start("observer-\(name)")
    let isRemoved: @MainActor () async throws -> Bool = { try await observer.request(PushesRequest()).devices.isEmpty }
    let detour = name == "online" ? nil : URL(string: "ws" + down.dropFirst(4))
    let isLoggingOut = Locked(false)
    let first = try await start(name)
    try await first.registerPush(deviceToken: Data(repeating: 0xab, count: 32))
    await first.close()
    if detour != nil { try await forgetSecret(name) }
    let app = try await start(name) { ParleyOptions().transport(isLoggingOut.withLock { $0 } ? detour ?? $0 : $0, $1) }
    try await app.send("canary", to: .user("bob"))
    app.disconnect()
    try await queue("unsent canary", on: app, files: [OutgoingFile(.data(Data(count: 1)))])
    isLoggingOut.withLock { $0 = true }
    try await expect(app.logout(), detour == nil ? .done : .pending)
    try await expect(isRemoved(), detour == nil)
    try expect([app.chats.value.count, app.pending.value.count], [0, 0])
    try expect([hasCanary("\(name).db"), exists("\(name).db.files")], [false, false])
    try await expectError(.closed) { try await handler(name).reply("late", in: "g:a") }
    let next = name == "restart" ? try await start(name) : nil
    if next == nil { try await expect(ParleyClient.finishLogout(SQLiteStorage(file("\(name).db"))), .done) }
    try await until(isRemoved)
    await next?.close()
  }

  /// A storage of release 1.1.0 has no secret, so its logout needs a session.
  private func forgetSecret(_ name: String) async throws {
    let storage = SQLiteStorage(file("\(name).db"))
    _ = try await storage.load()
    try await storage.write(["push": nil])
    await storage.close()
  }

  private func checkStuckLogout() async throws {
    let storage = MemoryStorage()
    let app = try await start("stuck", at: down, storage: storage)
    try FileManager.default.removeItem(atPath: "stuck")
    try Data().write(to: file("stuck"))
    try await expectError(.storage) { try await app.logout() }
    try await expect(Array(storage.load().keys), ["logout/\(app.device)"])
  }

  private func checkInvalidLogout() async throws {
    let storage = MemoryStorage()
    var sockets = 0
    let app = try await start("invalid", token: "invalid", storage: storage) {
      sockets += 1
      return sockets == 1 ? World() : ParleyOptions().transport($0, $1)
    }
    try await until { sockets > 0 }
    try await expect(app.logout(), .deletePushToken)
    try await expect(storage.load(), [:])
  }
}
