package parley

/** Why a call failed, or why the connection ended. [name] is a stable identifier, such as `denied` or `offline`. */
sealed class ParleyException(val name: String, override val message: String, cause: Throwable?) : Exception(cause) {
    val kind get() = ErrorKind.entries.find { it.name.lowercase() == name } ?: ErrorKind.UNKNOWN

    /** True if a logout or `account.delete` has ended the token. The client keeps its data until `logout`. */
    val loggedOut get() = this is ServerException && frame.loggedOut

    override fun toString() = "$name: $message"
}

/** The server rejected a request or the session. [frame] has the error's code and retry delay. */
class ServerException(val frame: ErrorFrame) : ParleyException(frame.name, frame.message, null)

/** The SDK or the encryption library detected the failure. Most of the library's errors have only a [name]. */
class ClientException internal constructor(name: String, message: String, cause: Throwable?) :
    ParleyException(name, message, cause) {
    constructor(kind: ErrorKind, message: String, cause: Throwable? = null) :
        this(kind.name.lowercase(), message, cause)
}

/**
 * The token callback throws this if the user must log in again. The client then stays closed with the error `no_token`
 * until `connect` is called, and keeps its data. It retries after any other exception.
 */
class SessionEnded(override val message: String = "the token callback has ended the session") : Exception()

internal fun cannotEncrypt() =
    ClientException(ErrorKind.ENCRYPTION_REQUIRED, "the chat is encrypted; start needs the option encryption")

internal fun plaintextRefused() = ClientException(ErrorKind.ENCRYPTION_REQUIRED, "this request would reveal plaintext")

internal fun clientClosed() = ClientException(ErrorKind.CLOSED, "the client is closed")

/** The server's errors (docs/reference/errors.md), followed by those of the SDK. */
enum class ErrorKind {
    /** An error of a newer server, or of the encryption library. */
    UNKNOWN,
    MALFORMED,
    UNKNOWN_TYPE,
    TOO_BIG,
    INVALID,
    TEXT_TOO_LONG,
    HELLO_FIRST,
    HELLO_TWICE,
    ACK_BEYOND,
    UNAUTHORIZED,
    TOKEN_EXPIRED,
    NOT_FOUND,
    DENIED,
    REPLACED,
    NO_SUCH_USER,
    REFUSED,
    BANNED,
    CONFLICT,
    TOO_MANY_MEMBERS,
    TOO_MANY_CHATS,
    UNSUPPORTED,
    STALE_KEYS,
    ENCRYPTION_REQUIRED,
    RATE_LIMITED,
    BUSY,
    UNAVAILABLE,
    DISK_FULL,
    RESYNC,

    /** The server is unreachable, or did not respond in time. */
    OFFLINE,

    /** The client or its connection was closed. */
    CLOSED,

    /** The token callback failed. */
    NO_TOKEN,

    /** The token or the storage belongs to another user. */
    WRONG_USER,
    OUTBOX_FULL,
    CANCELLED,

    /** The storage could not be read or written. */
    STORAGE,

    /** An upload or download failed. */
    TRANSFER,
}
