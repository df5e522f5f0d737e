/* bin/parley of the tarball. This static program starts lib/parley.bin with the tarball's own dynamic loader and
 * libraries. The loader is named lib/parley, because it gives the process its name. */
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "mesh/os/system.h"

static char *join(const char *top, const char *name)
{
    char *path;
    if (asprintf(&path, "%s/%s", top, name) < 0) {
        abort();
    }
    return path;
}

int main(int argc, char **argv)
{
    char self[PATH_MAX], copy[PATH_MAX];
    if (realpath("/proc/self/exe", self) == NULL && realpath((const char *)getauxval(AT_EXECFN), self) == NULL) {
        perror("parley: cannot find its own folder");
        return 127;
    }
    const char *top = dirname(dirname(strcpy(copy, self)));
    /* The system's certificates and time zones take precedence, because they receive updates. */
    if (mesh_system_ca_file(NULL) == NULL) {
        setenv("SSL_CERT_FILE", join(top, "share/parley/ca-certificates.crt"), 1);
    }
    if (access(join(mesh_system_zone_dir(), "tzdata.zi"), R_OK) != 0) {
        setenv("TZDIR", join(top, "share/parley/zoneinfo"), 1);
    }
    /* Only the line editor needs a UTF-8 locale. Other commands would pass the variable on to the system's programs. */
    if (argc > 1 && strcmp(argv[1], "chat") == 0) {
        setenv("LOCPATH", join(top, "lib/locale"), 1);
    }
    /* The loader would split a literal path at colons and spaces. */
    char *loader[] = { join(top, "lib/parley"),
                       "--inhibit-cache",
                       "--library-path",
                       "$ORIGIN",
                       "--preload",
                       "overrides.so",
                       "--argv0",
                       self,
                       join(top, "lib/parley.bin") };
    const size_t n = sizeof loader / sizeof *loader;
    char **words = calloc(n + (size_t)argc + 1, sizeof *words);
    if (words != NULL) {
        memcpy(words, loader, sizeof loader);
        memcpy(words + n, argv + 1, (size_t)argc * sizeof *argv);
        execv(words[0], words);
    }
    perror(loader[0]);
    fputs("parley: bin/parley needs the rest of its archive: link to it instead of copying it\n", stderr);
    free((void *)words);
    return 127;
}
