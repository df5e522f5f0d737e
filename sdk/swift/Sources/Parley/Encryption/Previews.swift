import Foundation

private let newestTime: TimeInterval = 10
private let olderTime: TimeInterval = 2  // for all messages together, including the newest one

extension PreviewOptions {
  /// Decrypts an encrypted chat's messages, newest first. Any other message becomes a placeholder, because the server
  /// could have written it.
  func decrypt(_ messages: [Message], in chat: String, _ api: HandlerAPI) async -> [Message] {
    var result = messages.map { $0.asPlaceholder() }
    let start = Date()
    let sealed = messages.indices.filter { messages[$0].encrypted }
    guard !sealed.isEmpty, let keys = try? await withTimeout(newestTime, keys) else { return result }
    for index in sealed.reversed() {
      let left = index == sealed.last ? newestTime : olderTime + start.timeIntervalSinceNow
      guard left > 0 else { break }
      let args = JSONObject(fields: ["keys": keys, "chat": chat, "seq": messages[index].seq, "entry": messages[index]])
      let entry: Message? = try? await withTimeout(left) {
        try await library.callOnce("preview", args) { try await api.post($0) }.get("entry")
      }
      if let entry, entry.endToEnd { result[index] = entry }
    }
    return result
  }
}
