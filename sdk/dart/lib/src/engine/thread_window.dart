import '../errors.dart';
import '../models.g.dart';
import 'entries.dart';
import 'timeline.dart';

/// The loaded part of an open thread: the timeline lacks none of its replies from [from] to [to]. It is not stored.
final class ThreadWindow {
  ThreadWindow(this.chat, this.thread, this.around);

  final String chat;
  final int thread;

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
  }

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
