// A stub of UIKit, as in iOS 15.
@_exported import Platform

public struct UIBackgroundTaskIdentifier: Hashable, Sendable {
  public static let invalid = Self()
}

@MainActor open class UIApplication: NSObject {
  public enum State: Sendable { case active, inactive, background }
  public struct LaunchOptionsKey: Hashable, Sendable {}

  public nonisolated static let didBecomeActiveNotification = Notification.Name("")
  public nonisolated static let didEnterBackgroundNotification = Notification.Name("")
  open class var shared: UIApplication { fatalError() }
  open var applicationState: State { .active }
  open func registerForRemoteNotifications() {}
  open func unregisterForRemoteNotifications() {}
  open func endBackgroundTask(_ identifier: UIBackgroundTaskIdentifier) {}
  open func beginBackgroundTask(expirationHandler: (@MainActor @Sendable () -> Void)? = nil)
    -> UIBackgroundTaskIdentifier
  { .invalid }
}

// The methods of Apple's protocols are optional. These stubs require them, so that a wrong signature is an error.
@MainActor public protocol UIApplicationDelegate: NSObjectProtocol {
  func application(
    _ application: UIApplication, didFinishLaunchingWithOptions launchOptions: [UIApplication.LaunchOptionsKey: Any]?
  ) -> Bool
  func application(_ application: UIApplication, didRegisterForRemoteNotificationsWithDeviceToken deviceToken: Data)
}

open class UIImage: NSObject, @unchecked Sendable {
  public init?(data: Data) {}
  open var size: CGSize { .zero }
  open func preparingThumbnail(of size: CGSize) -> UIImage? { nil }
  public func jpegData(compressionQuality: CGFloat) -> Data? { nil }
}
