/* Chooses the token and device ID of `parley chat`. Each device ID in use is reserved with a file lock, which the
 * kernel releases even if the process crashes. The lock file's name is derived from the device ID and the user's ID or
 * token. It is hashed, because a token is secret. */
#include "command/talk/chat/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/node/args.h"
#include "mesh/base/alloc.h"
#include "mesh/os/text_file.h"

#define HASH_BYTES 16
#define TOKEN_MAX 16384 /* maximum size of a token file, in bytes */

char *talk_identity_token(const char *given)
{
    if (given[0] != '@') {
        char *token = mesh_strdup(given);
        memset((char *)(uintptr_t)given, '*', strlen(given));
        return token;
    }
    mesh_buf text = { 0 };
    if (mesh_text_file_read(given + 1, TOKEN_MAX, &text) != MESH_OK) {
        cmd_args_fail("%s: %s", given + 1, strerror(errno));
        return NULL;
    }
    mesh_buf_put(&text, "", 1);
    mesh_buf_shift(&text, strspn((const char *)text.data, " \t\n"));
    text.data[strcspn((const char *)text.data, " \t\n")] = '\0';
    return (char *)text.data;
}

int talk_identity_open(const char *who, const char *device)
{
    unsigned char hash[HASH_BYTES];
    char hex[2 * HASH_BYTES + 1], path[4096];
    const char *dir = getenv("XDG_RUNTIME_DIR");
    crypto_generichash(hash, sizeof hash, (const unsigned char *)who, strlen(who), (const unsigned char *)device,
                       strlen(device));
    sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
    snprintf(path, sizeof path, "%s/parley-chat-%u-%s", dir != NULL && dir[0] == '/' ? dir : "/tmp", (unsigned)getuid(),
             hex);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    struct stat st;
    /* Use the file only if we own it, because any user could have created it in /tmp. */
    if (fd >= 0 && (fstat(fd, &st) != 0 || st.st_uid != geteuid())) {
        close(fd);
        return -1;
    }
    return fd;
}

static bool take(talk_device *device, const char *who)
{
    device->lock = talk_identity_open(who, device->id);
    if (device->lock < 0) {
        return true; /* Without a lock file, assume that the ID is free. */
    }
    if (flock(device->lock, LOCK_EX | LOCK_NB) == 0) {
        return true;
    }
    close(device->lock);
    device->lock = -1;
    return false;
}

void talk_identity_device(talk_device *device, const char *who, const char *base)
{
    snprintf(device->id, sizeof device->id, "%s", base);
    for (unsigned i = 2; !take(device, who) && i <= TALK_DEVICES; i++) {
        snprintf(device->id, sizeof device->id, "%s%u", base, i);
    }
}
