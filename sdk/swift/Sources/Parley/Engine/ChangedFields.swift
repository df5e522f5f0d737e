// The requests that set only the fields in their list `changed` (sdk/conformance/README.md).

private let fieldNames: [String: [String]] = [
  "settings": [
    "hide_read", "requests", "push.zone", "push.locale", "push.previews", "push.preview_choice", "push.quiet",
  ],
  "audience": ["online", "last_seen"],
  "status": ["show", "text", "until_ms"],
  "card.set": ["avatar", "large_avatar", "locale", "zone"],
]

/// Adds the list, unless the frame has one. An empty status gets none, and so clears the status.
func withChangedFields(_ frame: JSONObject) -> JSONObject {
  let type: String = frame.get("type", or: "")
  guard let names = fieldNames[type], frame["changed"] == nil else { return frame }
  let changed = names.filter { frame.hasField($0) }
  if type == "status", changed.isEmpty { return frame }
  var result = frame
  result.set("changed", changed.isEmpty ? ["none"] : changed)
  return result
}

extension JSONObject {
  fileprivate func hasField(_ name: String) -> Bool {
    let path = name.split(separator: ".").map(String.init)
    let parent: JSONObject = path.count > 1 ? self.get(path[0], or: JSONObject()) : self
    return parent[path[path.count - 1]] != nil
  }
}
