/* Dates a shard's entries while the leader's clock is wrong, and afterwards. Does nothing below feature level 14.
 *
 * An entry's age normally comes from its ID. IDs never fall, so they stay in the future after a clock was ahead, and
 * stand still while one is behind. The shard therefore keeps its own time: the last stamp that it trusted, plus the
 * running time in the ticks since. Unlike the retention clock (retention_clock.h), that time does not follow a backward
 * jump, so the correction of a slow clock does not look like a forward jump.
 *
 *   The stamp is                                Entry.stored_ms is
 *   ahead by over STORE_RETENTION_CLOCK_JUMP_MS the latest time to which the clock could be corrected; sets `jumped`
 *   behind by over an hour                      at least the shard's time
 *   trusted, and `jumped` is set                the stamp, but at least the shard's time
 *   trusted otherwise                           not set
 *
 * Danger: a forward jump may be real, because the hosts were off. Once the retention clock accepts it, the stored times
 * are too early by its length. They then count as the time of the acceptance, or that of the ID if it is earlier. An
 * entry's time can thus rise, so read it only with store_retention_rules_stored_ms. */
#ifndef STORE_TRUSTED_TIME_H
#define STORE_TRUSTED_TIME_H

#include "store/apply/model/fsm_state.h"

#define STORE_RETENTION_CLOCK_HOUR_MS UINT64_C(3600000)

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* The largest forward jump of the leader's clock that is trusted immediately. It allows one day, plus one hour because
 * the clock is checked only hourly. */
#define STORE_RETENTION_CLOCK_JUMP_MS (25 * STORE_RETENTION_CLOCK_HOUR_MS)
/* How long a forward jump of more than STORE_RETENTION_CLOCK_JUMP_MS is ignored. Three days give an operator time to
 * correct the leader's clock, even over a weekend. */
#define STORE_RETENTION_CLOCK_DISTRUST_MS (72 * STORE_RETENTION_CLOCK_HOUR_MS)

uint64_t store_trusted_time_of_id(uint64_t id);        /* the time in a message ID */
uint64_t store_trusted_time_now(const store_fsm *fsm); /* the shard's time, or 0 if it has none yet */

/* Judges the current stamp. Call before it becomes part of an ID. */
void store_trusted_time_observe(store_fsm *fsm);
/* Returns Entry.stored_ms for the entry that has just received this ID. */
uint64_t store_trusted_time_of_new(const store_fsm *fsm, uint64_t id);
/* Returns Entry.stored_ms for a new inbox notice, which has the current stamp and no ID. */
uint64_t store_trusted_time_of_notice(const store_fsm *fsm);
/* Applies a tick, before the retention clock changes. `would_adopt` is true if that clock's own rules adopt the stamp.
 * Returns true if it may. */
bool store_trusted_time_tick(store_fsm *fsm, uint64_t ran_ms, bool would_adopt);

/* A slot takes its shard's highest ID along, and entries that its shard has dated. */
void store_trusted_time_send(const store_fsm *fsm, Mesh__SlotRows *part);
void store_trusted_time_receive(store_fsm *fsm, const Mesh__SlotRows *part);

Store__TrustedTime store_trusted_time_load(const Store__AppliedRow *row);
void store_trusted_time_save(Store__TrustedTime *time, Store__AppliedRow *row); /* the row borrows `time` */

#endif
