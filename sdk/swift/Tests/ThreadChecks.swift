// What the conformance suite does not reach of threads, with a real server.
import Parley

@MainActor
private struct Room {
  let ann: ParleyClient
  let bob: ParleyClient
  let chat: String
  let root: Int

  /// Returns the seqs of bob's messages, whose texts count from 1.
  @discardableResult
  func post(_ count: Int, threadOnly: Bool) async throws -> [Int] {
    let replyTo = threadOnly ? root : nil
    var seqs: [Int] = []
    for number in 1...count {
      seqs.append(try await bob.send("\(number)", to: .chat(chat), replyTo: replyTo, threadOnly: threadOnly).seq)
    }
    return seqs
  }
}

@MainActor
func runThreadChecks(url: String, tokens: [String: String]) async {
  @MainActor func start(_ user: String) async throws -> ParleyClient {
    var options = ParleyOptions()
    options.threads = true
    options.cachedMessages = 8
    options.prefetchChats = 0
    return try await .start(url: url, user: user, storage: MemoryStorage(), options: options) { tokens[user] ?? "" }
  }
  @MainActor func withRoom(_ work: @MainActor (Room) async throws -> Void) async throws {
    let (ann, bob) = (try await start("ann"), try await start("bob"))
    try await until { ann.connection.value.live }
    let chat = try await bob.enqueue(ChatCreateRequest(name: "Threads", members: ["ann"])).chat
    let root = try await bob.send("root", to: .chat(chat)).seq
    try await work(Room(ann: ann, bob: bob, chat: chat, root: root))
    for client in [ann, bob] { await client.close() }
  }

  await check("a busy thread does not displace the timeline, and a followed root stays in the cache") {
    try await withRoom { room in
      let (ann, chat) = (room.ann, room.chat)
      try await ann.followThread(room.root, in: chat)
      try await room.post(10, threadOnly: false)
      try await room.post(20, threadOnly: true)
      try await until { !ann.searchLocal("20", in: chat).isEmpty && ann.searchLocal("16", in: chat).isEmpty }
      ann.disconnect()
      let timeline = try await ann.history(chat)
      let thread = try await ann.history(chat, thread: room.root)
      try expect(timeline.messages.map { $0.body }, ["8", "9", "10"])
      try expect(thread.messages.map { $0.body }, ["root", "17", "18", "19", "20"])
      try expect(timeline.hasMore && thread.hasMore, true)
    }
  }
  await check("a thread opens around a reply, and pages in both directions") {
    try await withRoom { room in
      let replies = try await room.post(60, threadOnly: true)
      let ann = try await start("ann")
      let screen = ann.openThread(room.root, in: room.chat, around: replies[29])
      try await until { !screen.value.loading && screen.value.root != nil }
      try expect(screen.value.messages.count, 50)
      try expect(screen.value.hasMore && screen.value.hasNewer, true)
      try await screen.loadNewer()
      try await screen.send("61")
      try await until { screen.value.messages.last?.body == "61" && !screen.value.hasNewer }
      try await screen.loadOlder()
      try expect(screen.value.messages.map { $0.body }, (1...61).map { String($0) })
      try expect(screen.value.hasMore, false)
      await ann.close()
    }
  }
  await check("an unfollow does not overtake a reply that waits for slow mode") {
    try await withRoom { room in
      try await room.bob.enqueue(ChatRulesRequest(chat: room.chat, slowS: 1))
      let screen = room.ann.openThread(room.root, in: room.chat)
      try await screen.send("1")
      Task { try await screen.send("2") }
      try await until { room.ann.pending.value.contains { $0.request.body == "2" } || screen.value.messages.count == 2 }
      try await room.ann.followThread(room.root, in: room.chat, off: true)
      try expect(room.ann.pending.value.allSatisfy { $0.sent }, true)
    }
  }
  await check("a new member can answer in a thread that began before they joined") {
    let bob = try await start("bob")
    let chat = try await bob.enqueue(ChatCreateRequest(name: "Late", history: .fromJoin)).chat
    let root = try await bob.send("root", to: .chat(chat)).seq
    try await bob.enqueue(ChatAddRequest(chat: chat, members: ["ann"]))
    try await bob.send("1", to: .chat(chat), replyTo: root, threadOnly: true)
    let ann = try await start("ann")
    let screen = ann.openThread(root, in: chat)
    try await until { !screen.value.loading && !screen.value.messages.isEmpty }
    try await screen.send("2")
    try await until { screen.value.messages.count == 2 }
    try expect(screen.value.root == nil && screen.value.messages[1].threadOnly, true)
    for client in [ann, bob] { await client.close() }
  }
  await check("a streamed reply stays in its thread") {
    try await withRoom { room in
      let (pieces, input) = AsyncStream<String>.makeStream()
      input.yield("text")
      input.finish()
      try await room.bob.sendStream(pieces, to: .chat(room.chat), replyTo: room.root, threadOnly: true)
      let page = try await room.bob.request(HistoryRequest(chat: room.chat, thread: room.root))
      try expect(page.messages.filter { $0.threadOnly }.map { $0.body }, ["text"])
    }
  }
}
