// swift-tools-version: 6.0
// The Swift SDK (sdk/swift/README.md). Swift Package Manager finds a package only at the root of a repository.
import PackageDescription

let library = Target.target(name: "Parley", path: "sdk/swift/Sources/Parley")
let package = Package(
  name: "parley",
  platforms: [.iOS(.v15), .macOS(.v12)],
  products: [.library(name: "Parley", targets: ["Parley"])],
  targets: [library, .executableTarget(name: "parley-chat", dependencies: ["Parley"], path: "sdk/swift/Example")]
)

#if os(Linux)
  library.dependencies = ["ParleyLinux"]
  package.targets += [
    .systemLibrary(name: "ParleyLinux", path: "sdk/swift/Sources/ParleyLinux"),
    .executableTarget(name: "parley-tests", dependencies: ["Parley"], path: "sdk/swift/Tests"),
  ]
#endif
