// The parts of package:flutter/material.dart that the Flutter example uses.
import 'dart:typed_data';

import 'ui.dart' as ui;
import 'ui.dart' show AppLifecycleState, VoidCallback;

export 'ui.dart' show AppLifecycleState, VoidCallback;

typedef ValueChanged<T> = void Function(T value);
typedef AsyncWidgetBuilder<T> = Widget Function(BuildContext context, AsyncSnapshot<T> snapshot);

external void runApp(Widget app);
external Future<ui.Image> decodeImageFromList(Uint8List bytes);

// ---- the framework ----

abstract class Key {}

class ValueKey<T> implements Key {
  external const ValueKey(T value);
}

class GlobalKey<T extends State<StatefulWidget>> implements Key {
  external T? get currentState;
}

abstract class BuildContext {}

abstract class Widget {
  const Widget({this.key});
  final Key? key;
}

abstract class StatelessWidget extends Widget {
  const StatelessWidget({super.key});
  Widget build(BuildContext context);
}

abstract class StatefulWidget extends Widget {
  const StatefulWidget({super.key});
  State<StatefulWidget> createState();
}

abstract class State<T extends StatefulWidget> {
  external T get widget;
  external BuildContext get context;
  external bool get mounted;
  external void initState();
  external void didChangeDependencies();
  external void setState(VoidCallback fn);
  external void dispose();
  Widget build(BuildContext context);
}

abstract class WidgetsBinding {
  external static WidgetsBinding get instance;
  AppLifecycleState? get lifecycleState;
}

abstract class WidgetsFlutterBinding {
  external static WidgetsBinding ensureInitialized();
}

class AppLifecycleListener {
  external AppLifecycleListener({VoidCallback? onResume, VoidCallback? onHide});
  external void dispose();
}

abstract class AsyncSnapshot<T> {
  T? get data;
  T get requireData;
  bool get hasError;
}

class TextEditingController {
  external void clear();
  external void dispose();
}

// ---- navigation ----

abstract class Route<T> {
  external bool get isCurrent;
}

abstract class ModalRoute<T> extends Route<T> {
  external static ModalRoute<T>? of<T extends Object?>(BuildContext context);
}

class MaterialPageRoute<T> extends ModalRoute<T> {
  external MaterialPageRoute({required Widget Function(BuildContext context) builder});
}

abstract class NavigatorState extends State<StatefulWidget> {
  Future<T?> push<T extends Object?>(Route<T> route);
  Future<T?> pushAndRemoveUntil<T extends Object?>(Route<T> newRoute, bool Function(Route<dynamic> route) predicate);
}

// ---- widgets ----

class MaterialApp extends Widget {
  external const MaterialApp({GlobalKey<NavigatorState>? navigatorKey, Widget? home});
}

class Scaffold extends Widget {
  external const Scaffold({AppBar? appBar, Widget? body});
}

class AppBar extends Widget {
  external AppBar({Widget? title, List<Widget>? actions});
}

class StreamBuilder<T> extends Widget {
  external const StreamBuilder({T? initialData, required Stream<T>? stream, required AsyncWidgetBuilder<T> builder});
}

class FutureBuilder<T> extends Widget {
  external const FutureBuilder({required Future<T>? future, required AsyncWidgetBuilder<T> builder});
}

class Column extends Widget {
  external const Column({List<Widget> children});
}

class Expanded extends Widget {
  external const Expanded({required Widget child});
}

class ListView extends Widget {
  external ListView({bool reverse, List<Widget> children});
}

class ListTile extends Widget {
  external const ListTile({Key? key, Widget? title, Widget? subtitle, Widget? trailing, VoidCallback? onTap});
}

class Badge extends Widget {
  external Badge.count({required int count});
}

class Text extends Widget {
  external const Text(String data, {int? maxLines});
}

class TextButton extends Widget {
  external const TextButton({required VoidCallback? onPressed, required Widget child});
}

class TextField extends Widget {
  external const TextField({
    TextEditingController? controller,
    TextInputAction? textInputAction,
    ValueChanged<String>? onChanged,
    void Function()? onEditingComplete,
    ValueChanged<String>? onSubmitted,
  });
}

enum TextInputAction { send }

class Image extends Widget {
  external Image.memory(Uint8List bytes);
}
