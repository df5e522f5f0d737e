import 'dart:math';

import '../encryption/types.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'context.dart';
import 'entries.dart';
import 'overlay.dart';
import 'timeline.dart';

const _blockRechecks = 5;
const _details = ['role', 'member_count', 'pinned', 'rules', 'picture', 'metadata', 'authors'];

/// A read position, and the number of messages up to it.
typedef ReadMark = ({int seq, int count});

/// What the device knows about one chat. Frequent entries are applied here. Rare ones only mark the record as
/// [outdated], so that the server's summary replaces it.
final class ChatRecord {
  ChatRecord(this._context, this.id, this._onDeadline, [Json row = const {}, Json range = const {}])
    : summary =
          readModel(row['summary'], ChatSummary.fromJson) ??
          ChatSummary(chat: id, kind: id.startsWith('d:') ? ChatKind.direct : ChatKind.group),
      state = readModel(row['state'], ChatState.fromJson),
      last = readModel(row['last'], Message.fromJson),
      listed = row['listed'] == true,
      outdated = row['outdated'] == true,
      applied = row['applied'] as int? ?? 0,
      _endSeq = row['end_seq'] as int? ?? 0,
      _count = row['count'] as int? ?? 0,
      _seen = row['seen'] as int? ?? 0,
      _readSeq = row['read_seq'] as int? ?? 0 {
    timeline = Timeline(_context, id, redact, row['cleared_seq'] as int? ?? 0, range);
  }

  final Context _context;
  final String id;
  final void Function(int ms) _onDeadline;
  late final Timeline timeline;
  ChatSummary summary;
  ChatState? state;
  Message? last;

  /// False while only the chat's state or history is known.
  bool listed;
  bool outdated;

  /// Counts the calls of [outdate]. A summary that was requested before the last call is obsolete.
  int revision = 0;

  /// The seq of the last entry that was applied.
  int applied;

  int _newest = 0;
  int _endSeq;
  int? _rank;
  int _count, _seen, _readSeq; // unread = count - seen
  int _rechecks = 0;

  Json toJson() => {
    'summary': summary,
    'state': state,
    'last': last,
    'listed': listed,
    'outdated': outdated,
    'applied': applied,
    'count': _count,
    'seen': _seen,
    'read_seq': _readSeq,
    if (clearedSeq > 0) 'cleared_seq': clearedSeq,
    if (_endSeq > 0) 'end_seq': _endSeq,
  };

  /// The seq of the entry with which this device last left or deleted the chat.
  int get endSeq => _endSeq;
  set endSeq(int seq) {
    _endSeq = seq;
    _save();
  }

  /// The seq of the last entry that is known to exist.
  int get newest => _newest;
  set newest(int seq) {
    _newest = seq;
    _context.unindexed.add(id);
  }

  /// The cache evicts the messages of the chat with the lowest rank first.
  int get rank => _rank ??= (state?.pinned == true ? never : 0) + (last?.tsMs ?? 0);

  int get clearedSeq => timeline.clearedSeq;
  Role get role => state?.left == true ? Role.none : summary.role;

  /// The server omits the chat from its list. Inbox entries and state changes can overtake each other, so both count.
  bool get isEnded => state?.ended == true && role == Role.none;

  /// An ended channel can be open, and the summary of a direct chat says whether a message to its user needs encryption.
  bool get needsNoSummary => isEnded && !summary.channel && summary.kind != ChatKind.direct;

  /// The entries come from `posts` and `history`. Only a channel's staff gets them through the inbox.
  bool get readsLog => summary.channel && role != Role.owner && role != Role.admin;

  /// A channel's timeline is behind its log. It restarts if the gap is large, so it must not absorb a window yet.
  bool get isLagging => timeline.head > 0 && timeline.head < newest && readsLog;

  /// The inbox reports every change to the messages. It omits a channel's reactions.
  bool get followsInbox => !summary.channel && role != Role.none;

  /// The chat is known only from entries, and earlier ones may have made it encrypted.
  bool get lacksStart => summary.json['inbox_seq'] == null && timeline.lacksStart;

  bool has(int seq) => seq <= max(applied, timeline.head > 0 ? timeline.head : last?.seq ?? 0);

  /// The cached message [seq], unless it must be fetched again.
  Message? current(int seq) {
    final message = timeline[seq] ?? (last?.seq == seq ? last : null);
    return message == null || message.stale ? null : message;
  }

  /// [draft] has the state's fields for a draft that stays on the device.
  Chat view(Overlay overlay, String? contactName, Json? draft) {
    final known = state ?? ChatState(chat: id);
    final pending = overlay.read;
    var seen = max<int>(_seen, pending?.count ?? 0);
    if (overlay.clearedSeq > clearedSeq) seen = max(seen, max(overlay.clearedCount, markAt(overlay.clearedSeq).count));
    final unread = role == Role.none ? 0 : max(0, _count - seen);
    final names = summary.kind == ChatKind.direct
        ? [contactName ?? '', summary.peerName, summary.peer]
        : [summary.name];
    return Chat(
      overlay.summary(summary),
      state: overlay.state(draft == null ? known : ChatState.fromJson(writeFields({...known.json, ...draft}))),
      last: overlay.shown(last),
      role: role,
      unread: unread,
      mentions: min(unread, summary.mentions),
      readSeq: max(_readSeq, pending?.seq ?? 0),
      title: names.firstWhere((name) => name.isNotEmpty, orElse: () => id),
    );
  }

  /// Removes what the device must not keep. Every message passes through here before it is stored or shown.
  Message redact(Message message) {
    final isHidden = state?.hidden.contains(message.seq) ?? false;
    final result = isHidden
        ? message.asHidden()
        : message.withoutCleared(clearedSeq).withoutExpired(_context.serverMs).withoutCiphertext(summary.encrypted);
    _onDeadline(result.deadline);
    return result;
  }

  /// Removes the content that has disappeared, and a mute or ban that has ended.
  void expire() {
    Message check(Message message) {
      if (message.deadline == never) return message;
      final result = redact(message);
      if (result.deleted && !message.deleted) _unpin(message.seq);
      return result;
    }

    _expireRestriction();
    timeline.expire(check);
    _onDeadline(timeline.deadline);
    if (last case final message?) _setLast(check(message));
  }

  void patch(Json fields) {
    summary = ChatSummary.fromJson(writeFields({...summary.json, ...fields}));
    _save();
  }

  void outdate() {
    outdated = true;
    revision++;
    _save();
  }

  /// Discards the messages, because entries that the device will not apply may have changed them.
  void invalidate([int after = 0]) {
    timeline.restart(after);
    last = last?.patch({'stale': true});
    outdate();
  }

  /// An earlier release stores `end_to_end` if the server sends it, and keeps it after a plaintext edit.
  void distrustEndToEnd() {
    if (last?.endToEnd != true && !timeline.undecoded.values.any((row) => row.contains('"end_to_end":'))) return;
    last = last?.patch({for (final key in endToEndFields) key: null});
    invalidate();
  }

  /// The server reports a block or unblock before it has updated the direct chat, so the summary may lag.
  void expectBlock({required bool blocked}) {
    _rechecks = blocked == (role == Role.none) ? 0 : _blockRechecks;
    blocked ? outdate() : invalidate();
  }

  /// Copies the last message from the timeline, after a page or a live update has changed it there.
  void refreshLast() {
    if (timeline[last?.seq ?? 0] case final message? when message.asOf >= last!.asOf) _setLast(message);
  }

  ReadMark markAt(int seq) {
    if (seq < (last?.seq ?? 0)) return (seq: seq, count: timeline[seq]?.count ?? 0);
    // Without the option `threads`, a thread-only reply is silent, and lacks the count that it repeats.
    final repeats = last?.silent == true && !(readsLog && outdated);
    return (seq: seq, count: repeats ? _count : last?.count ?? 0);
  }

  void applyRead(ReadMark mark) {
    _readSeq = max(_readSeq, mark.seq);
    _seen = max(_seen, mark.count);
    _save();
  }

  /// Deletes the entries up to [seq], and counts them as read. A late response or state cannot lower the bound.
  void applyClear(int seq) {
    if (seq <= clearedSeq) return;
    applyRead((seq: 0, count: markAt(seq).count));
    timeline.clearUpTo(seq);
    _setLast(last);
  }

  /// For a former subscriber, the server raises no bound, and only ends the channel.
  void confirmClear(int seq) {
    if (!summary.channel || role != Role.none) applyClear(seq);
  }

  /// Applies the bound of the state and the summary. Release 1.3.0 stores them without doing so.
  void applyReportedClear() => applyClear(max(state?.clearedSeq ?? 0, summary.clearedSeq));

  /// The cached polls in which the user has voted between the current state and [next].
  Set<int> votedUntil(ChatState next) {
    final added = max(0, next.votes - (state?.votes ?? 0));
    return next.votedSeqs.reversed.take(added).where((seq) => seq == last?.seq || timeline[seq] != null).toSet();
  }

  /// Whether the user's vote from another device has overtaken this poll, which must then be fetched again.
  bool lacksVote(Message entry) =>
      (state?.votedSeqs.contains(entry.seq) ?? false) && !entry.reactions.any((one) => one.mine);

  void applyState(ChatState next) {
    if (next.left != (state?.left ?? false)) outdate();
    if ('${next.restriction}' != '${state?.restriction}') applyRestriction(next.restriction);
    if (listed && !next.ended && next.convertedMs != (state?.convertedMs ?? 0)) _noteConversion();
    state = next;
    patch({'mentions': next.mentions, 'request': next.request});
    applyRead((seq: next.readSeq, count: next.readCount));
    applyReportedClear();
    if (next.hidden.isEmpty) return;
    timeline.updateAll(redact);
    _setLast(last);
  }

  /// `heads` omits a channel that a former member may not read, so the chat counts as one until a summary arrives.
  void _noteConversion() {
    if (role == Role.none) patch({'channel': true});
    outdate();
  }

  /// Returns false for a duplicate, which occurs when a user changes between a channel's staff and its subscribers.
  bool applyEntry(Message entry) {
    if (entry.seq <= applied && entry.seq <= timeline.head) return false;
    final me = _context.user;
    final head = timeline.head;
    final skips = head > 0 && (entry.seq > head + 1 || (entry.seq > head && entry.adds(me)));
    final wasChannel = entry.channel && !summary.channel && entry.seq <= (last?.seq ?? 0); // see [applySummary]
    if (skips || wasChannel || entry.chatDeleted) invalidate(entry.seq - 1);
    timeline.append(entry);
    if (!listed) _list();
    if (entry.chatEncrypted) patch({'encrypted': true});
    if (entry.seq > (last?.seq ?? 0)) _applyDetails(entry, me);

    applied = max(applied, entry.seq);
    _count = max(_count, entry.count);
    final joins = entry.adds(me) || entry.kind == EntryKind.created;
    final reads = entry.readsChatFor(me);
    if (joins || reads || entry.seq <= clearedSeq) _seen = max(_seen, entry.count);
    final isLast = entry.canBeLast && entry.seq >= (last?.seq ?? 0);
    _setLast(isLast ? timeline[entry.seq] ?? entry : last?.apply(entry, me, hasThreads: _context.hasThreads));
    if (entry.thread == last?.seq) refreshLast(); // a summary may have counted this reply already
    if (_isRare(entry) || (last?.stale == true && !outdated)) outdate();
    _save();
    return true;
  }

  void _list() {
    listed = true;
    if (!summary.channel) patch({'role': Role.member});
    outdate();
  }

  bool _isRare(Message entry) => switch (entry.kind) {
    EntryKind.text => entry.count == 0, // imported
    EntryKind.edited || EntryKind.reacted => false,
    // A summary that is being fetched may still have the message as a pin or as the avatar.
    EntryKind.deleted => outdated || summary.picture?.seq == entry.refSeq || (readsLog && _count > _seen),
    _ => true,
  };

  /// Applies the details that cannot wait for the next summary, or that change too often to fetch one.
  void _applyDetails(Message entry, String me) {
    final Message(:kind, :sender, :users) = entry;
    if (entry.name.isNotEmpty) patch({'name': entry.name});
    if (entry.channel) patch({'channel': true});
    if (entry.count > 0 && summary.importedMs > 0) patch({'imported_ms': null});
    if (kind == EntryKind.deleted && users.isEmpty) _unpin(entry.refSeq);
    if (kind == EntryKind.created && sender == me) patch({'role': Role.owner});
    if (entry.adds(me)) patch({'role': Role.member});
    if (kind == EntryKind.left ? sender == me : kind == EntryKind.removed && users.contains(me)) {
      patch({'role': Role.none});
    }
    if (summary.kind != ChatKind.direct || sender == me || entry.byAdmin) return;
    if (summary.peer.isEmpty) patch({'peer': sender});
    if (sender != summary.peer || entry.senderName.isEmpty) return;
    if (!entry.senderAlias) {
      patch({'peer_name': entry.senderName, 'peer_alias': false});
    } else if (entry.senderName != summary.peerName && (summary.peerAlias || summary.peerName.isEmpty)) {
      // A new alias becomes the title only if the user still has no name, which the summary reports.
      outdate();
    }
  }

  /// Events and summaries can overtake each other, so a new summary has the last word.
  void applyRestriction(Restriction? restriction) {
    if (restriction == null || '$restriction' == '${summary.restriction}') return;
    patch({'restriction': restriction.kind == RestrictionKind.none ? null : restriction});
    _expireRestriction();
    outdate();
  }

  void _expireRestriction() {
    final until = summary.restriction?.untilMs ?? 0;
    if (until > 0) until > _context.serverMs ? _onDeadline(until) : patch({'restriction': null});
  }

  void applyNotice(ChannelNotice notice) {
    final joins = notice.reason == NoticeReason.roster && !notice.detailsOnly && role == Role.none;
    if (joins) _seen = max(_seen, notice.count);
    _count = max(_count, notice.count);
    listed = true;
    patch({
      'channel': true,
      'role': notice.role,
      if (notice.name.isNotEmpty) 'name': notice.name,
      if (notice.memberCount > 0) 'member_count': notice.memberCount,
    });
    if (notice.role == Role.none) applyAbsence();
    outdate();
  }

  /// Handles a chat that the server no longer lists. For a channel, the user has lost access.
  void applyAbsence() {
    outdated = false;
    patch({'unavailable': null});
    if (!summary.channel) return;
    summary = ChatSummary(chat: id, name: summary.name, channel: true, restriction: summary.restriction);
    last = null;
    timeline.restart();
  }

  /// [isBehind] is true if entries arrived while the summary was being fetched.
  void applySummary(ChatSummary next, {bool isBehind = false}) {
    listed = true;
    outdated = next.unavailable;
    if (next.unavailable) return patch({'unavailable': true});
    if (next.kind == ChatKind.direct && summary.role == Role.none && next.role != Role.none && last != null) {
      invalidate(); // no entries arrived while the user was away
    }
    // A channel's reactions have no entries, so the cached counts cannot be the base for those of the group.
    if (summary.channel && !next.channel) invalidate();
    _rechecks = next.role == summary.role ? max(0, _rechecks - 1) : 0;
    final old = summary;
    summary = next;
    patch({
      'last': null,
      if (old.encrypted) 'encrypted': true,
      'inbox_seq': max(old.inboxSeq, next.inboxSeq), // `heads` omits it
      if (next.kind == ChatKind.direct && next.peer.isEmpty) 'peer': _context.user,
      if (state != null) ...{'mentions': old.mentions, 'request': old.request}, // `state` frames are more current
    });
    _expireRestriction();
    applyReportedClear();
    _applyLast(next, isBehind);
    if (_rechecks > 0 || last?.stale == true) outdated = true;
  }

  /// In a group that changes constantly, every summary is obsolete. Its details serve until the next one arrives.
  void applyObsolete(ChatSummary next) {
    if (!followsInbox || next.kind != ChatKind.group || next.channel || next.role == Role.none) return;
    patch({for (final key in _details) key: next.json[key]});
  }

  void _applyLast(ChatSummary next, bool isBehind) {
    final count = next.last?.count ?? 0;
    _count = max(_count, count);
    applyRead((seq: next.readSeq, count: count - next.unread));
    // A copy that the inbox maintains is kept, because the summary may include a reaction whose entry is still to come.
    final lead = (next.last?.seq ?? 0) - (last?.seq ?? 0);
    if (lead > 0 || (!isBehind && (last?.stale == true || (lead == 0 && !followsInbox)))) _setLast(next.last);
  }

  void _unpin(int seq) {
    if (summary.pinned.contains(seq)) patch({'pinned': summary.pinned.where((one) => one != seq).toList()});
  }

  void _setLast(Message? message) {
    final next = message == null ? null : redact(message);
    if (!identical(next, last)) _save();
    last = next;
  }

  void _save() {
    _context.save('chat/$id', this);
    _context.changed(id, row: true);
    _rank = null;
  }
}
