// Retries a logout until it has reached the server.
import BackgroundTasks
import Parley
import UIKit

@MainActor
enum Logout {
  static let identifier = "com.example.finish-logout"

  static func registerTask() {
    BGTaskScheduler.shared.register(forTaskWithIdentifier: identifier, using: .main) { task in
      Task {
        if currentUser() == nil { await finish() }  // a running client retries by itself
        task.setTaskCompleted(success: true)
      }
    }
  }

  static func finish() async { handle((try? await ParleyClient.finishLogout(Folders.storage())) ?? .pending) }

  static func handle(_ result: LogoutResult) {
    if result == .deletePushToken { UIApplication.shared.unregisterForRemoteNotifications() }
    guard result == .pending else { return }
    let request = BGProcessingTaskRequest(identifier: identifier)
    request.requiresNetworkConnectivity = true
    try? BGTaskScheduler.shared.submit(request)
  }
}
