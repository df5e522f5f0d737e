// A model reads a field of the wrong type as its default. In a stored row, such a field counts as damage instead if the
// engine relies on it. So does a wrong element of a list, which would throw an exception after each start.
package parley.engine

import parley.*

private typealias Shape = (Any?) -> Boolean

private val TEXT: Shape = { it is String }
private val NUMBER: Shape = { it is Long }
private val OBJECT: Shape = { it is Map<*, *> }

private fun each(element: Shape): Shape = { it is List<*> && it.all(element) }

/** An object. Each of [groups] has names of fields, separated by spaces, and their shape if they are present. */
private fun fields(vararg groups: Pair<String, Shape>, required: String? = null): Shape {
    val shapes = groups.flatMap { (names, shape) -> names.split(' ').map { it to shape } }
    return { row ->
        row is Map<*, *> && shapes.all { (name, shape) -> row[name]?.let(shape) ?: (name != required) }
    }
}

private val MESSAGE = fields(
    "seq ts_ms count expires_ms" to NUMBER,
    "sender body" to TEXT,
    "users mentions" to each(TEXT),
    "attachments reactions" to each(OBJECT),
    required = "seq",
)
private val NUMBERED = setOf("outbox", "action")
private val SHAPES = mapOf(
    "session" to fields("user device" to TEXT, "attempt skew" to NUMBER),
    "logout" to fields("url user device token" to TEXT, required = "url"),
    "tenant" to fields("tenant issuer" to TEXT),
    "push" to fields("secret tenant" to TEXT),
    "encrypted" to fields("chats" to each(TEXT), "peers" to OBJECT),
    "contact" to fields("name" to TEXT),
    "action" to fields("type body client_msg_id" to TEXT, "push error" to OBJECT, required = "push"),
    "file" to fields("ref" to TEXT, "holders" to { it is List<*> && it.any() && it.all(OBJECT) }, required = "holders"),
    "cursor" to fields("era" to TEXT, "inbox_seq state_seq" to NUMBER),
    "listing" to fields("page_token" to TEXT, "before limit pages" to NUMBER),
    "range" to fields("from main_from head deadline" to NUMBER),
    "threads" to fields("attempt since" to NUMBER),
    "thread" to fields("chat" to TEXT, "thread last_seq last_ms read_seq unread mentions" to NUMBER, required = "chat"),
    "message" to MESSAGE,
    "chat" to fields(
        "applied count seen read_seq cleared_seq end_seq" to NUMBER,
        "summary" to fields("chat name peer" to TEXT, "encrypted" to { it is Boolean }, "pinned" to each(NUMBER)),
        "state" to fields("tags" to each(TEXT), "hidden" to each(NUMBER)),
        "last" to MESSAGE,
    ),
    "outbox" to fields(
        "frame" to fields("type chat to client_msg_id" to TEXT, "attachments" to each(OBJECT), required = "type"),
        "files" to each(fields("id" to TEXT, "attachment sealed" to OBJECT, required = "id")),
        required = "frame",
    ),
)

/** Returns null unless [text] is a JSON object of the shape that [key] calls for. */
internal fun decodeRow(key: String, text: String): Json? {
    val table = key.substringBefore('/')
    if (table in NUMBERED && key.substringAfter('/').toLongOrNull() == null) return null
    return decode(text)?.takeIf(SHAPES[table] ?: OBJECT)
}
