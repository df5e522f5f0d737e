// The parts of firebase_core that the Flutter example uses.
abstract class Firebase {
  external static Future<Object> initializeApp();
}
