import '../models.g.dart';
import 'timeline.dart';

/// The messages around one seq: a second range of a timeline, until it reaches the newest one. It is not stored.
final class Window {
  Window(this.chat, this.around);

  final String chat;
  final int around;
  int from = 0, to = 0;

  /// The timeline's range has absorbed the window, or the server has refused its page.
  bool hasEnded = false;
  bool isFetching = false;
  (Timeline, int)? _source;

  /// A restart of the timeline discards the window's messages.
  bool isIn(Timeline timeline) => !hasEnded && _source == (timeline, timeline.generation);
  bool isMissingFrom(Timeline timeline) => !hasEnded && !isIn(timeline) && !timeline.covers(around);

  void start(Timeline timeline, MessagePage page) {
    _source = (timeline, timeline.generation);
    from = page.hasMore ? page.messages.firstOrNull?.seq ?? around : 1;
    to = page.hasMoreAfter ? page.messages.lastOrNull?.seq ?? around : page.lastSeq;
  }

  /// Extends the window by a page of the chat that adjoins it.
  void extend(HistoryRequest request, MessagePage page) {
    final entries = page.messages;
    if (request.before == from) from = page.hasMore ? entries.firstOrNull?.seq ?? from : 1;
    if (request.after == to) to = page.hasMore ? entries.lastOrNull?.seq ?? to : page.lastSeq;
  }

  void joinIfAdjacent(Timeline timeline) {
    if (isIn(timeline) && to + 1 >= timeline.shownFrom) {
      timeline.extendTo(from);
      hasEnded = true;
    }
    if (timeline.covers(around)) hasEnded = true;
  }
}
