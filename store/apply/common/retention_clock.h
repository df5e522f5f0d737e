/* store/apply/common/retention_clock.h: the time by which messages are too old (store/apply/chat/message_retention.h).
 *
 * Danger: a clock may be wrong by a month, and what was deleted does not come back. So the leader's clock alone does
 * not decide. Once an hour the leader writes a Tick into the log, which says how long the leader has run since the
 * last one. Its stamp is what the clock shows. The calendar follows it, unless the clock has leapt:
 *   by up to STORE_RETENTION_CLOCK_LEAP_MS more than the leader has run: it is believed. The hosts may have been off
 * for a night. by more: it is not believed, and the calendar goes on by the time that leaders have run. If it is still
 * so after STORE_RETENTION_CLOCK_DOUBT_MS of that, the clock is believed: the hosts were off for longer. back: it is
 * believed, because then messages only stay for longer.
 *
 * The applied row has the calendar, so it outlives every leader, and all replicas delete the same. Time between the
 * last tick of a leader and the beginning of the next one is not counted. */
#ifndef STORE_RETENTION_CLOCK_H
#define STORE_RETENTION_CLOCK_H

#include "store/apply/model/fsm_state.h"

#define STORE_RETENTION_CLOCK_HOUR_MS UINT64_C(3600000)

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_RETENTION_CLOCK_LEAP_MS                                                                                  \
    (25 * STORE_RETENTION_CLOCK_HOUR_MS) /* a day, and what may lie between two ticks */
#define STORE_RETENTION_CLOCK_DOUBT_MS (72 * STORE_RETENTION_CLOCK_HOUR_MS) /* a weekend in which nobody has looked */

/* The time that counts for whatever is deleted because of its age. */
uint64_t store_retention_clock_now(const store_fsm *fsm);

store_fsm_handler store_apply_tick;

#endif
