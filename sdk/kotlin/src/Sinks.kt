// The destinations of a download. Their calls block.
package parley

import java.io.File
import java.io.OutputStream
import java.io.RandomAccessFile

/** [expected] is the file's size, or 0 if that is unknown. */
internal abstract class Sink(private val expected: Long) : BlockStream() {
    /** The offset in the file of the next byte. */
    @Volatile var position = 0L
        protected set
    val isTooLong get() = expected in 1..<position
    val hasOtherSize get() = expected > 0 && position != expected

    /** The server sends the file from its first byte. */
    abstract fun restart()

    /** The bytes so far are not those of the file, but for example a captive portal's page. */
    abstract fun discard()

    protected abstract fun put(bytes: ByteArray, offset: Int, count: Int)

    final override fun write(bytes: ByteArray, offset: Int, count: Int) {
        if (expected == 0L || position + count <= expected) put(bytes, offset, count)
        position += count
    }
}

/** Continues a file of the cache. */
internal class FileSink(path: File, expected: Long) : Sink(expected) {
    private val file = RandomAccessFile(path.apply { parentFile?.mkdirs() }, "rw")

    init {
        position = file.length()
        file.seek(position)
    }

    override fun restart() = locally(ErrorKind.STORAGE) {
        file.setLength(0)
        position = 0
    }

    override fun discard() = restart()
    override fun put(bytes: ByteArray, offset: Int, count: Int) =
        locally(ErrorKind.STORAGE) { file.write(bytes, offset, count) }

    override fun flush() = file.fd.sync()
    override fun close() = file.close()
}

/** Passes each byte to the application once, also if the server sends it again. */
internal class StreamSink(private val output: OutputStream, private val expected: Long) : Sink(expected) {
    private var written = 0L

    override fun restart() {
        position = 0
    }

    override fun discard() = throw ClientException(ErrorKind.TRANSFER, "the file has $position bytes, not $expected")

    override fun put(bytes: ByteArray, offset: Int, count: Int) {
        val known = minOf(written - position, count.toLong()).toInt()
        locally(ErrorKind.TRANSFER) { output.write(bytes, offset + known, count - known) }
        written += count - known
    }
}
