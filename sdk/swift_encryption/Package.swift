// swift-tools-version: 6.0
// End-to-end encryption for the Swift SDK (README.md).
import Foundation
import PackageDescription

let library = Target.target(name: "ParleyEncryption", dependencies: [.product(name: "Parley", package: "parley")])
let package = Package(
  name: "ParleyEncryption",
  platforms: [.iOS(.v15), .macOS(.v12)],
  products: [.library(name: "ParleyEncryption", targets: ["ParleyEncryption"])],
  dependencies: [.package(name: "parley", path: "../..")],
  targets: [library]
)

// An iOS app links the library. Other systems load it at run time, so a program for macOS needs no framework.
#if os(macOS)
  if FileManager.default.fileExists(atPath: "\(Context.packageDirectory)/ParleyCrypto.xcframework") {
    package.targets.append(.binaryTarget(name: "CParleyCrypto", path: "ParleyCrypto.xcframework"))
    library.dependencies.append(.target(name: "CParleyCrypto", condition: .when(platforms: [.iOS])))
  }
#endif
