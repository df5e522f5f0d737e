package parley

import java.nio.ByteBuffer
import java.util.zip.Inflater

private const val SIZE_MAX = 8 * 1024 * 1024

/** Returns the text of a compressed message, which has its size in 4 bytes and then raw deflate data. */
internal fun inflate(message: ByteArray): String {
    val size = ByteBuffer.wrap(message).int
    require(size in 0..SIZE_MAX) { "cannot decompress $size bytes" }
    val output = ByteArray(size + 1) // the extra byte reveals a longer text
    val inflater = Inflater(true)
    try {
        inflater.setInput(message, 4, message.size - 4)
        require(inflater.inflate(output) == size) { "a compressed message does not contain $size bytes" }
    } finally {
        inflater.end()
    }
    return String(output, 0, size, Charsets.UTF_8)
}
