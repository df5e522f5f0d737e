// Apps replace the SDK in their tests through protocols like these. They compile only while the methods keep the
// signatures of release 1.1.0.
import Parley

@MainActor
private protocol ReleasedClient {
  func send(
    _ body: String, to: Recipient, replyTo: Int?, mentions: [String]?, attachments: [Attachment]?,
    files: [OutgoingFile], metadata: JSONObject?, clientMsgId: String?
  ) async throws -> Sent
  func sendStream(
    _ text: AsyncStream<String>, to: Recipient, replyTo: Int?
  ) async throws -> (sent: Sent, state: StreamState)
  func upload(_ file: OutgoingFile, to: Recipient, progress: @escaping @Sendable (Int) -> Void) async throws
    -> Attachment
}

private protocol ReleasedBackground {
  func reply(_ body: String, in: String, replyTo: Int?) async throws -> Sent?
  func markRead(_ chat: String, upTo: Int) async throws -> Bool
}

extension ParleyClient: ReleasedClient {}
extension ParleyBackground: ReleasedBackground {}
