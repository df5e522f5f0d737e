// One thread. It needs the client's option `threads`.
import androidx.compose.foundation.layout.*
import androidx.compose.foundation.lazy.*
import androidx.compose.material3.*
import androidx.compose.runtime.*
import androidx.compose.ui.Modifier
import androidx.lifecycle.Lifecycle
import androidx.lifecycle.compose.*
import androidx.lifecycle.repeatOnLifecycle
import kotlinx.coroutines.flow.collectLatest
import kotlinx.coroutines.launch
import parley.*

@Composable
fun ThreadScreen(client: ParleyClient, chat: String, root: Long) {
    val thread = remember(chat, root) { client.openThread(chat, root) }
    DisposableEffect(thread) { onDispose { thread.close() } }
    val lifecycle = LocalLifecycleOwner.current.lifecycle
    LaunchedEffect(thread) {
        lifecycle.repeatOnLifecycle(Lifecycle.State.RESUMED) {
            // `readThread` sends nothing unless there are new replies.
            client.threads.collectLatest { attempt { client.readThread(chat, root) } }
        }
    }
    val view by thread.view.collectAsStateWithLifecycle()
    val scope = rememberCoroutineScope()
    var text by remember(thread) { mutableStateOf("") }
    fun send(body: String) {
        text = ""
        scope.launch { attempt { thread.send(body) } } // `alsoToChat = true` shows it in the chat too
    }
    Column {
        LazyColumn(Modifier.weight(1f)) {
            item { Text(view.root?.body.orEmpty()) }
            if (view.hasMore) item { TextButton({ scope.launch { attempt { thread.loadOlder() } } }) { Text("Older") } }
            items(view.messages.filter { !it.deleted }) { Text(it.body) }
            items(view.pending) { Text("${it.request.body} (${it.error?.name ?: "sending"})") }
        }
        Row {
            TextField(text, { text = it }, Modifier.weight(1f))
            TextButton({ send(text) }, enabled = text.isNotBlank()) { Text("Send") }
        }
    }
}
