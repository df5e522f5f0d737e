// One thread. It needs the client's option `threads`.
import Parley
import SwiftUI

struct ThreadScreen: View {
  private let root: Int
  @StateObject private var thread: Conversation
  @ObservedObject private var followed: LiveValue<[ThreadState]>  // redraws the view when a count changes
  @State private var text = ""
  @Environment(\.scenePhase) private var scenePhase

  init(client: ParleyClient, chat: String, root: Int) {
    self.root = root
    _thread = StateObject(wrappedValue: client.openThread(root, in: chat))
    followed = client.threads
  }

  var body: some View {
    let (state, client) = (thread.value, thread.client)
    let seen = scenePhase == .active ? client.thread(root, in: thread.chat)?.lastSeq : nil
    List {
      Text(state.root?.body ?? "")
      if state.hasMore { Button("Older replies") { Task { try await thread.loadOlder() } } }
      ForEach(state.messages.filter { !$0.deleted }) { Text($0.body) }
      ForEach(state.pending) { Text($0.request.body).foregroundColor($0.error == nil ? .gray : .red) }
      TextField("Reply", text: $text).onSubmit {
        Task { [text] in try await thread.send(text) }  // `alsoToChat: true` shows it in the chat too
        text = ""
      }
    }
    .task(id: seen) { if seen != nil { try? await client.readThread(root, in: thread.chat) } }
  }
}
