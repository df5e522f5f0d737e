package androidx.lifecycle

object ProcessLifecycleOwner {
    fun get(): LifecycleOwner = error("a stub")
}
