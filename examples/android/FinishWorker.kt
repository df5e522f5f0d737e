// Sends the outbox or finishes a logout while the app is hidden.
import android.content.Context
import androidx.work.*
import com.google.firebase.messaging.FirebaseMessaging
import kotlinx.coroutines.tasks.await
import kotlinx.coroutines.withTimeoutOrNull
import parley.LogoutResult
import kotlin.time.Duration.Companion.minutes

fun finishLater(context: Context) {
    val online = Constraints.Builder().setRequiredNetworkType(NetworkType.CONNECTED).build()
    val job = OneTimeWorkRequestBuilder<FinishWorker>().setConstraints(online).build()
    WorkManager.getInstance(context).enqueueUniqueWork("parley", ExistingWorkPolicy.REPLACE, job)
}

class FinishWorker(context: Context, parameters: WorkerParameters) : CoroutineWorker(context, parameters) {
    override suspend fun doWork(): Result {
        val app = applicationContext as ChatApp
        val client = app.client()
        val isDone = when {
            client != null -> withTimeoutOrNull(8.minutes) { client.flush() } != null

            // a job has 10 minutes
            else -> when (app.finishLogout()) {
                LogoutResult.PENDING -> false
                LogoutResult.DELETE_PUSH_TOKEN -> deletePushToken()
                else -> true
            }
        }
        return if (isDone) Result.success() else Result.retry()
    }

    private suspend fun deletePushToken() =
        runCatching { FirebaseMessaging.getInstance().deleteToken().await() }.isSuccess
}
