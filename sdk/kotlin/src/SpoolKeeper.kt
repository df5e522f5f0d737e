package parley

import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import parley.engine.*

private const val POLL_MS = 1000L

/** The client's side of the spool: maintains the account, and moves requests into the outbox. Its creation blocks. */
internal class SpoolKeeper(val spool: Spool, engine: Engine, url: String) {
    private val wakeups = Channel<Unit>(Channel.CONFLATED)
    private val importing = Mutex()
    private var account: SpoolAccount

    init {
        val old = spool.readAccount()
        if (old != null && old.user != engine.context.user) {
            val message = "the directory belongs to ${old.user}; give each user a separate one"
            throw ClientException(ErrorKind.WRONG_USER, message)
        }
        if (old != null) engine.session.tenant.share(old.tenant)
        val cached = engine.cache.all.filter { it.summary.encrypted }.map { it.id }
        val encrypted = old?.encrypted.orEmpty() + engine.cache.encrypted.chats + cached
        val (device, converting) = engine.session.device to engine.outbox.conversions.chats
        account = with(engine.context) {
            SpoolAccount(
                url, user, device, encrypted, skewMs, encrypts, requiresEncryption, hasThreads, converting,
                engine.session.tenant.record,
            )
        }
        spool.writeAccount(account)
    }

    /** Records the tenant, skew and conversions, and which [changed] chats are encrypted. A failure is retried. */
    suspend fun update(shell: Shell, changed: Set<String>) = logFailure(shell) {
        val converting = shell.read { outbox.conversions.chats }
        // A conversion may have ended since the step.
        val found = shell.read { (changed + account.converting).filter { cache.isEncrypted(it) } } - account.encrypted
        val skewMs = shell.read { context.skewMs }
        val tenant = shell.read { session.tenant.record }
        val hasNews = found.isNotEmpty() || converting != account.converting || tenant != account.tenant
        if (!hasNews && skewMs == account.skewMs) return@logFailure
        account = account.copy(skewMs = skewMs) // not worth a retry in each step
        account = account.copy(encrypted = account.encrypted + found, converting = converting, tenant = tenant)
            .also { usingFiles(shell.files.io) { spool.writeAccount(it) } }
    }

    fun wake() {
        wakeups.trySend(Unit)
    }

    /** Imports the spool after each [wake]. Only an active app also polls it, for handlers in other processes. */
    suspend fun watch(shell: Shell): Unit = spool.watch(::wake).use {
        while (true) {
            if (shell.read { context.isActive }) shell.clock.within(POLL_MS, wakeups::receive) else wakeups.receive()
            importRequests(shell)
        }
    }

    suspend fun importRequests(shell: Shell) = logFailure(shell) { importing.withLock { importAll(shell) } }

    /** A file is deleted only after the client has stored its content. */
    private suspend fun importAll(shell: Shell) {
        if (shell.read { session.tenant.refusal } != null) return
        for ((file, work) in usingFiles(shell.files.io) { spool.list() }) {
            shell.call<Unit>(hurries = false) { reply ->
                session.tenant.save() // it may be known only from the directory
                if (work is PushAction) return@call actions.add(work, reply)
                outbox.add(work as Request<*>, Reply(reply.fail) {}, shared = true)
                reply.done(Unit) // has no effect if a full outbox has failed the call
            }
            usingFiles(shell.files.io) { file.delete() }
            // Only now, because a failed import is repeated.
            shell.update { if (session.online) session.wake() else session.shortenBackoff() }
        }
    }

    private inline fun logFailure(shell: Shell, work: () -> Unit) = try {
        work()
    } catch (error: ParleyException) {
        shell.log("spool_failed", "$error")
    }
}
