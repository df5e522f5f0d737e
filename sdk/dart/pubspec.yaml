name: parley
description: Client SDK for the parley chat backend, with an offline cache and a durable outbox. For Flutter and Dart.
version: 2.0.0
environment:
  sdk: ^3.8.0
platforms:
  android:
  ios:
  linux:
  macos:
