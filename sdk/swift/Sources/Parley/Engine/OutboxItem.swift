private let followerLength = 4096  // a follower counts once more for each such length of text

/// A request in the outbox.
final class OutboxItem: Unique {
  let number: Int
  let createdMs: Int
  let type: String
  let id: String?
  let chat: String?
  let to: String?
  var seq: Int
  var frame: JSONObject
  var readCount: Int
  var files: [StoredFile]
  var replies: [Reply<JSONObject>] = []

  /// A push handler has this request too, and may send it at any time.
  let shared: Bool

  /// For a clear whose caller gave no seq: the cursor's era at the time of the call.
  var clearEra: String?

  /// An edit that still needs the message's current mentions, because the server would otherwise remove them.
  var keepsMentions: Bool
  var inDoubt: Bool
  var started = false
  var follows = false
  var followable = false
  var returns = 0
  var call: Call?
  var sent: Sent?
  var error: ParleyError?

  /// The item was added while its chat's conversion was open, so it is never sent as plaintext.
  var isSecret: Bool

  /// The server has refused to forward the message itself, because of encryption.
  var needsCopy = false

  /// Why a ``Sealing`` of the item has paused, and how often.
  var delay: ParleyError?
  var pauses = 0

  /// The item has come to the point at which it needs keys.
  var needsKeys = false

  /// When other items stop waiting for its encryption.
  var stallsAt: Int?

  /// The errors with which the server has rejected the item's ciphertext.
  var rejections: Set<ParleyError.Kind> = []

  /// When a confirmed change stops waiting for the cache.
  var settlesAt: Int?

  init(_ number: Int, _ row: JSONObject) {
    self.number = number
    frame = row.get("frame", or: [:])
    type = frame.type
    id = frame.get("client_msg_id")
    chat = frame.chat
    to = frame.get("to")
    seq = frame.get("seq", or: 0)
    createdMs = row.get("created_ms", or: 0)
    readCount = row.get("read_count", or: 0)
    files = row.get("files", or: [])
    shared = row.get("shared", or: false)
    clearEra = row.get("clear_era")
    keepsMentions = row.get("keeps_mentions", or: false)
    inDoubt = row.get("in_doubt", or: false)
    isSecret = row.get("secret", or: false)
    sent = row.get("sent")
    error = row.get("error").map(ParleyError.init(_:))
  }

  func row() -> JSONObject {
    JSONObject(fields: [
      "frame": frame, "created_ms": createdMs, "read_count": readCount, "files": files, "shared": shared,
      "keeps_mentions": keepsMentions, "in_doubt": inDoubt, "sent": sent, "error": error?.asFrame,
      "secret": isSecret ? true : nil, "clear_era": clearEra,
    ])
  }

  /// The application's name for the item.
  var handle: String { id ?? "change-\(number)" }
  var isOpen: Bool { sent == nil && error == nil }
  var isMessage: Bool { type == "send" }
  var hasText: Bool { isMessage || type == "message.edit" || type == "draft" }
  var editsText: Bool { type == "message.edit" && frame["body"] != nil && !frame.get("metadata_only", or: false) }
  var isRead: Bool { type == "read" || type == "thread.read" }
  var endsChat: Bool { type == "chat.leave" || type == "chat.delete" }
  var isChange: Bool { !isMessage && !isRead }

  /// A reply follows its thread, so even slow mode must not reorder it with a request to follow or unfollow.
  var isAmongMessages: Bool { isMessage || type == "thread.follow" }

  /// The server has not executed the request, and is not about to.
  var isRevocable: Bool { sent == nil && (error != nil || !(inDoubt || (shared && !isRead))) }
  var weight: Int { 1 + frame.get("body", or: "").utf16.count / followerLength }
  var mark: ReadMark { (seq, readCount) }
  var nextFile: Int? { files.firstIndex { $0.attachment.ref.isEmpty } }

  var frameWithFiles: JSONObject {
    let attachments = SendRequest(json: frame).attachments + files.map { $0.attachment.patched(["key": $0.key]) }
    return files.isEmpty ? frame : frame.patched(["attachments": attachments])
  }

  func supersedes(_ old: OutboxItem) -> Bool {
    guard isRead || type == "draft" || type == "device.push" else { return false }
    return old.type == type && old.chat == chat && old.isRevocable && old.seq <= seq
      && old.frame["thread"] == frame["thread"]
  }

  /// Returns the items that would take the source away from an earlier forward, and the clears behind a leave. They
  /// wait only for earlier items, so there is no deadlock.
  static func waiting(among open: [OutboxItem]) -> Set<OutboxItem> {
    var needed = Set<String>()  // chats, and messages as "chat seq"
    var waiting = Set<OutboxItem>()
    for item in open {
      let chat = item.chat ?? ""
      if item.type == "message.delete", needed.contains("\(chat) \(item.seq)") { waiting.insert(item) }
      let removesMany = item.type == "chat.clear" || item.endsChat || item.frame["ban_id"] != nil
      if removesMany, needed.contains(chat) { waiting.insert(item) }
      if item.endsChat { needed.insert(chat) }
      guard let source: MessageAt = item.frame.get("forward") else { continue }
      needed.formUnion([source.chat, "\(source.chat) \(source.seq)"])
    }
    return waiting
  }

  func complete(_ result: Result<JSONObject, ParleyError>) {
    for reply in replies { reply(result) }
    replies = []
  }
}

/// The device's copy of a pending message's file. Its attachment has a `ref` once it is uploaded.
struct StoredFile: ParleyModel {
  let json: JSONObject

  var id: String { json.get("id", or: "") }
  var attachment: Attachment { json.get("attachment") ?? Attachment() }

  /// Nil unless the file has a second, encrypted copy.
  var key: String? { json.get("sealed", or: JSONObject()).get("key") }

  /// The copy that goes to the server.
  var uploaded: StoredFile {
    guard let sealed: JSONObject = json.get("sealed") else { return self }
    return StoredFile(json: JSONObject(fields: ["id": sealed["id"], "attachment": attachment.asCiphertext]))
  }

  /// The `ref` of the unfinished upload.
  var begun: String? { json.get("begun") }

  /// When the server first issued the `ref`.
  var refMs: Int { json.get("ref_ms", or: 0) }

  /// With nil, the upload starts again.
  func withRef(_ ref: String?) -> StoredFile {
    patched(["attachment": attachment.patched(["ref": ref]), "begun": nil])
  }
}
