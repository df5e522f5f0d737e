/* Adjusts the file descriptor limit. Must run before libwebsockets sizes its tables. */
#include "client/files.h"

#include <sys/resource.h>

void client_files_raise(unsigned files)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return;
    }
    rlim_t want = (rlim_t)files + 256;
    if (limit.rlim_cur < want || limit.rlim_cur > 1000000) {
        /* Set the limit to `want`, even if that lowers a very high limit. libwebsockets allocates one table entry
         * per permitted descriptor, and falls back to a small table if the limit exceeds 10 million. */
        limit.rlim_cur = limit.rlim_max < want ? limit.rlim_max : want;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}
