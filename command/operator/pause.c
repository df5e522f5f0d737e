/* Names the phases that a pause lasts for. */
#include "command/operator/pause.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "mesh.pb-c.h"

#define FIRST_PHASE MESH__RECONCILE_PHASE__RECONCILE_POSITIONS

/* The scans, in their order. In all later phases, the paused shard only waits for the notices of these. */
static const char *const scans[] = { "memberships", "settings and blocks", "threads", "message copies" };
#define SCANS (sizeof scans / sizeof *scans)
static_assert(FIRST_PHASE + SCANS == MESH__RECONCILE_PHASE__RECONCILE_RENEWAL, "each scan of the pause needs a name");

cmd_pause_state cmd_pause_describe(uint64_t phase, uint64_t percent, char text[CMD_PAUSE_TEXT_SIZE])
{
    if (phase < FIRST_PHASE) {
        (void)snprintf(text, CMD_PAUSE_TEXT_SIZE, "waiting for its report");
        return CMD_PAUSE_WAITING;
    }
    const uint64_t scan = phase - FIRST_PHASE;
    if (scan < SCANS) {
        (void)snprintf(text, CMD_PAUSE_TEXT_SIZE, "phase %" PRIu64 " of %zu, %s, %" PRIu64 "%%", scan + 1, SCANS + 1,
                       scans[scan], percent);
    } else {
        (void)snprintf(text, CMD_PAUSE_TEXT_SIZE, "phase %zu of %zu, sending its corrections", SCANS + 1, SCANS + 1);
    }
    return CMD_PAUSE_RUNNING;
}
