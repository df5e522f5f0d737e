/// The user's keys and devices (docs/guides/encryption.md). Without the option `encryption`, the calls fail with
/// `unsupported`. Each access to a stream of events starts a new one.
@MainActor
public struct ClientEncryption {
  let client: ParleyClient
  private var shell: Shell { client.shell }

  public var enabled: Bool { shell.keyring != nil }
  public var status: LiveValue<EncryptionStatus> { shell.observers.encryption.status }

  public var approvals: AsyncStream<EncryptionApproval> { shell.observers.encryption.approvals.stream() }
  public var identityChanges: AsyncStream<EncryptionIdentity> { shell.observers.encryption.identities.stream() }
  public var recipients: AsyncStream<KeyRecipients> { shell.observers.encryption.recipients.stream() }
  public var missedKeys: AsyncStream<MissedKeys> { shell.observers.encryption.missedKeys.stream() }
  public var keysDropped: AsyncStream<DroppedKeys> { shell.observers.encryption.keysDropped.stream() }

  /// Waits until the device is `locked` or `ready`.
  @discardableResult
  public func loaded() async throws -> EncryptionState { try await call("loaded").get("state", or: .loading) }

  /// Nil unless this device has generated the key.
  public func recoveryKey() async throws -> String? { try await call("recovery_key").get("key") }

  /// Fails with the name `wrong_recovery_key`.
  public func unlock(_ key: String) async throws { try await call("unlock", ["key": .string(key)]) }

  /// Creates a new identity, and locks the user's other devices. Returns the new recovery key, if recovery is on.
  @discardableResult
  public func reset(_ key: String? = nil) async throws -> String? {
    try await call("reset", JSONObject(fields: ["key": key])).get("key")
  }

  /// Deletes the backup's old keys that have no message left, and returns their number.
  @discardableResult
  public func cleanBackup() async throws -> Int { try await call("clean_backup").get("count", or: 0) }

  public func devices() async throws -> [EncryptionDevice] { try await call("devices").get("devices", or: []) }
  public func removeDevice(_ id: String) async throws { try await call("remove_device", ["id": .string(id)]) }

  /// Asks the user's other devices to unlock this one. Returns the ID of the ``approvals`` that follow.
  @discardableResult
  public func requestApproval() async throws -> String { try await call("request_approval").get("id", or: "") }

  public func answerApproval(_ id: String, accept: Bool) async throws {
    try await call("answer_approval", ["id": .string(id), "accept": .bool(accept)])
  }

  /// `chat` is an encrypted chat with the user. By default, all of them are tried.
  public func identity(of user: String, in chat: String? = nil) async throws -> EncryptionIdentity {
    let chats = chat.map { [$0] } ?? shell.engine.cache.encryptedChats(with: user)
    return EncryptionIdentity(json: try await call("identity", JSONObject(fields: ["user": user, "chats": chats])))
  }

  /// Records that the users have compared this identity. Fails with `conflict` unless it is the current one.
  public func verify(_ user: String, identity: String) async throws {
    let chats = shell.engine.cache.encryptedChats(with: user)
    try await call("verify", JSONObject(fields: ["user": user, "chats": chats, "identity": identity]))
  }

  /// Starts again as a new device, after the error `wrong_store_key`. Fails with `conflict` if the file is readable,
  /// and with the name `locked` if the store key is unavailable.
  public func discardKeyFile() async throws {
    guard enabled else { throw ParleyError.noEncryption }
    try await shell.call { $0.cipher?.replaceKeyFile(reply: $1) }.value() as Void
  }

  @discardableResult
  private func call(_ name: String, _ args: JSONObject = [:]) async throws -> JSONObject {
    guard enabled else { throw ParleyError.noEncryption }
    return try await shell.call { $0.cipher?.call(name, args, reply: $1) }.value()
  }
}

/// What the application can observe of the encryption.
@MainActor
final class EncryptionObservers {
  let status: LiveValue<EncryptionStatus>
  let approvals = Broadcast<EncryptionApproval>()
  let identities = Broadcast<EncryptionIdentity>()
  let recipients = Broadcast<KeyRecipients>()
  let missedKeys = Broadcast<MissedKeys>()
  let keysDropped = Broadcast<DroppedKeys>()

  init(_ engine: Engine) {
    status = LiveValue { engine.cipher?.status ?? EncryptionStatus(state: .locked, recovery: false, error: nil) }
  }

  func send(_ event: String, _ detail: JSONObject) {
    switch event {
    case "approval": approvals.send(EncryptionApproval(json: detail))
    case "identity": identities.send(EncryptionIdentity(json: detail))
    case "recipients": recipients.send(KeyRecipients(json: detail))
    case "missed_keys": missedKeys.send(MissedKeys(json: detail))
    case "keys_dropped": keysDropped.send(DroppedKeys(json: detail))
    default: break
    }
  }

  func finish() {
    status.finish()
    approvals.finish()
    identities.finish()
    recipients.finish()
    missedKeys.finish()
    keysDropped.finish()
  }
}
