package parley.crypto

import expo.modules.kotlin.functions.Coroutine
import expo.modules.kotlin.modules.Module
import expo.modules.kotlin.modules.ModuleDefinition
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.withContext

/** The module that `nativeEncryption` needs. It has never been built. */
class ParleyCryptoModule : Module() {
    // JavaScript gets handles, because its numbers cannot hold a pointer.
    private val cores = mutableMapOf<Int, Long>()
    private var lastHandle = 0

    // A step blocks on the disk, so it must not run on the thread that Expo's modules share.
    override fun definition() = ModuleDefinition {
        Name("ParleyCrypto")

        AsyncFunction("create") { create() }

        AsyncFunction("step") Coroutine { handle: Int, input: String ->
            withContext(Dispatchers.IO) { step(handle, input) }
        }

        AsyncFunction("close") Coroutine { handle: Int -> withContext(Dispatchers.IO) { close(handle) } }

        // After a reload of the JavaScript, an open instance would keep the key file locked.
        OnDestroy { closeAll() }
    }

    @Synchronized
    private fun create(): Int {
        System.loadLibrary("parley_crypto")
        val core = NativeLibrary.create()
        check(core != 0L) { "the system has refused the resources for an instance" }
        lastHandle++
        cores[lastHandle] = core
        return lastHandle
    }

    @Synchronized
    private fun step(handle: Int, input: String): String {
        val core = checkNotNull(cores[handle]) { "the instance is closed" }
        return checkNotNull(NativeLibrary.step(core, input.toByteArray())).decodeToString()
    }

    @Synchronized
    private fun close(handle: Int) {
        cores.remove(handle)?.let(NativeLibrary::close)
    }

    @Synchronized
    private fun closeAll() {
        cores.values.forEach(NativeLibrary::close)
        cores.clear()
    }
}

/** The library exports its functions under this name. It takes UTF-8 as bytes, because JNI has another encoding. */
internal object NativeLibrary {
    @JvmStatic external fun create(): Long

    @JvmStatic external fun step(core: Long, input: ByteArray): ByteArray?

    @JvmStatic external fun close(core: Long)
}
