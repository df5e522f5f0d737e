// What neither the conformance suite nor the shared live tests reach, with the real library and server.
import Foundation
import Parley

@MainActor
func runEncryptionChecks(url: String, tokens: [String: String], library: String) async {
  @MainActor func start(_ user: String, library: String = library, key: Data? = storeKey) async throws -> ParleyClient {
    var options = ParleyOptions()
    options.encryption = EncryptionOptions(NativeCrypto(path: library)) {
      guard let key else { throw POSIXError(.EACCES) }
      return key
    }
    let storage = SQLiteStorage(file("secret/\(user).db"))
    return try await .start(url: url, user: user, storage: storage, options: options) { tokens[user] ?? "" }
  }
  @MainActor func withChat(_ work: @MainActor (ParleyClient, ParleyClient, String) async throws -> Void) async throws {
    let (ann, bob) = (try await start("ann"), try await start("bob"))
    for client in [ann, bob] { try await client.encryption.loaded() }
    try await work(ann, bob, ann.enqueue(ChatCreateRequest(name: "Secret", members: ["bob"], encrypted: true)).chat)
    for client in [ann, bob] { await client.close() }
  }

  await check("without the native library, the status names the problem, and plain chats and a logout work") {
    let ann = try await start("ann", library: "./missing.so")
    try await expectError(.unsupported) { try await ann.encryption.loaded() }
    try expect(ann.encryption.status.value.error?.kind, .unsupported)
    try await ann.send("plain", to: .user("bob"))
    try Data().write(to: file("secret/ann.db.keys"))
    try await expect(ann.logout(), .done)
    try expect(exists("secret/ann.db.keys"), false)
  }
  await check("a direct upload for an encrypted chat is encrypted, unless it is the picture") {
    try await withChat { ann, bob, chat in
      let bytes = Data("directions".utf8)
      let secret = try await ann.upload(OutgoingFile(.data(bytes), name: "a.txt"), to: .chat(chat))
      let picture = try await ann.upload(OutgoingFile(.data(bytes)), to: .chat(chat), encrypt: false)
      try expect([secret.key.isEmpty, picture.key.isEmpty], [false, true])
      try await expectError(.invalid) { try await ann.send("", to: .user("bob"), attachments: [secret]) }
      let seq = try await ann.send("", to: .chat(chat), attachments: [secret]).seq
      try await until { bob.chat(chat)?.last?.attachments.first?.name == "a.txt" }
      try await expect(bob.download(secret.ref, of: seq, in: chat), bytes)
      let stored = try FileManager.default.contentsOfDirectory(atPath: "secret/bob.db.cache")
      try expect(stored.map { try Data(contentsOf: file("secret/bob.db.cache/\($0)")) == bytes }, [false])
    }
  }
  await check("a direct upload keeps its copies where the next start deletes them, and none as plaintext") {
    try await withChat { ann, _, chat in
      let bytes = Data("directions".utf8)
      let (copies, report) = AsyncStream<[Data]>.makeStream()
      _ = try await ann.upload(OutgoingFile(.data(bytes)), to: .chat(chat)) { _ in
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "secret/ann.db.files")) ?? []
        report.yield(names.compactMap { FileManager.default.contents(atPath: "secret/ann.db.files/\($0)") })
      }
      report.finish()
      let first = await copies.first { @Sendable _ in true }
      try expect(first?.map { $0 == bytes }, [false])
    }
  }
  await check("a sender's deeply nested metadata does not block the recipient") {
    try await withChat { ann, bob, chat in
      let deep = (0..<90).reduce(JSONObject()) { inner, _ in ["a": .object(inner)] }
      try await ann.send("deep", to: .chat(chat), metadata: deep)
      try await until { bob.chat(chat)?.last?.metadata == deep }
    }
  }
  await check("the local search matches word prefixes, phrases, and scripts without spaces") {
    try await withChat { ann, _, chat in
      let seq = try await ann.send("Größe of New-York: 東京タワー🙂", to: .chat(chat)).seq
      try await until { ann.chat(chat)?.last?.seq == seq }
      let queries = ["GRÖ york", "\"new york\"", "京タ", "🙂", "ork", "\"new yor\"", "york paris", "?"]
      try expect(queries.map { ann.searchLocal($0, in: chat).count }, [1, 1, 1, 1, 0, 0, 0, 0])
    }
  }
  await check("a key file is discarded for a wrong store key, but not while the Keychain is locked") {
    let locked = try await start("bob", key: nil)
    try await expect(expectError(.unknown) { try await locked.encryption.discardKeyFile() }.name, "locked")
    await locked.close()
    let restored = try await start("bob", key: EncryptionOptions.newStoreKey())
    try await expect(expectError(.unknown) { try await restored.encryption.loaded() }.name, "wrong_store_key")
    try await restored.encryption.discardKeyFile()
    try await expect(restored.encryption.loaded(), .locked)
    await restored.close()
  }
}
