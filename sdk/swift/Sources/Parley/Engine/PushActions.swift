private let actionsMax = 1000
private let chatsPerPage = 100

/// A reply or a read mark that the user has given to a notification. Its chat may be known only by a hash.
struct PushAction: ParleyModel {
  let json: JSONObject

  var payload: PushPayload { PushPayload(json: json.get("push", or: [:])) }
  var isReply: Bool { json.type == "send" }
  var id: String? { json.get("client_msg_id") }
  var error: ParleyError? { json.get("error").map(ParleyError.init(_:)) }

  /// When the user acted, on the device's clock.
  var atMs: Int { json.get("at_ms", or: 0) }

  func message(in chat: String?) -> SendRequest {
    let message = SendRequest(chat: chat, clientMsgId: id, body: json.get("body"))
    return payload.thread == nil ? message : message.patched(["reply_to": payload.seq, "thread_only": true])
  }

  /// The request for a read mark. Without a seq, it needs a ``ReadSearch``.
  func read(in chat: String) -> JSONObject? {
    guard let seq = payload.seq else { return nil }
    guard let thread = payload.thread else { return ReadRequest(chat: chat, seq: seq).frame }
    return ThreadReadRequest(chat: chat, thread: thread, seq: seq).frame
  }
}

/// Finds the newest message up to a time. A read mark without a seq must not cover what the user has not seen.
struct ReadSearch {
  private(set) var next: HistoryRequest?
  private(set) var found: ReadRequest?
  private let untilMs: Int

  init(_ chat: String, untilMs: Int) {
    next = HistoryRequest(chat: chat, limit: 100, messagesOnly: true)
    self.untilMs = untilMs
  }

  /// Takes the response to `next`.
  mutating func add(_ page: MessagePage) {
    found = page.messages.last { $0.tsMs <= untilMs }.map {
      ReadRequest(chat: next?.chat, seq: $0.seq, messageId: $0.json.get("message_id"))
    }
    next = found == nil && page.hasMore ? page.messages.first.flatMap { next?.patched(["before": $0.seq]) } : nil
  }
}

/// Keeps actions until they can enter the outbox. Their chat must be listed first, because only then does the device
/// know whether it is encrypted.
final class PushActions {
  private final class Item: Unique {
    let number: Int
    var action: PushAction

    /// The sockets on which the server was last asked for the action's chat, and for the message to mark as read.
    var chatAskedOn: Int?
    var messageAskedOn: Int?

    init(_ number: Int, _ action: PushAction) {
      self.number = number
      self.action = action
    }
  }

  /// Increases with each change.
  private(set) var version = 0

  private let context: Context
  private let session: Session
  private let cache: Cache
  private let outbox: Outbox
  private var items: [Item]
  private var lastNumber: Int
  private var hashes: [String: String] = [:]  // by chat ID

  init(_ context: Context, _ stored: Stored, _ session: Session, _ cache: Cache, _ outbox: Outbox) {
    self.context = context
    self.session = session
    self.cache = cache
    self.outbox = outbox
    items = stored.table("action").map { Item(Int($0) ?? 0, PushAction(json: $1)) }.sorted { $0.number < $1.number }
    lastNumber = items.last?.number ?? 0
  }

  var isIdle: Bool { items.allSatisfy { $0.action.error != nil } }

  var pending: [PendingMessage] {
    items.map { $0.action }.filter { $0.isReply }.map {
      PendingMessage(
        request: $0.message(in: nil), chat: nil, createdMs: $0.atMs + context.skewMs, files: [], sent: false,
        error: $0.error, delay: nil, number: 0)
    }
  }

  func add(_ action: PushAction) -> Result<Void, ParleyError> {
    if action.isReply, items.contains(where: { $0.action.id == action.id }) { return .success(()) }
    guard items.count < actionsMax else {
      return .failure(ParleyError(.outboxFull, "\(actionsMax) actions on notifications are waiting for their chats"))
    }
    lastNumber += 1
    let item = Item(lastNumber, action)
    items.append(item)
    change(item, [:])
    step(isListComplete: false)  // a later request of the spool must not overtake it
    return .success(())
  }

  // These calls apply to rejected replies. The handler may have sent any other.
  func cancel(_ id: String) -> Bool { rejected(id).map(remove) != nil }
  func retry(_ id: String) -> Bool { rejected(id).map { change($0, ["error": nil]) } != nil }
  func editPending(_ id: String, body: String) -> Bool { rejected(id).map { change($0, ["body": body]) } != nil }

  func clear() { items.forEach(remove) }

  func step(isListComplete: Bool) {
    if items.isEmpty { hashes = [:] }
    var unknown: [Item] = []
    for item in items where item.action.error == nil {
      let action = item.action
      if let error = session.tenant.record.refusal(ofName: action.payload.json.tenant) {
        reject(item, error)
        continue
      }
      guard let chat = find(action.payload) else {
        if isListComplete, mayAsk(&item.chatAskedOn) { unknown.append(item) }
        continue
      }
      if action.isReply {
        move(item, as: action.message(in: chat).frame)
      } else if let frame = action.read(in: chat) {
        move(item, as: frame)
      } else if mayAsk(&item.messageAskedOn) {
        read(item, ReadSearch(chat, untilMs: action.atMs + context.skewMs))
      }
    }
    if !unknown.isEmpty { rejectForeign(unknown) }
  }

  private func find(_ payload: PushPayload) -> String? {
    cache.all.first { $0.listed && names(payload, $0.id) }?.id
  }

  private func names(_ payload: PushPayload, _ chat: String) -> Bool {
    if payload.hash.isEmpty { return payload.chat == chat }
    if hashes[chat] == nil { hashes[chat] = PushPayload.hash(of: chat, on: session.device) }
    return hashes[chat] == payload.hash
  }

  /// Returns true once per connection.
  private func mayAsk(_ askedOn: inout Int?) -> Bool {
    guard session.live, askedOn != session.socket else { return false }
    askedOn = session.socket
    return true
  }

  private func move(_ item: Item, as frame: JSONObject) {
    guard !outbox.isFull else { return }
    outbox.add(frame, shared: true, createdMs: item.action.atMs + context.skewMs) { _ in }
    remove(item)
  }

  private func read(_ item: Item, _ search: ReadSearch) {
    guard let request = search.next else { return search.found.map { move(item, as: $0.frame) } ?? remove(item) }
    session.requests.ask(request, timeoutMs: queryTimeoutMs) { [self] result in
      guard items.contains(item) else { return }
      switch result {
      case .success(let page):
        var rest = search
        rest.add(page)
        read(item, rest)
      case .failure(let error):
        if !error.isTemporary { reject(item, error) }
      }
    }
  }

  /// Rejects the actions whose chats the server does not list either. If the inbox only lags behind the notification,
  /// the chat is among the newest ones.
  private func rejectForeign(_ unknown: [Item]) {
    session.requests.ask(ChatsRequest(limit: chatsPerPage), timeoutMs: queryTimeoutMs) { [self] result in
      guard let page = try? result.get() else { return }
      for item in unknown where items.contains(item) {
        let payload = item.action.payload
        if find(payload) == nil, !page.chats.contains(where: { names(payload, $0.chat) }) { reject(item, .noChat) }
      }
    }
  }

  private func reject(_ item: Item, _ error: ParleyError) {
    if item.action.isReply { return change(item, ["error": ErrorFrame(name: error.name, message: error.message)]) }
    context.act(.log(event: "push_unresolved", detail: error.name))
    remove(item)
  }

  private func rejected(_ id: String) -> Item? { items.first { $0.action.id == id && $0.action.error != nil } }

  private func change(_ item: Item, _ fields: Fields) {
    item.action = item.action.patched(fields)
    item.chatAskedOn = nil
    context.save("action/\(item.number)", item.action)
    version += 1
  }

  private func remove(_ item: Item) {
    items.removeAll { $0 === item }
    context.save("action/\(item.number)", nil)
    version += 1
  }
}
