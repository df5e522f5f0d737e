// Checks that a server cannot have its own choice of text shown as end-to-end encrypted. They run on virtual time.
package parley.test

import kotlinx.coroutines.async
import parley.*
import kotlin.test.assertEquals

internal suspend fun checkForgeries() {
    test("a message that an earlier release has stored is not shown as end-to-end encrypted") {
        val message = """{"seq":1,"kind":"text","body":"from the server","end_to_end":true}"""
        suspend fun flagsAfter(session: String): List<Boolean> {
            val rows = mapOf(
                "session" to session,
                "chat/g:team" to """{"listed":true,"last":$message}""",
                "range/g:other" to """{"from":1,"head":1}""",
                "message/g:other/1" to message,
            )
            val app = World(0, listOf(rows)).startEncrypting()
            return listOf(app.chat("g:team")?.last, app.open("g:other").view.value.messages.firstOrNull())
                .map { it?.endToEnd == true }
        }
        assertEquals(listOf(true, true), flagsAfter("""{"user":"ann","uses_secret":true}"""))
        assertEquals(listOf(false, false), flagsAfter("""{"user":"ann"}"""))
    }
}

private suspend fun World.startEncrypting(): ParleyClient {
    val command = jsonOf("user" to "ann", "random" to 0.5, "directory" to "forgeries", "needs" to listOf("encryption"))
    return scope.async { start(command) }.also { advance(0) }.await()
}
