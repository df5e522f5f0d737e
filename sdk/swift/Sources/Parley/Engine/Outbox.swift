import Foundation

private let outboxMax = 10_000
private let resyncWaitMs = 10_000  // a resync may have skipped the entry that a confirmed message is waiting for
private let followersMax = 32  // in all chats together, so that stalled chats cannot fill the session's window
private let settleMs = 10_000  // another device may overwrite a confirmed change before this one receives its effect
private let rejectedMax = 100  // changes, because an app need not cancel them
private let uploadsMax = 3
private let refMs = 23 * 3_600_000  // the server accepts a file's ref for 24 hours
private let returnsMax = 2  // a follower that has failed this often waits for its turn, which bounds the repeated work

/// The durable queue of the user's changes. The items of a chat are sent one at a time, so that a retried message is
/// not overtaken by the next one. The exception is a follower: a message that names the one before it as its
/// predecessor, so that the server keeps the order. Chats do not block each other. ``KeyWaits`` and
/// ``OutboxItem/waiting(among:)`` have the other exceptions.
final class Outbox {
  private struct Lane: Hashable {
    let hasMessages: Bool
    let target: String?
  }

  var onConfirmed: (_ request: JSONObject, _ response: JSONObject, _ calledMs: Int) -> Void = { _, _, _ in }

  /// Increases with each change.
  private(set) var version = 0

  private let context: Context
  private let session: Session
  private let cache: Cache
  private let history: HistoryLoader
  private let fileCache: FileCache
  private let cipher: Cipher?
  private let folder: URL?
  private let alarm: Alarm
  private var items: [OutboxItem]
  private var uploads: [OutboxItem: Upload] = [:]
  private var sealings: [OutboxItem: Sealing] = [:]
  private var overlaid: [String?: [OutboxItem]]?  // by chat
  private(set) var lastNumber: Int
  private let lastLoaded: Int

  init(
    _ context: Context, _ stored: Stored, _ session: Session, _ cache: Cache, _ history: HistoryLoader,
    _ fileCache: FileCache, _ cipher: Cipher?, folder: URL?
  ) {
    self.context = context
    self.session = session
    self.cache = cache
    self.history = history
    self.fileCache = fileCache
    self.cipher = cipher
    self.folder = folder
    alarm = Alarm(context)
    items = stored.table("outbox").map { OutboxItem(Int($0) ?? 0, $1) }.sorted { $0.number < $1.number }
    lastNumber = items.last?.number ?? 0
    lastLoaded = lastNumber
  }

  // MARK: What the application sees

  var open: [OutboxItem] { items.filter { $0.isOpen } }
  var isIdle: Bool { !items.contains { $0.isOpen } }
  var isFull: Bool { items.count >= outboxMax }
  var fileIds: Set<String> { Set(items.flatMap { $0.files.flatMap { [$0.id, $0.uploaded.id] } }) }

  var changes: [PendingChange] {
    items.filter { $0.isChange && $0.sent == nil }.map {
      PendingChange(id: $0.handle, frame: $0.frame, createdMs: $0.createdMs, error: $0.error)
    }
  }

  var pending: [PendingMessage] {
    items.filter { $0.isMessage }.map { item in
      let files = item.files.compactMap { file -> PendingFile? in
        let progress = uploads[item].flatMap { $0.file == file ? $0.sentBytes : nil } ?? 0
        let bytes = file.attachment.ref.isEmpty ? progress : file.attachment.size
        return folder.map {
          PendingFile(url: $0.appendingPathComponent(file.id), attachment: file.attachment, sentBytes: bytes)
        }
      }
      return PendingMessage(
        request: SendRequest(json: item.frame), chat: chat(of: item), createdMs: item.createdMs, files: files,
        sent: item.sent != nil, error: item.error, delay: item.isOpen ? item.delay : nil, number: item.number)
    }
  }

  /// The highest seq of a chat's confirmed items, whose entries may still be on their way.
  func sentSeq(in chat: String) -> Int {
    let confirmed: [Sent] = items.compactMap { $0.sent }
    return confirmed.filter { $0.chat == chat }.map { $0.seq }.max() ?? 0
  }

  func overlay(_ chat: String) -> Overlay {
    if overlaid == nil {
      overlaid = Dictionary(grouping: items.filter { $0.isOverlaid && $0.error == nil }) { $0.chat }
    }
    return Overlay(items: overlaid?[chat] ?? [], me: context.user, confirmedSeq: cache[chat]?.clearedSeq ?? 0)
  }

  // MARK: Calls from the application

  func add(
    _ frame: JSONObject, keepsMentions: Bool = false, shared: Bool = false, files: [StoredFile] = [],
    createdMs: Int? = nil, clearsAll: Bool = false, reply: @escaping Reply<JSONObject>
  ) {
    var frame = withTargetIds(withChangedFields(frame), cache, era: session.era)
    let delaysDeletion = endangersForward(frame)
    if delaysDeletion { frame["delete_messages"] = nil }
    let item = newItem([
      "frame": frame, "keeps_mentions": keepsMentions, "shared": shared, "files": files,
      "created_ms": createdMs ?? context.serverMs,
    ])
    if clearsAll { item.clearEra = session.era }
    if item.type == "read" || item.type == "chat.clear" {
      item.readCount = cache[item.chat]?.mark(at: item.seq).count ?? 0
    }
    if let known = items(withId: item.id).first(where: { $0.chat == item.chat && $0.to == item.to }) {
      guard known.error != nil else {
        deleteFiles(of: item)
        if let sent = known.sent { reply(.success(sent.json)) } else { known.replies.append(reply) }
        return
      }
      handOver(from: known, to: item)  // the caller retries a rejected message
    }
    if let error = obstacle(to: item) {
      deleteFiles(of: item)
      return reply(.failure(error))
    }
    item.replies = [reply]
    for old in items where item.supersedes(old) {
      if session.tenant.isFirstToken, old.number <= lastLoaded { continue }  // see `rejectNew`
      item.replies += old.replies
      remove(old)
    }
    items.append(item)
    save(item)
    if delaysDeletion { addDeletion(for: item) }
  }

  /// Whether `frame` is a ban that may delete the source of an unsent forward.
  private func endangersForward(_ frame: JSONObject) -> Bool {
    guard frame.type == "chat.ban", frame["delete_messages"] == true, frame["ban_id"] == nil else { return false }
    let user: String = frame.get("user", or: "")
    for item in items where item.isOpen {
      guard let source: MessageAt = item.frame.get("forward"), source.chat == frame.chat else { continue }
      let message: Message? = cache[frame.chat]?.timeline[source.seq]
      if (message?.sender ?? user) == user { return true }
    }
    return false
  }

  /// A ban is urgent, so only this second request waits for the forward.
  private func addDeletion(for ban: OutboxItem) {
    let id = newMessageId(serverMs: context.serverMs)
    let frame = ban.frame.patched(["client_msg_id": id, "ban_id": ban.id, "delete_messages": true])
    let item = newItem(["frame": frame, "created_ms": context.serverMs])
    items.append(item)
    save(item)
  }

  /// Returns false if the item is unknown, or if the server may be executing it.
  func cancel(_ id: String) -> Bool {
    guard let item = revocable(id).first else { return false }
    rejectUndecided(behind: item)
    remove(item)
    item.complete(.failure(ParleyError(.cancelled, "the request was cancelled")))
    return true
  }

  /// Moves a rejected item to the end of the queue.
  func retry(_ id: String) -> Bool {
    guard let old = revocable(id).first(where: { $0.error != nil }) else { return false }
    moveToEnd(old)
    return true
  }

  private func moveToEnd(_ old: OutboxItem) {
    let item = newItem(["frame": old.frame, "shared": old.shared, "created_ms": context.serverMs])
    item.keepsMentions = old.keepsMentions
    item.replies = old.replies
    handOver(from: old, to: item)
    items.append(item)
    save(item)
  }

  func editPending(_ id: String, body: String) -> Bool {
    guard let item = revocable(id).first(where: { $0.isMessage }) else { return false }
    item.frame["body"] = .string(body)
    if item.isOpen, !item.isSecret, session.delegate.overtakesConversion(item.frame) {
      moveToEnd(item)  // the new text must not precede the conversion
      return true
    }
    item.call == nil && sealings[item] == nil ? save(item) : requeue(item)
    return true
  }

  /// Rejects the writes since the start, which came from a login of another tenant. Those of the spool stay.
  func rejectNew(_ error: ParleyError) {
    for item in open where item.number > lastLoaded && !item.shared { reject(item, error) }
  }

  /// Rejects messages and edits during a ban, so that its end does not post them.
  private func rejectForBan(_ ban: ParleyError) {
    for item in open where item.isMessage || item.type == "message.edit" { reject(item, ban) }
  }

  func clear() { items.forEach(remove) }

  // MARK: Events

  /// Removes a confirmed change, whose effect the caller has fetched.
  func settle(_ frame: JSONObject) { items.filter { $0.sent != nil && $0.frame == frame }.forEach(remove) }

  /// Completes a message by its inbox entry, which can arrive before the response or instead of it.
  func arrived(_ entry: Message) {
    guard entry.sender == context.user else { return }
    let candidates = items(withId: entry.clientMsgId)
    let match = candidates.first { chat(of: $0).map { $0 == entry.chat } ?? (candidates.count == 1) }
    guard let item = match, item.sent == nil, item.type != "chat.join" else { return }  // a join returns a summary
    let sent = Sent(
      state: .sent, chat: entry.chat, seq: entry.seq, messageId: entry.messageId, tsMs: entry.tsMs,
      clientMsgId: entry.clientMsgId)
    confirm(item, sent.json)
  }

  func resynced() {
    let waiting = items.filter { $0.sent != nil && $0.isMessage }
    if !waiting.isEmpty { Alarm(context) { [unowned self] in waiting.forEach(remove) }.set(after: resyncWaitMs) }
  }

  // MARK: Sending

  func step() {
    removeSettled()
    if let ban = session.ban { rejectForBan(ban) }
    keepDrafts()
    let undecided = matchConversions()
    let followers = items.filter { $0.follows && $0.isOpen }
    var blocked = Set(followers.map(lane))
    var delayed: [Lane: [OutboxItem]] = [:]
    var keyWaits = KeyWaits<Lane>(now: context.now, alarm: alarm, isLive: session.live)
    let postponed = OutboxItem.waiting(among: open)
    for item in items where item.isOpen {
      if postponed.contains(item), !item.endsChat { continue }  // a forward can wait for days, so later items go first
      let lane = lane(of: item)
      if blocked.contains(lane) || keyWaits.holds(item, in: lane) { continue }
      let waiting = delayed[lane, default: []]
      if waiting.contains(where: { $0.seq == item.seq && $0.isAmongMessages == item.isAmongMessages }) { continue }
      // Slow mode delays only a chat's messages, and cold storage only the changes to one message.
      // A chat has only one unread mark, whichever message it names.
      if item.type != "chat.unread", item.call?.delay?.chatLimit.isEmpty == false {
        delayed[lane, default: []].append(item)
      } else if !keyWaits.admits(item, in: lane) {
        blocked.insert(lane)
      }
      if !item.started, !undecided.contains(item), !postponed.contains(item) { start(item) }
    }
    for (_, upload) in uploads.sorted(by: { $0.key.number < $1.key.number }) { upload.step() }
    guard session.online else { return }
    sendFollowers(room: followers.reduce(followersMax) { $0 - $1.weight }, except: undecided)
  }

  /// Stores which items the server may have executed, so that `cancel` also knows it after a restart.
  func saveAttempts() {
    for item in items where item.sent == nil && item.call?.inDoubt == !item.inDoubt {
      item.inDoubt.toggle()
      save(item)
    }
  }

  /// Extends a clear without a seq over the user's own leave or deletion, if no other entry lies between.
  private func coverEnd(_ item: OutboxItem) {
    guard let era = item.clearEra, let end = cache[item.chat]?.endSeq, end - 1 == item.seq else { return }
    item.seq = end
    item.frame = item.frame.patched(["seq": end, "message_id": nil, "cursor_era": era])
    save(item)
  }

  private func start(_ item: OutboxItem) {
    coverEnd(item)
    if needsSealing(item) { return seal(item) }
    if let index = item.nextFile { return upload(index, of: item) }
    item.started = true
    item.followable = item.isMessage
    guard item.keepsMentions, currentVersion(for: item) == nil, let chat = item.chat else { return send(item) }
    history.reload(chat, item.seq) { if item.isOpen, self.items.contains(item) { self.send(item) } }
  }

  private func upload(_ index: Int, of item: OutboxItem) {
    guard uploads.count < uploadsMax else { return }
    item.started = true
    uploads[item] = Upload(context, session, item.files[index], of: item.frame) { [unowned self] file in
      guard file != item.files[index] else { return touch(item) }
      item.files[index] = file
      save(item)
    } reply: { [unowned self] in
      switch $0 {
      case .success:
        requeue(item)
      case .failure(let error):
        item.files[index].key == nil ? plaintextFailed(item, error) : reject(item, error)
        alarm.set(after: 0)  // the chat's next item can start
      }
    }
  }

  /// The message that `edit` changes, or a confirmed edit of it whose entry has not arrived.
  private func currentVersion(for edit: OutboxItem) -> JSONObject? {
    let earlier = items.last { $0.editsText && $0.sent?.chat == edit.chat && $0.seq == edit.seq }
    return earlier?.frame ?? cache[edit.chat]?.timeline[edit.seq]?.json
  }

  private func send(_ item: OutboxItem) {
    if item.keepsMentions {
      let current = currentVersion(for: item)
      for key in ["mentions", "mention_all"] { item.frame[key] = current?[key] }
      item.keepsMentions = false
      save(item)  // a retry after a restart must be identical
    }
    submit(item.frameWithFiles, for: item) {
      $0.kind == .encryptionRequired ? self.plaintextFailed(item, $0) : self.sendFailed(item, $0)
    }
  }

  private func sendFollowers(room: Int, except undecided: Set<OutboxItem>) {
    var (room, last) = (room, [Lane: OutboxItem]())
    for item in items where room > 0 && item.isOpen {
      guard let previous = last.updateValue(item, forKey: lane(of: item)), previous.followable,
        previous.call?.delay == nil,
        previous.id != item.id, !item.started, item.isMessage, item.files.isEmpty, item.returns < returnsMax,
        item.weight <= room, !needsSealing(item), !undecided.contains(item)
      else { continue }
      // The server would accept the follower of a stored message ahead of the messages before it.
      let cached = cache[chat(of: item)]?.timeline.all ?? []
      if cached.contains(where: { $0.clientMsgId == item.id && $0.sender == context.user }) { continue }
      room -= item.weight
      (item.started, item.follows, item.followable) = (true, true, true)
      submit(item.frame.patched(["predecessor": previous.id]), for: item) { [wasInDoubt = item.inDoubt] in
        self.followerFailed(item, $0, wasInDoubt: wasInDoubt)
      }
    }
  }

  private func submit(_ frame: JSONObject, for item: OutboxItem, failed: @escaping (ParleyError) -> Void) {
    item.call = session.requests.add(frame) {
      switch $0 {
      case .success(let response): self.confirm(item, response)
      case .failure(let error): failed(error)
      }
    }
    item.call?.createdAt -= max(0, context.serverMs - item.createdMs)
  }

  // MARK: Encryption

  /// A conversion that bypasses the outbox precedes the items that were added later.
  var conversions: Conversions {
    let unstored = session.requests.unstored.filter { $0.frame["encrypted"] != nil }
    return Conversions(cache, among: unstored.map { OutboxItem($0.lastItem, ["frame": .object($0.frame)]) } + items)
  }

  /// A message and a conversion may name one chat differently, and turn out to match only later. Returns the messages
  /// that have to wait because this is still unknown.
  private func matchConversions() -> Set<OutboxItem> {
    let all = conversions
    if all.isEmpty { return [] }
    let waiting = items.filter { $0.isOpen && $0.isMessage && !$0.isSecret && !$0.started }
    for item in waiting where all.before(item).cover(item.frame) {
      item.isSecret = true
      save(item)
    }
    return Set(waiting.filter { all.before($0).mayCover($0.frame) })
  }

  /// Handles the failure of a request that bypassed the outbox, and followed the item `lastItem`.
  func unstoredFailed(_ frame: JSONObject, lastItem: Int) {
    rejectUndecided(behind: OutboxItem(lastItem, ["frame": .object(frame)]))
  }

  /// If `failed` is a conversion, rejects the messages that may be for its chat, because they cannot be matched later.
  private func rejectUndecided(behind failed: OutboxItem) {
    let conversion = Conversions(cache, among: [failed])
    if conversion.isEmpty { return }
    for item in open where item.isMessage && !item.started && conversion.before(item).mayCover(item.frame) {
      reject(item, ParleyError(.encryptionRequired, "a conversion has failed that may be for this message's chat"))
    }
  }

  /// Ends the pauses of the items that wait for keys.
  func resume() { for sealing in sealings.values { sealing.resume() } }

  private func isSecret(_ item: OutboxItem) -> Bool {
    item.isSecret || cipher.map { $0.isRequired || cache.isEncrypted(target: item.frame) } == true
  }

  private func needsSealing(_ item: OutboxItem) -> Bool {
    guard cipher != nil else { return item.isSecret }
    switch item.type {
    case "send", "message.edit":
      let source: MessageAt? = item.frame.get("forward")
      return isSecret(item) || source.map { item.needsCopy || cache.isEncrypted($0.chat) } == true
    case "report", "chat.leave": return cache.isEncrypted(item.chat)
    default: return false
    }
  }

  /// The draft of an encrypted chat stays on the device. Only an empty one is sent, to delete that of the server.
  private func keepDrafts() {
    for item in items where item.type == "draft" && item.isOpen {
      let (chat, isEmpty) = (item.chat ?? "", item.frame.get("body", or: "").isEmpty)
      let isLocal = cipher != nil && isSecret(item)
      cache.encrypted.setDraft(isLocal && !isEmpty ? JSONObject(fields: item.stateFields) : nil, in: chat)
      guard isLocal, !isEmpty || (!item.started && cache[chat]?.state?.json["draft"] == nil) else { continue }
      for old in items where old.type == "draft" && old.chat == chat && old.number <= item.number {
        remove(old)
        old.complete(.success(["type": "done"]))
      }
    }
  }

  private func seal(_ item: OutboxItem) {
    guard let cipher else { return sealed(item, .failed(.cannotEncrypt)) }
    guard session.live, !session.delegate.mustWait(item.frame), !conversions.before(item).cover(item.frame) else {
      return
    }
    let edits = items.filter { $0.type == "message.edit" && $0.sent != nil && $0.chat == item.chat }
    let confirmed = Overlay(items: edits, me: context.user)
    let sealing = Sealing((context, session, cache, history, cipher), item, confirmed: confirmed) { [unowned self] in
      sealed(item, $0)
    }
    (item.started, sealings[item]) = (true, sealing)
    sealing.start(isSecret: isSecret(item))
  }

  private func sealed(_ item: OutboxItem, _ outcome: Sealing.Outcome) {
    switch outcome {
    case .again:
      requeue(item)
    case .upload(let index):
      stop(item)
      item.started = false
      upload(index, of: item)
    case .send(let frame):
      item.delay = nil
      touch(item)
      submit(frame, for: item) { self.ciphertextFailed(item, $0) }
      item.call?.gate = .exempt
    case .delayed:
      touch(item)
    case .failed(let error):
      reject(item, error)
      alarm.set(after: 0)  // the chat's next item can start
    }
  }

  /// Plaintext that is refused because its chat turns out to be encrypted starts again.
  private func plaintextFailed(_ item: OutboxItem, _ error: ParleyError) {
    guard cipher != nil, error.kind == .encryptionRequired, item.hasText else { return reject(item, error) }
    item.needsCopy = true
    guard item.type == "draft" ? error.frame == nil : needsSealing(item) else { return reject(item, error) }
    if error.frame != nil { item.inDoubt = false }
    requeue(item)
  }

  /// `invalid` may mean that a restore has undone the chat's conversion, which the library then repeats.
  private func ciphertextFailed(_ item: OutboxItem, _ error: ParleyError) {
    let isFirst = item.rejections.insert(error.kind).inserted
    guard item.hasText, error.kind == .staleKeys || (error.kind == .invalid && isFirst) else {
      return sendFailed(item, error)
    }
    cipher?.notify("refresh", JSONObject(fields: ["chat": cache.encryptedChat(for: item.frame)]))
    (item.inDoubt, item.call) = (false, nil)
    save(item)
    if isFirst { requeue(item) } else { sealings[item]?.pause(for: error) }
  }

  // MARK: Results

  /// After a temporary error, the follower returns to the queue until its chat has nothing in flight.
  private func followerFailed(_ item: OutboxItem, _ error: ParleyError, wasInDoubt: Bool) {
    if item.call?.delay == nil, error.kind != .offline { return plaintextFailed(item, error) }
    for other in items where other.followable && lane(of: other) == lane(of: item) { other.followable = false }
    item.inDoubt = wasInDoubt || item.call?.inDoubt == true
    item.returns += 1
    requeue(item)
  }

  /// Old refs are replaced only after a rejection, because the retry of a stored message must be identical.
  private func sendFailed(_ item: OutboxItem, _ error: ParleyError) {
    let files = item.files.map { context.serverMs - $0.refMs > refMs ? $0.withRef(nil) : $0 }
    guard error.kind == .invalid, files != item.files else { return reject(item, error) }
    item.files = files
    item.inDoubt = false
    requeue(item)
  }

  private func confirm(_ item: OutboxItem, _ response: JSONObject) {
    if item.type == "read" { cache[item.chat]?.apply(read: item.mark) }
    if item.type == "chat.clear" { cache[item.chat]?.apply(read: (0, item.readCount)) }
    if item.isMessage || item.isOverlaid {
      item.sent = Sent(json: response)
      stop(item)
      item.isChange ? save(item) : deleteRow(of: item)
    } else {
      remove(item)
    }
    onConfirmed(item.frame, response, item.createdMs)
    item.complete(.success(response))
  }

  private func reject(_ item: OutboxItem, _ error: ParleyError) {
    let rejected = items.filter { $0.error != nil && $0.isChange }
    if item.isChange, rejected.count >= rejectedMax { remove(rejected[0]) }
    rejectUndecided(behind: item)
    item.error = error
    stop(item)
    item.isRead ? remove(item) : save(item)
    item.complete(.failure(error))
  }

  /// A confirmed item stays until the cache has its effect, so that the views do not flicker.
  private func removeSettled() {
    var awaited: [String?: Set<String>] = [:]  // the state fields that an earlier item is still going to change
    for item in items where item.sent != nil {
      let (id, fields) = (chat(of: item), item.stateFields.map { $0.key })
      let isShown = cache[id].map(item.isIn) == true && awaited[id, default: []].isDisjoint(with: fields)
      item.settlesAt = session.live && !item.isMessage ? item.settlesAt ?? context.now + settleMs : nil
      if isShown || item.settlesAt ?? .max <= context.now {
        remove(item)
      } else {
        awaited[id, default: []].formUnion(fields)
        if let end = item.settlesAt { alarm.set(within: end - context.now) }
      }
    }
  }

  // MARK: The queue

  private func newItem(_ fields: Fields) -> OutboxItem {
    lastNumber += 1
    let item = OutboxItem(lastNumber, JSONObject(fields: fields))
    item.isSecret = item.hasText && conversions.cover(item.frame)
    return item
  }

  private func obstacle(to item: OutboxItem) -> ParleyError? {
    if isFull { return ParleyError(.outboxFull, "the outbox already has \(outboxMax) requests") }
    // A row that cannot be read again would count as damage.
    return JSON(parsing: item.row().description) == nil
      ? ParleyError(.malformed, "the request is nested too deeply") : nil
  }

  /// An ID is unique only within its chat.
  private func items(withId id: String?) -> [OutboxItem] { id == nil ? [] : items.filter { $0.id == id } }
  private func revocable(_ id: String) -> [OutboxItem] { items.filter { $0.handle == id && $0.isRevocable } }
  private func chat(of item: OutboxItem) -> String? {
    item.sent?.json.chat ?? item.chat ?? cache.target(item.frame)?.id
  }
  private func lane(of item: OutboxItem) -> Lane {
    Lane(hasMessages: item.id != nil || item.isAmongMessages, target: chat(of: item) ?? item.to)
  }

  /// Removes an item. Its successor inherits the files, unless it has its own.
  private func handOver(from old: OutboxItem, to next: OutboxItem) {
    next.isSecret = next.isSecret || old.isSecret
    if next.files.isEmpty { swap(&next.files, &old.files) }
    remove(old)
  }

  private func requeue(_ item: OutboxItem) {
    stop(item)
    (item.started, item.follows, item.followable, item.call) = (false, false, false, nil)
    save(item)
  }

  private func stop(_ item: OutboxItem) {
    session.requests.forget(item.call)
    uploads.removeValue(forKey: item)?.stop()
    sealings.removeValue(forKey: item)?.stop()
  }

  private func remove(_ item: OutboxItem) {
    guard let index = items.firstIndex(of: item) else { return }
    items.remove(at: index)
    stop(item)
    deleteFiles(of: item)
    deleteRow(of: item)
  }

  /// The files of a sent message move into the cache instead.
  private func deleteFiles(of item: OutboxItem) {
    let place = item.sent.map { MessageAt(chat: chat(of: item), seq: $0.seq) }
    for file in item.files {
      if file.key != nil { context.act(.deleteFile(file.id)) }
      if place.map({ fileCache.adopt(file, of: $0) }) != true { context.act(.deleteFile(file.uploaded.id)) }
    }
  }

  private func deleteRow(of item: OutboxItem) {
    context.save("outbox/\(item.number)", nil)
    touch(item)
  }

  private func save(_ item: OutboxItem) {
    context.save("outbox/\(item.number)", later: item.row)
    touch(item)
  }

  private func touch(_ item: OutboxItem) {
    version += 1
    if item.isOverlaid { overlaid = nil }
    if let chat = chat(of: item) { context.changed(chat, row: item.isOverlaid) }
  }
}
