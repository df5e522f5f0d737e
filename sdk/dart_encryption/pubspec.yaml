name: parley_encryption
description: End-to-end encryption for the parley SDK, through the native library libparley_crypto.
version: 2.0.0
publish_to: none
environment:
  sdk: ^3.8.0
platforms:
  android:
  ios:
  linux:
  macos:
dependencies:
  parley:
    path: ../parley_dart
