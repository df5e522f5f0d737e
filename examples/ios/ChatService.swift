// Owns the client from login to logout, and reports whether the user sees the app.
import Combine
import Network
import Parley
import UIKit

@MainActor
final class ChatService: ObservableObject {
  struct Tap: Identifiable {
    let id = UUID()
    let target: PushTarget
  }

  static let shared = ChatService()
  @Published private(set) var client: ParleyClient?
  @Published var tap: Tap?
  private var starting: Task<ParleyClient, any Error>?
  private var backgroundTask = UIBackgroundTaskIdentifier.invalid
  private let network = NWPathMonitor()

  private init() {
    for name in [UIApplication.didBecomeActiveNotification, UIApplication.didEnterBackgroundNotification] {
      _ = NotificationCenter.default.addObserver(forName: name, object: nil, queue: .main) { _ in
        MainActor.assumeIsolated { self.reportActivity() }
      }
    }
    network.pathUpdateHandler = { _ in Task { @MainActor in self.client?.networkChanged() } }
    network.start(queue: .main)
  }

  /// Call it at launch and after a login. Returns nil if no user is logged in.
  @discardableResult
  func start() async throws -> ParleyClient? {
    guard client == nil, let user = currentUser() else { return client }
    if let starting { return try await starting.value }
    var options = ParleyOptions(directory: Folders.shared, inBackground: true)
    options.pendingInList = true
    starting = Task { [options] in
      try await ParleyClient.start(
        url: "https://chat.example.com", user: user, storage: Folders.storage(), options: options,
        token: fetchChatToken)
    }
    defer { starting = nil }
    client = try await starting?.value
    reportActivity()
    UIApplication.shared.registerForRemoteNotifications()
    return client
  }

  func logOut() async throws {
    guard let last = try await start() else { return }
    (client, tap) = (nil, nil)
    Logout.handle(try await last.logout())
  }

  private func reportActivity() {
    guard let client else { return }
    guard UIApplication.shared.applicationState == .background else { return client.foreground() }
    client.background()
    guard backgroundTask == .invalid else { return }
    let sending = Task {
      try? await client.flush()
      if !Task.isCancelled { endBackgroundTask() }
    }
    backgroundTask = UIApplication.shared.beginBackgroundTask {
      sending.cancel()
      self.endBackgroundTask()
    }
  }

  private func endBackgroundTask() {
    UIApplication.shared.endBackgroundTask(backgroundTask)
    backgroundTask = .invalid
  }
}
