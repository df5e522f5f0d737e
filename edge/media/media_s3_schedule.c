/* Chooses between the full and the daily scan of a bucket. */
#include "edge/media/media_s3_schedule.h"

#include <string.h>

#include "edge/media/media_retention.h"

#define NO_EDGE 0 /* the tag of a scan that any edge may continue */

static bool is_running(const edge_media_s3_cursor *cursor)
{
    return cursor->after[0] != '\0';
}

/* Ignores the tag, so that an age never shrinks within one scan. */
static mesh_ms start_of(const edge_media_s3_cursor *cursor)
{
    return cursor->begun - cursor->begun % EDGE_MEDIA_S3_SCHEDULE_TAGS;
}

static mesh_ms age_of(const edge_media_s3_cursor *cursor, mesh_ms wall)
{
    return is_running(cursor) ? wall - start_of(cursor) : 0;
}

static bool is_available(const edge_media_s3_schedule *schedule, const edge_media_s3_cursor *cursors,
                         edge_media_s3_scan scan, mesh_ms wall)
{
    const edge_media_s3_cursor *cursor = &cursors[scan];
    if (is_running(cursor)) {
        const mesh_ms tag = cursor->begun % EDGE_MEDIA_S3_SCHEDULE_TAGS;
        return tag == NO_EDGE || tag == schedule->tag || strcmp(cursor->after, schedule->earlier[scan].after) == 0;
    }
    return wall - start_of(cursor) >= EDGE_MEDIA_CHECK_MS &&
           (scan == EDGE_MEDIA_S3_FULL || age_of(&cursors[EDGE_MEDIA_S3_FULL], wall) >= EDGE_MEDIA_S3_SCHEDULE_SLOW_MS);
}

edge_media_s3_scan edge_media_s3_schedule_next(edge_media_s3_schedule *schedule,
                                               edge_media_s3_cursor cursors[EDGE_MEDIA_S3_SCANS], bool starts_cycle,
                                               mesh_ms wall)
{
    if (starts_cycle) {
        memcpy(schedule->earlier, schedule->has_read ? schedule->latest : cursors, sizeof schedule->earlier);
        memcpy(schedule->latest, cursors, sizeof schedule->latest);
        schedule->has_read = true;
    }
    for (size_t i = 0; i < EDGE_MEDIA_S3_SCANS; i++) {
        mesh_job_note_age(&schedule->rounds[i], age_of(&cursors[i], wall));
    }
    /* The daily scan has priority. Its edge still gives the full scan one sweep per cycle, but does not claim it. */
    const bool has_full = is_available(schedule, cursors, EDGE_MEDIA_S3_FULL, wall);
    const bool has_daily = is_available(schedule, cursors, EDGE_MEDIA_S3_DAILY, wall);
    if (!has_full && !has_daily) {
        return EDGE_MEDIA_S3_SCANS;
    }
    const edge_media_s3_scan scan = has_full && (starts_cycle || !has_daily) ? EDGE_MEDIA_S3_FULL : EDGE_MEDIA_S3_DAILY;
    edge_media_s3_cursor *cursor = &cursors[scan];
    if (!is_running(cursor)) {
        cursor->begun = wall;
    }
    cursor->begun = start_of(cursor) + (scan == EDGE_MEDIA_S3_FULL && has_daily ? NO_EDGE : schedule->tag);
    return scan;
}
