/* Determines the operating system user who runs a command, for audit logs. */
#include "mesh/os/os_user.h"

#include <inttypes.h>
#include <pthread.h>
#include <pwd.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define HOST_MAX 64 /* HOST_NAME_MAX on Linux */

static char who[MESH_OS_USER_MAX + 1];

/* Returns the login UID, which Linux preserves across sudo and su, or UINT32_MAX if there is none. */
static uint32_t login_uid(void)
{
    char text[16] = "";
    FILE *f = fopen("/proc/self/loginuid", "re");
    if (f == NULL) {
        return UINT32_MAX;
    }
    size_t n = fread(text, 1, sizeof text - 1, f);
    (void)fclose(f);
    return n > 0 ? (uint32_t)strtoul(text, NULL, 10) : UINT32_MAX;
}

static void find(void)
{
    char host[HOST_MAX + 1] = "", space[4096];
    struct passwd entry, *found = NULL;
    uint32_t uid = login_uid();
    uid = uid != UINT32_MAX ? uid : getuid();
    (void)gethostname(host, sizeof host - 1);
    if (getpwuid_r(uid, &entry, space, sizeof space, &found) == 0 && found != NULL) {
        (void)snprintf(who, sizeof who, "%.63s@%s", found->pw_name, host);
    } else {
        (void)snprintf(who, sizeof who, "%" PRIu32 "@%s", uid, host);
    }
}

const char *mesh_os_user(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, find);
    return who;
}
