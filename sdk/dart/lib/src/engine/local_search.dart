import '../models.g.dart';
import 'cache.dart';
import 'outbox.dart';

const _noSpaces =
    r'[\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Laoo}\p{sc=Khmr}\p{sc=Mymr}\p{sc=Tibt}]';
const _letter = r'[\p{L}\p{N}\p{M}]';
final _terms = RegExp(r'"([^"]*)"|([^\s"]+)');
final _needsNoBoundary = RegExp('^(?:$_noSpaces|(?!$_letter))', unicode: true);

/// Returns the cached messages that match [query], newest first.
List<Message> searchCache(Cache cache, Outbox outbox, String query, String? chat, int limit) {
  final terms = _terms.allMatches(query).map((it) => (it[1] ?? it[2]!).trim()).where((term) => term.isNotEmpty);
  final patterns = terms.map(_patternOf).toList();
  if (patterns.isEmpty) return const [];
  bool matches(Message message) {
    final text = [message.body, ...message.attachments.map((file) => file.name)].join('\x00');
    return message.kind == EntryKind.text && patterns.every(text.contains);
  }

  final found = [
    for (final record in chat == null ? cache.all : [?cache[chat]])
      ...[
        ...record.timeline.all,
        if (record.last case final last? when record.timeline[last.seq] == null) last,
      ].map(outbox.overlay(record.id).message).where(matches),
  ]..sort((a, b) => a.tsMs == b.tsMs ? b.seq - a.seq : b.tsMs - a.tsMs);
  return found.take(limit).toList();
}

/// A term starts at the beginning of a word. In a script without spaces, any character is one.
RegExp _patternOf(String term) {
  final boundary = _needsNoBoundary.hasMatch(term) ? '' : '(?<!(?!$_noSpaces)$_letter)';
  final words = term.split(RegExp(r'\s+')).map(RegExp.escape).join(r'\s+');
  return RegExp('$boundary$words', caseSensitive: false, unicode: true);
}
