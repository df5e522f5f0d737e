private let heldMax = 2000
private let ordered: Set = ["state", "live", "resync"]
private let membership: Set<EntryKind> = [.added, .removed, .left]

/// Stands between the socket and the session. It holds frames until their entries are decrypted, so that the cache and
/// the acks deal only with readable messages and placeholders.
final class Decryption {
  /// `chat` is the one that the frame's request has named.
  private typealias Held = (frame: JSONObject, chat: String?)

  private let session: Session
  private let cache: Cache
  private let cipher: Cipher
  private var held: [Held] = []
  private var isDecrypting = false

  init(_ session: Session, _ cache: Cache, _ cipher: Cipher) {
    self.session = session
    self.cache = cache
    self.cipher = cipher
  }

  var isIdle: Bool { held.isEmpty }

  /// `call` is the request that the frame responds to.
  func add(_ frame: JSONObject, for call: Call?) {
    if isOrphan(frame) { return }
    notice(frame, call)
    var (hasEntries, hasSecrets) = (false, false)
    _ = frame.mappingEntries(in: call?.frame.chat) { entry, chat in
      (hasEntries, hasSecrets) = (true, hasSecrets || isSecret(entry, in: chat))
      return entry
    }
    guard hasSecrets || (!isIdle && (hasEntries || ordered.contains(frame.type))) else { return session.handle(frame) }
    held.count < heldMax ? held.append((frame, call?.frame.chat)) : session.reconnect()
  }

  /// The next session starts from the cursor, and repeats the requests.
  func clear() { (held, isDecrypting) = ([], false) }

  func step() {
    guard !isDecrypting, !isIdle else { return }
    let (batch, socket) = (held, session.socket)
    var (secrets, flags) = ([Message](), [Bool]())
    for (frame, requested) in batch {
      _ = frame.mappingEntries(in: requested) { entry, chat in
        flags.append(isSecret(entry, in: chat))
        if flags.last == true { secrets.append(entry.patched(["chat": chat])) }
        return entry
      }
    }
    if secrets.isEmpty { return release(batch, flags, results: []) }
    isDecrypting = true
    cipher.notify("decrypt", JSONObject(fields: ["entries": secrets])) { [unowned self] in
      guard session.socket == socket else { return }
      let results: [Message]? = try? $0.get().get("entries")
      release(batch, flags, results: results ?? secrets.map { $0.withoutCiphertext(isChatEncrypted: true) })
    }
  }

  /// `flags` says which of the batch's entries the `results` replace.
  private func release(_ batch: [Held], _ flags: [Bool], results: [Message]) {
    var (flags, results) = (flags[...], results[...])
    let socket = session.socket
    held.removeFirst(batch.count)
    isDecrypting = false
    for (frame, requested) in batch where session.socket == socket {
      let readable = frame.mappingEntries(in: requested) { entry, chat in
        guard flags.popFirst() == true, let result = results.popFirst() else { return entry }
        if result.endToEnd, !result.encrypted { cache.markEncrypted(chat) }
        if result.endToEnd { cache.encrypted.addFileKeys(of: result, in: chat) }
        return result.endToEnd ? result.patched(["stream": nil]) : result  // the server could append text to a stream
      }
      if !isOrphan(frame) { session.handle(readable) }
    }
  }

  /// A page without its request could be taken for that of another chat.
  private func isOrphan(_ frame: JSONObject) -> Bool {
    frame["id"] != nil && frame["messages"] != nil && session.requests.call(for: frame) == nil
  }

  /// A notice has no seq, and no content.
  private func isSecret(_ entry: Message, in chat: String) -> Bool {
    entry.seq > 0 && (entry.encrypted || cache.isEncrypted(chat))
  }

  /// Acts on a frame when it arrives, because it may have to wait behind a missing key.
  private func notice(_ frame: JSONObject, _ call: Call?) {
    let (type, entry) = (frame.type, Message(json: frame))
    if entry.chatEncrypted { cache.markEncrypted(entry.chat) }
    let isEntry = type == "message" && cache.isEncrypted(entry.chat)
    if isEntry, !entry.chatEncrypted, entry.kind == .created || entry.kind == .added { convertAgain(entry.chat) }
    let summaries = type == "chat" ? [ChatSummary(json: frame)] : type == "state" ? [] : ChatList(json: frame).chats
    for summary in summaries {
      if summary.encrypted {
        cache.markEncrypted(summary.chat, peer: summary.peer)
      } else if cache.isEncrypted(summary.chat), !summary.unavailable, summary.role != .none {
        convertAgain(summary.chat)
      }
    }
    if type == "resync" || (type == "state" && frame["keys"] == true) || (isEntry && membership.contains(entry.kind)) {
      let fields: Fields = ["type": type, "chat": frame["chat"], "kind": frame["kind"], "keys": frame["keys"]]
      cipher.notify("received", JSONObject(fields: fields))
    }
    // A forward is also rejected if only its source is encrypted.
    guard frame["name"] == "encryption_required", let request = call?.frame, request["forward"] == nil else { return }
    if request.type == "send" || request.type == "message.edit" {
      cache.markEncrypted(request.chat ?? "", peer: request.get("to", or: ""))
    }
  }

  /// A restore has undone the chat's conversion, so a new device would send plaintext.
  private func convertAgain(_ chat: String) { cipher.notify("convert_again", ["chat": .string(chat)]) }
}

extension JSONObject {
  /// The copies of messages in a list of reports are never decrypted.
  func withoutForgedReports() -> JSONObject {
    mapping("reports") { report in
      let message: Message? = report.get("message")
      return report.patched(["message": message?.withoutForgedFields()]).mapping("reporters") { reporter in
        reporter.mapping("versions") { Message(json: $0).withoutForgedFields().json }
      }
    }
  }

  private func mapping(_ key: String, _ change: (JSONObject) -> JSONObject) -> JSONObject {
    guard let list: [JSONObject] = self.get(key), !list.isEmpty else { return self }
    return patched([key: list.map(change)])
  }

  /// Replaces each entry of a frame. `change` also receives the chat in which the entry will be shown.
  func mappingEntries(in requested: String?, _ change: (Message, _ chat: String) -> Message) -> JSONObject {
    func withLast(_ summary: JSONObject) -> JSONObject {
      guard let last: Message = summary.get("last") else { return summary }
      return summary.patched(["last": change(last, summary.chat ?? "")])
    }
    if type == "message" { return change(Message(json: self), chat ?? "").json }
    var frame = withLast(self)
    if let entries: [Message] = self.get("messages"), !entries.isEmpty {
      frame.set("messages", entries.map { change($0, requested ?? chat ?? $0.chat) })
    }
    return frame.mapping("chats", withLast)
  }
}
