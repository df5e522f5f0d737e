// Checks that a server cannot have its own choice of text shown as end-to-end encrypted. They run on virtual time.
package parley.test

import kotlinx.coroutines.async
import parley.*
import kotlin.test.assertEquals

internal suspend fun checkForgeries() {
    test("a response that precedes its request cannot show the message of another chat") {
        val world = World(0, emptyList())
        val app = world.startEncrypting()
        world.token.complete("token")
        world.decryptAll()
        world.listener?.opened()
        world.receive(jsonOf("type" to "welcome", "user" to "ann"))
        world.scope.async { app.history("g:other") }
        world.decryptAll()
        val id = world.effects.mapNotNull { decode(it.string("text")) }.maxOf { it.long("id") } + 1
        val sealed = Message(seq = 1, kind = EntryKind.TEXT, contentType = ENCRYPTED_TYPE)
        val page = jsonOf("type" to "page", "id" to id, "last_seq" to 1, "messages" to listOf(sealed))
        world.receive(page.patch("chat" to "g:other"))
        val history = world.scope.async { app.history("g:team") }
        world.decryptAll()
        world.receive(page)
        world.decryptAll()
        assertEquals("decrypted for g:team", history.await().messages.single().body)
    }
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

private fun World.receive(frame: Json) {
    listener?.received(encode(frame))
    advance(0)
}

/** Plays the library until the client is idle. Each text names the chat for which it was decrypted. */
private fun World.decryptAll() {
    while (true) {
        advance(0)
        val step = effects.find { it["is"] == "crypto" } ?: return
        effects.remove(step)
        val input = step.child("input")
        val entries = input.child("args").list<Json>("entries")
            .map { it.patch("end_to_end" to true, "content_type" to null, "body" to "decrypted for ${it["chat"]}") }
        val output = listOfNotNull(input["id"]).map { jsonOf("id" to it, "result" to jsonOf("entries" to entries)) }
        crypto.receive(step.patch("output" to output))
    }
}
