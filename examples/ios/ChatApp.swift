// The app, its chat list and one chat.
import Parley
import SwiftUI

@main
struct ChatApp: App {
  @UIApplicationDelegateAdaptor(AppDelegate.self) private var delegate

  var body: some Scene { WindowGroup { RootScreen(service: .shared) } }
}

struct RootScreen: View {
  @ObservedObject var service: ChatService

  var body: some View {
    if let client = service.client {
      NavigationView { ChatsScreen(client: client, chats: client.chats, pending: client.pending) }
        .sheet(item: $service.tap) { tap in ChatScreen { client.open(tap.target.chat, around: tap.target.seq) } }
    } else {
      Text("Your login screen")
    }
  }
}

struct ChatsScreen: View {
  let client: ParleyClient
  @ObservedObject var chats: LiveValue<Chats>
  @ObservedObject var pending: LiveValue<[PendingMessage]>

  var body: some View {
    List {
      // A reply to a notification has no row if its chat was not found.
      ForEach(pending.value.filter { $0.error != nil && $0.chat == nil && $0.request.to.isEmpty }) { reply in
        Button("Discard unsent reply: \(reply.request.body)") { Task { try await client.cancel(reply.id) } }
      }
      ForEach(chats.value.filter { !$0.cleared || $0.pending != nil }, id: \.key) { chat in
        NavigationLink {
          ChatScreen { chat.id.isEmpty ? client.openDirect(chat.peer) : client.open(chat.id) }
        } label: {
          VStack(alignment: .leading) {
            Text(chat.title)
            Text(chat.pending?.request.body ?? chat.last?.body ?? "")
              .foregroundColor(chat.failed ? .red : .gray).lineLimit(1)
          }
        }
        .badge(chat.unread)
      }
    }
    .navigationTitle("Chats")
  }
}

struct ChatScreen: View {
  @StateObject private var conversation: Conversation  // closes with the screen
  @State private var text = ""
  @Environment(\.scenePhase) private var scenePhase

  init(open: @escaping () -> Conversation) { _conversation = StateObject(wrappedValue: open()) }

  var body: some View {
    let (state, client) = (conversation.value, conversation.client)
    // Messages also arrive while the app is in the background, where the user does not read them.
    let seen = scenePhase == .active ? state.messages.last?.seq : nil
    List {
      if state.hasMore { Button("Older messages") { Task { try await conversation.loadOlder() } } }
      ForEach(state.messages.filter { $0.kind == .text && !$0.deleted }) { message in
        Text(message.encrypted ? "Encrypted" : message.body)
        if let preview = message.attachments.first(where: { $0.preview }) {
          Photo(client: client, message: message, ref: preview.ref)
        }
      }
      if state.hasNewer { Button("Newer messages") { Task { try await conversation.loadNewer() } } }
      ForEach(state.pending) { Text($0.request.body).foregroundColor($0.error == nil ? .gray : .red) }
      TextField("Message", text: $text).onSubmit {
        Task { [text] in try await client.send(text, to: conversation.recipient) }
        text = ""
      }
    }
    .task(id: seen) { if let seen { try? await client.markRead(conversation.chat, upTo: seen) } }
  }
}
