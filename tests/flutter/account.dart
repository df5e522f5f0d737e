// The login that the Flutter example leaves to the app. Ann is logged in at first.
import 'dart:io';

import 'package:flutter/material.dart';

String? _user = 'ann';

Future<String?> user() async => _user;
Future<String> fetchChatToken() async => Platform.environment['ANN']!;
Future<void> logOut() async => _user = null;

class LoginScreen extends Text {
  const LoginScreen({required void Function() onLogin}) : super('Login');
}
