import '../engine/entries.dart';
import '../model.dart';
import '../models.g.dart';
import 'library_loop.dart';
import 'options.dart';
import 'types.dart';

const _newestTime = Duration(seconds: 10);
const _olderTime = Duration(seconds: 2); // in total, and including the newest message

/// Decrypts the unread [messages] of an encrypted chat, newest first. The others become placeholders.
Future<List<Message>> previewsOf(PreviewOptions options, String chat, List<Message> messages, Ask ask) async {
  final previews = [for (final message in messages) message.asPlaceholder()];
  final (loop, time) = (LibraryLoop(options.library, ask: ask), Stopwatch()..start());
  try {
    final keys = await options.keys();
    for (final (i, message) in messages.indexed.toList().reversed) {
      final left = message == messages.last ? _newestTime : _olderTime - time.elapsed;
      if (keys == null || left.isNegative) break;
      final args = {'keys': keys, 'chat': chat, 'seq': message.seq, 'entry': message};
      final entry = Message.fromJson((await loop.call('preview', args).timeout(left))['entry'] as Json);
      if (entry.endToEnd) previews[i] = entry;
    }
  } on Exception {
    // The notification keeps its generic text.
  } finally {
    await loop.close();
  }
  return previews;
}
