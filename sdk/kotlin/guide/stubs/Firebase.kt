package com.google.firebase.messaging

import android.app.Service
import android.content.Intent
import android.os.IBinder
import kotlinx.coroutines.tasks.Task

class RemoteMessage(val data: Map<String, String>)

abstract class FirebaseMessaging {
    abstract val token: Task<String>
    abstract fun deleteToken(): Task<Void>

    companion object {
        fun getInstance(): FirebaseMessaging = error("a stub")
    }
}

open class FirebaseMessagingService : Service() {
    final override fun onBind(intent: Intent): IBinder? = null
    open fun onNewToken(token: String) {}
    open fun onMessageReceived(message: RemoteMessage) {}
}
