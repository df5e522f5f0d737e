/* Turns one shard's log and periodic snapshots into the objects of an archive (docs/internals/archive.md). It exchanges
 * messages with the shard's stores (store/core/archiving.h), and does no I/O.
 *
 * The owner takes objects from two lanes, one at a time from each, and returns each once it is stored. While an object
 * is out, the shipper fills at most one more and then stops reading, so a slow archive needs no memory. */
#ifndef STORE_SHIPPER_H
#define STORE_SHIPPER_H

#include "mesh/base/clock.h"
#include "mesh/msg/generation.h"
#include "mesh/msg/out.h"
#include "store/archive/object.h"

#define STORE_SHIPPER_POLL_MS 250

typedef struct store_shipper store_shipper;

typedef struct store_shipper_state { /* where a shard's archive ends; all zeros if it has nothing of the shard */
    uint64_t run, objects;           /* the newest run, and the number of its log objects */
    uint64_t era;
    mesh_generation generation;
    uint64_t index, hash; /* see ArchivePosition. The index is 0 if the run is damaged, and cannot be continued. */
    uint64_t through_ms;
    uint64_t base_ms, base_bytes; /* of the newest base from which the log leads here; 0 if there is none */
    uint64_t base_run;            /* the newest run with a base, also from before a gap */
    uint64_t log_bytes, gap_ms;   /* see ArchiveRun */
} store_shipper_state;

typedef struct store_shipper_conf {
    const mesh_conf *conf; /* borrowed */
    uint32_t shard;
    uint64_t seed;
    size_t object_bytes; /* an object is cut at this size, which it may exceed by one response */
    /* A new base is due at this age, or once the log has outgrown both the last base and base_log_bytes. */
    uint64_t base_age_ms, base_log_bytes;
} store_shipper_conf;

typedef enum store_shipper_lane { STORE_SHIPPER_LOG, STORE_SHIPPER_BASE, STORE_SHIPPER_LANES } store_shipper_lane;

typedef enum store_shipper_verdict {
    STORE_SHIPPER_UNDECIDED, /* no current leader has responded yet, or the shipper has no state */
    STORE_SHIPPER_OWN,       /* the shard continues the archived history, or none is archived */
    STORE_SHIPPER_FOREIGN    /* it has another one; the shipper produces nothing more */
} store_shipper_verdict;

/* With a NULL `state`, the shipper only sends reports. */
store_shipper *store_shipper_new(const store_shipper_conf *conf, const store_shipper_state *state);
void store_shipper_destroy(store_shipper **shipper_p);

void store_shipper_message(store_shipper *shipper, mesh_peer from, const Mesh__Msg *msg, mesh_time now);
mesh_ms store_shipper_turn(store_shipper *shipper, mesh_time now, mesh_out *out); /* returns the next deadline */
bool store_shipper_is_busy(const store_shipper *shipper); /* it is catching up or copying a base */

/* Cuts a log object, even one that only advances the time, unless the previous one is not stored yet. */
void store_shipper_flush(store_shipper *shipper);
bool store_shipper_has_entries(const store_shipper *shipper);                              /* that are not stored yet */
store_archive_object *store_shipper_take(store_shipper *shipper, store_shipper_lane lane); /* NULL if none is ready */
void store_shipper_stored(store_shipper *shipper, store_shipper_lane lane, store_archive_object **object_p);

/* Makes the shipper read all that the leader has committed by now, cut it into objects, and then read no more. Without
 * a base, it first completes one. It has finished once all of that is stored. */
void store_shipper_finish(store_shipper *shipper);
bool store_shipper_has_finished(const store_shipper *shipper);
bool store_shipper_has_base(const store_shipper *shipper); /* from which the log leads to the present */

/* Sets what the stores are told. The reported time is at most `through_max_ms`. With ARCHIVE_FINE, the shipper reports
 * its own problem, if it has one. */
void store_shipper_report(store_shipper *shipper, Mesh__ArchiveProblem problem, uint64_t through_max_ms);
void store_shipper_report_review(store_shipper *shipper, uint64_t duration_ms);   /* see ArchiveReport.review_ms */
void store_shipper_report_superseded(store_shipper *shipper, bool is_superseded); /* see ArchiveReport */
void store_shipper_renew_base(store_shipper *shipper, uint64_t before_ms);        /* replaces a base older than this */

/* For a shipper without a state whose leader has responded: returns the marker of a run that starts the leader's
 * history, and supersedes the run `newest`. */
store_archive_object *store_shipper_adopt(store_shipper *shipper, uint64_t newest);

store_shipper_verdict store_shipper_judge(const store_shipper *shipper);
/* Returns true if the shard no longer had the last archived entry, so that it could also be a diverged clone. */
bool store_shipper_is_unproven(const store_shipper *shipper);
/* Returns true if the shard is foreign because the archive continues with a later generation of it. */
bool store_shipper_is_superseded(const store_shipper *shipper);
const store_shipper_state *store_shipper_archived(const store_shipper *shipper); /* counts only stored objects */
const Mesh__TailSource *store_shipper_source(const store_shipper *shipper); /* the leader's last; NULL before that */

#endif
