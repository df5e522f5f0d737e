// Registers for push notifications, and handles their actions.
import Parley
import UIKit
import UserNotifications

final class AppDelegate: NSObject, UIApplicationDelegate, @preconcurrency UNUserNotificationCenterDelegate {
  func application(_: UIApplication, didFinishLaunchingWithOptions _: [UIApplication.LaunchOptionsKey: Any]?) -> Bool {
    let actions = [
      UNTextInputNotificationAction(identifier: "reply", title: "Reply"),
      UNNotificationAction(identifier: "read", title: "Mark as read"),
    ]
    let center = UNUserNotificationCenter.current()
    center.delegate = self
    center.setNotificationCategories([
      UNNotificationCategory(identifier: "MESSAGE", actions: actions, intentIdentifiers: [])
    ])
    Logout.registerTask()
    Task { if try await ChatService.shared.start() == nil { await Logout.finish() } }
    Task { try await UNUserNotificationCenter.current().requestAuthorization(options: [.alert, .badge, .sound]) }
    return true
  }

  func application(_: UIApplication, didRegisterForRemoteNotificationsWithDeviceToken token: Data) {
    #if DEBUG
      let sandbox = true
    #else
      let sandbox = false
    #endif
    let app = Bundle.main.bundleIdentifier
    Task { try await ChatService.shared.client?.registerPush(deviceToken: token, app: app, sandbox: sandbox) }
  }

  func userNotificationCenter(
    _: UNUserNotificationCenter, didReceive response: UNNotificationResponse,
    withCompletionHandler completion: @escaping () -> Void
  ) {
    let payload = PushPayload(response.notification.request.content.userInfo)
    let background = ParleyBackground(directory: Folders.shared, token: fetchChatToken)
    Task {
      defer { completion() }
      if let reply = response as? UNTextInputNotificationResponse {
        guard try await background.reply(to: payload, reply.userText) == nil else { return }
        let sending = Task { try await ChatService.shared.start()?.flush() }
        DispatchQueue.main.asyncAfter(deadline: .now() + 10) { sending.cancel() }
        try await sending.value
      } else if response.actionIdentifier == "read" {
        try await background.markRead(payload, receivedMs: Int(response.notification.date.timeIntervalSince1970 * 1000))
      } else if let target = try await ChatService.shared.start()?.resolvePush(payload) {
        ChatService.shared.tap = .init(target: target)
      }
    }
  }
}
