// A stub of BackgroundTasks, as in iOS 15.
@_exported import Platform

open class BGTask: NSObject {
  open var expirationHandler: (() -> Void)?
  open func setTaskCompleted(success: Bool) {}
}

open class BGTaskRequest: NSObject {}

open class BGProcessingTaskRequest: BGTaskRequest {
  open var requiresNetworkConnectivity = false
  public init(identifier: String) {}
}

open class BGTaskScheduler: NSObject {
  open class var shared: BGTaskScheduler { fatalError() }
  open func submit(_ request: BGTaskRequest) throws {}

  @discardableResult
  open func register(
    forTaskWithIdentifier identifier: String, using queue: DispatchQueue?, launchHandler: @escaping (BGTask) -> Void
  ) -> Bool { true }
}
