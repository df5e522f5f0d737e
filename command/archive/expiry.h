/* Deletes the runs and configs that the archive's window no longer needs.
 *
 * A wrong clock must not shorten the window, so the clock alone never makes a base old. The bases after it must also
 * account for that time, in steps no longer than the interval between two bases can be. In addition:
 * - After a jump of over an hour, a running archiver expires nothing for an hour.
 * - One base is kept for each week of the window, however old it appears.
 * - No file or segment expires while a base of the window is dated in the future. */
#ifndef CMD_EXPIRY_H
#define CMD_EXPIRY_H

#include "command/archive/damage.h"
#include "mesh/base/clock.h"

#define CMD_EXPIRY_DAY_MS ((uint64_t)24 * 3600 * 1000)
#define CMD_EXPIRY_BASE_DAYS 7           /* the longest regular interval between bases */
#define CMD_EXPIRY_JUMP_MS (3600 * 1000) /* a larger jump of the clock suspends the expiry for this long */

typedef struct cmd_expiry_clock { /* set `last` to the present, and zero the rest */
    mesh_time last;
    mesh_ms steady_at;
} cmd_expiry_clock;

/* Compares the wall clock with the monotonic one since the last call. Returns false if it has jumped recently. */
bool cmd_expiry_clock_is_steady(cmd_expiry_clock *clock, mesh_time now);

typedef struct cmd_expiry {
    cmd_storage *storage;
    size_t n_shards; /* of the cluster */
    uint64_t keep_days, now_ms;
    bool (*may_delete)(void *arg); /* is asked before each run, and may block */
    void *arg;
    cmd_damage *damage; /* receives the damaged bases */
    /* The results. */
    uint64_t oldest_ms;   /* no time before this can be restored any more */
    bool has_expired;     /* some run was deleted */
    bool has_future_base; /* the clock may be behind */
} cmd_expiry;

/* Also deletes the parts of failed bases. Errors: MESH_IO, also if may_delete has refused; as cmd_catalog_open. */
mesh_err cmd_expiry_run(cmd_expiry *expiry);

#endif
