// Registers for push notifications, shows them, and handles their actions.
import android.app.*
import android.content.*
import com.google.firebase.messaging.*
import kotlinx.coroutines.*
import kotlinx.coroutines.tasks.await
import parley.*

private val FIELDS = listOf("chat", "chat_id", "seq", "thread", "tenant", "tag")
val Intent.payload get() = FIELDS.associateWith { getStringExtra(it) }

suspend fun registerForPush(client: ParleyClient) {
    // After a failure, Firebase retries, and then calls onNewToken.
    val token = runCatching { FirebaseMessaging.getInstance().token.await() }.getOrNull() ?: return
    attempt { client.registerPush(token) }
}

class PushService : FirebaseMessagingService() {
    override fun onNewToken(token: String) {
        val app = application as ChatApp
        app.scope.launch { attempt { app.client()?.registerPush(token) } }
        finishLater(app)
    }

    override fun onMessageReceived(message: RemoteMessage) {
        val data = message.data
        val manager = getSystemService(NotificationManager::class.java)
        if ("read" in data || backend.user == null) return manager.cancelAll()
        fun intent(target: Class<*>, action: String) = Intent(this, target).setAction("$action/${data["tag"]}").apply {
            for (field in FIELDS) putExtra(field, data[field])
            putExtra("received_ms", System.currentTimeMillis())
        }
        val fixed = PendingIntent.FLAG_UPDATE_CURRENT or PendingIntent.FLAG_IMMUTABLE
        val mutable = PendingIntent.FLAG_UPDATE_CURRENT or PendingIntent.FLAG_MUTABLE // Android adds the typed text
        val show = intent(MainActivity::class.java, "show").addFlags(Intent.FLAG_ACTIVITY_CLEAR_TOP)
        val reply = PendingIntent.getBroadcast(this, 0, intent(ActionReceiver::class.java, "reply"), mutable)
        val read = PendingIntent.getBroadcast(this, 0, intent(ActionReceiver::class.java, "read"), fixed)
        val input = RemoteInput.Builder("text").build()
        val notification = Notification.Builder(this, "messages")
            .setSmallIcon(android.R.drawable.stat_notify_chat)
            .setContentTitle(data["title"])
            .setContentText(data["body"])
            .setContentIntent(PendingIntent.getActivity(this, 0, show, fixed))
            .setAutoCancel(true)
            .addAction(Notification.Action.Builder(null, "Reply", reply).addRemoteInput(input).build())
            .addAction(Notification.Action.Builder(null, "Mark as read", read).build())
        val channel = NotificationChannel("messages", "Messages", NotificationManager.IMPORTANCE_HIGH)
        manager.createNotificationChannel(channel)
        manager.notify(data["tag"], 0, notification.build())
    }
}

class ActionReceiver : BroadcastReceiver() {
    override fun onReceive(context: Context, intent: Intent) {
        val app = context.applicationContext as ChatApp
        val text = RemoteInput.getResultsFromIntent(intent)?.getCharSequence("text")
        val result = goAsync()
        app.scope.launch {
            withTimeoutOrNull(8_000) {
                // a receiver has about 10 s
                attempt {
                    if (text != null) {
                        app.handler.reply(intent.payload, "$text")
                    } else {
                        app.handler.markRead(intent.payload, intent.getLongExtra("received_ms", 0))
                    }
                }
            }
            finishLater(app)
            app.getSystemService(NotificationManager::class.java).cancel(intent.getStringExtra("tag"), 0)
            result.finish()
        }
    }
}
