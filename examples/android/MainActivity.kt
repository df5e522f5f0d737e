// Switches between the screens, and opens the chat of a tapped notification.
import android.os.Build
import android.os.Bundle
import androidx.activity.ComponentActivity
import androidx.activity.compose.*
import androidx.compose.foundation.layout.*
import androidx.compose.runtime.*
import androidx.compose.ui.Modifier
import parley.*

class MainActivity : ComponentActivity() {
    override fun onCreate(savedInstanceState: Bundle?) {
        super.onCreate(savedInstanceState)
        if (Build.VERSION.SDK_INT >= 33) requestPermissions(arrayOf("android.permission.POST_NOTIFICATIONS"), 0)
        setContent {
            var client by remember { mutableStateOf<ParleyClient?>(null) } // show your login screen while it is null
            var open by remember { mutableStateOf<Destination?>(null) }
            LaunchedEffect(Unit) {
                client = (application as ChatApp).client()
                client?.resolvePush(intent.payload)?.let { open = Destination(it.chat) }
            }
            BackHandler(enabled = open != null) { open = null }
            Box(Modifier.safeDrawingPadding()) {
                client?.let { client -> open?.let { ChatScreen(client, it) } ?: ChatsScreen(client) { open = it } }
            }
        }
    }
}
