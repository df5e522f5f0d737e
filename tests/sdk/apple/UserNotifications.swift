// A stub of UserNotifications, as in iOS 15.
@_exported import Platform

open class UNNotificationContent: NSObject {
  open var userInfo: [AnyHashable: Any] { [:] }
}

open class UNMutableNotificationContent: UNNotificationContent {
  open var title = ""
  open var body = ""
}

open class UNNotificationRequest: NSObject {
  open var content: UNNotificationContent { fatalError() }
}

open class UNNotification: NSObject {
  open var date: Date { fatalError() }
  open var request: UNNotificationRequest { fatalError() }
}

open class UNNotificationResponse: NSObject {
  open var actionIdentifier: String { "" }
  open var notification: UNNotification { fatalError() }
}

open class UNTextInputNotificationResponse: UNNotificationResponse {
  open var userText: String { "" }
}

open class UNNotificationAction: NSObject {
  public init(identifier: String, title: String) {}
}

open class UNTextInputNotificationAction: UNNotificationAction {}

open class UNNotificationCategory: NSObject {
  public init(identifier: String, actions: [UNNotificationAction], intentIdentifiers: [String]) {}
}

public struct UNAuthorizationOptions: OptionSet, Sendable {
  public static let alert = Self(rawValue: 4), badge = Self(rawValue: 1), sound = Self(rawValue: 2)
  public let rawValue: UInt
  public init(rawValue: UInt) { self.rawValue = rawValue }
}

// The methods of Apple's protocols are optional. These stubs require them, so that a wrong signature is an error.
public protocol UNUserNotificationCenterDelegate: NSObjectProtocol {
  func userNotificationCenter(
    _ center: UNUserNotificationCenter, didReceive response: UNNotificationResponse,
    withCompletionHandler completionHandler: @escaping () -> Void)
}

open class UNUserNotificationCenter: NSObject {
  open weak var delegate: (any UNUserNotificationCenterDelegate)?
  open class func current() -> UNUserNotificationCenter { fatalError() }
  open func setNotificationCategories(_ categories: Set<UNNotificationCategory>) {}
  open func requestAuthorization(options: UNAuthorizationOptions = []) async throws -> Bool { true }
}

open class UNNotificationServiceExtension: NSObject {
  open func didReceive(
    _ request: UNNotificationRequest, withContentHandler contentHandler: @escaping (UNNotificationContent) -> Void
  ) {}
}
