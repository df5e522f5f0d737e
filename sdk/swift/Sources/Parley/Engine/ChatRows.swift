/// The chat list as the application sees it. Only the changed rows are built again and moved.
final class ChatRows {
  private let context: Context
  private let cache: Cache
  private let outbox: Outbox
  private var rows: [String: Chat] = [:]
  private var list = Chats()

  init(_ context: Context, _ cache: Cache, _ outbox: Outbox) {
    self.context = context
    self.cache = cache
    self.outbox = outbox
  }

  var sorted: Chats {
    update()
    return list
  }

  subscript(id: String) -> Chat? {
    update()
    return rows[id]
  }

  private func update() {
    for id in context.changedRows {
      if let old = rows.removeValue(forKey: id), old.isShown { list.remove(old) }
      guard let chat = cache[id], chat.listed else { continue }
      let row = chat.view(outbox.overlay(id), contactName: cache.contactName(chat.summary.peer))
      rows[id] = row
      if row.isShown { list.insert(row) }
    }
    context.changedRows = []
  }
}
