// Loads host.cpp with RTLD_DEEPBIND, so that Android's libraries use their own C++ runtime and not the JVM's.
#include <dlfcn.h>
#include <jni.h>

extern "C" JNIEXPORT void Java_Host_run(JNIEnv *java, jclass hostClass)
{
    void *library = dlopen("libhost.so", RTLD_NOW | RTLD_DEEPBIND);
    if (library == nullptr) {
        java->ThrowNew(java->FindClass("java/lang/UnsatisfiedLinkError"), dlerror());
        return;
    }
    auto startFbjni = reinterpret_cast<decltype(&JNI_OnLoad)>(dlsym(library, "JNI_OnLoad"));
    auto runHermes = reinterpret_cast<void (*)(JNIEnv *, jclass)>(dlsym(library, "runHermes"));
    JavaVM *machine = nullptr;
    java->GetJavaVM(&machine);
    startFbjni(machine, nullptr);
    runHermes(java, hostClass);
}
