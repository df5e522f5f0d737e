import Foundation

/// The fields of a notification that identify its chat. Unlike `userInfo`, it can be passed between tasks.
public struct PushPayload: Sendable {
  let json: JSONObject

  public init(_ userInfo: [AnyHashable: Any]) {
    func text(_ key: String) -> String? { (userInfo[key] as? String).flatMap { $0.isEmpty ? nil : $0 } }
    func number(_ key: String) -> Int? { userInfo[key].flatMap { Int("\($0)") } }
    json = JSONObject(fields: [
      "chat": text("chat"), "chat_id": text("chat_id"), "seq": number("seq"), "thread": number("thread"),
      "tenant": text("tenant"),
    ])
  }

  init(json: JSONObject) { self.json = json }

  var chat: String? { json.get("chat_id") }
  var hash: String { json.get("chat", or: "") }
  var seq: Int? { json.get("seq") }
  var thread: Int? { seq != nil && json.get("thread", or: 0) > 0 ? json.get("thread", or: 0) : nil }

  /// A client without the option `threads` ignores the message's thread.
  func forClient(hasThreads: Bool) -> PushPayload {
    hasThreads ? self : PushPayload(json: json.patched(["thread": nil]))
  }

  static func hash(of chat: String, on device: String) -> String { String(sha256Hex("\(device)\0\(chat)").prefix(32)) }

  /// The hash takes precedence over the chat ID, because it also shows that the notification is for this login.
  func names(_ id: String, on device: String) -> Bool {
    hash.isEmpty ? chat == id : Self.hash(of: id, on: device) == hash
  }
}

/// The chat of a notification.
public struct PushTarget: Sendable, Hashable {
  public let chat: String

  /// The message, if the payload names it.
  public let seq: Int?

  /// With the option `threads`, the seq of the root if that message is a reply in a followed thread.
  public let thread: Int?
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
    shell.run { $0.session.wake() }  // a push shows that the network is back
    shell.keeper?.importRequests()
    let tenant = shell.engine.session.tenant
    guard tenant.refusal == nil, tenant.record.refusal(ofName: payload.json.tenant) == nil else { return nil }
    let thread = payload.forClient(hasThreads: shell.options.threads).thread
    if let chat = payload.chat { return PushTarget(chat: chat, seq: payload.seq, thread: thread) }
    guard !payload.hash.isEmpty else { return nil }
    var checked: Set<String> = []
    func find(in list: Chats) -> PushTarget? {
      let found = list.first { checked.insert($0.id).inserted && payload.names($0.id, on: device) }
      return found.map { PushTarget(chat: $0.id, seq: payload.seq, thread: thread) }
    }
    if let target = find(in: chats.value) { return target }
    guard timeout > 0 else { return nil }
    let search = Task { () -> PushTarget? in
      for await list in chats {
        if let target = find(in: list) { return target }
      }
      return nil
    }
    let cancelTimer = shell.options.clock.schedule(afterMs: milliseconds(timeout)) { search.cancel() }
    defer { cancelTimer() }
    return await withTaskCancellationHandler {
      await search.value
    } onCancel: {
      search.cancel()
    }
  }
}
