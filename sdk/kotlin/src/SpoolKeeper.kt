package parley

import parley.engine.*

internal const val SPOOL_POLL_MS = 1000L

/** The client's side of the spool: maintains the account, and moves requests into the outbox. Its creation blocks. */
internal class SpoolKeeper(val spool: Spool, engine: Engine, url: String) {
    private var account: SpoolAccount

    init {
        val old = spool.readAccount()
        if (old != null && old.user != engine.context.user) {
            val message = "the directory belongs to ${old.user}; give each user a separate one"
            throw ClientException(ErrorKind.WRONG_USER, message)
        }
        val encrypted = old?.encrypted.orEmpty() + engine.cache.all.filter { it.summary.encrypted }.map { it.id }
        account = SpoolAccount(url, engine.context.user, engine.session.device, encrypted)
        spool.writeAccount(account)
    }

    /** Records which of the [changed] chats have become encrypted. After a failure, the chat's next change retries. */
    suspend fun update(shell: Shell, changed: Set<String>) = logFailure(shell) {
        val found = shell.read { changed.filter { cache[it]?.summary?.encrypted == true } } - account.encrypted
        if (found.isEmpty()) return@logFailure
        account = account.copy(encrypted = account.encrypted + found)
            .also { usingFiles(shell.files.io) { spool.writeAccount(it) } }
    }

    /** A file is deleted only after the outbox has stored its request. */
    suspend fun importRequests(shell: Shell) = logFailure(shell) {
        for ((file, request) in usingFiles(shell.files.io) { spool.list() }) {
            shell.call<Unit>(hurries = false) { reply ->
                outbox.add(request, Reply(reply.fail) {}, shared = request is SendRequest)
                reply.done(Unit) // has no effect if a full outbox has failed the call
            }
            usingFiles(shell.files.io) { file.delete() }
            shell.update { session.shortenBackoff() } // only now, because a failed import repeats with each poll
        }
    }

    private inline fun logFailure(shell: Shell, work: () -> Unit) = try {
        work()
    } catch (error: ParleyException) {
        shell.log("spool_failed", "$error")
    }
}
