/* The retention clock: the time against which messages expire (store/apply/chat/message_retention.h).
 *
 * Danger: a wall clock can be wrong by a month, and deleted messages cannot be restored. The leader's wall clock is
 * therefore not trusted on its own. Once an hour the leader logs a Tick that says how long it has run since its
 * previous tick. The retention clock advances by that running time, and is then compared with the log entry's stamp,
 * which is the leader's wall clock:
 * - The stamp is ahead by at most STORE_RETENTION_CLOCK_JUMP_MS: the retention clock adopts it. The hosts may have been
 *   off overnight.
 * - The stamp is further ahead: it is ignored. If the difference persists for STORE_RETENTION_CLOCK_DISTRUST_MS of
 *   running time, the stamp is adopted, on the assumption that the hosts were off for longer.
 * - The stamp is behind: it is adopted, because that only keeps messages longer.
 *
 * The retention clock is stored in the `applied` row, so it survives leader changes and all replicas delete the same
 * messages. Time between one leader's last tick and the start of the next leader is not counted. */
#ifndef STORE_RETENTION_CLOCK_H
#define STORE_RETENTION_CLOCK_H

#include "store/apply/model/fsm_state.h"

#define STORE_RETENTION_CLOCK_HOUR_MS UINT64_C(3600000)

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* The largest forward jump of the leader's clock that is trusted immediately. It allows one day, plus one hour because
 * the clock is checked only hourly. */
#define STORE_RETENTION_CLOCK_JUMP_MS (25 * STORE_RETENTION_CLOCK_HOUR_MS)
/* How long a forward jump of more than STORE_RETENTION_CLOCK_JUMP_MS is ignored. Three days give an operator time to
 * correct the leader's clock, even over a weekend. */
#define STORE_RETENTION_CLOCK_DISTRUST_MS (72 * STORE_RETENTION_CLOCK_HOUR_MS)

/* Returns the current time for all retention decisions. */
uint64_t store_retention_clock_now(const store_fsm *fsm);

store_fsm_handler store_apply_tick;

#endif
