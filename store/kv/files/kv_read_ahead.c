/* Follows each thread's runs of adjacent blocks. */
#include "store/kv/files/kv_read_ahead.h"

#include <fcntl.h>

#include "mesh/base/num.h"

#define KIB UINT64_C(1024)
#define RUNS 64            /* a scan alternates between the tables of all levels */
#define RUN_GAP (16 * KIB) /* a run skips the blocks that are in LevelDB's block cache */
#define RUN_MIN (24 * KIB) /* a shorter run, such as a page of history, gets no read-ahead */
#define STEPS_MIN 4        /* opening a table takes three steps backward, from its footer to its filter */
#define WINDOW_MAX (2048 * KIB)
#define ADVICE_MAX (128 * KIB) /* the kernel may ignore the part of one request beyond the disk's read-ahead size */

typedef struct run {
    int fd;
    unsigned steps;
    uint64_t first, latest; /* offsets of blocks */
    uint64_t requested;     /* the lowest offset */
} run;

static _Thread_local run runs[RUNS];

/* Starts to read the bytes, and does not wait for the disk. */
static void request(int fd, uint64_t from, uint64_t to)
{
    while (to > from) {
        const uint64_t size = mesh_min(to - from, ADVICE_MAX);
        to -= size;
        (void)posix_fadvise(fd, (off_t)to, (off_t)size, POSIX_FADV_WILLNEED);
    }
}

/* The window grows with the run, so a run that ends has wasted at most as many bytes as it has used. The next request
 * starts when half of the window is left, so that the disk works while the thread does. */
void store_kv_read_ahead_block(int fd, uint64_t offset, size_t size)
{
    run *r = &runs[(unsigned)fd % RUNS];
    const uint64_t end = offset + size;
    if (r->fd != fd || end > r->latest || r->latest - end > RUN_GAP) {
        *r = (run){ .fd = fd, .first = offset, .latest = offset, .requested = offset };
        return;
    }
    r->latest = offset;
    r->steps++;
    const uint64_t window = mesh_min(r->first - offset, WINDOW_MAX);
    if (r->steps >= STEPS_MIN && window >= RUN_MIN && r->requested + window / 2 > offset) {
        const uint64_t from = offset - mesh_min(window, offset);
        request(fd, from, mesh_min(r->requested, end));
        r->requested = from;
    }
}
