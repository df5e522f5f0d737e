/* Maintains <media.dir>/clock, the shared clock that decides when uploaded files expire. */
#include "edge/media/media_clock.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "mesh/base/num.h"

/* Size of the clock file, which holds two 20-digit numbers. The size is fixed, so that several edges can overwrite
 * the file concurrently. */
#define LINE 42

edge_media_clock edge_media_clock_tick(edge_media_clock c, mesh_ms own, mesh_ms wall)
{
    const mesh_ms now = mesh_later(c.now, own);
    if (c.now == 0) {
        return (edge_media_clock){ .now = wall };
    }
    if (wall - now <= EDGE_MEDIA_CLOCK_JUMP_MS && now - wall <= EDGE_MEDIA_CLOCK_JUMP_MS) {
        return (edge_media_clock){ .now = mesh_later(c.now, wall) };
    }
    const mesh_ms from = c.distrusted_since != 0 ? c.distrusted_since : now;
    return now - from < EDGE_MEDIA_CLOCK_DISTRUST_MS ? (edge_media_clock){ now, from }
                                                     : (edge_media_clock){ .now = wall };
}

mesh_ms edge_media_clock_now(const edge_media_dir *dir, mesh_ms own, mesh_ms wall)
{
    char line[LINE + 1] = "";
    edge_media_clock c = { 0 };
    int fd = openat(dir->fd, "clock", O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return wall;
    }
    if (pread(fd, line, LINE, 0) == LINE) {
        char *rest = line;
        c.now = (mesh_ms)strtoll(line, &rest, 10);
        c.distrusted_since = (mesh_ms)strtoll(rest, NULL, 10);
    }
    const edge_media_clock next = edge_media_clock_tick(c, own, wall);
    snprintf(line, sizeof line, "%020" PRId64 " %020" PRId64 "\n", (int64_t)next.now, (int64_t)next.distrusted_since);
    bool written = pwrite(fd, line, LINE, 0) == LINE;
    (void)close(fd);
    return written ? next.now : wall;
}
