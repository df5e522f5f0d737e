/// Answers the encryption library's requests: from the cache, the application or the server.
struct LibraryRequests {
  private let recoveryKey: RecoveryKeySource
  private let session: Session
  private let cache: Cache
  private let history: HistoryLoader

  init(_ context: Context, _ session: Session, _ cache: Cache, _ history: HistoryLoader) {
    recoveryKey = RecoveryKeySource(context)
    self.session = session
    self.cache = cache
    self.history = history
  }

  func answer(_ request: JSONObject, reply: @escaping Reply<JSONObject>) {
    switch request.type {
    case "stored":
      let messages = request.get("places", or: [MessageAt]()).compactMap {
        cache[$0.chat]?.current($0.seq)?.patched(["chat": $0.chat])
      }
      reply(.success(JSONObject(fields: ["messages": messages])))
    case "placeholders":
      reply(.success(JSONObject(fields: ["messages": cache.all.filter { $0.summary.encrypted }.flatMap(placeholders)])))
    case "recovery_key":
      recoveryKey.fetch(reply)
    case _ where !session.online:
      reply(.failure(ParleyError(.offline, "there is no connection")))
    case "refetch":
      history.fetch(HistoryRequest(json: request.patched(["type": nil])), timeoutMs: queryTimeoutMs) {
        reply($0.map { page in JSONObject(fields: ["seqs": page.messages.map { $0.seq }]) })
      }
    default:
      session.requests.add(request, timeoutMs: queryTimeoutMs, reply: reply).gate = .library
    }
  }

  private func placeholders(in chat: ChatRecord) -> [JSONObject] {
    let all = chat.timeline.all + [chat.last].compactMap { $0 }.filter { chat.timeline[$0.seq] != $0 }
    let unreadable = all.filter {
      [$0.undecryptable, $0.quote?.undecryptable].contains { $0 != nil && $0 != .invalid }
    }
    return unreadable.map {
      JSONObject(fields: [
        "chat": chat.id, "seq": $0.seq, "undecryptable": $0.json["undecryptable"],
        "quote": JSONObject(fields: ["undecryptable": $0.quote?.undecryptable]),
      ])
    }
  }
}
