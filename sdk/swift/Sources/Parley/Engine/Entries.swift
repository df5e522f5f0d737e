// Pure functions that apply a chat's entries to its messages (docs/reference/derived-state.md).

/// The expiry time of a message without a timer.
let never = 1 << 53
private let quoteBytes = 200
private let encryptedType = "application/vnd.parley.encrypted"
private let translations = "parley.translations"
private let endToEndFlags: Fields = ["end_to_end": nil, "undecryptable": nil, "unverified_sender": nil]

/// What an encrypted edit replaces besides `body` and `metadata`.
let endToEndKeys = ciphertextFields.subtracting(editedFields).sorted() + ["stream"] + endToEndFlags.map { $0.key }
private let ciphertextAlphabet = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+/".utf8)

extension Message {
  /// The message is end-to-end encrypted, and this device cannot read it. Show a placeholder for it.
  public var encrypted: Bool { contentType == encryptedType }

  /// The seq of the last entry that this copy reflects.
  var asOf: Int { json.get("as_of") ?? seq }

  /// The copy must be fetched again, because an entry changed it without giving the new content.
  var isStale: Bool { json.get("stale", or: false) }

  var isDisplayed: Bool {
    switch kind {
    case .unknown, .edited, .deleted, .reacted, .pinned: false
    default: true
    }
  }

  var canBeLast: Bool { isDisplayed && kind != .role && kind != .rules && !metadataOnly && !threadOnly }

  /// When the message or its quote disappears.
  var deadline: Int { min(end(of: json), end(of: quote?.json)) }

  func adds(_ user: String) -> Bool { kind == .added && users.contains(user) }
  func readsChat(for user: String) -> Bool { kind == .text && sender == user && !threadOnly && !keepUnread }
  func names(_ user: String) -> Bool { sender == user || quote?.sender == user || (users + mentions).contains(user) }
  func hasOwnReaction(_ text: String) -> Bool { reactions.contains { $0.mine && $0.matches(text) } }

  /// An edit keeps the annotations, which win over keys of its own metadata. A new text removes the translations.
  func metadataAfterEdit(_ edit: OutboxItem) -> Fields {
    var merged: JSONObject = edit.frame.get("metadata", or: metadata)
    for key in patchedKeys { merged[key] = metadata[key] }
    if edit.editsText, !endToEnd { merged[translations] = nil }
    let keys = patchedKeys.filter { merged[$0] != nil }
    let kept: JSONObject? = merged.keys.isEmpty ? nil : merged
    let keptKeys: [String]? = keys.isEmpty ? nil : keys
    return ["metadata": kept, "patched_keys": keptKeys]
  }

  /// Deletes the message for this user only.
  func asHidden() -> Message { asDeleted().patched(["hidden": true]) }

  /// Removes the content of the messages up to `clearedSeq`. A plaintext quote stays, because the server sends it.
  func withoutCleared(upTo clearedSeq: Int) -> Message {
    if clearedSeq == 0 || hidden { return self }
    if seq <= clearedSeq {
      var position: JSONObject = ["kind": "text"]
      for key in positionFields { position[key] = json[key] }
      return Message(json: position).asHidden()
    }
    guard endToEnd, let quote, quote.seq <= clearedSeq else { return self }
    return withQuote(["body": nil, "undecryptable": nil])
  }

  /// An edit can encrypt an older plaintext message. Edits and quotes have no content type, so only their form tells.
  func withoutCiphertext(isChatEncrypted: Bool) -> Message {
    guard encrypted || isChatEncrypted, !endToEnd else { return self }
    let hidesBody = encrypted || isCiphertext(body)
    let message = hidesBody ? without(ciphertextFields).patched(["content_type": encryptedType]) : self
    return encrypted || isCiphertext(quote?.body ?? "") ? message.withQuote(["body": nil]) : message
  }

  func asPlaceholder() -> Message { patched(["content_type": encryptedType]).withoutCiphertext(isChatEncrypted: true) }

  /// Removes the fields that only the encryption library may set, from an entry of the server.
  func withoutForgedFields() -> Message {
    let entry = patched(endToEndFlags).withQuote(["undecryptable": nil])
    return json["attachments"] == nil
      ? entry : entry.patched(["attachments": attachments.map { $0.patched(["key": nil]) }])
  }

  func withoutQuotedText() -> Message {
    patched(["quote": quote?.without(deletedQuoteFields)]).withQuote(["deleted": true, "undecryptable": nil])
  }

  func withoutExpired(at ms: Int) -> Message {
    if deadline > ms { return self }
    return end(of: json) <= ms ? asDeleted() : withoutQuotedText()
  }

  /// Replaces the reaction counts of a channel's post. They do not say which reactions are the user's own.
  func withCounts(_ counts: [Reaction]) -> Message {
    patched(["reactions": counts.map { $0.patched(["mine": hasOwnReaction($0.reaction)]) }])
  }

  /// Applies a later entry of the same chat. Returns nil if it has no effect.
  func applying(_ entry: Message, me: String) -> Message? {
    // The quote of an encrypted reply is built on the device, and can be older than the page that brought the reply.
    guard asOf < entry.seq else { return endToEnd ? requoted(by: entry) : nil }
    let result: Message? =
      if entry.kind == .text {
        entry.thread == seq ? patched(["replies": replies + 1, "last_reply_ms": entry.tsMs]) : nil
      } else if entry.kind == .deleted, seq == entry.thread {
        patched(["deleted_replies": deletedReplies + 1])
      } else {
        entry.refSeq == seq ? changed(by: entry, me: me) : requoted(by: entry)
      }
    return result?.patched(["as_of": entry.seq])
  }

  private func asDeleted() -> Message {
    if deleted { return self }
    let marks: Fields = ["off": kind == .renamed ? true : nil, "deleted": true]
    return without(deletedFields).patched(endToEndFlags).patched(marks)
  }

  private func changed(by entry: Message, me: String) -> Message? {
    if entry.kind == .deleted, !entry.users.isEmpty { return hidden ? nil : asHidden() }
    if deleted { return nil }
    if entry.kind == .deleted || entry.deleted { return asDeleted() }
    if entry.kind == .reacted { return reacted(by: entry, isMine: entry.sender == me) }
    guard entry.kind == .edited else { return nil }
    if entry.off || (entry.endToEnd && entry.sender != sender) { return patched(["stale": true]) }
    var keys = entry.endsStream ? streamedFields : editedFields
    // Encrypted content never mixes with that of the server.
    if endToEnd || entry.endToEnd { keys.formUnion(endToEndKeys) }
    return Message(json: keys.reduce(into: json) { $0[$1] = entry.json[$1] })
  }

  private func reacted(by entry: Message, isMine: Bool) -> Message {
    var all = reactions
    let i = all.firstIndex { $0.matches(entry.reaction) } ?? all.count
    if i == all.count { all.append(Reaction(reaction: entry.reaction)) }
    let count = all[i].count + (entry.off ? -1 : 1)
    all[i] = Reaction(reaction: all[i].reaction, count: count, mine: isMine ? !entry.off : all[i].mine)
    return patched(["reactions": all.filter { $0.count > 0 }])
  }

  private func requoted(by entry: Message) -> Message? {
    // A quote without a sender never changes. A deletion with `users` is only for this user, and keeps the
    // quotes that the server has built.
    guard let quote, quote.seq == entry.refSeq, !quote.sender.isEmpty, !quote.deleted, entry.users.isEmpty || endToEnd
    else { return nil }
    if entry.kind == .deleted || entry.deleted { return withoutQuotedText() }
    guard entry.kind == .edited else { return nil }
    if entry.off || (entry.endToEnd && entry.sender != quote.sender) { return patched(["stale": true]) }
    let expiry = (entry.endsStream ? entry.json : quote.json)["expires_ms"]
    let body = entry.body.prefix(bytes: quoteBytes)
    return withQuote(["body": body, "expires_ms": expiry, "undecryptable": entry.json["undecryptable"]])
  }

  private func withQuote(_ fields: Fields) -> Message { patched(["quote": quote?.patched(fields)]) }
}

extension Reaction {
  /// Ignores only variation selectors. The server has normalized the rest, or else counts the forms separately.
  fileprivate func matches(_ other: String) -> Bool {
    func plain(_ text: String) -> [Unicode.Scalar] {
      text.unicodeScalars.filter { $0 != "\u{fe0e}" && $0 != "\u{fe0f}" }
    }
    return plain(reaction) == plain(other)
  }
}

private func end(of part: JSONObject?) -> Int {
  guard let part, let ms: Int = part.get("expires_ms"), ms > 0, !part.get("deleted", or: false) else { return never }
  return ms
}

private func isCiphertext(_ text: String) -> Bool {
  text.utf8.count > 44
    && text.utf8.enumerated().allSatisfy { $0 == 43 ? $1 == UInt8(ascii: ".") : ciphertextAlphabet.contains($1) }
}
