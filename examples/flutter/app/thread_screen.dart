// One thread. It needs the client's option `threads`.
import 'package:flutter/material.dart';
import 'package:parley/parley.dart';

import 'main.dart';

Future<void> showThread(ParleyClient client, String chat, int root) async {
  final thread = client.openThread(chat, root);
  final input = TextEditingController();
  void submit(String text) {
    if (text.isNotEmpty) thread.send(body: text); // `alsoToChat: true` shows it in the chat too
    input.clear();
  }

  Widget list(ConversationView view) => ListView(
    children: [
      Text(view.root?.body ?? ''),
      if (view.hasMore) TextButton(onPressed: thread.loadOlder, child: const Text('Older replies')),
      for (final one in view.messages.where((one) => !one.deleted)) Text(one.body),
      for (final one in view.pending) Text('${one.request.body} (${one.error?.name ?? 'sending'})'),
    ],
  );
  final body = Column(
    children: [
      Expanded(
        child: StreamBuilder(
          stream: thread.view,
          initialData: thread.view.value,
          builder: (_, snapshot) => list(snapshot.requireData),
        ),
      ),
      TextField(
        controller: input,
        textInputAction: TextInputAction.send,
        onEditingComplete: () {}, // the default closes the keyboard
        onSubmitted: submit,
      ),
    ],
  );

  void markRead() => isVisible ? client.readThread(chat, root) : null; // sends nothing unless there are new replies
  final counts = client.threads.listen((_) => markRead());
  final lifecycle = AppLifecycleListener(onResume: markRead);
  await navigator.currentState?.push(MaterialPageRoute<void>(builder: (_) => Scaffold(body: body)));
  lifecycle.dispose();
  await counts.cancel();
  thread.close();
}
