/// Narrows a search. With a filter, the query may be empty.
final class SearchFilters {
  const SearchFilters({this.sender, this.since, this.until, this.hasFile = false, this.exclude});

  /// Only the messages of this user.
  final String? sender;

  /// Only messages from this time on, in Unix milliseconds.
  final int? since;

  /// Only messages before this time, in Unix milliseconds.
  final int? until;

  /// Only messages with an attachment.
  final bool hasFile;

  /// Omits the messages that have any of these words or quoted phrases.
  final String? exclude;
}
