/* A command that root runs may create files as another user (command/node/account.h), so it compares the owners. */
#include "mesh/os/hard_link.h"

#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

bool mesh_hard_link(const char *from, const char *to)
{
    struct stat st;
    const uid_t creator = (uid_t)setfsuid((uid_t)-1); /* an invalid ID changes nothing */
    return lstat(from, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == creator && link(from, to) == 0;
}
