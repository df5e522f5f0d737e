public enum EncryptionState: String, Sendable, JSONConvertible {
  case loading
  /// The device needs the recovery key, or the approval of another device.
  case locked
  case ready
}

public struct EncryptionStatus: Sendable, Hashable {
  public let state: EncryptionState

  /// The user has a recovery key.
  public let recovery: Bool

  /// Why the device cannot open its key file or finish its work. The client retries.
  public let error: ParleyError?
}

/// Why a message is a placeholder. The client replaces the placeholder when its key arrives.
public enum Undecryptable: String, Sendable, JSONConvertible {
  case waiting
  case locked
  case noKey = "no_key"
  /// The ciphertext is damaged, or belongs to another message or sender.
  case invalid
}

extension Message {
  /// The message was end-to-end encrypted. In an encrypted chat, the server could have written any other one.
  public var endToEnd: Bool { json.get("end_to_end", or: false) }

  /// Nil unless ``encrypted`` is true.
  public var undecryptable: Undecryptable? { json.get("undecryptable") ?? (encrypted && !endToEnd ? .waiting : nil) }

  /// The client cannot prove that one of the sender's approved devices wrote the message.
  public var unverifiedSender: Bool { json.get("unverified_sender", or: false) }
}

extension Quote {
  public var undecryptable: Undecryptable? { json.get("undecryptable") }
}

extension Attachment {
  /// Empty unless the file is encrypted. `download` then decrypts it, while `fileURL` leads to its ciphertext.
  public var key: String { json.get("key", or: "") }
}

/// One of the user's devices with keys.
public struct EncryptionDevice: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var id: String { json.get("id", or: "") }
  public var current: Bool { json.get("current", or: false) }
  public var approved: Bool { json.get("approved", or: false) }
  public var usedMs: Int { json.get("used_ms", or: 0) }
}

/// What two users compare to rule out a server that substitutes keys.
public struct EncryptionIdentity: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var user: String { json.get("user", or: "") }
  public var identity: String { json.get("identity", or: "") }
  public var verified: Bool { json.get("verified", or: false) }
  public var changed: Bool { json.get("changed", or: false) }
}

public enum ApprovalState: String, Sendable, JSONConvertible {
  case requested
  case compare
  case done
  case cancelled
}

/// One of the symbols that the user compares on both devices.
public struct ApprovalEmoji: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var symbol: String { json.get("symbol", or: "") }
  public var description: String { json.get("description", or: "") }
}

/// The progress of a new device's approval.
public struct EncryptionApproval: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var id: String { json.get("id", or: "") }
  public var state: ApprovalState { json.get("state", or: .cancelled) }
  public var emoji: [ApprovalEmoji] { json.get("emoji", or: []) }
}

/// A chat's key is about to go to a different set of users.
public struct KeyRecipients: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var chat: String { json.get("chat", or: "") }
  public var added: [String] { json.get("added", or: []) }
  public var removed: [String] { json.get("removed", or: []) }
}

public enum MissedKeysState: String, Sendable, JSONConvertible {
  case waiting
  case sent
  case dropped
}

/// Some members lack the keys of messages that this device has sent.
public struct MissedKeys: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var chat: String { json.get("chat", or: "") }
  public var users: [String] { json.get("users", or: []) }
  public var state: MissedKeysState { json.get("state", or: .waiting) }
}

/// Keys are being deleted from the backup, so that new devices cannot read their messages.
public struct DroppedKeys: ParleyModel {
  public let json: JSONObject
  public init(json: JSONObject) { self.json = json }

  public var count: Int { json.get("count", or: 0) }
  public var chats: [MessageAt] { json.get("chats", or: []) }

  /// A reset is the cause, and not a full backup.
  public var reset: Bool { json.get("reset", or: false) }
}
