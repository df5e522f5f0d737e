private let fileKeysMax = 10_000

/// What a client with encryption never forgets, whatever the server says: its encrypted chats, and their drafts.
final class EncryptedChats {
  private(set) var chats: Set<String>

  /// The direct chats by user. An ID is empty until it is known.
  private(set) var peers: JSONObject
  private let context: Context
  private var drafts: JSONObject
  private var fileKeys: [String: String] = [:]  // by message and ref; not stored
  private var fileOrder: ArraySlice<String> = []  // oldest first

  init(_ context: Context, _ stored: Stored) {
    self.context = context
    let row: JSONObject = stored["encrypted"] ?? [:]
    chats = Set(row.get("chats", or: [String]()))
    peers = row.get("peers", or: [:])
    drafts = stored["drafts"] ?? [:]
  }

  /// Either argument may be empty.
  func add(_ chat: String, peer: String) {
    let isNewChat = !chat.isEmpty && chats.insert(chat).inserted
    let isNewPeer = !peer.isEmpty && peers.get(peer, or: "").isEmpty && peers[peer] != .string(chat)
    if isNewPeer { peers[peer] = .string(chat) }
    if isNewChat { context.changed(chat) }
    guard isNewChat || isNewPeer else { return }
    context.save("encrypted") { JSONObject(fields: ["chats": self.chats.sorted(), "peers": self.peers]) }
  }

  /// Remembers the keys of a decrypted message's files. If a download had to fetch the message again, the server could
  /// return a plaintext one with the same `ref`.
  func addFileKeys(of message: Message, in chat: String) {
    for file in message.attachments where !file.key.isEmpty {
      let id = "\(chat) \(message.seq) \(file.ref)"
      if fileKeys[id] == nil { fileOrder.append(id) }
      if fileKeys[id] == nil || !message.unverifiedSender { fileKeys[id] = file.key }
      if fileOrder.count > fileKeysMax { fileKeys[fileOrder.removeFirst()] = nil }
    }
  }

  func fileKey(_ ref: String, of place: MessageAt) -> String? { fileKeys["\(place.chat) \(place.seq) \(ref)"] }

  /// The fields of the chat's state.
  func draft(in chat: String) -> JSONObject? { drafts.get(chat) }

  func setDraft(_ fields: JSONObject?, in chat: String) {
    guard fields != draft(in: chat) else { return }
    drafts.set(chat, fields)
    context.save("drafts", drafts)
    context.changed(chat, row: true)
  }
}

extension Cache {
  func isEncrypted(_ chat: String?) -> Bool {
    self[chat]?.summary.encrypted == true || encrypted.chats.contains(chat ?? "")
  }

  /// Whether a request addresses an encrypted chat, with `chat` or `to`.
  func isEncrypted(target frame: JSONObject) -> Bool {
    target(frame)?.summary.encrypted == true || isEncrypted(frame.chat)
      || encrypted.peers[frame.get("to", or: "")] != nil
  }

  /// Whether `chat` is a direct chat whose other user is unknown.
  func lacksPeer(_ chat: String?) -> Bool { chat?.hasPrefix("d:") == true && self[chat]?.summary.peer.isEmpty != false }

  /// The ID of that chat, if it is known.
  func encryptedChat(for frame: JSONObject) -> String? {
    [encrypted.peers.get(frame.get("to", or: "")), target(frame)?.id, frame.chat].first(where: isEncrypted) ?? nil
  }

  /// The encrypted chats that a user may be in.
  func encryptedChats(with user: String) -> [String] {
    let groups = encrypted.chats.filter { self[$0]?.summary.kind == .group }.sorted()
    return [encryptedChat(for: ["to": .string(user)])].compactMap { $0 } + groups
  }

  /// Either argument may be empty.
  func markEncrypted(_ chat: String, peer: String = "") {
    let id = chat.isEmpty ? directChat(with: peer)?.id ?? "" : chat
    encrypted.add(id, peer: peer)
    if let record = self[id], !record.summary.encrypted { record.patch(["encrypted": true]) }
  }

  /// Adds what these chats' summaries have learned to ``encrypted``.
  func rememberEncrypted(among chats: some Sequence<String>) {
    for id in chats {
      guard let summary = self[id]?.summary else { continue }
      if summary.encrypted || encrypted.peers[summary.peer] != nil { markEncrypted(id, peer: summary.peer) }
    }
  }
}
