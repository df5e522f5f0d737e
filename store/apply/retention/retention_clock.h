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

/* Returns the current time for all retention decisions. */
uint64_t store_retention_clock_now(const store_fsm *fsm);

store_fsm_handler store_apply_tick;

#endif
