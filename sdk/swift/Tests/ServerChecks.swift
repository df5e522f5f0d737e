import Foundation
import FoundationNetworking
import Parley

/// What the conformance suite does not reach, against a real server.
@MainActor
struct ServerChecks {
  private let ann: ParleyClient
  private let bob: ParleyClient
  private let annToken: String

  init(url: String, annToken: String, bobToken: String) async throws {
    ann = try await .start(url: url, user: "ann", storage: SQLiteStorage(file("ann.db"))) { annToken }
    bob = try await .start(url: url, user: "bob", storage: MemoryStorage()) { bobToken }
    self.annToken = annToken
  }

  func run() async throws {
    await checkURLSession()  // while the chat list is short
    try await checkRequests(newChat())
    try await checkTransfers(newChat())
    try await checkStreams(newChat())
    await checkChannels()
    for seed in 1...4 {
      await check("after random changes, a screen agrees with the server (seed \(seed))") { try await agree(seed) }
    }
    await ann.close()
    await bob.close()
  }

  private func newChat(channel: Bool = false) async throws -> String {
    try await ann.enqueue(ChatCreateRequest(name: "Team", members: ["bob"], channel: channel)).chat
  }

  /// Linux's URLSession omits a header, and splits messages at 4,096 bytes.
  private func checkURLSession() async {
    await check("Apple's transport exchanges short messages, and accepts the server's maximum size") {
      var limit = 0
      var options = ParleyOptions()
      options.transport = { url, listener in
        let configuration = URLSessionConfiguration.ephemeral
        configuration.httpAdditionalHeaders = ["Connection": "Upgrade"]
        let socket = URLSessionSocket(url, listener, configuration: configuration)
        limit = socket.task.maximumMessageSize
        return socket
      }
      let client = try await ParleyClient.start(
        url: "\(ann.url)", user: "ann", storage: MemoryStorage(), options: options
      ) { annToken }
      var messages = client.messages.makeAsyncIterator()
      try await client.send("hello", to: .user("bob"))
      try await expect(messages.next()?.body, "hello")
      try expect(limit >= 5 << 20, true)
      await client.close()
    }
    await check("Apple's transport for the HTTP API returns responses and errors") {
      let headers = ["Authorization": "Bearer \(annToken)", "Content-Type": "application/json"]
      let url = ann.url.appendingPathComponent("v1/history")
      let chat = try await newChat()
      for (text, type, isSuccess) in [(#"{"chat":"\#(chat)"}"#, "page", true), ("{}", "error", false)] {
        let (status, body) = try await urlSessionPost(text, to: url, headers: headers, timeout: 60)
        try expect(JSONObject(parsing: String(decoding: body, as: UTF8.self))?.type, type)
        try expect(status == 200, isSuccess)
      }
    }
  }

  private func checkRequests(_ chat: String) async {
    await check("requests have typed responses and errors") {
      try await expect(ann.request(MembersRequest(chat: chat)).members.map(\.role), [.owner, .member])
      try await expectError(.denied) { try await bob.request(ChatDeleteRequest(chat: chat)) }
      try await expectError(.invalid) { try await bob.history(chat, limit: 0) }
    }
    await check("input that the server cannot parse does not block the outbox") {
      try await expectError(.malformed) { try await ann.send("hi", to: .chat(chat), replyTo: -1) }
      for depth in [40, 200] {
        let deep = (0..<depth).reduce(JSONObject()) { inner, _ in ["a": .object(inner)] }
        try await expectError(.malformed) { try await ann.send("hi", to: .chat(chat), metadata: deep) }
      }
      let sent = try await ann.send("\0 \\u0000 🙂", to: .chat(chat))
      try await expect(bob.history(chat, around: sent.seq, limit: 1).messages.map(\.body), ["\u{fffd} \\u0000 🙂"])
    }
    await check("the Unicode forms of a metadata key stay separate") {
      let screen = bob.open(chat)
      let sent = try await ann.send("forms", to: .chat(chat), metadata: ["\u{e9}": 1, "e\u{301}": 2])
      let message = try await screen.shows { $0.seq == sent.seq }
      try expect([message.metadata["\u{e9}"], message.metadata["e\u{301}"]], [1, 2])
    }
    await check("settings and custom events reach their readers") {
      try await bob.enqueue(SettingsRequest(hideRead: true))
      try await expect(bob.settings.first { @Sendable in $0.hideRead } != nil, true)
      let screen = bob.open(chat)
      var name: String?
      Task { for await event in bob.chatEvents { name = event.name } }
      try await until {
        try await ann.request(ChatEventRequest(chat: screen.chat, name: "wave"))
        return name == "wave"
      }
    }
  }

  private func checkTransfers(_ chat: String) async {
    await check("files are uploaded, directly and through the outbox, and downloaded") {
      let bytes = Data((0..<300_000).map { UInt8($0 % 251) })
      try bytes.write(to: file("my photo.bin"))
      let progress = Locked(0)
      let first = try await ann.upload(OutgoingFile(.data(bytes)), to: .chat(chat)) { n in progress.withLock { $0 = n }
      }
      try expect(progress.withLock { $0 }, bytes.count)
      let sent = try await ann.send(
        "", to: .chat(chat), attachments: [first], files: [OutgoingFile(.file(file("my photo.bin")))])
      let message = try await bob.open(chat).shows { $0.seq == sent.seq }
      try expect(message.attachments.map(\.name), ["", "my photo.bin"])
      for one in message.attachments { try await expect(bob.download(one.ref, of: sent.seq, in: chat), bytes) }
      try await until { try FileManager.default.contentsOfDirectory(atPath: "ann.db.files").isEmpty }
      try await expectError(.storage) {
        try await ann.send("", to: .chat(chat), files: [OutgoingFile(.file(file("none")))])
      }
      try await expectError(.invalid) { try await bob.send("", to: .chat(chat), files: [OutgoingFile(.data(bytes))]) }
    }
    await check("a file of several requests arrives, and a direct upload loses its metadata too") {
      let large = Data(repeating: 7, count: 16 << 20) + Data("end".utf8)
      let (start, comment, end) = (
        [0xff, 0xd8] as [UInt8], [0xff, 0xfe, 0, 3, 1] as [UInt8], [0xff, 0xd9] as [UInt8]
      )
      let photo = OutgoingFile(.data(Data(start + comment + end)), stripMetadata: true)
      let first = try await ann.upload(photo, to: .chat(chat))
      let sent = try await ann.send("", to: .chat(chat), attachments: [first], files: [OutgoingFile(.data(large))])
      let refs = try await bob.open(chat).shows { $0.seq == sent.seq }.attachments.map(\.ref)
      try await expect(bob.download(refs[0], of: sent.seq, in: chat), Data(start + end))
      try await expect(bob.download(refs[1], of: sent.seq, in: chat) == large, true)
    }
    await check("a message of over 1 MiB arrives, with and without compression") {
      let body = String(repeating: "\u{1}", count: 86_000)  // JSON needs 6 bytes for each
      let chat = try await ann.enqueue(ChatCreateRequest(name: "Large")).chat
      for _ in 1...3 { try await ann.send(body, to: .chat(chat)) }
      try await ann.send("short", to: .chat(chat))
      let largest = Locked(0)
      var options = ParleyOptions()
      options.prefetchChats = 0
      options.transport = { url, listener in
        TextSocket(
          base: ParleyOptions().transport(url) { event in
            if case .text(let text) = event { largest.withLock { $0 = max($0, text.utf8.count) } }
            listener(event)
          })
      }
      let plain = try await ParleyClient.start(
        url: "\(ann.url)", user: "ann", storage: MemoryStorage(), options: options
      ) { annToken }
      for client in [ann, plain] {
        try await expect(client.request(HistoryRequest(chat: chat)).messages.filter { $0.body == body }.count, 3)
      }
      try expect(largest.withLock { $0 } > 1 << 20, true)
    }
  }

  private func checkStreams(_ chat: String) async {
    let screen = bob.open(chat)
    await check("streamed text grows on the screen, in pieces that fit into a hint") {
      let long = "a" + String(repeating: "🙂", count: 5000)
      let (text, source) = AsyncStream<String>.makeStream()
      async let result = ann.sendStream(text, to: .chat(chat))
      source.yield(long)
      try await screen.shows { $0.body == long && $0.pieces >= 3 && $0.stream == .open }
      source.finish()
      try await expect(result.state, .finished)
      try await screen.shows { $0.body == long && $0.stream == .finished }
    }
    for cause in ["a reader stops it", "its source fails", "its task is cancelled"] {
      await check("a stream ends when \(cause)") {
        let (text, source) = AsyncThrowingStream<String, any Error>.makeStream()
        let writer = Task { try await ann.sendStream(text, to: .chat(chat)) }
        source.yield(cause)
        let seq = try await screen.shows { $0.body == cause }.seq
        let isStopped = cause == "a reader stops it"
        if isStopped { try await bob.request(StreamStopRequest(chat: chat, seq: seq)) }
        if cause == "its source fails" { source.finish(throwing: POSIXError(.EIO)) }
        if cause == "its task is cancelled" { writer.cancel() }
        try await until { if case .terminated = source.yield(".") { true } else { false } }
        try expect(try? await writer.value.state, isStopped ? .stopped : nil)
        try await screen.shows { $0.seq == seq && $0.stream == (isStopped ? .stopped : .interrupted) }
      }
    }
  }

  private func checkChannels() async {
    await check("a user views, joins, reads and leaves a channel") {
      let chat = try await ann.enqueue(ChatCreateRequest(name: "News", channel: true)).chat
      let post = try await ann.send("first", to: .chat(chat)).seq
      let screen = bob.open(chat)
      try await until { screen.value.error != nil }
      try await ann.enqueue(ChatRulesRequest(chat: chat, read: .anyone))
      try await until { screen.value.viewerCount == 1 && screen.value.chat?.title == "News" }
      try await bob.enqueue(ChatJoinRequest(invite: ann.request(ChatInviteRequest(chat: chat)).invite))
      try await bob.react("👍", to: post, in: chat)
      try await screen.shows { $0.reactions.contains { $0.mine } }
      try await ann.send("reply", to: .chat(chat), replyTo: post)
      try await until { screen.value.thread(post).count == 2 && screen.value.chat?.unread == 1 }
      try await ann.enqueue(ChatRulesRequest(chat: chat, read: .members))
      try await bob.enqueue(ChatLeaveRequest(chat: chat))
      try await until { screen.value.messages.isEmpty && screen.value.error != nil }
    }
    await check("a mute shows until it is lifted") {
      let chat = try await newChat()
      for off in [false, true] {
        try await ann.enqueue(ChatBanRequest(chat: chat, user: "bob", mute: true, off: off))
        try await until { bob.chat(chat)?.restriction?.kind == (off ? nil : .muted) }
      }
    }
  }

  /// Odd seeds use a group, and even ones a channel.
  private func agree(_ seed: Int) async throws {
    srand48(seed)
    let chat = try await newChat(channel: seed.isMultiple(of: 2))
    var seqs = [try await ann.send("first", to: .chat(chat)).seq]
    var screen = bob.open(chat)
    for i in 0..<40 {
      let (seq, coin) = (seqs[lrand48() % seqs.count], drand48() < 0.5)
      switch lrand48() % 14 {
      case 0: _ = try? await ann.edit(seq, in: chat, body: "edit \(i)")
      case 1: _ = try? await ann.delete(seq, in: chat)
      case 2, 3: _ = try? await ann.react("👍", to: seq, in: chat, off: i.isMultiple(of: 3))
      case 4: _ = try? await ann.pin(seq, in: chat)
      case 5: _ = try? await ann.enqueue(ChatRoleRequest(chat: chat, user: "bob", role: coin ? .admin : .member))
      case 6:
        try await ann.enqueue(ChatRemoveRequest(chat: chat, members: ["bob"]))
        try await ann.enqueue(ChatAddRequest(chat: chat, members: ["bob"]))
      case 7: coin ? bob.disconnect() : bob.connect()
      case 8: Task { try await bob.markRead(chat, upTo: seq) }
      case 9: screen = bob.open(chat)
      default: try? await seqs.append(ann.send("\(i)", to: .chat(chat), replyTo: coin ? seq : nil).seq)
      }
    }
    bob.connect()
    try? await until { (try? await compare(screen)) != nil }
    try await compare(screen)
  }

  private func compare(_ screen: Conversation) async throws {
    func texts(_ all: [Message]) -> [String] {
      all.filter { $0.kind == .text }.map {
        "\(($0.seq, $0.body, $0.replies, $0.quote?.body, $0.reactions.first?.count))"
      }
    }
    let page = try await bob.request(HistoryRequest(chat: screen.chat, limit: 200))
    let listed = try await bob.request(ChatsRequest()).chats.first { $0.chat == screen.chat }
    let shown = screen.value.chat
    try expect(texts(screen.value.messages), texts(page.messages))
    try expect([shown?.unread, shown?.last?.seq], [listed?.unread, listed?.last?.seq])
    try expect(shown?.role, listed?.role)
    try expect(shown?.pinnedMessages, listed?.pinned)
  }
}

private struct TextSocket: ParleySocket {
  let receivesBinary = false
  let base: any ParleySocket

  func send(_ text: String) { base.send(text) }
  func close() { base.close() }
}

extension Conversation {
  @discardableResult
  fileprivate func shows(_ test: (Message) -> Bool) async throws -> Message {
    for await state in self {
      if let message = state.messages.first(where: test) { return message }
    }
    throw CancellationError()
  }
}
