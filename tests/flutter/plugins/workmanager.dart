// A system that never runs a task.
class Workmanager {
  Future<void> initialize(Function callbackDispatcher) async {}
  void executeTask(Future<bool> Function(String taskName, Map<String, dynamic>? inputData) handler) {}
  Future<void> registerOneOffTask(
    String uniqueName,
    String taskName, {
    Constraints? constraints,
    ExistingWorkPolicy? existingWorkPolicy,
  }) async {}
}

class Constraints {
  Constraints({NetworkType? networkType});
}

enum NetworkType { connected }

enum ExistingWorkPolicy { replace }
