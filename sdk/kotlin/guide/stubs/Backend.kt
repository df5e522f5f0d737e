/** The app's own login code. */
interface Backend {
    val user: String?
    suspend fun fetchChatToken(): String
    fun forgetLogin()
}

val backend: Backend get() = error("a stub")
