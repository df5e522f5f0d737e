// Checks of downloads and the file cache, with real HTTP. checks.dart runs them.
import 'dart:async';
import 'dart:io';

import 'package:parley/parley.dart';

import 'checks.dart';

Future<void> checkDownloads(String folder, String url, String token) async {
  final ranges = <String?>[];
  FileTransport transport = ioFileTransport;
  final client = await ParleyClient.start(
    url: url,
    user: 'ann',
    token: () => token,
    storage: SqliteStorage('$folder/cache.db'),
    prefetchChats: 0,
    fileCacheBytes: 600000, // two files
    cacheLimits: (chats: 100, messages: 2),
    fileTransport: (request) {
      ranges.add(request.headers['Range']);
      return transport(request);
    },
  );
  final copies = Directory('$folder/cache.db.files');
  final bytes = List.generate(300000, (i) => i % 251);
  final chat = (await client.enqueue(ChatCreateRequest(name: 'Files'))).chat;
  Future<Attachment> upload() =>
      client.upload(Stream.value(bytes), size: bytes.length, chat: chat, contentType: 'image/png');
  Future<List<int>> load(int seq, String ref) => client.download(chat, seq, ref).expand((it) => it).toList();
  Future<(int, String)> newFile() async {
    final file = await upload();
    final sent = await client.send(chat: chat, attachments: [file]);
    await client.chats.firstWhere((_) => client.chat(chat)?.last?.seq == sent.seq);
    await client.clearFileCache();
    ranges.clear();
    return (sent.seq, file.ref);
  }

  /// Answers the next request with the status 200. The body stays open after [first].
  void answerNext(List<int> first, Map<String, String> headers) => transport = (_) {
    transport = ioFileTransport;
    final body = StreamController<List<int>>()..add(first);
    void close() => body.addError(const SocketException('closed'));
    return (response: Future.value((status: 200, headers: headers, body: body.stream)), close: close);
  };

  await check("a cancelled download continues, also after a captive portal's page", () async {
    final (seq, ref) = await newFile();
    answerNext(bytes.sublist(0, 10), {});
    expect(await client.download(chat, seq, ref).first, bytes.sublist(0, 10));
    answerNext(List.filled(50, 0), {'content-length': '50'});
    expect([await load(seq, ref), ranges], [bytes, '[null, bytes=10-, bytes=10-]']);
  });
  await check('a file is downloaded if its copy is lost or cannot be stored', () async {
    final (seq, ref) = await newFile();
    await load(seq, ref);
    copies.deleteSync(recursive: true);
    expect(await load(seq, ref), bytes);
    copies.deleteSync(recursive: true);
    final obstacle = File(copies.path)..createSync();
    expect([await load(seq, ref).whenComplete(obstacle.deleteSync), ranges.length], [bytes, 3]);
  });
  await check('a download continues when its message leaves the cache', () async {
    final (seq, ref) = await newFile();
    answerNext(bytes.sublist(0, 10), {});
    final chunks = client.download(chat, seq, ref).asBroadcastStream();
    final all = chunks.expand((it) => it).toList();
    await chunks.first;
    await [for (var i = 0; i < 2; i++) client.send(chat: chat, body: 'later')].wait;
    expect([await all, ...copies.listSync()], [bytes]);
  });
  await check("a chat's picture is cached without its message", () async {
    final file = await upload();
    final seq = (await client.enqueue(ChatUpdateRequest(chat: chat, picture: file))).seq;
    await [for (var i = 0; i < 2; i++) client.send(chat: chat, body: 'later')].wait;
    await client.chats.firstWhere((_) => client.chat(chat)?.picture != null && client.chat(chat)?.last?.seq == seq + 2);
    await load(seq, file.ref);
    client.disconnect();
    expect(await load(seq, file.ref), bytes);
  });
  await client.close();
}
