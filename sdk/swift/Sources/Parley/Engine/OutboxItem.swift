private let followerLength = 4096  // a follower counts once more for each such length of text

/// A request in the outbox.
final class OutboxItem: Unique {
  let number: Int
  let createdMs: Int
  let type: String
  let id: String?
  let chat: String?
  let to: String?
  let seq: Int
  var frame: JSONObject
  var readCount: Int
  var files: [StoredFile]
  var replies: [Reply<JSONObject>] = []

  /// A push handler has this request too, and may send it at any time.
  let shared: Bool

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
    keepsMentions = row.get("keeps_mentions", or: false)
    inDoubt = row.get("in_doubt", or: false)
    sent = row.get("sent")
    error = row.get("error").map(ParleyError.init)
  }

  func row() -> JSONObject {
    let failure = error.map { $0.frame ?? ErrorFrame(name: $0.name, message: $0.message) }
    return JSONObject(fields: [
      "frame": frame, "created_ms": createdMs, "read_count": readCount, "files": files, "shared": shared,
      "keeps_mentions": keepsMentions, "in_doubt": inDoubt, "sent": sent, "error": failure,
    ])
  }

  /// The application's name for the item.
  var handle: String { id ?? "change-\(number)" }
  var isOpen: Bool { sent == nil && error == nil }
  var isMessage: Bool { type == "send" }
  var editsText: Bool { type == "message.edit" && frame["body"] != nil && !frame.get("metadata_only", or: false) }
  var isChange: Bool { !isMessage && type != "read" }

  /// The server has not executed the request, and is not about to.
  var isRevocable: Bool { sent == nil && (error != nil || !(inDoubt || shared)) }
  var weight: Int { 1 + frame.get("body", or: "").utf16.count / followerLength }
  var mark: ReadMark { (seq, readCount) }
  var nextFile: Int? { files.firstIndex { $0.attachment.ref.isEmpty } }

  var frameWithFiles: JSONObject {
    let attachments = SendRequest(json: frame).attachments + files.map { $0.attachment }
    return files.isEmpty ? frame : frame.patched(["attachments": attachments])
  }

  func supersedes(_ old: OutboxItem) -> Bool {
    guard type == "read" || type == "draft" || type == "device.push" else { return false }
    return old.type == type && old.chat == chat && old.isRevocable && old.seq <= seq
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

  /// The `ref` of the unfinished upload.
  var begun: String? { json.get("begun") }

  /// When the server first issued the `ref`.
  var refMs: Int { json.get("ref_ms", or: 0) }

  /// With nil, the upload starts again.
  func withRef(_ ref: String?) -> StoredFile {
    patched(["attachment": attachment.patched(["ref": ref]), "begun": nil])
  }
}
