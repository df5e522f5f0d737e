import Foundation

private let timeoutMs = 5000

/// Whether a logout has ended the device's push notifications. The user's data is deleted in each case.
public enum LogoutResult: Sendable, Comparable {
  case done
  /// The server was unreachable. Call `ParleyClient.finishLogout` later.
  case pending
  /// Only a valid token could remove the registration, and the client has none. Call
  /// `unregisterForRemoteNotifications` instead.
  case deletePushToken
}

/// A logout leaves a row `logout/DEVICE` until the server has deleted the device's push registration.
@MainActor
final class Logouts {
  var rows: [String: JSON]
  private let options: ParleyOptions

  init(_ stored: [String: JSON], _ options: ParleyOptions) {
    rows = stored.filter { $0.key.hasPrefix("logout/") }
    self.options = options
  }

  /// Tries each logout once, and returns the worst result. `save` receives the changed rows, and null for a finished
  /// one. `current` is the login of a live session, whose token also serves its user's earlier logins on that server.
  @discardableResult
  func finish(current: JSONObject = [:], save: @MainActor (String, JSON) async throws -> Void) async rethrows
    -> LogoutResult
  {
    var worst = LogoutResult.done
    for (key, value) in rows {
      let row = JSONObject(jsonValue: value) ?? [:]
      let result = await unregister(isSameUser(row, current) ? row.patched(["token": current["token"]]) : row)
      worst = max(worst, result)
      guard result != .pending, rows[key] != nil else { continue }
      let mayBeRegistered = result != .done && (row["secret"] != nil || row["covered"] != true)
      let next: JSON? = mayBeRegistered ? .object(row.patched(["token": "", "stuck": true])) : nil
      guard next != value else { continue }
      rows[key] = next
      try await save(key, next ?? .null)
    }
    return worst
  }

  /// Removes the registration of the login whose rows are `stored`, and keeps its data. `url` is the socket's.
  func endRegistration(
    of stored: Stored, at url: URL, save: @MainActor (String, JSON) async throws -> Void
  ) async rethrows -> LogoutResult {
    guard let device = stored.rows["device"] else { return .done }
    let push: JSONObject = stored["push"] ?? [:]
    let isCovered = push["covered"] == true && !stored.isFromEarlierRelease
    guard push["secret"] != nil else { return isCovered ? .done : .deletePushToken }
    let login = push.patched(["url": url.absoluteString, "user": stored.rows["user"], "device": device])
    let result = await removeBySecret(login)
    if result == .pending { return .pending }
    guard result == .done, isCovered else { return .deletePushToken }
    // The server would reject the user's next registration with this secret.
    try await save("push", .object(push.patched(["secret": nil])))
    return .done
  }

  /// Ends the logouts whose result was `deletePushToken`, and returns their keys. Call it after a new registration,
  /// which has either taken over their push token or has a new one.
  func dropStuck() -> [String] {
    let keys = rows.filter { JSONObject(jsonValue: $0.value)?["stuck"] == true }.map { $0.key }
    for key in keys { rows[key] = nil }
    return keys
  }

  /// One storage can serve several servers and tenants in turn. The query of a URL does not identify the server.
  private func isSameUser(_ row: JSONObject, _ current: JSONObject) -> Bool {
    func server(_ login: JSONObject) -> URL? { try? ServerAddress(login.get("url", or: "")).resolve("v1/ws") }
    guard row["user"] == current["user"], let url = server(current) else { return false }
    return server(row) == url && tenant(of: row).trusts(current.get("token", or: ""))
  }

  private func tenant(of row: JSONObject) -> TenantRecord {
    guard let json: JSONObject = row.get("owner") else { return .ofRegistration(row) }
    return TenantRecord(json: json)
  }

  private func unregister(_ row: JSONObject) async -> LogoutResult {
    let result = await removeBySecret(row)
    guard result == .pending else {
      return result == .done && row["covered"] == true ? .done : await removeByToken(row)
    }
    // The app's own transport may reach a server that plain HTTP does not, for example with a private CA.
    guard options.hasCustomTransport else { return .pending }
    return await removeByToken(row) == .done ? .done : .pending
  }

  /// Returns nil if there is no secret, or if the server cannot use it.
  private func removeBySecret(_ row: JSONObject) async -> LogoutResult? {
    guard row["secret"] != nil, let url = try? ServerAddress(row.get("url", or: "")).resolve("v1/push.remove") else {
      return nil
    }
    var body = JSONObject()
    for key in ["tenant", "user", "device", "secret"] { body[key] = row[key] }
    guard let (status, frame) = try? await HTTPCall.post(body, to: url, timeout: Double(timeoutMs) / 1000) else {
      return .pending
    }
    if status == 200, frame.type == "done" { return .done }  // a captive portal sends this status too
    return frame.type == "error" && ([400, 401, 404].contains(status) || frame["name"] == "unsupported")
      ? nil : .pending
  }

  /// Opens a short session, because `device.push` needs one.
  private func removeByToken(_ row: JSONObject) async -> LogoutResult {
    let last = HelloRequest(json: row)
    guard !last.token.isEmpty, let url = URL(string: row.get("url", or: "")) else { return .deletePushToken }
    let attempt = max(options.clock.wallMs, last.attempt + 1)
    let hello = HelloRequest(token: last.token, device: last.device, attempt: attempt, state: .inactive)
    let (events, input) = AsyncStream.makeStream(of: Incoming.self)
    let socket = options.transport(url, Incoming.listener { input.yield($0) })
    let cancel = options.clock.schedule(afterMs: timeoutMs) { input.finish() }
    defer {
      cancel()
      socket.close()
    }
    for await event in events {
      switch event {
      case .opened:
        socket.send(hello.frame.patched(["id": 1]).description)
      case .closed(let code, _):
        return code / 100 == 43 ? .deletePushToken : .pending
      case .frames(let frames):
        for case let frame? in frames {
          if frame["id"] == 2, frame.type == "done" || frame["name"] == "unsupported" { return .done }
          if frame["retry"] == "reauth" { return .deletePushToken }
          guard frame.type == "welcome" else { continue }
          guard frame["user"] == row["user"], tenant(of: row).refusal(ofWelcome: frame, token: last.token) == nil else {
            return .deletePushToken
          }
          socket.send(DevicePushRequest().frame.patched(["id": 2]).description)
        }
      }
    }
    return .pending
  }
}
