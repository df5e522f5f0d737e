// A stub of what Apple's Foundation has in addition to that of Linux.
@_exported import Foundation

extension FileManager {
  public func containerURL(forSecurityApplicationGroupIdentifier group: String) -> URL? { nil }
}
