/* A library for LD_PRELOAD. It aborts a process that applies a send whose text contains "fatal-text", because a store
 * then hashes the request (mesh/msg/dedupe_hash.h). The process exits with status 134, so that sanitizers.mjs can tell
 * this crash from a real one. */
#include <dlfcn.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char marker[] = "fatal-text";
static int (*real)(unsigned char *, const unsigned char *, unsigned long long, const unsigned char *);

static void on_abort(int number)
{
    _exit(128 + number);
}

__attribute__((constructor)) static void install(void)
{
    (void)signal(SIGABRT, on_abort);
    *(void **)&real = dlsym(RTLD_NEXT, "crypto_shorthash_siphash24");
}

int crypto_shorthash_siphash24(unsigned char *out, const unsigned char *in, unsigned long long size,
                               const unsigned char *key)
{
    if (size > 0 && memmem(in, size, marker, sizeof marker - 1) != NULL) {
        abort();
    }
    return real(out, in, size, key);
}
