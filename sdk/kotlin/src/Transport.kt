package parley

import okhttp3.Dispatcher
import okhttp3.OkHttpClient
import okhttp3.Response
import okhttp3.WebSocket
import okhttp3.WebSocketListener
import okio.ByteString
import java.util.concurrent.Executors
import java.util.concurrent.TimeUnit

internal const val ABNORMAL_CLOSURE = 1006

fun interface Transport {
    /** Starts to open a WebSocket with the subprotocol `parley.v1.json`. [url] starts with `ws` or `wss`. */
    fun open(url: String, listener: SocketListener): ParleySocket
}

/** May be called on any thread. A socket that fails to open reports [closed] with the code 1006. */
interface SocketListener {
    fun opened()
    fun received(text: String)
    fun closed(code: Int, reason: String)
}

/** Lets the default transport report that it reads compressed messages, which an application's transport does not. */
internal interface InflatingListener : SocketListener {
    fun openedInflating()
}

/** Its methods must not block. */
interface ParleySocket {
    fun send(text: String)

    /** Closes the socket, or stops opening it. The client ignores later events. */
    fun close()
}

/** Its threads do not keep the JVM alive. An open WebSocket counts as a request, so requests are not limited. */
internal val defaultHttp: OkHttpClient by lazy {
    val dispatcher = Dispatcher(Executors.newCachedThreadPool { Thread(it, "parley").apply { isDaemon = true } })
    dispatcher.maxRequests = Int.MAX_VALUE
    dispatcher.maxRequestsPerHost = Int.MAX_VALUE
    OkHttpClient.Builder().dispatcher(dispatcher)
        .readTimeout(1, TimeUnit.MINUTES)
        .writeTimeout(1, TimeUnit.MINUTES)
        .build()
}

internal class OkHttpSocket(http: OkHttpClient, url: String, private val listener: SocketListener) :
    WebSocketListener(),
    ParleySocket {
    @Volatile private var isOpen = false
    private val request = okhttp3.Request.Builder().url(url).header("Sec-WebSocket-Protocol", "parley.v1.json").build()
    private val socket = http.newWebSocket(request, this)

    override fun send(text: String) {
        socket.send(text)
    }

    override fun close() {
        if (isOpen) socket.close(1000, null) else socket.cancel()
    }

    override fun onOpen(webSocket: WebSocket, response: Response) {
        isOpen = true
        if (listener is InflatingListener) listener.openedInflating() else listener.opened()
    }

    // OkHttp passes an exception to onFailure.
    override fun onMessage(webSocket: WebSocket, bytes: ByteString) = listener.received(inflate(bytes.toByteArray()))

    override fun onMessage(webSocket: WebSocket, text: String) = listener.received(text)
    override fun onClosing(webSocket: WebSocket, code: Int, reason: String) = listener.closed(code, reason)

    override fun onFailure(webSocket: WebSocket, t: Throwable, response: Response?) =
        listener.closed(ABNORMAL_CLOSURE, "$t")
}
