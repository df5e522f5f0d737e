private let pauseMs = 1000  // doubles with each failure
private let pauseMaxMs = 60_000
private let reportMax = 4000  // code points
private let temporary: Set = [
  "offline", "busy", "unavailable", "rate_limited", "disk_full", "crashed", "closed", "stale_keys", "stale_device",
  "locked", "waiting", "no_keys", "identity_changed", "wrong_user",
]
private let notEncrypted = ParleyError(.encryptionRequired, "the chat is not encrypted; call encryptChat first")

/// One step on the way from an outbox item, which holds plaintext, to its request for an encrypted chat.
final class Sealing {
  enum Outcome {
    /// The item has changed, or its pause is over.
    case again
    /// The encrypted copy of this file must be uploaded.
    case upload(Int)
    case send(JSONObject)
    /// The item pauses, for the reason in its `delay`.
    case delayed
    case failed(ParleyError)
  }

  /// The parts of the engine that a sealing uses.
  typealias Parts = (context: Context, session: Session, cache: Cache, history: HistoryLoader, cipher: Cipher)

  private let parts: Parts
  private let item: OutboxItem
  private let confirmed: Overlay
  private var report: ((Outcome) -> Void)?  // nil once it is stopped
  private lazy var alarm: Alarm = Alarm(parts.context) { [unowned self] in report?(.again) }
  private var call: Call?

  /// `confirmed` has the edits that the server has accepted, whose entries have not arrived.
  init(_ parts: Parts, _ item: OutboxItem, confirmed: Overlay, report: @escaping (Outcome) -> Void) {
    self.parts = parts
    self.item = item
    self.confirmed = confirmed
    self.report = report
  }

  /// Without `isSecret`, the item is a forward out of encryption.
  func start(isSecret: Bool) {
    switch item.type {
    case "report": addText()
    case "chat.leave":
      let args = JSONObject(fields: ["chat": item.chat])
      parts.cipher.notify("flush", args) { [self] _ in report?(.send(item.frame)) }
    case "message.edit": withDestination(edit)
    default: isSecret ? withDestination(send) : copy(isEncrypted: false)
    }
  }

  /// Waits as after a temporary failure.
  func pause(for error: ParleyError) {
    alarm.set(after: max(error.frame?.afterMs ?? 0, min(pauseMaxMs, pauseMs << min(item.pauses, 6))))
    item.pauses += 1
    item.delay = error
    report?(.delayed)
  }

  func resume() { if alarm.isSet { report?(.again) } }

  func stop() {
    report = nil
    alarm.cancel()
    parts.session.requests.forget(call)
  }

  private func withDestination(_ next: @escaping (String) -> Void) {
    let (cache, user) = (parts.cache, item.to ?? "")
    let known = cache.encryptedChat(for: item.frame)
    // A deleted direct chat has no keys to query until it has started again.
    if let known, user.isEmpty || cache[known]?.last?.chatDeleted != true { return next(known) }
    if user.isEmpty { return fail(notEncrypted) }
    let request = ChatCreateRequest(
      clientMsgId: newMessageId(serverMs: parts.context.serverMs), kind: .direct, members: [user],
      encrypted: known == nil ? true : nil)
    call = parts.session.requests.ask(request) { [self] in
      let result = $0.mapError { $0.kind == .conflict ? notEncrypted : $0 }
      proceed(result) {
        cache.markEncrypted($0.chat, peer: user)
        next($0.chat)
      }
    }
  }

  private func send(to chat: String) {
    if item.frame["forward"] != nil { return copy(isEncrypted: true) }
    if let index = item.files.firstIndex(where: { $0.key == nil }) { return encryptFile(index) }
    if let index = item.nextFile { return report?(.upload(index)) ?? () }
    encrypt(item.frameWithFiles, for: chat, edited: nil)
  }

  private func edit(in chat: String) {
    withReadable(MessageAt(json: item.frame)) { [self] in
      let edited = confirmed.message($0)
      let mentions: Fields = ["mentions": edited.json["mentions"], "mention_all": edited.json["mention_all"]]
      encrypt(item.frame.patched(item.keepsMentions ? mentions : [:]), for: chat, edited: edited)
    }
  }

  /// The server cannot forward into or out of encryption. The copy is stored, because a retry must have the same files.
  private func copy(isEncrypted: Bool) {
    let request = SendRequest(json: item.frame)
    guard let place = request.forward, (request.body + request.contentType).isEmpty, request.attachments.isEmpty else {
      return fail(ParleyError(.invalid, "a forward cannot have a body, a content type or attachments"))
    }
    withReadable(place) { [self] source in
      if source.expiresMs > 0 { return fail(ParleyError(.denied, "a disappearing message cannot be forwarded")) }
      let external = source.attachments.filter { $0.isExternal }
      let origin = Forwarded(json: originFields.reduce(into: JSONObject()) { $0[$1] = source.json[$1] })
      let content: Fields = [
        "forward": nil, "body": source.json["body"], "content_type": source.json["content_type"],
        "metadata": item.frame["metadata"] ?? source.json["metadata"], "attachments": external.isEmpty ? nil : external,
        "forwarded": isEncrypted ? source.forwarded ?? origin : nil,
      ]
      let uploaded = source.attachments.filter { !$0.isExternal }
      let action = CryptoAction.copyFiles(uploaded, of: MessageAt(chat: place.chat, seq: place.seq)) { [self] in
        proceed($0, ifStopped: { $0.map { $0.id } }) {
          (item.frame, item.files) = (item.frame.patched(content), $0)
          report?(.again)
        }
      }
      parts.context.act(.crypto(action))
    }
  }

  private func encryptFile(_ index: Int) {
    let action = CryptoAction.encryptFile(item.files[index]) { [self] in
      proceed($0, ifStopped: { [$0.uploaded.id] }) {
        item.files[index] = $0
        report?(.again)
      }
    }
    parts.context.act(.crypto(action))
  }

  private func encrypt(_ frame: JSONObject, for chat: String, edited: Message?) {
    let args = JSONObject(fields: ["chat": chat, "fields": frame.patched(["type": nil]), "edited": edited])
    item.needsKeys = true
    parts.cipher.open { [self] opening in
      let result = opening.mapError { ParleyError(name: "locked", $0.description) }
      proceed(result) {
        parts.cipher.notify("encrypt", args) { [self] in
          proceed($0) { report?(.send($0.get("fields", or: JSONObject()).patched(["type": item.type]))) }
        }
      }
    }
  }

  /// The operator cannot read an encrypted message, so its report includes the text.
  private func addText() {
    withMessage(MessageAt(json: item.frame)) { [self] message in
      guard let message, message.endToEnd else { return report?(.send(item.frame)) ?? () }
      let text = String(String.UnicodeScalarView(message.body.unicodeScalars.prefix(reportMax)))
      report?(.send(item.frame.patched(["text": text])))
    }
  }

  private func withMessage(_ place: MessageAt, _ next: @escaping (Message?) -> Void) {
    parts.history.find(place) { [self] in
      proceed($0) { next(place.json["message_id"] == nil || place.messageId == $0?.messageId ? $0 : nil) }
    }
  }

  private func withReadable(_ place: MessageAt, _ next: @escaping (Message) -> Void) {
    withMessage(place) { [self] message in
      guard let message, message.kind == .text, !message.deleted else {
        return fail(ParleyError(.notFound, "the chat has no message \(place.seq)"))
      }
      guard let reason = message.undecryptable else { return next(message) }
      item.needsKeys = true
      let name = reason == .noKey ? "invalid" : reason.rawValue
      fail(ParleyError(name: name, "this device cannot decrypt the message \(place.seq) (\(reason.rawValue))"))
    }
  }

  /// `ifStopped` returns the IDs of the files that a late result has left behind.
  private func proceed<Value>(
    _ result: Result<Value, ParleyError>, ifStopped: (Value) -> [String] = { _ in [] }, _ next: (Value) -> Void
  ) {
    switch result {
    case .success(let value) where report == nil: for id in ifStopped(value) { parts.context.act(.deleteFile(id)) }
    case .success(let value): next(value)
    case .failure(let error): fail(error)
    }
  }

  private func fail(_ error: ParleyError) {
    guard let report else { return }
    temporary.contains(error.name) || error.frame?.afterMs ?? 0 > 0 ? pause(for: error) : report(.failed(error))
  }
}

extension Attachment {
  /// The file is in the application's own storage.
  fileprivate var isExternal: Bool { ref.hasPrefix("http:") || ref.hasPrefix("https:") }
}
