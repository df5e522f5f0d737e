// Measures the cost of an event by the number of chats, and of a start by the number of cached messages.
import Foundation
import Parley

private let rounds = 41
private let events = 200

/// Exits with 1 if an event costs more than twice as much with 2,000 chats as with 20.
@MainActor
func runBenchmark() async throws {
  let folder = FileManager.default.temporaryDirectory.appendingPathComponent("parley-\(UUID())")
  for messages in [0, 500] {
    try await measureStart(SQLiteStorage(folder.appendingPathComponent("\(messages).db")), messages)
  }
  try FileManager.default.removeItem(at: folder)

  Scheduler.install()
  alarm(600)  // an event that reaches no observer would be awaited forever
  let accounts = try await [Account(chats: 20), Account(chats: 2000)]
  var hasFailed = false
  for kind in ["piece", "typing", "receipt", "message"] {
    var times: [[Double]] = [[], []]
    for round in 0..<2 * rounds { await times[round % 2].append(accounts[round % 2].measure(kind)) }
    let medians = times.map { $0.sorted()[rounds / 2] }
    print(String(format: "\(kind): %.1f µs with 20 chats, %.1f µs with 2,000", medians[0], medians[1]))
    if medians[1] > 2 * medians[0] { hasFailed = true }
  }
  exit(hasFailed ? 1 : 0)
}

/// CPU time in microseconds, which depends less on other processes than the elapsed time does.
private var cpuTime: Int { clock() }

@MainActor
private func measureStart(_ storage: SQLiteStorage, _ messages: Int) async throws {
  _ = try await storage.load()
  try await storage.write(rows(chats: 2000, messages: messages))
  await storage.close()
  let before = cpuTime
  let client = try await World().start(storage: storage) { $0.cachedMessages = 500 }
  print("start with \(100 * messages) messages: \(client.chats.value.count) chats in \((cpuTime - before) / 1000) ms")
  await client.close()
}

private func message(_ chat: Int, _ seq: Int, ms: Int) -> JSONObject {
  let body = String(repeating: "word ", count: 20)
  return Message(
    chat: "g:\(chat)", seq: seq, messageId: "\(ms)", tsMs: ms, kind: .text, sender: "bob", body: body, count: seq
  ).json
}

/// The first 100 chats have cached messages.
private func rows(chats: Int, messages: Int) -> [String: String] {
  var rows = ["cursor": SyncCursor(era: "1").json]
  for i in 0..<chats {
    let (summary, last) = (ChatSummary(chat: "g:\(i)", role: .member), message(i, messages, ms: chats - i))
    rows["chat/g:\(i)"] = JSONObject(fields: ["listed": true, "summary": summary, "last": last])
    guard i < 100, messages > 0 else { continue }
    rows["range/g:\(i)"] = ["from": 1, "head": .int(messages), "deadline": .int(1 << 53)]
    for seq in 1...messages { rows["message/g:\(i)/\(seq)"] = message(i, seq, ms: seq) }
  }
  return rows.mapValues(\.description)
}

/// A client with observers of its chat list and of the open chat `g:0`.
@MainActor
private final class Account {
  private let world = World()
  private var seqs: [Int]
  private var counts: [String: Int] = [:]
  private var waiter: CheckedContinuation<Void, Never>?

  init(chats: Int) async throws {
    seqs = Array(repeating: 50, count: chats)
    let storage = MemoryStorage()
    await storage.write(rows(chats: chats, messages: 50))
    let client = try await world.start(storage: storage) { $0.prefetchChats = 20 }
    Task { for await _ in client.chats { updated() } }
    Task { for await _ in client.open("g:0") { updated() } }
    await world.greet()
    await world.receive(["type": "live"])
    await world.receive(frame("message", chat: 0).patched(["stream": "open"]))
  }

  /// Returns the microseconds per event, from its frame to the observers. Receipts and messages go to random chats.
  func measure(_ kind: String) async -> Double {
    let texts = (0..<events).map { _ in frame(kind, chat: 1 + lrand48() % (seqs.count - 1)).description }
    let before = cpuTime
    for text in texts {
      world.socket(.text(text))
      await withCheckedContinuation { waiter = $0 }
    }
    return Double(cpuTime - before) / Double(events)
  }

  private func updated() {
    waiter?.resume()
    waiter = nil
  }

  private func frame(_ kind: String, chat: Int) -> JSONObject {
    let number = counts[kind, default: 0] + 1
    counts[kind] = number
    switch kind {
    case "piece":
      return StreamPiece(chat: "g:0", seq: seqs[0], index: number, text: "a").json.patched(["type": "stream.piece"])
    case "typing":
      return TypingNow(chat: "g:0", users: ["u\(number)"]).json.patched(["type": "typing"])
    case "receipt":
      let state = ChatState(chat: "g:\(chat)", othersReadSeq: number)
      return StateChanges(era: "1", stateSeq: number, chats: [state]).json.patched(["type": "state"])
    default:
      seqs[chat] += 1
      return message(chat, seqs[chat], ms: 10_000 + number).patched([
        "type": "message", "era": "1", "inbox_seq": number,
      ])
    }
  }
}
