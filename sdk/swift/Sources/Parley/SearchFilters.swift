/// Narrows a search. With a filter, the query may be empty.
public struct SearchFilters: Hashable, Sendable {
  /// Only the messages of this user.
  public var sender: String?

  /// Only messages from this time on, in Unix milliseconds.
  public var since: Int?

  /// Only messages before this time, in Unix milliseconds.
  public var until: Int?

  /// Only messages with an attachment.
  public var hasFile: Bool

  /// Omits the messages that have any of these words or quoted phrases.
  public var exclude: String?

  public init(
    sender: String? = nil, since: Int? = nil, until: Int? = nil, hasFile: Bool = false, exclude: String? = nil
  ) {
    self.sender = sender
    self.since = since
    self.until = until
    self.hasFile = hasFile
    self.exclude = exclude
  }

  func request(_ query: String, in chat: String?, after: String? = nil, limit: Int? = nil) -> SearchRequest {
    SearchRequest(
      query: query, chat: chat, after: after, limit: limit, sender: sender, sinceMs: since, untilMs: until,
      hasFile: hasFile ? true : nil, exclude: exclude)
  }
}

extension SearchRequest {
  /// Whether it has a filter other than `exclude`.
  var isNarrowed: Bool { !sender.isEmpty || sinceMs != 0 || untilMs != 0 || hasFile }
}
