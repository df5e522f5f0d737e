import Foundation

/// The fields of a notification that identify its chat. Unlike `userInfo`, it can be passed between tasks.
public struct PushPayload: Sendable {
  let chat: String?
  let hash: String
  let seq: Int?

  public init(_ userInfo: [AnyHashable: Any]) {
    chat = (userInfo["chat_id"] as? String).flatMap { $0.isEmpty ? nil : $0 }
    hash = userInfo["chat"] as? String ?? ""
    seq = userInfo["seq"].flatMap { Int("\($0)") }
  }

  func names(_ chat: String, on device: String) -> Bool { sha256Hex("\(device)\0\(chat)").prefix(32) == hash }
}

/// The chat of a notification.
public struct PushTarget: Sendable, Hashable {
  public let chat: String

  /// The message, if the payload names it.
  public let seq: Int?
}

extension ParleyClient {
  /// Registers this device with APNs. Call it whenever the system provides the token. `app` is the bundle ID, and a
  /// development build needs `sandbox`. For another service, enqueue a ``DevicePushRequest``.
  public func registerPush(deviceToken: Data, app: String? = nil, sandbox: Bool = false) async throws {
    let token = deviceToken.map { String(format: "%02x", $0) }.joined()
    try await enqueue(DevicePushRequest(platform: .apns, token: token, app: app, sandbox: sandbox))
  }

  public func unregisterPush() async throws { try await enqueue(DevicePushRequest()) }

  /// Finds the chat of a notification. Returns nil if there is none.
  ///
  /// A hashed chat ID that is not in the cache belongs to a new chat. This waits up to `timeout` for it to arrive.
  public func resolvePush(_ payload: PushPayload, timeout: TimeInterval = 10) async -> PushTarget? {
    if connection.value.status == .offline { connect() }  // a push shows that the network is back
    if let chat = payload.chat { return PushTarget(chat: chat, seq: payload.seq) }
    guard !payload.hash.isEmpty else { return nil }
    let cached = chats.value.map(\.id)
    if let chat = cached.first(where: { payload.names($0, on: device) }) {
      return PushTarget(chat: chat, seq: payload.seq)
    }
    return try? await withTimeout(timeout) { [chats, device] in
      var checked = Set(cached)
      for await list in chats {
        let found = list.first { checked.insert($0.id).inserted && payload.names($0.id, on: device) }
        if let found { return PushTarget(chat: found.id, seq: payload.seq) }
      }
      return nil
    }
  }
}
