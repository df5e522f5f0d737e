import Foundation

private let timeoutMs = 5000

/// Whether a logout has ended the device's push notifications. The user's data is deleted in each case.
public enum LogoutResult: Sendable, Comparable {
  case done
  /// The server was unreachable. Call `ParleyClient.finishLogout` later.
  case pending
  /// The client has no valid token. Call `unregisterForRemoteNotifications` instead.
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

  /// Tries each logout once, and returns the worst result. `delete` receives the keys of the finished ones.
  @discardableResult
  func finish(delete: @MainActor (String) async throws -> Void) async rethrows -> LogoutResult {
    var worst = LogoutResult.done
    for (key, row) in rows {
      let result = await unregister(JSONObject(jsonValue: row) ?? [:])
      worst = max(worst, result)
      if result == .pending { continue }
      rows[key] = nil
      try await delete(key)
    }
    return worst
  }

  /// Opens a short session, because `device.push` needs one.
  private func unregister(_ row: JSONObject) async -> LogoutResult {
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
          guard frame["user"] == row["user"] else { return .deletePushToken }
          socket.send(DevicePushRequest().frame.patched(["id": 2]).description)
        }
      }
    }
    return .pending
  }
}
