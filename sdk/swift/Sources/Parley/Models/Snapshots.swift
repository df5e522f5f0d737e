import Foundation

/// Where a message goes.
public enum Recipient: Sendable, Hashable {
  case chat(String)
  /// The direct chat with this user, which the first message creates.
  case user(String)

  var chat: String? { if case .chat(let id) = self { id } else { nil } }
  var user: String? { if case .user(let id) = self { id } else { nil } }
}

public struct Connection: Sendable, Hashable {
  public enum Status: String, Sendable {
    case connecting
    case online
    /// Waiting for the next attempt.
    case offline
    /// No attempt follows until `connect()` is called.
    case closed
  }

  public let status: Status

  /// The device has caught up with its inbox. After a suspension, it is false until the server has responded.
  public let live: Bool

  /// Why the last attempt or session ended.
  public let error: ParleyError?
}

public struct History: Sendable, Hashable {
  /// In ascending order.
  public let messages: [Message]
  public let hasMore: Bool

  /// The page comes from the device.
  public let cached: Bool
}

public struct ThreadUnread: Sendable, Hashable {
  /// The number of followed threads with unread replies.
  public let threads: Int

  /// The number of their unread replies that mention the user.
  public let mentions: Int
}

extension Message: Identifiable {
  public var id: String { "\(chat)/\(seq)" }
}

/// A message of the outbox that is not in its chat yet.
public struct PendingMessage: Sendable, Hashable, Identifiable {
  /// The argument for `cancel`, `retry` and `editPending`.
  public var id: String { request.clientMsgId }
  public let request: SendRequest

  /// Nil for the first message of a direct chat, and for a reply to a notification whose chat is not known yet.
  public let chat: String?

  /// When the user sent the message, in Unix milliseconds on the server's clock.
  public let createdMs: Int
  public let files: [PendingFile]

  /// The server has stored the message.
  public let sent: Bool

  /// Why the message was rejected. It then stays in the outbox until it is cancelled or retried.
  public let error: ParleyError?

  /// Why a message for an encrypted chat waits, such as the error `locked`, `no_keys` or `identity_changed`.
  public let delay: ParleyError?

  /// Its place in the outbox.
  let number: Int
}

public struct PendingFile: Sendable, Hashable {
  /// The device's copy, which lasts as long as the pending message.
  public let url: URL
  public let attachment: Attachment

  /// Grows to the attachment's size.
  public let sentBytes: Int
}

/// An unconfirmed request of the outbox, other than a message or a read position.
public struct PendingChange: Sendable, Hashable, Identifiable {
  /// The argument for `cancel` and `retry`.
  public let id: String

  /// The request in the protocol's JSON form.
  public let frame: JSONObject
  public let createdMs: Int

  /// Why the change was rejected. The client's state then no longer shows its effect.
  public let error: ParleyError?

  /// The request type, such as `message.edit`.
  public var type: String { frame.type }
  public var chat: String? { frame.chat }
}
