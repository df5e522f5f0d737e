// The chat list. It exists from login to logout, so it also reports the app's state.
import 'dart:async';

import 'package:flutter/material.dart';
import 'package:parley/parley.dart';

import 'chat_screen.dart';
import 'logout.dart';
import 'main.dart';
import 'push.dart';
import 'tasks.dart';

class ChatListScreen extends StatefulWidget {
  const ChatListScreen(this.client, {super.key});
  final ParleyClient client;

  @override
  State<ChatListScreen> createState() => _ChatListScreenState();
}

class _ChatListScreenState extends State<ChatListScreen> {
  late final client = widget.client;
  late final AppLifecycleListener lifecycle;
  late final List<StreamSubscription<Object>> pushEvents;

  @override
  void initState() {
    super.initState();
    lifecycle = AppLifecycleListener(onResume: client.foreground, onHide: hide);
    if (isVisible) client.foreground(); // the listener reports only later changes
    pushEvents = setUpPush(client);
  }

  Future<void> hide() async {
    client.background();
    if (!await hasSentAll(client)) await scheduleTask();
  }

  @override
  void dispose() {
    lifecycle.dispose();
    for (final events in pushEvents) {
      events.cancel();
    }
    super.dispose();
  }

  @override
  Widget build(BuildContext context) => Scaffold(
    appBar: AppBar(
      actions: [TextButton(onPressed: () => logOut(client), child: const Text('Log out'))],
    ),
    body: StreamBuilder(
      stream: client.chats,
      initialData: client.chats.value,
      builder: (context, snapshot) => ListView(children: [...snapshot.requireData.where(isListed).map(row)]),
    ),
  );

  bool isListed(Chat chat) => !chat.cleared || chat.pending != null;

  Widget row(Chat chat) => ListTile(
    key: ValueKey(chat.peer.isEmpty ? chat.id : (peer: chat.peer)), // a new direct chat has no ID yet
    title: Text(chat.title),
    subtitle: Text(chat.failed ? 'Not sent' : chat.pending?.request.body ?? chat.last?.body ?? '', maxLines: 1),
    trailing: chat.unread > 0 ? Badge.count(count: chat.unread) : null,
    onTap: () => chat.id.isEmpty ? showChat(client, to: chat.peer) : showChat(client, chat: chat.id),
  );
}

void showChat(ParleyClient client, {String? chat, String? to}) => navigator.currentState?.push(
  MaterialPageRoute<void>(
    builder: (_) => ChatScreen(client, chat: chat, to: to),
  ),
);
