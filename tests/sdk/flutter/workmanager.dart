// The parts of workmanager 0.10 that the Flutter example uses.
class Workmanager {
  external Future<void> initialize(Function callbackDispatcher);
  external void executeTask(Future<bool> Function(String taskName, Map<String, dynamic>? inputData) handler);
  external Future<void> registerOneOffTask(
    String uniqueName,
    String taskName, {
    Constraints? constraints,
    ExistingWorkPolicy? existingWorkPolicy,
  });
}

class Constraints {
  external Constraints({NetworkType? networkType});
}

enum NetworkType { connected }

enum ExistingWorkPolicy { keep, replace }
