/* The retention clock: the time against which messages expire (store/apply/chat/message_retention.h).
 *
 * Danger: a clock can be wrong by a month, and deleted messages cannot be restored. The leader's clock is therefore not
 * trusted on its own. Once an hour the leader logs a Tick with its running time since the previous one. The entry's
 * stamp is the leader's wall clock. Whether the retention clock adopts the stamp depends on how far the stamp has
 * jumped:
 * - Forward by at most the running time plus STORE_RETENTION_CLOCK_JUMP_MS: trusted. The hosts may have been off
 *   overnight.
 * - Forward by more: not trusted, and the retention clock advances only by the leaders' running time. If the difference
 *   persists for STORE_RETENTION_CLOCK_DISTRUST_MS of running time, the stamp is trusted, on the assumption that the
 *   hosts were off for longer.
 * - Backward: trusted, because that only keeps messages longer.
 *
 * The retention clock is stored in the applied row, so it survives leader changes and all replicas delete the same
 * messages. Time between one leader's last tick and the start of the next leader is not counted. */
#ifndef STORE_RETENTION_CLOCK_H
#define STORE_RETENTION_CLOCK_H

#include "store/apply/model/fsm_state.h"

#define STORE_RETENTION_CLOCK_HOUR_MS UINT64_C(3600000)

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* The largest forward jump of the leader's clock that is trusted immediately: one day, plus the hour between two
 * ticks. */
#define STORE_RETENTION_CLOCK_JUMP_MS (25 * STORE_RETENTION_CLOCK_HOUR_MS)
/* How long a larger jump is distrusted. Three days give an operator time to correct the clock, even over a weekend. */
#define STORE_RETENTION_CLOCK_DISTRUST_MS (72 * STORE_RETENTION_CLOCK_HOUR_MS)

/* Returns the current time for all retention decisions. */
uint64_t store_retention_clock_now(const store_fsm *fsm);

store_fsm_handler store_apply_tick;

#endif
