package androidx.work

import android.content.Context

class WorkerParameters

abstract class ListenableWorker(val applicationContext: Context) {
    abstract class Result {
        companion object {
            fun success(): Result = error("a stub")
            fun retry(): Result = error("a stub")
        }
    }
}

abstract class CoroutineWorker(appContext: Context, params: WorkerParameters) : ListenableWorker(appContext) {
    abstract suspend fun doWork(): Result
}

enum class NetworkType { CONNECTED }

enum class ExistingWorkPolicy { REPLACE }

class Constraints {
    class Builder {
        fun setRequiredNetworkType(networkType: NetworkType) = this
        fun build() = Constraints()
    }
}

class OneTimeWorkRequest {
    class Builder {
        fun setConstraints(constraints: Constraints) = this
        fun build() = OneTimeWorkRequest()
    }
}

@Suppress("FunctionName")
fun <W : ListenableWorker> OneTimeWorkRequestBuilder() = OneTimeWorkRequest.Builder()

abstract class WorkManager {
    abstract fun enqueueUniqueWork(name: String, policy: ExistingWorkPolicy, request: OneTimeWorkRequest)

    companion object {
        fun getInstance(context: Context): WorkManager = error("a stub")
    }
}
