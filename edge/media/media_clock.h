/* edge/media/media_clock.h: the time by which files in `media.dir` are too old.
 *
 * Danger: an edge's clock may be wrong by a month, and what was deleted does not come back. So no clock decides alone:
 * <media.dir>/clock is a calendar, and each edge moves it on when it sweeps. Uploads are dated by it, too: a host that
 * starts in 1970 and learns the time later would otherwise make files that are too old at once.
 *
 * The calendar follows the edge's clock, but does not go back. If the clock is off by over EDGE_MEDIA_LEAP_MS, ahead or
 * behind, the calendar goes on by the time that the edge has run. Another edge, whose clock is right, ends the doubt at
 * once. If none does for EDGE_MEDIA_DOUBT_MS, the clock is believed: the hosts were off for longer, or the calendar was
 * wrong.
 *
 * Messages have similar rules (store/apply/common/retention_clock.h). A bucket needs none of this: S3 refuses links
 * that are dated over 15 minutes ahead, or that have ended. */
#ifndef EDGE_MEDIA_CLOCK_H
#define EDGE_MEDIA_CLOCK_H

#include "edge/media/media_dir.h"

#define EDGE_MEDIA_LEAP_MS ((mesh_ms)25 * 3600 * 1000)  /* the hosts may have been off for a night */
#define EDGE_MEDIA_DOUBT_MS ((mesh_ms)72 * 3600 * 1000) /* a weekend in which nobody has looked */

typedef struct edge_media_calendar {
    mesh_ms now;          /* 0: it begins */
    mesh_ms doubted_from; /* 0: the clock is believed */
} edge_media_calendar;

/* own: what it returned to this edge last, and the time that the edge has run since; 0: it is the first time. Pure. */
edge_media_calendar edge_media_clock_tick(edge_media_calendar c, mesh_ms own, mesh_ms wall);
/* Move the directory's calendar on. Returns its time. If it cannot be read or written, the clock alone decides. */
mesh_ms edge_media_clock_now(const edge_media_dir *dir, mesh_ms own, mesh_ms wall);

#endif
