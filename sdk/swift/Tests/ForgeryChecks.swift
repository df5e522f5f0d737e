// Checks of end-to-end encryption that the conformance runner cannot express.
import Foundation
import Parley

@MainActor
func checkForgeries() async {
  await check("a message that an earlier release has stored is not shown as end-to-end encrypted") {
    let message = #"{"seq":1,"kind":"text","body":"from the server","end_to_end":true}"#
    for (push, isTrusted) in [(#"{"own_attempt":5}"#, true), ("{}", false)] {
      let rows: [String: String?] = [
        "attempt": "5", "push": push, "chat/a": #"{"summary":{"chat":"a"},"listed":true,"last":\#(message)}"#,
        "range/b": #"{"from":1,"head":1}"#, "message/b/1": message,
      ]
      let world = World(writes: [rows])
      let client = try await world.start()
      let conversation = client.open("b")
      await world.run()
      try expect(client.chat("a")?.last?.endToEnd == true, isTrusted)
      try expect(conversation.value.messages.first?.endToEnd == true, isTrusted)
    }
  }
}
