// Renders the screens of examples/android with Compose for the desktop, and uses them against a server.
// The folder `stubs` declares what the app needs from the libraries that exist only for Android.
@file:OptIn(ExperimentalTestApi::class)

import androidx.compose.runtime.CompositionLocalProvider
import androidx.compose.runtime.mutableStateOf
import androidx.compose.ui.test.ComposeUiTest
import androidx.compose.ui.test.ExperimentalTestApi
import androidx.compose.ui.test.hasSetTextAction
import androidx.compose.ui.test.hasText
import androidx.compose.ui.test.onNodeWithText
import androidx.compose.ui.test.performClick
import androidx.compose.ui.test.performTextInput
import androidx.compose.ui.test.runComposeUiTest
import androidx.lifecycle.Lifecycle
import androidx.lifecycle.LifecycleOwner
import androidx.lifecycle.LifecycleRegistry
import androidx.lifecycle.compose.LocalLifecycleOwner
import kotlinx.coroutines.runBlocking
import parley.*
import kotlin.system.exitProcess

private const val TIMEOUT_MS = 60_000L

private object Screen : LifecycleOwner {
    override val lifecycle = LifecycleRegistry.createUnsafe(this)
}

private fun ComposeUiTest.shows(text: String) =
    waitUntil(text, TIMEOUT_MS) { onAllNodes(hasText(text)).fetchSemanticsNodes().isNotEmpty() }

private fun ComposeUiTest.hides(text: String) =
    waitUntil("no $text", TIMEOUT_MS) { onAllNodes(hasText(text)).fetchSemanticsNodes().isEmpty() }

private fun ComposeUiTest.moveTo(state: Lifecycle.State) = runOnUiThread { Screen.lifecycle.currentState = state }

private fun ComposeUiTest.send(text: String) {
    onNode(hasSetTextAction()).performTextInput(text)
    onNodeWithText("Send").performClick()
}

private fun ComposeUiTest.useScreens(ann: ParleyClient, bob: ParleyClient) {
    val open = mutableStateOf<Destination?>(null)
    moveTo(Lifecycle.State.RESUMED)
    setContent {
        CompositionLocalProvider(LocalLifecycleOwner provides Screen) {
            open.value?.let { ChatScreen(ann, it) } ?: ChatsScreen(ann) { open.value = it }
        }
    }
    val chat = runBlocking { bob.send(to = "ann", body = "Lunch?") }.chat
    fun unread() = ann.chat(chat)?.unread
    shows("Lunch?")
    shows("1")
    onNodeWithText("bob").performClick()
    waitUntil("the chat is read", TIMEOUT_MS) { unread() == 0L }
    send("Yes")
    waitUntil("bob has the reply", TIMEOUT_MS) { bob.chat(chat)?.last?.body == "Yes" }

    // A started screen still recomposes, so an effect that ignores the lifecycle would run.
    moveTo(Lifecycle.State.STARTED)
    for (text in listOf("At one", "Or two")) {
        runBlocking { bob.send(chat, text) }
        shows(text)
    }
    check(unread() == 2L) { "a screen that is not resumed has marked messages as read" }
    moveTo(Lifecycle.State.RESUMED)
    waitUntil("the chat is read again", TIMEOUT_MS) { unread() == 0L }

    ann.disconnect()
    open.value = Destination(to = "cat")
    waitForIdle()
    send("From a tunnel")
    shows("From a tunnel (sending)")
    open.value = null
    shows("cat")
    shows("From a tunnel")
}

private fun ComposeUiTest.useThread(ann: ParleyClient, bob: ParleyClient) {
    val root = runBlocking { ann.send(to = "bob", body = "Where?") }
    runBlocking { bob.send(root.chat, "Outside", replyTo = root.seq, threadOnly = true) }
    fun unread() = ann.threadUnread.value.threads
    waitUntil("the thread is unread", TIMEOUT_MS) { unread() == 1 }
    moveTo(Lifecycle.State.RESUMED)
    setContent {
        CompositionLocalProvider(LocalLifecycleOwner provides Screen) { ThreadScreen(ann, root.chat, root.seq) }
    }
    shows("Where?")
    shows("Outside")
    waitUntil("the thread is read", TIMEOUT_MS) { unread() == 0 }
    send("Fine")
    waitUntil("bob has an unread reply", TIMEOUT_MS) { bob.thread(root.chat, root.seq)?.unread == 1L }
    check(bob.chat(root.chat)?.last?.seq == root.seq) { "the reply has left its thread" }
}

private fun ComposeUiTest.clearChat(ann: ParleyClient, bob: ParleyClient) {
    val chat = runBlocking { bob.send(to = "ann", body = "Old news") }.chat
    moveTo(Lifecycle.State.RESUMED)
    setContent { CompositionLocalProvider(LocalLifecycleOwner provides Screen) { ChatsScreen(ann) {} } }
    shows("Old news")
    runBlocking { ann.clearChat(chat) }
    hides("bob")
    runBlocking { bob.send(chat, "Fresh news") }
    shows("Fresh news")
}

fun main(arguments: Array<String>) {
    val (url, annToken, bobToken) = arguments
    fun start(user: String, token: String) =
        runBlocking { ParleyClient.start(url, user, { token }, MemoryStorage(), pendingInList = true, threads = true) }
    val result = runCatching {
        val (ann, bob) = start("ann", annToken) to start("bob", bobToken)
        runComposeUiTest { useScreens(ann, bob) }
        ann.connect()
        runComposeUiTest { useThread(ann, bob) }
        runComposeUiTest { clearChat(ann, bob) }
    }
    result.onSuccess { println("the screens work") }.onFailure { it.printStackTrace() }
    exitProcess(if (result.isSuccess) 0 else 1) // Swing's thread would keep the JVM alive
}
