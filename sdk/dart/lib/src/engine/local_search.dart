import '../matching/folding.dart';
import '../matching/terms.dart';
import '../models.g.dart';
import '../views.dart';
import 'cache.dart';
import 'outbox.dart';

/// Returns the cached messages that match the query and the filters of [search], newest first.
List<Message> searchCache(Cache cache, Outbox outbox, SearchRequest search, int limit) {
  final (wanted, excluded) = (termsOf(search.query), termsOf(search.exclude));
  final isNarrowed = search.sender.isNotEmpty || search.sinceMs > 0 || search.untilMs > 0 || search.hasFile;
  if (wanted.isEmpty && excluded.isEmpty && !isNarrowed) return const [];
  bool matches(Message message) {
    if (!_hasContent(message) || !_passes(message, search)) return false;
    late final texts = [message.body, ...message.attachments.map((file) => file.name)].map(fold).toList();
    bool has(Term term) => texts.any(term.isIn);
    return wanted.every(has) && !excluded.any(has);
  }

  final found = [
    for (final record in search.json['chat'] == null ? cache.all : [?cache[search.chat]])
      ...[
        ...record.timeline.all,
        if (record.last case final last? when record.timeline[last.seq] == null) last,
      ].map(outbox.overlay(record.id).shown).nonNulls.where(matches),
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
