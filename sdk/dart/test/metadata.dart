// Checks of unusual files, for which the conformance suite has no vectors. checks.dart runs them.
import 'dart:io';

import 'package:parley/parley.dart';

import 'checks.dart';
import 'fakes.dart';

Future<void> checkMetadata(String folder, String vectors) async {
  List<int> vector(String name) => File('$vectors/$name').readAsBytesSync();
  Future<Object?> stripped(List<int> bytes) async {
    final world = World();
    final client = await world.start('ann', directory: Directory(folder).createTempSync().path);
    final result = failure(
      client.send(
        chat: 'a',
        files: [OutgoingFile(bytes, contentType: 'a/b', stripMetadata: true)],
      ),
    );
    await world.complete(client.cancel('')); // waits for the copy
    final pending = client.pending.value.singleOrNull;
    return pending == null ? await result : File(pending.files.single.path).readAsBytesSync();
  }

  await check('zeros between the segments of a JPEG are dropped', () async {
    final jpeg = vector('rotated.jpg');
    final end = 4 + (jpeg[4] << 8 | jpeg[5]);
    expect(await stripped([...jpeg.take(end), 0, 0, 0, ...jpeg.skip(end)]), vector('rotated.clean.jpg'));
  });
  await check('a short trailer that is not a box is emptied', () async {
    final trailer = 'LIVE_1234 48.8584N'.codeUnits;
    final empty = '\x00\x00\x00\x00free'.padRight(trailer.length, '\x00').codeUnits;
    for (final (name, clean) in [('photo.heic', 'photo.clean.heic'), ('video.mp4', 'video.clean.mp4')]) {
      expect(await stripped(vector(name) + trailer), vector(clean) + empty);
    }
    expect(await stripped(vector('video.mp4') + trailer + List.filled(65536, 1)), ErrorKind.invalid);
  });
}
