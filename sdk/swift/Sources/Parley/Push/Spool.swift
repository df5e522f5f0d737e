import Foundation

private let spoolMax = 1000

/// The files that a client shares with push handlers. The client writes the account, and handlers add one file per
/// request. Each file appears by a rename, so that no lock is needed.
struct Spool: Sendable {
  struct Account: Sendable {
    let address: ServerAddress
    let user: String
    let device: String
    var encrypted: Set<String> = []

    /// The server's time minus that of the device.
    var skewMs = 0

    /// The client has the option `encryption`, and its option `required`.
    var encrypts = false
    var isRequired = false

    /// The client has the option `threads`.
    var hasThreads = false

    /// The chats whose conversion is in the client's outbox.
    var converting: Set<String> = []
    var tenant = TenantRecord()

    /// The chats to which a handler sends no text.
    var secretChats: Set<String> { encrypted.union(converting) }
  }

  let folder: URL
  private var accountFile: URL { folder.appendingPathComponent("account.json") }

  init(_ directory: URL) { folder = directory.appendingPathComponent("parley-spool") }

  /// Nil before the first client, and after a logout.
  func readAccount() throws -> Account? {
    guard let json = try accountFile.readObject(), let address = try? ServerAddress(json.get("url", or: "")),
      let user: String = json.get("user"), let device: String = json.get("device"),
      let encrypted: [String] = json.get("encrypted")
    else { return nil }
    return Account(
      address: address, user: user, device: device, encrypted: Set(encrypted), skewMs: json.get("skew_ms", or: 0),
      encrypts: json.get("encrypts", or: false), isRequired: json.get("required", or: false),
      hasThreads: json.get("threads", or: false), converting: Set(json.get("converting", or: [String]())),
      tenant: TenantRecord(json: json.get("owner", or: JSONObject())))
  }

  func write(_ account: Account) throws {
    let json = JSONObject(fields: [
      "url": account.address.base.absoluteString, "user": account.user, "device": account.device,
      "encrypted": Array(account.encrypted), "skew_ms": account.skewMs, "encrypts": account.encrypts,
      "required": account.isRequired, "threads": account.hasThreads, "converting": Array(account.converting),
      "owner": account.tenant.json,
    ])
    try folder.createFolder()
    try accountFile.store(object: json)
  }

  func add(_ frame: JSONObject) throws -> URL {
    let files = try files()
    guard files.count < spoolMax else { throw ParleyError(.outboxFull, "the spool already has \(spoolMax) requests") }
    let last = files.last.flatMap { Int($0.lastPathComponent.prefix(12)) } ?? 0
    // Release 1.1.0 would send a ``PushAction`` without its chat, but it ignores this suffix.
    let suffix = frame["push"] == nil ? "request" : "action"
    let file = folder.appendingPathComponent("\(String(format: "%012ld", last + 1)).\(newId()).\(suffix)")
    try file.store(object: frame)
    return file
  }

  /// The readable requests, oldest first.
  func list() throws -> [(file: URL, frame: JSONObject)] {
    try files().compactMap { file in
      guard let frame = try file.readObject(), frame.type == "send" || frame.type == "read" else { return nil }
      return (file, frame)
    }
  }

  private func files() throws -> [URL] {
    try folder.children().filter { $0.pathExtension == "request" || $0.pathExtension == "action" }
  }
}
