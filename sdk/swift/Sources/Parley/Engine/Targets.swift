/// A restore from backup reuses seqs. A request that names a message therefore also carries the message's ID or, if the
/// cache lacks the message, the era of the cursor. The server rejects a mismatch with `not_found`.
func withTargetIds(_ frame: JSONObject, _ cache: Cache, era: String?) -> JSONObject {
  guard frame["cursor_era"] == nil else { return frame }
  var lacksId = false
  func withId(_ fields: JSONObject, _ seqKey: String, _ idKey: String) -> JSONObject {
    let seq = fields.get(seqKey, or: 0)
    guard seq != 0, fields[idKey] == nil else { return fields }
    let chat = cache.target(fields)
    let message = chat?.last?.seq == seq ? chat?.last : chat?.timeline[seq]
    var result = fields
    result[idKey] = message?.json["message_id"]
    if result[idKey] == nil { lacksId = true }
    return result
  }
  var result = frame
  if frame.type == "send" || frame.type == "draft" { result = withId(frame, "reply_to", "reply_to_id") }
  if withTarget.contains(frame.type) {
    result = withId(frame, frame.type == "thread.follow" ? "thread" : "seq", "message_id")
  }
  if let source: JSONObject = frame.get("forward") { result.set("forward", withId(source, "seq", "message_id")) }
  if lacksId { result.set("cursor_era", era) }
  return result
}
