// One chat.
import 'package:flutter/material.dart';
import 'package:parley/parley.dart';

import 'main.dart';
import 'photos.dart';

class ChatScreen extends StatefulWidget {
  const ChatScreen(this.client, {this.chat, this.to, super.key});
  final ParleyClient client;
  final String? chat, to;

  @override
  State<ChatScreen> createState() => _ChatScreenState();
}

class _ChatScreenState extends State<ChatScreen> {
  late final client = widget.client;
  late final conversation = widget.to == null ? client.open(widget.chat!) : client.openDirect(widget.to!);
  late var view = conversation.view.value;
  late final AppLifecycleListener lifecycle;
  final input = TextEditingController();
  var isOnTop = false;

  @override
  void initState() {
    super.initState();
    lifecycle = AppLifecycleListener(onResume: markRead);
    conversation.view.listen((next) {
      if (!mounted) return;
      setState(() => view = next);
      markRead();
    });
  }

  @override
  void didChangeDependencies() {
    super.didChangeDependencies();
    isOnTop = ModalRoute.of(context)?.isCurrent ?? true;
    markRead();
  }

  void markRead() {
    if (isVisible && isOnTop && (view.chat?.unread ?? 0) > 0) client.read(conversation.chat);
  }

  void submit(String text) {
    if (text.isNotEmpty) client.send(chat: widget.chat, to: widget.to, body: text);
    input.clear();
  }

  Future<void> attach() async {
    if (await pickPhoto() case final photo?) await client.send(chat: widget.chat, to: widget.to, files: [photo]);
  }

  @override
  void dispose() {
    conversation.close();
    lifecycle.dispose();
    input.dispose();
    super.dispose();
  }

  @override
  Widget build(BuildContext context) => Scaffold(
    appBar: AppBar(
      title: Text(view.chat?.title ?? widget.to ?? ''),
      actions: [TextButton(onPressed: attach, child: const Text('Photo'))],
    ),
    body: Column(
      children: [
        Expanded(
          child: ListView(
            reverse: true,
            children: [
              for (final one in view.pending.reversed) Text('${one.request.body} (${one.error?.name ?? 'sending'})'),
              for (final one in view.messages.reversed.where((one) => one.kind == EntryKind.text && !one.deleted)) ...[
                Text(one.encrypted ? 'Encrypted message' : one.body),
                for (final file in one.attachments.where((file) => file.preview))
                  Thumbnail(client, one, file, key: ValueKey((one.seq, file.ref))),
              ],
              if (view.hasMore) TextButton(onPressed: conversation.loadOlder, child: const Text('Older messages')),
            ],
          ),
        ),
        if (view.typing.isNotEmpty) Text('Typing: ${view.typing.join(', ')}'),
        TextField(
          controller: input,
          textInputAction: TextInputAction.send,
          onChanged: (_) => conversation.typing(),
          onEditingComplete: () {}, // the default closes the keyboard
          onSubmitted: submit,
        ),
      ],
    ),
  );
}
