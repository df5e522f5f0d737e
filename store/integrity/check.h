/* The row check: within store.check_days, every replica reads all its rows, and the replicas compare them. It only
 * reports. docs/internals/integrity.md has the design.
 *
 * A pass reads the tables in ranges (store/integrity/range.h). One replica, the driver, decides when the next range is
 * read. In a shard with replicas, that is the leader: it logs a Check message, and each replica reads the range as of
 * that entry and sends its result. A shard's only store drives its own pass, without the log.
 *
 * The Check message holds the whole state of the pass, and each replica stores the last one in a local row. A new
 * leader or a restarted store therefore continues at the same range. */
#ifndef STORE_CHECK_H
#define STORE_CHECK_H

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/os/job.h"
#include "store/integrity/findings.h"

#define STORE_CHECK_FIRST_MS 600000 /* a store that has never been checked waits this long after its start */
#define STORE_CHECK_PAUSE_MS 16000  /* between two ranges; shorter if the pass would otherwise miss its period */
#define STORE_CHECK_WAIT_MS 30000   /* how long the leader waits for results after it has its own */

typedef struct store_check store_check;

typedef struct store_check_role {
    bool compares;    /* the check goes through the log */
    bool drives;      /* this replica decides */
    mesh_peer leader; /* receives this replica's results; MESH_NO_PEER if it is unknown or unreachable */
    uint64_t applied;
    /* For a driver that compares: the other voters, and whether each can respond. */
    size_t n_peers;
    mesh_peer peers[MESH_REPLICAS_MAX];
    bool is_up[MESH_REPLICAS_MAX];
} store_check_role;

/* conf and findings are borrowed. */
store_check *store_check_new(const mesh_conf *conf, mesh_peer self, store_findings *findings, mesh_time now);
void store_check_destroy(store_check **check_p);

/* Advances the check, and returns its next deadline. Sets *log_p to a message that the caller must log, or to NULL. */
mesh_ms store_check_turn(store_check *check, const store_check_role *role, mesh_time now, mesh_out *out,
                         const Mesh__Check **log_p);
/* Call while a Check message is applied, and then once the rows of its log entry have been queued. */
void store_check_applying(store_check *check, const Mesh__Check *message);
void store_check_applied(store_check *check, uint64_t index);
/* Errors: MESH_MALFORMED. */
mesh_err store_check_receive(store_check *check, mesh_peer from, const Mesh__CheckResult *result);
void store_check_leadership_changed(store_check *check);
void store_check_request(store_check *check); /* has a driver start a new pass now, without pauses */

/* Appends the local rows that a copy of this replica starts with: its findings and the last Check. */
void store_check_export(const store_check *check, mesh_buf *rows);
/* Returns the number of differences in which this replica's row decodes, but is not the preferred version. */
uint32_t store_check_differing_rows(const store_check *check);

const Mesh__Check *store_check_state(const store_check *check); /* valid until the next call that changes `check` */
unsigned store_check_percent(const store_check *check);         /* of the running pass; an estimate */
mesh_job_timing store_check_timing(const store_check *check, mesh_time now);

#endif
