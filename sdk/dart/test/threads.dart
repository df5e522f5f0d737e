// Checks of threads that the conformance suite does not reach. checks.dart runs them.
import 'package:parley/parley.dart';

import 'checks.dart';

Future<void> checkThreads(String url, String token, ParleyClient bob) async {
  Future<ParleyClient> start([CacheLimits limits = (chats: 100, messages: 200)]) => ParleyClient.start(
    url: url,
    user: 'ann',
    token: () => token,
    storage: MemoryStorage(),
    cacheLimits: limits,
    prefetchChats: 0,
    threads: true,
  );
  Future<Sent> newRoot() async {
    final group = await bob.enqueue(ChatCreateRequest(name: 'Threads', members: ['ann']));
    return bob.send(chat: group.chat, body: 'root');
  }

  Future<List<Sent>> post(Sent root, int count, {bool threadOnly = true}) => [
    for (var i = 1; i <= count; i++)
      bob.send(chat: root.chat, body: '$i', replyTo: threadOnly ? root.seq : null, threadOnly: threadOnly),
  ].wait;
  Iterable<String> bodies(Iterable<Message> messages) => messages.map((one) => one.body);

  await check('a busy thread does not displace the timeline, and a followed root stays in the cache', () async {
    final ann = await start((chats: 100, messages: 8));
    await ann.connection.firstWhere((connection) => connection.live);
    final root = await newRoot();
    await ann.followThread(root.chat, root.seq);
    await post(root, 10, threadOnly: false);
    final arrived = ann.messages.firstWhere((one) => one.threadOnly && one.body == '20');
    await (post(root, 20), arrived).wait;
    ann.disconnect();
    final (timeline, thread) = (await ann.history(root.chat), await ann.history(root.chat, thread: root.seq));
    expect([bodies(timeline.messages), timeline.hasMore], ['(8, 9, 10)', true]);
    expect([bodies(thread.messages), thread.hasMore], ['(root, 17, 18, 19, 20)', true]);
    await ann.close();
  });
  await check('a thread opens around a reply, and pages in both directions', () async {
    final root = await newRoot();
    final replies = await post(root, 110);
    await post(root, 60, threadOnly: false);
    final ann = await start();
    final screen = ann.openThread(root.chat, root.seq, around: replies[54].seq);
    final first = await screen.view.firstWhere((view) => !view.loading && view.root != null);
    expect([first.messages.length, first.hasMore, first.hasNewer], [50, true, true]);
    expect(bodies(first.messages).contains('55'), true);
    await screen.loadNewer();
    await screen.send(body: '111');
    await screen.view.firstWhere((view) => view.messages.last.body == '111' && !view.hasNewer);
    await screen.loadOlder();
    expect(
      [bodies(screen.view.value.messages).join(), screen.view.value.hasMore],
      [List.generate(111, (i) => i + 1).join(), false],
    );
    await ann.close();
  });
  await check('an unfollow does not overtake a reply that waits for slow mode', () async {
    final root = await newRoot();
    await bob.enqueue(ChatRulesRequest(chat: root.chat, slowS: 1));
    final ann = await start();
    final screen = ann.openThread(root.chat, root.seq);
    final calls = [screen.send(body: '1'), screen.send(body: '2'), ann.followThread(root.chat, root.seq, off: true)];
    expect(await Stream.fromFutures(calls.indexed.map((it) => it.$2.then((_) => it.$1))).toList(), [0, 1, 2]);
    await ann.close();
  });
  await check('a new member can answer in a thread that began before they joined', () async {
    final group = await bob.enqueue(ChatCreateRequest(name: 'Late', history: HistoryRule.fromJoin));
    final root = await bob.send(chat: group.chat, body: 'root');
    await bob.enqueue(ChatAddRequest(chat: root.chat, members: ['ann']));
    await post(root, 1);
    final ann = await start();
    final screen = ann.openThread(root.chat, root.seq);
    await screen.view.firstWhere((view) => !view.loading && view.messages.isNotEmpty);
    await screen.send(body: '2');
    final view = await screen.view.firstWhere((view) => view.messages.length == 2);
    expect([view.root, view.messages.last.threadOnly], [null, true]);
    await ann.close();
  });
  await check('a streamed reply stays in its thread', () async {
    final root = await newRoot();
    final ann = await start();
    await ann.sendStream(Stream.value('text'), chat: root.chat, replyTo: root.seq, threadOnly: true);
    final page = await ann.request(HistoryRequest(chat: root.chat, thread: root.seq));
    expect([page.messages.last.body, page.messages.last.threadOnly], ['text', true]);
    await ann.close();
  });
}
