class Firebase {
  static Future<void> initializeApp() async {}
}
