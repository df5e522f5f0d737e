/// A query for the cached messages, with its filters.
struct LocalSearch {
  private let search: SearchRequest
  private let wanted: [SearchTerm]
  private let excluded: [SearchTerm]

  init(_ search: SearchRequest) {
    self.search = search
    wanted = SearchTerm.all(in: search.query)
    excluded = SearchTerm.all(in: search.exclude)
  }

  func matches(_ message: Message) -> Bool {
    guard !wanted.isEmpty || !excluded.isEmpty || search.isNarrowed, passes(message) else { return false }
    let texts = ([message.body] + message.attachments.map { $0.name }).map(fold)
    func has(_ term: SearchTerm) -> Bool { texts.contains(where: term.isIn) }
    return wanted.allSatisfy(has) && !excluded.contains(where: has)
  }

  private func passes(_ message: Message) -> Bool {
    guard message.kind == .text, !message.encrypted else { return false }
    if message.body.isEmpty, message.attachments.isEmpty, message.json["metadata"] == nil { return false }
    if !search.sender.isEmpty, message.sender != search.sender { return false }
    if search.hasFile, message.attachments.isEmpty { return false }
    return message.tsMs >= search.sinceMs && (search.untilMs == 0 || message.tsMs < search.untilMs)
  }
}
