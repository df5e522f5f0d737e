// Apps replace the SDK in their tests through protocols like these. They compile only while the methods keep the
// signatures of releases 1.1.0 and 1.2.0.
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
  func searchPages(_ query: String, in: String?, after: String?, limit: Int?)
    -> AsyncThrowingStream<SearchResults, any Error>
  func searchLocal(_ query: String, in: String?, limit: Int) -> [Message]
}

private protocol ReleasedSearchRequest {
  init(query: String?, chat: String?, after: String?, limit: Int?)
}

private protocol ReleasedBackground {
  func reply(_ body: String, in: String, replyTo: Int?) async throws -> Sent?
  func markRead(_ chat: String, upTo: Int) async throws -> Bool
}

extension ParleyClient: ReleasedClient {}
extension SearchRequest: ReleasedSearchRequest {}
extension ParleyBackground: ReleasedBackground {}
