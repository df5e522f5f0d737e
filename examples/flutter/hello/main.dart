// Ann's encrypted chat with Bob.
import 'package:flutter/material.dart';
import 'package:parley/parley.dart';

import 'chat.dart';

Future<void> main() async {
  WidgetsFlutterBinding.ensureInitialized();
  final client = await startClient(const String.fromEnvironment('URL'), 'ann', const String.fromEnvironment('TOKEN'));
  final conversation = client.openDirect('bob');
  final input = TextEditingController();
  void submit(String text) {
    if (text.isNotEmpty) client.send(to: 'bob', body: text).ignore(); // `pending` shows a failure
    input.clear();
  }

  final body = watch(client.encryption.status, (status) {
    if (status.error case final error?) return Text('Encryption is unavailable: $error');
    if (status.state == EncryptionState.loading) return const Text('Loading keys');
    if (status.state == EncryptionState.locked) {
      return Column(
        children: [
          const Text('Recovery key:'),
          TextField(onSubmitted: client.encryption.unlock),
        ],
      );
    }
    return ListView(
      children: [
        FutureBuilder(future: client.encryption.recoveryKey(), builder: (_, key) => Text(key.data ?? '')),
        watch(conversation.view, messages),
        TextField(
          controller: input,
          textInputAction: TextInputAction.send,
          onEditingComplete: () {}, // the default closes the keyboard
          onSubmitted: submit,
        ),
      ],
    );
  });
  runApp(
    MaterialApp(
      home: Scaffold(
        appBar: AppBar(title: const Text('Bob')),
        body: body,
      ),
    ),
  );
}

Widget watch<T>(ValueStream<T> values, Widget Function(T) build) =>
    StreamBuilder(stream: values, builder: (_, _) => build(values.value));

Widget messages(ConversationView view) => Column(
  children: [
    for (final one in view.messages.where((one) => one.kind == EntryKind.text && !one.deleted))
      Text(
        one.encrypted ? 'Waiting for the key' : '${one.sender}: ${one.body}${one.endToEnd ? '' : ' (not encrypted)'}',
      ),
    for (final one in view.pending) Text('${one.request.body} (${(one.error ?? one.delay)?.name ?? 'sending'})'),
  ],
);
