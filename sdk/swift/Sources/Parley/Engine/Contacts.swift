/// The user's own labels for other users. Each has its own row, because a user may have thousands.
final class Contacts {
  private let context: Context
  private var names: [String: String]  // by user ID

  init(_ context: Context, _ stored: Stored) {
    self.context = context
    names = stored.table("contact").mapValues { $0.get("name", or: "") }
    // Releases up to 1.5.0 store all contacts in one row.
    if let all: JSONObject = stored["contacts"] {
      for (user, name) in zip(all.keys, all.values) { self[user] = String(jsonValue: name) }
      context.save("contacts", nil)
    }
  }

  /// Nil removes the contact.
  subscript(user: String) -> String? {
    get { names[user] }
    set {
      names[user] = newValue
      context.save("contact/\(user)", newValue.map { JSONObject(fields: ["name": $0]) })
    }
  }

  func clear() {
    for user in Array(names.keys) { self[user] = nil }
  }
}
