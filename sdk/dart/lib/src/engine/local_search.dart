import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'outbox.dart';

const _noSpaces =
    r'[\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Laoo}\p{sc=Khmr}\p{sc=Mymr}\p{sc=Tibt}]';
const _letter = r'[\p{L}\p{N}\p{M}]';
final _terms = RegExp(r'"([^"]*)"|([^\s"]+)');
const _inWord = '(?!$_noSpaces)$_letter';
final _startsWord = RegExp('^$_inWord', unicode: true);
final _endsWord = RegExp('$_inWord\$', unicode: true);

/// Returns the cached messages that match the query and the filters of [search], newest first.
List<Message> searchCache(Cache cache, Outbox outbox, SearchRequest search, int limit) {
  final (wanted, excluded) = (_patternsOf(search.query), _patternsOf(search.exclude));
  final isNarrowed = search.sender.isNotEmpty || search.sinceMs > 0 || search.untilMs > 0 || search.hasFile;
  if (wanted.isEmpty && excluded.isEmpty && !isNarrowed) return const [];
  bool matches(Message message) {
    if (!_hasContent(message) || !_passes(message, search)) return false;
    final text = [message.body, ...message.attachments.map((file) => file.name)].join('\x00');
    return wanted.every(text.contains) && !excluded.any(text.contains);
  }

  final found = [
    for (final record in search.json['chat'] == null ? cache.all : [?cache[search.chat]])
      ...[
        ...record.timeline.all,
        if (record.last case final last? when record.timeline[last.seq] == null) last,
      ].map(outbox.overlay(record.id).message).where(matches),
  ]..sort((a, b) => a.tsMs == b.tsMs ? b.seq - a.seq : b.tsMs - a.tsMs);
  return found.take(limit).toList();
}

bool _hasContent(Message message) =>
    message.kind == EntryKind.text &&
    !message.encrypted &&
    (message.body.isNotEmpty || message.attachments.isNotEmpty || message.metadata.isNotEmpty);

bool _passes(Message message, SearchRequest search) =>
    (search.sender.isEmpty || message.sender == search.sender) &&
    (!search.hasFile || message.attachments.isNotEmpty) &&
    message.tsMs >= search.sinceMs &&
    (search.untilMs == 0 || message.tsMs < search.untilMs);

List<RegExp> _patternsOf(String query) => [
  for (final match in _terms.allMatches(query))
    if ((match[1] ?? match[2]!).trim() case final term when term.isNotEmpty)
      _patternOf(term, isPhrase: match[1] != null),
];

/// A term starts at the beginning of a word, and a phrase also ends at the end of one. In a script without spaces, any
/// character is a word.
RegExp _patternOf(String term, {required bool isPhrase}) {
  final start = _startsWord.hasMatch(term) ? '(?<!$_inWord)' : '';
  final end = isPhrase && _endsWord.hasMatch(term) ? '(?!$_inWord)' : '';
  final words = term.split(RegExp(r'\s+')).map(RegExp.escape).join(r'\s+');
  return RegExp('$start$words$end', caseSensitive: false, unicode: true);
}
