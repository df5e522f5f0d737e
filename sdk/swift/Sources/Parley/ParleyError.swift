import Foundation

/// Why a call failed, or why the connection ended.
public struct ParleyError: LocalizedError, Hashable, CustomStringConvertible {
  /// The server's errors (docs/reference/errors.md), followed by those of the SDK.
  public enum Kind: String, Sendable {
    /// An error of a newer server, or one of the encryption, such as `locked`. See ``ParleyError/name``.
    case unknown
    case malformed
    case unknownType = "unknown_type"
    case tooBig = "too_big"
    case invalid
    case textTooLong = "text_too_long"
    case helloFirst = "hello_first"
    case helloTwice = "hello_twice"
    case ackBeyond = "ack_beyond"
    case unauthorized
    case tokenExpired = "token_expired"
    case notFound = "not_found"
    case denied
    case replaced
    case noSuchUser = "no_such_user"
    case refused
    case banned
    case conflict
    case tooManyMembers = "too_many_members"
    case tooManyChats = "too_many_chats"
    case unsupported
    case staleKeys = "stale_keys"
    case encryptionRequired = "encryption_required"
    case rateLimited = "rate_limited"
    case busy
    case unavailable
    case diskFull = "disk_full"
    case resync
    /// The server is unreachable, or did not respond in time.
    case offline
    /// The client or its connection was closed.
    case closed
    /// The token callback failed.
    case noToken = "no_token"
    /// The token or the storage belongs to another user.
    case wrongUser = "wrong_user"
    case outboxFull = "outbox_full"
    case cancelled
    /// The storage could not be read or written.
    case storage
    /// An upload or download failed.
    case transfer
  }

  /// A stable identifier, such as `denied` or `offline`.
  public let name: String

  /// An explanation for developers. Its wording may change.
  public let message: String

  /// The server's response, with the error's code and retry delay. Nil if the SDK detected the failure itself.
  public let frame: ErrorFrame?

  public init(_ kind: Kind, _ message: String) { self.init(name: kind.rawValue, message) }

  init(name: String, _ message: String) {
    self.name = name
    self.message = message
    frame = nil
  }

  init(_ frame: ErrorFrame) {
    name = frame.name
    message = frame.message
    self.frame = frame
  }

  /// An error of the encryption library has a code if the server has one of the same name.
  init(library json: JSONObject) {
    let frame = ErrorFrame(json: json)
    if frame.code > 0 { self.init(frame) } else { self.init(name: frame.name, frame.message) }
  }

  /// True if a logout or `account.delete` has ended the token. The client keeps its data until `logout`.
  public var loggedOut: Bool { frame?.loggedOut ?? false }

  public var kind: Kind { Kind(rawValue: name) ?? .unknown }
  public var description: String { "\(name): \(message)" }
  public var errorDescription: String? { description }

  var asFrame: ErrorFrame { frame ?? ErrorFrame(name: name, message: message) }
  var isTemporary: Bool { frame.map { $0.retry != .no } ?? (kind == .offline || kind == .noToken) }

  static let cannotEncrypt = ParleyError(
    .encryptionRequired, "the content must be encrypted, which needs the outbox and the option `encryption`")
  static let noEncryption = ParleyError(.unsupported, "start the client with the option `encryption`")
  static let noChat = ParleyError(.notFound, "the notification names none of the user's chats")

  static func storage(_ error: any Error) -> ParleyError { error as? ParleyError ?? ParleyError(.storage, "\(error)") }
}
