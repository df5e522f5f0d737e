// Uses examples/flutter/app as Ann, while Bob calls the HTTP API. long/app.test.mjs compiles and runs it.
// ignore_for_file: unused_import
import 'dart:convert';
import 'dart:io';
import 'dart:ui' as ui;

import 'package:flutter/material.dart';
import 'package:flutter/rendering.dart';
import 'package:flutter_test/flutter_test.dart';

import 'app/encryption.dart'; // only compiled
import 'app/main.dart' as app;
import 'app/sqflite_storage.dart'; // only compiled
import 'app/tasks.dart';
import 'app/thread_screen.dart';
import 'hello/main.dart' as hello; // only compiled

const screen = Size(390, 780);
const deadline = Duration(seconds: 60);
final environment = Platform.environment;
var requests = 0;

/// [user] names the variable that has the token.
Future<dynamic> post(String user, String type, Map<String, Object?> fields) async {
  final http = HttpClient();
  final request = await http.postUrl(Uri.parse('${environment['URL']}/v1/$type'));
  final body = utf8.encode(jsonEncode({'client_msg_id': 'request-${requests++}', ...fields}));
  request.headers.set('Authorization', 'Bearer ${environment[user]}');
  request.contentLength = body.length;
  request.add(body);
  final response = await request.close();
  final text = await utf8.decodeStream(response);
  http.close();
  expect(response.statusCode, 200, reason: text);
  return jsonDecode(text);
}

Future<dynamic> lastMessage(String chat) async => (await post('BOB', 'history', {'chat': chat}))['messages'].last;

extension on WidgetTester {
  Future<void> until(String what, Future<bool> Function() check) async {
    for (final time = Stopwatch()..start(); !await check();) {
      if (time.elapsed > deadline) fail('timed out waiting until $what');
      await pump(const Duration(milliseconds: 200));
    }
  }

  Future<void> see(Finder finder) =>
      until('the screen has ${finder.describeMatch(Plurality.one)}', () async => any(finder));

  /// Waits for the end of a transition, in which taps are ignored, and both screens exist.
  Future<void> arrive() async {
    await pump();
    await until('the animations end', () async => !hasRunningAnimations);
  }

  /// Sends the text with the keyboard's action key. The keyboard must stay, and the field must be empty.
  Future<void> say(String text) async {
    await enterText(find.byType(TextField), text);
    await testTextInput.receiveAction(TextInputAction.send);
    await see(find.byWidgetPredicate((widget) => widget is Text && widget.data == text));
    final field = widget<EditableText>(find.byType(EditableText));
    expect(field.focusNode.hasFocus, isTrue, reason: 'the field keeps the focus');
    expect(testTextInput.isVisible, isTrue, reason: 'the keyboard stays open');
    expect(field.controller.text, isEmpty);
  }

  Future<void> screenshot(String name) async {
    await pump();
    final layer = binding.renderViews.first.debugLayer! as OffsetLayer;
    final image = await layer.toImage(Offset.zero & screen);
    final png = await image.toByteData(format: ui.ImageByteFormat.png);
    File('${environment['SCREENS']}/flutter-$name.png').writeAsBytesSync(png!.buffer.asUint8List());
  }
}

Future<void> useList(WidgetTester tester) async {
  final group = await post('BOB', 'chat.create', {
    'name': 'Old group',
    'members': ['ann'],
  });
  final sent = await post('BOB', 'send', {'chat': group['chat'], 'body': 'Old news'});
  await tester.see(find.text('Old news'));
  await post('ANN', 'chat.clear', {'chat': group['chat'], 'seq': sent['seq']});
  await tester.until('the cleared chat has no row', () async => !tester.any(find.text('Old group')));
  await post('BOB', 'send', {'chat': group['chat'], 'body': 'Fresh news'});
  await tester.see(find.text('Old group'));
  await tester.screenshot('list');
}

Future<void> useChat(WidgetTester tester, String chat) async {
  await tester.tap(find.text('Hello Ann'));
  await tester.arrive();
  await tester.until('the chat is read', () async => app.running!.chat(chat)!.unread == 0);
  await tester.say('Hello Bob');
  expect((await lastMessage(chat))['body'], 'Hello Bob');

  await tester.tap(find.text('Photo'));
  await tester.see(find.byWidgetPredicate((widget) => widget is RawImage && widget.image != null));
  final files = (await lastMessage(chat))['attachments'] as List<dynamic>;
  expect(files.map((file) => file['content_type']), ['image/jpeg', 'image/png']);
  await post('BOB', 'send', {'chat': chat, 'body': 'Nice photo'});
  await tester.see(find.text('Nice photo'));
  await tester.screenshot('chat');
  await tester.until('a background task learns that all is sent', () async => await askApp() == true);
}

Future<void> useThread(WidgetTester tester, String chat, int root) async {
  showThread(app.running!, chat, root);
  await tester.arrive();
  await tester.see(find.text('Hello Ann'));
  await tester.say('In the thread');
  await tester.screenshot('thread');
}

void main() {
  final binding = _Binding();
  HttpOverrides.global = null; // the binding replaces the network

  testWidgets('the example lists chats, sends messages and photos, and logs out', (tester) async {
    await ui.loadFontFromList(File(environment['FONT']!).readAsBytesSync(), fontFamily: 'Roboto');
    tester.view.physicalSize = screen;
    tester.view.devicePixelRatio = 1;
    await binding.setSurfaceSize(screen);
    binding.handleAppLifecycleStateChanged(AppLifecycleState.resumed);

    final first = await post('BOB', 'send', {'to': 'ann', 'body': 'Hello Ann'});
    await app.main();
    await tester.see(find.text('Hello Ann'));
    await useList(tester);
    await useChat(tester, first['chat']);
    await useThread(tester, first['chat'], first['seq']);

    app.navigator.currentState!.popUntil((route) => route.isFirst);
    await tester.arrive();
    await tester.tap(find.text('Log out'));
    await tester.see(find.text('Login'));
    print('the example works');
  }, timeout: Timeout.none);

  // `flutter test` would end the engine and report the result.
  var hasFailed = false;
  final report = reportTestException;
  reportTestException = (details, name) {
    hasFailed = true;
    report(details, name);
  };
  tearDownAll(() => exit(hasFailed ? 1 : 0));
}

/// Runs in real time, as the SDK's sockets need, and has a simulated keyboard.
class _Binding extends LiveTestWidgetsFlutterBinding {
  @override
  bool get registerTestTextInput => true;
}
