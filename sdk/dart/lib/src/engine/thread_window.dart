import '../errors.dart';
import '../models.g.dart';
import 'entries.dart';
import 'history.dart';
import 'timeline.dart';

/// The loaded part of an open thread: the timeline lacks none of its replies from [from] to [to]. It is not stored.
final class ThreadWindow {
  ThreadWindow(this.chat, this.thread, this.around);

  final String chat;

  /// The seq of the root. It changes if that message turns out to be a reply.
  int thread;

  /// The screen has all cached replies, as it had offline, until the window has grown to cover them.
  bool showsCache = false;

  /// How many more pages may be loaded for that. The cached replies can be far apart.
  int pagesLeft = 0;

  /// Where the first page is loaded, until the window has reached the newest reply.
  int? around;

  /// 0 if there are no older replies, and [never] if there are no newer ones.
  int from = 0, to = never;

  /// The circumstances in which the first page was requested.
  Object? filled;
  bool isFetching = false;
  ParleyException? error;
  (Timeline, int)? _source;

  /// A restart of the timeline discards the window's replies.
  bool isIn(Timeline timeline) => _source == (timeline, timeline.generation);

  void start(Timeline timeline, MessagePage page) {
    if (isIn(timeline)) return;
    _source = (timeline, timeline.generation);
    _setFrom(page);
    _setTo(page, page.hasMoreAfter);
    pagesLeft = _cachedIn(timeline).length ~/ pageMax + 2;
  }

  void moveTo(int root) {
    thread = root;
    from = 0;
    to = never;
    filled = _source = error = null;
  }

  /// The request for the next page towards the cached replies that are outside the window, if there are any.
  HistoryRequest? widening(Timeline timeline) {
    if (pagesLeft == 0 || timeline.hasAllOf(thread)) return null;
    final cached = _cachedIn(timeline);
    final (first, last) = (cached.firstOrNull?.seq ?? from, cached.lastOrNull?.seq ?? to);
    HistoryRequest page(int distance, {int? before, int? after}) => HistoryRequest(
      chat: chat,
      thread: thread,
      before: before,
      after: after,
      limit: distance.clamp(pageSize, pageMax),
    );
    if (first < from) return page(from - first, before: from);
    if (last > to) return page(last - to, after: to);
    return null;
  }

  Iterable<Message> _cachedIn(Timeline timeline) => timeline.all.where((one) => one.thread == thread);

  /// Extends the window by a page of the thread that adjoins it.
  void extend(HistoryRequest request, MessagePage page) {
    if (request.before > 0 && request.before == from) _setFrom(page);
    if (request.after == to) _setTo(page, page.hasMore);
  }

  void _setFrom(MessagePage page) => from = page.hasMore ? page.messages.firstOrNull?.seq ?? 0 : 0;

  void _setTo(MessagePage page, bool hasNewer) {
    to = hasNewer ? page.messages.lastOrNull?.seq ?? never : never;
    if (to == never) around = null;
  }
}
