package parley

import com.google.gson.GsonBuilder
import com.google.gson.JsonParseException
import com.google.gson.ToNumberPolicy

/** A JSON object. Its values are strings, Booleans, Longs, Doubles, lists, objects or null. */
typealias Json = Map<String, Any?>

internal typealias Field = Pair<String, Any?>

/** A typed view of a JSON object. An absent field has its default value, and [json] also has the unknown fields. */
abstract class Model(val json: Json) {
    override fun equals(other: Any?) = other is Model && other.javaClass == javaClass && other.json == json
    override fun hashCode() = json.hashCode()
    override fun toString() = encode(json)
}

/** A request whose response has the type [R]. */
abstract class Request<out R>(val type: String, json: Json) : Model(json) {
    /** Whether the server deduplicates this request by its `client_msg_id`. */
    open val hasIdempotencyKey get() = false
    val frame: Json get() = mapOf("type" to type) + json

    abstract fun readResponse(frame: Json): R
}

private val gson = GsonBuilder()
    .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
    .serializeNulls()
    .disableHtmlEscaping()
    .create()

internal fun encode(json: Any): String = gson.toJson(json)

/** Returns null unless [text] is a JSON object. */
internal fun decode(text: String): Json? = try {
    asObject(gson.fromJson(text, Any::class.java))
} catch (_: JsonParseException) {
    null
}

/** Converts models and enums to JSON, and omits null values. */
internal fun jsonOf(vararg fields: Field): Json = emptyMap<String, Any?>().patch(*fields)

/** Returns a copy with these fields. Null removes a field. */
internal fun Json.patch(vararg fields: Field): Json = toMutableMap().apply {
    for ((key, value) in fields) if (value == null) remove(key) else put(key, plain(value))
}

private fun plain(value: Any?): Any? = when (value) {
    is Model -> value.json
    is Enum<*> -> value.name.lowercase()
    is List<*> -> value.map(::plain)
    else -> value
}

@Suppress("UNCHECKED_CAST")
internal fun asObject(value: Any?) = value as? Json

@Suppress("UNCHECKED_CAST")
internal fun <T> Json.list(key: String) = (this[key] as? List<T>).orEmpty()
internal fun Json.string(key: String) = this[key] as? String ?: ""
internal fun Json.decimal(key: String) = this[key] as? String ?: "0"
internal fun Json.bool(key: String) = this[key] == true
internal fun Json.long(key: String) = (this[key] as? Number)?.toLong() ?: 0
internal fun Json.childOrNull(key: String) = asObject(this[key])
internal fun Json.child(key: String) = childOrNull(key).orEmpty()

/** A value from a newer server reads as the default. */
internal fun <E : Enum<E>> Json.choice(key: String, values: List<E>): E {
    val wire = string(key)
    return values.find { it.name.equals(wire, ignoreCase = true) } ?: values[0]
}
