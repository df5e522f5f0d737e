// The client between a lying server and a substitute for the encryption library.
import Foundation
import Parley

private let ciphertext: Fields = ["content_type": "application/vnd.parley.encrypted"]

@MainActor
func checkForgeries() async {
  await check("an encrypted edit does not leave a stream open for the server's text") {
    let (world, client) = try await startEncrypted()
    let conversation = client.open("a")
    await world.deliver(inboxEntry(1, "a", 1).patched(["stream": "open"]))
    await world.deliver(edit(by: "bob"))
    await world.deliver(["type": "stream.piece", "chat": "a", "seq": 1, "index": 1, "text": " forged"])
    try expect(conversation.value.messages.map { $0.body }, ["edited"])
  }
  await check("an encrypted edit by another user does not change a message") {
    let (world, client) = try await startEncrypted()
    await world.deliver(inboxEntry(1, "a", 1).patched(ciphertext).patched(["body": "original"]))
    await world.deliver(edit(by: "eve"))
    try expect(client.chat("a")?.last?.body, "original")
  }
  await check("a repeated response cannot show decrypted messages in another chat") {
    let (world, client) = try await startEncrypted()
    let conversation = client.open("b")
    Task { try await client.history("a", before: 9) }
    await world.run()
    let id = world.sent.last { $0.type == "history" && $0.chat == "a" }?["id"]
    let page = JSONObject(fields: ["id": id, "chat": "b", "messages": [inboxEntry(1, "a", 1).patched(ciphertext)]])
    await world.receive(page.patched(["type": "messages"]), page.patched(["type": "posts"]))
    await world.playLibrary()
    try expect(conversation.value.messages, [])
  }
  await check("the key file is not opened while it is being discarded") {
    let (world, client) = try await startEncrypted(openingError: "wrong_store_key")
    let discarding = Task { try await client.encryption.discardKeyFile() }
    await world.playLibrary(openingError: "wrong_store_key", until: "erase")
    client.foreground()
    await world.run()
    try expect(world.steps.map { $0.input["call"] }, ["erase"])
    await world.playLibrary()
    try await discarding.value
  }
}

private func edit(by user: String) -> JSONObject {
  inboxEntry(2, "a", 2).patched(ciphertext).patched(["kind": "edited", "ref_seq": 1, "sender": user, "body": "edited"])
}

@MainActor
private func startEncrypted(openingError: String? = nil) async throws -> (World, ParleyClient) {
  let world = World()
  let client = try await world.start { $0.encryption = world.crypto.options(keyFile: file("keys")) }
  await world.greet()
  let chats = [ChatSummary(chat: "a", role: .member, encrypted: true), ChatSummary(chat: "b", role: .member)]
  await world.receive(["type": "resync", "era": "1", "chats": chats.jsonValue], ["type": "live"])
  await world.playLibrary(openingError: openingError)
  return (world, client)
}

extension World {
  /// The unfinished steps of the library.
  fileprivate var steps: [(instance: Int, input: JSONObject)] {
    effects.filter { $0["is"] == "crypto" }.map { ($0.get("instance", or: 0), $0.get("input", or: JSONObject())) }
  }

  fileprivate func deliver(_ frame: JSONObject) async {
    await receive(frame)
    await playLibrary()
  }

  /// Completes all calls before the call `last`. A message's ciphertext is its text.
  fileprivate func playLibrary(openingError: String? = nil, until last: JSON? = nil) async {
    await run()
    while let step = steps.first, step.input["call"] != last {
      effects.removeAll { $0["is"] == "crypto" && $0["instance"] == .int(step.instance) }
      let entries = step.input.get("args", or: JSONObject()).get("entries", or: [JSONObject]()).map {
        Message(json: $0).encrypted ? $0.patched(["content_type": nil, "end_to_end": true]) : $0
      }
      let error = step.input["call"] == "open" ? openingError.map { JSONObject(fields: ["name": $0]) } : nil
      let result = JSONObject(fields: ["entries": entries])
      let item = JSONObject(fields: ["id": step.input["id"], "result": result, "error": error])
      crypto.finishStep(of: step.instance, with: step.input["id"] == nil ? [] : [.object(item)])
      await run()
    }
  }
}
