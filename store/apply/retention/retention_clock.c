/* Handles tick entries: advances the retention clock and decides whether to trust the leader's clock.
 * store/leader/retention_scan.c writes the ticks. */
#include "store/apply/retention/retention_clock.h"

#include <inttypes.h>

#include "mesh/os/log.h"
#include "store/apply/model/metrics.h"
#include "store/apply/retention/trusted_time.h"

uint64_t store_retention_clock_now(const store_fsm *fsm)
{
    return fsm->retention_clock.ms != 0 ? fsm->retention_clock.ms : fsm->stamp;
}

/* Returns the time at which the clock for message expiry starts (see retention_clock.h). This is the shard's
 * trusted time, or else the time of its last message or, if there is none, of the current Raft log entry. */
static uint64_t first_ms(const store_fsm *fsm)
{
    if (store_trusted_time_now(fsm) != 0) {
        return store_trusted_time_now(fsm);
    }
    return fsm->last_id != 0 ? store_trusted_time_of_id(fsm->last_id) : fsm->stamp;
}

static void log_clock_jump(const store_fsm *fsm, uint64_t ahead_ms)
{
    mesh_log(MESH_WARN, "clock_leapt", "shard=%u ahead_h=%" PRIu64 " reason=%s next=%s", fsm->shard,
             ahead_ms / STORE_RETENTION_CLOCK_HOUR_MS,
             "the leader's clock is far ahead of the time that its shard has counted",
             "if the clock is wrong, correct it within three days; until then the jump does not expire any messages");
}

void store_apply_tick(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    store_retention_clock c = fsm->retention_clock;
    c.ms = (c.ms != 0 ? c.ms : first_ms(fsm)) + msg->tick->ran_ms;
    uint64_t ahead = fsm->stamp > c.ms ? fsm->stamp - c.ms : 0;
    bool jumped = ahead > STORE_RETENTION_CLOCK_JUMP_MS;
    if (jumped && c.untrusted_since_ms == 0) {
        c.untrusted_since_ms = c.ms;
        log_clock_jump(fsm, ahead);
    }
    bool would_adopt = !jumped || c.ms - c.untrusted_since_ms >= STORE_RETENTION_CLOCK_DISTRUST_MS;
    bool untrusted = !store_trusted_time_tick(fsm, msg->tick->ran_ms, would_adopt);
    fsm->retention_clock = untrusted ? c : (store_retention_clock){ .ms = fsm->stamp };
    mesh_stats_set(fsm->stats, STORE_M_CLOCK_AHEAD_MS, untrusted ? ahead : 0);
}
