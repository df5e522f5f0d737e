// Owns the client from login to logout. `backend` stands for your own login code.
import android.app.Application
import android.app.NotificationManager
import androidx.lifecycle.*
import kotlinx.coroutines.*
import kotlinx.coroutines.sync.*
import parley.*
import parley.android.AndroidDatabase
import java.io.File

class ChatApp : Application() {
    val scope = MainScope()
    val handler by lazy { ParleyBackground(shared, { backend.fetchChatToken() }) }
    private val shared get() = File(noBackupFilesDir, "parley-shared")
    private val lifecycle get() = ProcessLifecycleOwner.get().lifecycle
    private val lock = Mutex()
    private var running: ParleyClient? = null

    override fun onCreate() {
        super.onCreate()
        lifecycle.addObserver(
            LifecycleEventObserver { _, event ->
                if (event == Lifecycle.Event.ON_START) running?.foreground()
                if (event == Lifecycle.Event.ON_STOP) {
                    running?.background()
                    finishLater(this)
                }
            },
        )
        if (backend.user == null) finishLater(this) // a logout may be unfinished
    }

    /** Returns null while no user is logged in. */
    suspend fun client(): ParleyClient? = exclusively { running ?: backend.user?.let { start(it) } }

    suspend fun logOut() {
        val client = client() ?: return
        exclusively {
            running = null
            if (client.logout() != LogoutResult.DONE) finishLater(this)
            backend.forgetLogin()
            getSystemService(NotificationManager::class.java).cancelAll()
        }
    }

    /** A running client finishes earlier logouts itself. */
    suspend fun finishLogout() = exclusively { if (running == null) ParleyClient.finishLogout(storage()) else null }

    private fun storage() = SqliteStorage(File(noBackupFilesDir, "parley.db"), ::AndroidDatabase)

    private suspend fun start(user: String) = ParleyClient.start(
        url = "https://chat.example.com",
        user = user,
        token = { backend.fetchChatToken() },
        storage = storage(),
        directory = shared,
        inBackground = true, // a notification or a job can start the process without a screen
        pendingInList = true,
    ).also { client ->
        running = client
        if (lifecycle.currentState.isAtLeast(Lifecycle.State.STARTED)) client.foreground()
        scope.launch { registerForPush(client) }
    }

    private suspend fun <T> exclusively(work: suspend () -> T): T =
        lock.withLock { withContext(Dispatchers.Main + NonCancellable) { work() } }
}
