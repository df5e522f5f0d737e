/// The open items of the outbox that are about to encrypt a chat.
struct Conversions {
  private let cache: Cache
  private let items: [OutboxItem]

  init(_ cache: Cache, among items: [OutboxItem]) {
    self.cache = cache
    self.items = items.filter { item in
      guard item.type == "chat.rules" || item.type == "chat.create", item.isOpen else { return false }
      return item.frame["encrypted"] == "on" || (item.frame["encrypted"] == true && item.frame["kind"] == "direct")
    }
  }

  var isEmpty: Bool { items.isEmpty }

  /// The IDs of their chats, as far as these are known.
  var chats: Set<String> {
    Set(items.compactMap { item in item.chat ?? item.members.first.flatMap { cache.directChat(with: $0)?.id } })
  }

  func before(_ item: OutboxItem) -> Conversions { Conversions(cache, among: items.filter { $0.number < item.number }) }

  /// Whether one of them is for the chat that `frame` addresses.
  func cover(_ frame: JSONObject) -> Bool {
    let target = cache.target(frame)
    let (chat, peer) = (target?.id ?? frame.chat, frame.get("to") ?? target?.summary.peer ?? "")
    return items.contains { $0.type == "chat.rules" ? $0.chat == chat : $0.members.contains(peer) }
  }

  /// Whether `frame` names a user, and one of them is for a direct chat whose other user is still unknown.
  func mayCover(_ frame: JSONObject) -> Bool {
    frame["to"] != nil && cache.target(frame) == nil && items.contains { cache.lacksPeer($0.chat) }
  }
}

extension OutboxItem {
  fileprivate var members: [String] { ChatCreateRequest(json: frame).members }
}
