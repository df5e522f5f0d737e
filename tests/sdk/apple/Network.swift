// A stub of Network, as in iOS 15.
@_exported import Platform

public struct NWPath: Sendable {}

public final class NWPathMonitor {
  public var pathUpdateHandler: (@Sendable (NWPath) -> Void)?
  public init() {}
  public func start(queue: DispatchQueue) {}
}
