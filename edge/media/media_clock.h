/* The retention clock decides when files in `media.dir` expire, so that a jump of the system clock cannot delete them.
 *
 * A system clock can be off by a month, and deletion is permanent. Retention therefore uses a shared clock in
 * <media.dir>/clock. Each edge advances this clock when it scans for files to delete. Uploads get their timestamps from
 * the same clock. With system timestamps, a host that boots with its clock at 1970 would create files that look decades
 * old and expire immediately.
 *
 * The retention clock follows the system clock but does not follow small steps backwards. If the two clocks differ by
 * more than EDGE_MEDIA_CLOCK_JUMP_MS in either direction, the system clock is distrusted. The retention clock then
 * advances only by the edge's elapsed running time.
 *
 * The distrust ends as soon as the system clock of any edge agrees with the retention clock. It also ends after
 * EDGE_MEDIA_CLOCK_DISTRUST_MS. In that case the edge adopts the system time. It assumes that the hosts really were
 * down during the jump, or that the retention clock was incorrect.
 *
 * Messages use similar rules (store/apply/retention/retention_clock.h). An S3 bucket needs no retention clock, because
 * an edge whose clock is far off cannot delete anything there: S3 rejects signatures that have expired or are dated
 * more than 15 minutes ahead. */
#ifndef EDGE_MEDIA_CLOCK_H
#define EDGE_MEDIA_CLOCK_H

#include "edge/media/media_dir.h"

/* The largest clock jump that is trusted immediately. It allows for a host that was switched off overnight. */
#define EDGE_MEDIA_CLOCK_JUMP_MS ((mesh_ms)25 * 3600 * 1000)
/* How long a larger jump is distrusted. It gives the operator a weekend to fix the system clock. */
#define EDGE_MEDIA_CLOCK_DISTRUST_MS ((mesh_ms)72 * 3600 * 1000)

typedef struct edge_media_clock {
    mesh_ms now; /* 0 if the clock has not been initialized */
    /* The value of `now` when the system clock was first found to differ from it by more than EDGE_MEDIA_CLOCK_JUMP_MS.
     * 0 while the system clock is trusted. */
    mesh_ms distrusted_since;
} edge_media_clock;

/* Returns the next state of the clock. Does no I/O. c is the state in the shared clock file, and `wall` is the system
 * time. `own` is the time that this edge expects the clock to show: the last value that the edge read, plus the
 * monotonic time elapsed since. `own` is 0 on the first call. */
edge_media_clock edge_media_clock_tick(edge_media_clock c, mesh_ms own, mesh_ms wall);
/* Advances the clock in <media.dir>/clock with edge_media_clock_tick, which describes `own` and `wall`, and returns the
 * new time. Returns `wall` if the clock file cannot be opened or written. */
mesh_ms edge_media_clock_now(const edge_media_dir *dir, mesh_ms own, mesh_ms wall);

#endif
