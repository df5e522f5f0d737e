package parley.engine

import parley.*

private const val PREFIX = "contact/"

/** The user's own labels for other users. Each has its own row, because a user may have thousands. */
internal class Contacts(private val context: Context, rows: Json) {
    private val names = mutableMapOf<String, String>() // by user ID

    init {
        for (key in rows.keys) {
            if (key.startsWith(PREFIX)) names[key.removePrefix(PREFIX)] = rows.child(key).string("name")
        }
        // Releases up to 1.5.0 store all contacts in one row.
        rows.childOrNull("contacts")?.let { all ->
            for (user in all.keys) set(user, all.string(user))
            context.save("contacts") { null }
        }
    }

    operator fun get(user: String) = names[user].orEmpty()

    /** Null removes the contact. */
    operator fun set(user: String, name: String?) {
        if (name == null) names -= user else names[user] = name
        context.save(PREFIX + user) { name?.let { jsonOf("name" to it) } }
    }

    fun clear() {
        for (user in names.keys.toList()) set(user, null)
    }
}
