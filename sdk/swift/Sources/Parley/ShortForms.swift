// The signatures of release 1.1.0. A new parameter with a default would not keep them: an app's protocol names each
// parameter of a method that it requires, and so does a reference to that method.

extension ParleyClient {
  /// Sends a message. ``pending`` shows it until it is in its chat, and also shows a rejection.
  @discardableResult
  public func send(
    _ body: String, to recipient: Recipient, replyTo: Int? = nil, mentions: [String]? = nil,
    attachments: [Attachment]? = nil, files: [OutgoingFile] = [], metadata: JSONObject? = nil,
    clientMsgId: String? = nil
  ) async throws -> Sent {
    try await send(
      body, to: recipient, replyTo: replyTo, threadOnly: false, mentions: mentions, attachments: attachments,
      files: files, metadata: metadata, clientMsgId: clientMsgId)
  }

  /// Sends a message whose text grows while its readers watch. Returns how the stream ended.
  @discardableResult
  public func sendStream<Text: AsyncSequence & Sendable>(
    _ text: Text, to recipient: Recipient, replyTo: Int? = nil
  ) async throws -> (sent: Sent, state: StreamState) where Text.Element == String {
    try await sendStream(text, to: recipient, replyTo: replyTo, threadOnly: false)
  }

  /// Uploads a file without its thumbnail. A file for an encrypted chat is encrypted.
  public func upload(
    _ file: OutgoingFile, to recipient: Recipient, progress: @escaping @Sendable (Int) -> Void = { _ in }
  ) async throws -> Attachment {
    try await upload(file, to: recipient, encrypt: true, progress: progress)
  }
}

extension ParleyBackground {
  /// Stores a message, and tries to send it. Returns nil if it is left for the client to send.
  @discardableResult
  public func reply(_ body: String, in chat: String, replyTo: Int? = nil) async throws -> Sent? {
    try await reply(body, in: chat, replyTo: replyTo, replyToId: nil)
  }

  /// Marks a chat as read. Returns false if the request is left for the client to send.
  @discardableResult
  public func markRead(_ chat: String, upTo seq: Int) async throws -> Bool {
    try await markRead(chat, upTo: seq, messageId: nil)
  }
}
