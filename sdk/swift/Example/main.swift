// A terminal chat with one other user. Each line of input is sent as a message; Ctrl-D quits.
import Foundation
import Parley

func show(_ line: String, on output: FileHandle = .standardError) {
  let scalars = line.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : String($0) }  // no escapes
  output.write(Data("\(scalars.joined())\n".utf8))
}

/// Prints each message when it arrives, and again when its text changes.
@MainActor
func showMessages(_ client: ParleyClient, peer: String) async {
  var printed: [Int: String] = [:]
  for await state in client.openDirect(peer) {
    for message in state.messages where message.kind == .text && message.stream != .open {
      let text = message.deleted ? "(deleted)" : message.encrypted ? "(encrypted)" : message.body
      if printed[message.seq] != text { show("\(message.seq) \(message.sender): \(text)", on: .standardOutput) }
      printed[message.seq] = text
    }
    if let chat = state.chat, chat.unread > 0 { Task { try await client.markRead(chat.id) } }
  }
}

@MainActor
func chat(url: String, user: String, token: String, peer: String) async throws {
  let name = user.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? user
  let storage = SQLiteStorage(URL(fileURLWithPath: "\(name).db"))
  let options = ParleyOptions { event, detail in show("* \(event): \(detail)") }
  let client = try await ParleyClient.start(url: url, user: user, storage: storage, options: options) { token }
  Task { await showMessages(client, peer: peer) }

  let (lines, input) = AsyncStream.makeStream(of: String.self)
  Thread.detachNewThread {
    while let line = readLine() { input.yield(line) }
    input.finish()
  }
  var last: Task<Sent, any Error>?
  for await line in lines where !line.isEmpty {
    last = Task { try await client.send(line, to: .user(peer)) }
  }
  Task { [last] in
    try await Task.sleep(nanoseconds: 5_000_000_000)
    show("* the next start sends the rest")
    last?.cancel()
  }
  _ = await last?.result
  await client.close()
}

let arguments = CommandLine.arguments
guard arguments.count == 5 else {
  show("usage: swift run parley-chat URL USER TOKEN PEER")
  exit(2)
}
do {
  try await chat(url: arguments[1], user: arguments[2], token: arguments[3], peer: arguments[4])
} catch {
  show("\(error)")
  exit(1)
}
