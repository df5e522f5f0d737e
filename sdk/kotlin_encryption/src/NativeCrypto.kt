package parley.crypto

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.withContext
import parley.CryptoInstance
import parley.CryptoLibrary
import java.io.File

/**
 * Runs `libparley_crypto` on I/O threads. The first step loads it from [path], which is its file or folder, or else
 * from the app's native libraries or `java.library.path`.
 */
class NativeCrypto(private val path: String? = null) : CryptoLibrary {
    override fun create(): CryptoInstance = NativeInstance(path)
}

private const val NAME = "parley_crypto"

private fun libraryAt(path: File) = if (path.isDirectory) File(path, System.mapLibraryName(NAME)) else path

/** Its lock keeps a caller that overlaps its calls from using freed memory. */
private class NativeInstance(private val path: String?) : CryptoInstance {
    private var core = 0L
    private var isClosed = false

    override suspend fun step(input: String) = withContext(Dispatchers.IO) { stepNow(input) }
    override suspend fun close() = withContext(Dispatchers.IO + NonCancellable) { closeNow() }

    @Synchronized
    private fun stepNow(input: String): String {
        check(!isClosed) { "the instance is closed" }
        if (core == 0L) {
            if (path == null) System.loadLibrary(NAME) else System.load(libraryAt(File(path)).absolutePath)
            core = NativeLibrary.create()
        }
        return checkNotNull(NativeLibrary.step(core, input.toByteArray())) { "the library has no instance" }
            .decodeToString()
    }

    @Synchronized
    private fun closeNow() {
        if (core != 0L) NativeLibrary.close(core)
        core = 0
        isClosed = true
    }
}

/** Passes UTF-8 as byte arrays, because the strings of JNI have another encoding. */
internal object NativeLibrary {
    @JvmStatic external fun create(): Long

    @JvmStatic external fun step(core: Long, input: ByteArray): ByteArray?

    @JvmStatic external fun close(core: Long)
}
