import 'dart:collection';
import 'dart:math';

import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'context.dart';
import 'entries.dart';
import 'row_shapes.dart';

/// The cached messages of one chat. All of them reflect the entries up to [head], and none is missing from [from] to
/// [head]. Messages outside that range come from threads and other pages that the user viewed.
///
/// With the option `threads`, pages omit thread-only replies, so they extend only a second range, from [shownFrom]. A
/// client without the option ignores that range, and therefore fetches the replies that it lacks.
final class Timeline {
  Timeline(this._context, this._chat, this._redact, this.clearedSeq, Json row)
    : from = row['from'] as int? ?? 1,
      shownFrom = (_context.hasThreads ? row['main_from'] as int? : null) ?? row['from'] as int? ?? 1,
      head = row['head'] as int? ?? 0,
      deadline = row['deadline'] as int? ?? (row.isEmpty ? never : 0);

  final Context _context;
  final String _chat;
  final Message Function(Message) _redact;
  final _decoded = SplayTreeMap<int, Message>();

  /// The stored rows by key, until the first use of the messages.
  final undecoded = <String, String>{};

  /// No message or quote disappears before this time.
  int deadline;

  /// 1 if there are no older messages.
  int from;

  /// No message that the chat's screen shows is missing from here to [head]. It is at most [from].
  int shownFrom;

  /// 0 if nothing is cached.
  int head;

  /// The server has confirmed that the user cleared the entries up to this seq. None of them is stored.
  int clearedSeq;

  /// Counts the restarts. A page that was requested before a restart may lack changes.
  int generation = 0;

  /// The seqs of the messages that must be fetched again.
  final stale = <int>{};

  /// For each page in flight, the entries that have arrived since it was requested.
  final journals = <List<Message>>{};

  Json toJson() => {'from': from, if (shownFrom < from) 'main_from': shownFrom, 'head': head, 'deadline': deadline};

  Message? operator [](int seq) => _messages[seq];
  Iterable<Message> get all => _messages.values;
  Iterable<Message> get shown => _context.hasThreads ? all.where((message) => !message.threadOnly) : all;
  Iterable<Message> get range => shown.where((message) => covers(message.seq));
  bool get hasOlder => head == 0 || shownFrom > 1;
  bool get lacksStart => head == 0 || from > 1;
  int get length => undecoded.length + _decoded.length;
  bool covers(int seq) => seq >= shownFrom && seq <= head;

  /// Whether the cache has the root of a thread and all of its replies.
  bool hasAllOf(int thread) {
    final root = this[thread];
    if (root == null) return false;
    final end = max(head, root.asOf);
    return (from <= thread && thread <= head) ||
        all.where((one) => one.thread == thread && one.seq <= end).length == root.replies;
  }

  Map<int, Message> get _messages {
    if (undecoded.isNotEmpty) _decode();
    return _decoded;
  }

  /// Adds a message in memory only.
  void show(Message message) {
    _messages[message.seq] = message;
    message.stale ? stale.add(message.seq) : stale.remove(message.seq);
    _context.changed(_chat);
  }

  void put(Message message) {
    if (message.seq <= clearedSeq) return;
    final redacted = _redact(message);
    show(redacted);
    _context.save('message/$_chat/${message.seq}', redacted);
    if (redacted.deadline < deadline) _setDeadline(redacted.deadline);
  }

  /// Passes the messages through [check] if one of them is due to disappear.
  void expire(Message Function(Message) check) {
    if (deadline > _context.serverMs) return;
    updateAll(check);
    _setDeadline(all.fold(never, (ms, message) => min(ms, message.deadline)));
  }

  void updateAll(Message Function(Message) change) {
    for (final message in all.toList()) {
      final changed = change(message);
      if (!identical(changed, message)) put(changed);
    }
  }

  Message _applied(Message message, Message entry) =>
      message.apply(entry, _context.user, hasThreads: _context.hasThreads);

  void append(Message entry) {
    if (head == 0) _startRange(entry.seq, entry.seq);
    head = max(head, entry.seq);
    _saveRange();
    for (final journal in journals) {
      journal.add(entry);
    }
    if (entry.refSeq > 0 || entry.thread > 0) updateAll((message) => _applied(message, entry));
    if (entry.isDisplayed && this[entry.seq] == null) put(entry);
  }

  /// Stores a page's messages, after applying the entries that overtook the page.
  void merge(MessagePage page, List<Message> journal) {
    if (head == 0) _startRange(page.lastSeq + 1, page.lastSeq);
    for (final message in page.messages.where((one) => one.isDisplayed)) {
      final copy = journal.fold(message.patch({'as_of': page.lastSeq}), _applied);
      if (!_isOlder(copy, this[copy.seq])) put(copy);
    }
    _dropBefore(page.oldestAvailable);
  }

  /// Extends the range by a merged page that has all entries before [before], or the newest ones if that is 0.
  void extend(MessagePage page, int before) {
    if ((before > 0 ? before : page.lastSeq + 1) < shownFrom) return;
    extendTo(page.hasMore ? page.messages.firstOrNull?.seq ?? shownFrom : 1);
  }

  void extendTo(int seq) {
    shownFrom = min(shownFrom, seq);
    if (!_context.hasThreads) from = shownFrom;
    _saveRange();
  }

  /// Discards all messages, and continues after the entry [after].
  void restart([int after = 0]) {
    generation++;
    for (final key in undecoded.keys) {
      _context.save(key, null);
    }
    undecoded.clear();
    _dropBefore(never);
    _startRange(after + 1, after);
  }

  void clearUpTo(int seq) {
    clearedSeq = seq;
    _dropBefore(seq + 1);
    updateAll(_redact);
    _saveRange();
  }

  /// Keeps only [count] messages: the newest ones, and the first of [roots], which may take a quarter of the room.
  void trim(int count, Iterable<int> roots) {
    if (_context.hasThreads) _trimReplies(count);
    if (_messages.length <= count) return;
    final kept = roots.where(_messages.containsKey).take(count ~/ 4).toSet();
    final others = _messages.keys.where((seq) => !kept.contains(seq)).toList();
    final excess = _messages.length - count;
    if (others[excess] > head) return restart();
    others.take(excess).forEach(_drop);
    _cutRange(others[excess]);
  }

  /// Thread-only replies go first until they fill only half of the room, so that they cannot displace the others.
  void _trimReplies(int count) {
    final replies = all.where((message) => message.threadOnly).toList();
    for (final reply in replies.take(max(0, min(_messages.length - count, replies.length - count ~/ 2)))) {
      _drop(reply.seq);
      from = max(from, min(head, reply.seq) + 1);
      _saveRange();
    }
  }

  /// Returns as much of the requested page as the cache has.
  History read(HistoryRequest request) {
    final HistoryRequest(:before, :after, :around, :thread, :limit) = request;
    final source = thread > 0 ? all.where((one) => one.seq == thread || one.thread == thread) : range;
    final found = source.where((one) => one.seq > after && (before == 0 || one.seq < before)).toList();
    final first = thread == 0 ? shownFrom : (_context.hasThreads && hasAllOf(thread) ? 1 : from);
    if (after > 0 || request.fromStart) {
      if (after + 1 < first) return (messages: const [], hasMore: true, cached: true);
      return (messages: found.take(limit).toList(), hasMore: found.length > limit, cached: true);
    }
    final end = around > 0 ? found.where((one) => one.seq <= around).length + limit ~/ 2 : found.length;
    final start = max(0, min(end, found.length) - limit);
    return (messages: found.take(end).skip(start).toList(), hasMore: start > 0 || head == 0 || first > 1, cached: true);
  }

  /// A damaged row ends the range, so that it is fetched again like any older message.
  void _decode() {
    for (final MapEntry(:key, :value) in undecoded.entries) {
      if (readModel(decodeRow(key, value), Message.fromJson) case final message?) {
        _decoded[message.seq] = message;
        if (message.stale) stale.add(message.seq);
      } else {
        _context.save(key, null);
        _context.act(Log('message_damaged', key));
        _cutRange(min(head, int.tryParse(key.split('/').last) ?? head) + 1);
      }
    }
    undecoded.clear();
    _context.unindexed.add(_chat);
  }

  void _setDeadline(int ms) {
    deadline = ms;
    _saveRange();
  }

  void _startRange(int first, int last) {
    from = shownFrom = first;
    head = last;
    _saveRange();
  }

  void _cutRange(int first) {
    from = max(from, first);
    shownFrom = max(shownFrom, first);
    _saveRange();
  }

  /// Nothing precedes a range that reaches the cleared entries.
  void _saveRange() {
    if (from <= clearedSeq + 1) from = 1;
    if (shownFrom <= clearedSeq + 1) shownFrom = 1;
    _context.save('range/$_chat', head == 0 ? null : this);
    _context.changed(_chat);
  }

  void _dropBefore(int end) => _messages.keys.takeWhile((seq) => seq < end).toList().forEach(_drop);

  void _drop(int seq) {
    _messages.remove(seq);
    stale.remove(seq);
    _context.save('message/$_chat/$seq', null);
    _context.changed(_chat);
  }
}

bool _isOlder(Message copy, Message? cached) {
  if (cached == null) return false;
  final isBehindStream = cached.stream != StreamState.open || cached.pieces > copy.pieces;
  return cached.asOf > copy.asOf || (copy.stream == StreamState.open && isBehindStream);
}
