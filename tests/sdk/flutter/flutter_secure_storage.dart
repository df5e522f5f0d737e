enum KeychainAccessibility { unlocked, first_unlock_this_device }

class IOSOptions {
  const IOSOptions({KeychainAccessibility? accessibility});
}

class FlutterSecureStorage {
  const FlutterSecureStorage({IOSOptions iOptions = const IOSOptions()});

  external Future<String?> read({required String key});
  external Future<void> write({required String key, required String? value});
}
