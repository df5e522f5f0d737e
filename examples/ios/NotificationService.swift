// The notification service extension, which fetches the text that a notification omits.
import Parley
import UserNotifications

final class NotificationService: UNNotificationServiceExtension {
  override func didReceive(
    _ request: UNNotificationRequest, withContentHandler handler: @escaping (UNNotificationContent) -> Void
  ) {
    let background = ParleyBackground(directory: Folders.shared, token: fetchChatToken)
    let payload = PushPayload(request.content.userInfo)
    nonisolated(unsafe) let content = request.content.mutableCopy() as! UNMutableNotificationContent
    nonisolated(unsafe) let show = handler
    Task { @Sendable in
      if let message = try? await background.fetch(payload)?.messages.last, !message.body.isEmpty {
        content.title = message.senderName.isEmpty ? message.sender : message.senderName
        content.body = message.body
      }
      show(content)
    }
  }
}
