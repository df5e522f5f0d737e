// The chat list and one chat.
import androidx.compose.foundation.clickable
import androidx.compose.foundation.layout.*
import androidx.compose.foundation.lazy.*
import androidx.compose.material3.*
import androidx.compose.runtime.*
import androidx.compose.ui.Modifier
import androidx.lifecycle.Lifecycle
import androidx.lifecycle.compose.LocalLifecycleOwner
import androidx.lifecycle.compose.collectAsStateWithLifecycle
import androidx.lifecycle.repeatOnLifecycle
import kotlinx.coroutines.flow.*
import kotlinx.coroutines.launch
import parley.*

/** Has either a chat ID, or the other user of a direct chat. */
data class Destination(val chat: String? = null, val to: String? = null)

val Chat.destination get() = if (peer.isEmpty()) Destination(chat = id) else Destination(to = peer)

/** The views show a rejected message, so the caller only logs it. */
suspend fun attempt(work: suspend () -> Unit) = try {
    work()
} catch (error: ParleyException) {
    System.err.println("chat: $error")
}

@Composable
fun ChatsScreen(client: ParleyClient, onOpen: (Destination) -> Unit) {
    val chats by client.chats.collectAsStateWithLifecycle()
    LazyColumn {
        items(chats.filter { !it.cleared || it.pending != null }, key = { "${it.destination}" }) { chat ->
            val mark = if (chat.failed) {
                "Not sent"
            } else if (chat.unread > 0) {
                "${chat.unread}"
            } else {
                ""
            }
            ListItem(
                headlineContent = { Text(chat.title) },
                supportingContent = { Text(chat.pending?.request?.body ?: chat.last?.body.orEmpty()) },
                trailingContent = { Text(mark) },
                modifier = Modifier.clickable { onOpen(chat.destination) },
            )
        }
    }
}

@Composable
fun ChatScreen(client: ParleyClient, destination: Destination) {
    val (chat, to) = destination
    val conversation = remember(destination) { to?.let(client::openDirect) ?: client.open(chat.orEmpty()) }
    DisposableEffect(conversation) { onDispose { conversation.close() } }
    val lifecycle = LocalLifecycleOwner.current.lifecycle
    LaunchedEffect(conversation) {
        lifecycle.repeatOnLifecycle(Lifecycle.State.RESUMED) {
            conversation.view.mapNotNull { it.chat }.distinctUntilChangedBy { it.last?.seq }
                .collectLatest { attempt { client.read(it.id) } }
        }
    }
    val view by conversation.view.collectAsStateWithLifecycle()
    val scope = rememberCoroutineScope()
    var text by remember(destination) { mutableStateOf("") }
    fun loadOlder() = scope.launch { attempt { conversation.loadOlder() } }
    fun send(body: String) {
        text = ""
        scope.launch { attempt { client.send(chat, body, to) } }
    }
    Column {
        LazyColumn(Modifier.weight(1f), reverseLayout = true) {
            items(view.pending.asReversed()) { Text("${it.request.body} (${it.error?.name ?: "sending"})") }
            items(view.messages.filter { it.kind == EntryKind.TEXT && !it.deleted }.asReversed()) {
                Text(if (it.encrypted) "Encrypted message" else it.body)
            }
            if (view.hasMore) item { TextButton({ loadOlder() }) { Text("Older messages") } }
        }
        Row {
            TextField(text, { text = it }, Modifier.weight(1f))
            TextButton({ send(text) }, enabled = text.isNotBlank()) { Text("Send") }
        }
    }
}
