import Foundation

private let timeout: TimeInterval = 10
private let chatsPerPage = 20  // the chat of a notification is usually among the newest ones

/// The HTTP API, for one operation of a push handler.
final class HandlerAPI: Sendable {
  let account: Spool.Account
  private let provider: TokenProvider
  private let fresh: TokenProvider?
  private let token = Locked<String?>(nil)

  init(_ account: Spool.Account, _ provider: @escaping TokenProvider, fresh: TokenProvider? = nil) {
    self.account = account
    self.provider = provider
    self.fresh = fresh
  }

  func find(_ payload: PushPayload) async throws -> ChatSummary? {
    if let chat = payload.chat, payload.names(chat, on: account.device) {
      return try await request(ChatGetRequest(chat: chat))
    }
    var next = payload.hash.isEmpty ? nil : ChatsRequest(limit: chatsPerPage)
    while let query = next {
      let page = try await request(query)
      if let chat = page.chats.first(where: { payload.names($0.chat, on: account.device) }) { return chat }
      next = page.nextRequest
    }
    return nil
  }

  func request<Request: ParleyRequest>(_ request: Request) async throws -> Request.Response {
    Request.Response(json: try await post(request.frame))
  }

  func post(_ frame: JSONObject) async throws -> JSONObject {
    do {
      return try await attempt(frame, bearer: bearer(from: provider))
    } catch let error as ParleyError {
      guard error.frame?.retry == .reauth, let fresh else { throw error }
      token.withLock { $0 = nil }
      return try await attempt(frame, bearer: bearer(from: fresh))
    }
  }

  private func attempt(_ frame: JSONObject, bearer: String) async throws -> JSONObject {
    // With `as`, the server rejects the token of another user.
    let (status, result) = try await HTTPCall.post(
      frame.patched(["type": nil, "as": account.user]), to: account.address.resolve("v1/\(frame.type)"),
      headers: ["Authorization": "Bearer \(bearer)"], timeout: timeout)
    if result.type == "error" { throw ParleyError(ErrorFrame(json: result)) }
    // A proxy's error can be JSON too, and must not count as a success.
    guard status == 200, !result.type.isEmpty else {
      throw ParleyError(.offline, "the response with status \(status) is not a frame")
    }
    return result
  }

  private func bearer(from source: @escaping TokenProvider) async throws -> String {
    do {
      if token.withLock({ $0 }) == nil {
        let next = try await withTimeout(timeout) { try await source() }
        token.withLock { $0 = next }
      }
    } catch {
      try Task.checkCancellation()
      throw ParleyError(.noToken, "\(error)")
    }
    guard let token = token.withLock({ $0 }) else { throw ParleyError(.noToken, "the token callback timed out") }
    if account.tenant.trusts(token) { return token }
    throw account.tenant.refusal(ofToken: token)
      ?? ParleyError(.noToken, "the client must first confirm the tenant of this token")
  }
}
