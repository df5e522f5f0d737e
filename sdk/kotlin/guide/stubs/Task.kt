package kotlinx.coroutines.tasks

class Task<T>

suspend fun <T> Task<T>.await(): T = error("a stub")
