// The test programs, which tests/sdk runs. They share one executable, because each Swift target adds build time.
// usage: parley-tests                                       the conformance driver
//        parley-tests live URL USER TOKEN FILE [LIBRARY]    the live driver
//        parley-tests finish_logout|end_push URL USER FILE
//        parley-tests checks URL ANN_TOKEN BOB_TOKEN LIBRARY
//        parley-tests lifecycle URL UNREACHABLE_URL ANN_TOKEN BOB_TOKEN
//        parley-tests bench
import Foundation
import Parley

switch (CommandLine.arguments.dropFirst().first, Array(CommandLine.arguments.dropFirst(2))) {
case ("live", let rest):
  try await runLiveDriver(url: rest[0], user: rest[1], token: rest[2], path: rest[3], library: rest.dropFirst(4).first)
case ("finish_logout", let rest):
  print(try await ParleyClient.finishLogout(SQLiteStorage(file(rest[2]))))
case ("end_push", let rest):
  print(try await ParleyClient.endPush(url: rest[0], storage: SQLiteStorage(file(rest[2]))))
case ("checks", let rest):
  try await ServerChecks(url: rest[0], annToken: rest[1], bobToken: rest[2]).run()
  await runEncryptionChecks(url: rest[0], tokens: ["ann": rest[1], "bob": rest[2]], library: rest[3])
  await runThreadChecks(url: rest[0], tokens: ["ann": rest[1], "bob": rest[2]])
  await runOfflineChecks()
case ("lifecycle", let rest):
  try await LifecycleChecks(url: rest[0], down: rest[1], annToken: rest[2], bobToken: rest[3]).run()
case ("bench", _):
  try await runBenchmark()
default:
  try await runDriver()
}
