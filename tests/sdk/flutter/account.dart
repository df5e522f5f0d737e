// What the Flutter example leaves to the app.
import 'package:flutter/material.dart';

external Future<String?> user();
external Future<String> fetchChatToken();
external Future<void> logOut();

class LoginScreen extends Widget {
  external const LoginScreen({required void Function() onLogin});
}
