/* A store's side of continuous archiving (docs/internals/archive.md).
 *
 * The archiver sends a TailAsk with an ArchiveReport to every replica, at least once a second. The leader responds with
 * its committed entries. All replicas keep their log above the report's hold, within the limits of
 * store/replica/log_retention.h, and export the report as metrics. Only the fact that there is an archive is
 * stored and replicated (store/apply/archive_mark.h). */
#ifndef STORE_ARCHIVING_H
#define STORE_ARCHIVING_H

#include "store/core/core.h"

#define STORE_ARCHIVING_SILENCE_MS 30000 /* after this time without a report, the archiver counts as stopped */

typedef struct store_archiving_state {
    bool reported;
    mesh_ms reported_at, held_at; /* the last report, and the last one with a hold */
    mesh_ms
        since_wall; /* since when an archive is expected; the lag counts from here until an archived time is known */
    uint64_t hold, archived_ms, gap_ms;
    mesh_ms review_ms;
    Mesh__ArchiveProblem problem;
    bool is_superseded;
    bool has_mark;        /* caches the row once it exists */
    uint64_t fingerprint; /* from that row */
    mesh_ms mark_at;      /* the earliest time to log the mark again */
} store_archiving_state;

void store_archiving_serve(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* an operator's TailAsk */
/* Returns the index after which the archiver needs the log, or STORE_LOG_RETENTION_NONE. */
uint64_t store_archiving_hold(const store_core *core);
void store_archiving_print(const store_core *core, mesh_buf *out);

#endif
