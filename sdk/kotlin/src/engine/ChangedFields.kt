// The requests that set only the fields in their list `changed` (sdk/conformance/README.md).
package parley.engine

import parley.*

private val PUSH_NAMES = listOf("zone", "locale", "previews", "preview_choice", "quiet").map { "push.$it" }
private val NAMES = mapOf(
    "settings" to listOf("hide_read", "requests") + PUSH_NAMES,
    "audience" to listOf("online", "last_seen"),
    "status" to listOf("show", "text", "until_ms"),
    "card.set" to listOf("avatar", "large_avatar", "locale", "zone"),
)

/** Adds the list, unless the frame has one. An empty status gets none, and so clears the status. */
internal fun Json.withChangedFields(): Json {
    val type = string("type")
    val changed = NAMES[type]?.filter { has(it) } ?: return this
    if (this["changed"] != null || (type == "status" && changed.isEmpty())) return this
    return patch("changed" to changed.ifEmpty { listOf("none") })
}

private fun Json.has(name: String): Boolean {
    val parent = if ('.' in name) child(name.substringBefore('.')) else this
    return parent[name.substringAfter('.')] != null
}
