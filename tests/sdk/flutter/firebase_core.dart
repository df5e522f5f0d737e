// The parts of firebase_core that the Flutter guide uses.
abstract class Firebase {
  external static Future<Object> initializeApp();
}
