/* Records when a chat entry was stored, so that a wrong clock on the leader does not make it expire much too early or
 * too late. Does nothing below feature level 14.
 *
 * Terms:
 * - The stamp is the leader's wall clock, as recorded in the log entry that is being applied (fsm->stamp).
 * - A tick is a log entry, about one per hour, that says how long the leader has run since its previous tick.
 * - The shard's time is the last stamp that the shard trusted, advanced by the running time of the ticks since.
 * - The retention clock (retention_clock.h) decides what has expired. It follows a backward jump of the stamp, but the
 *   shard's time does not. The correction of a slow clock therefore does not look like a forward jump here.
 *
 * An entry's age normally comes from the stamp in its ID. But IDs never decrease: they stay in the future after a clock
 * was ahead, and their time stands still while a clock is behind. Entry.stored_ms then replaces the time in the ID:
 *
 *   Compared with the shard's time, the stamp is   The entry's time is
 *   ahead by over 25 hours, which sets `jumped`    at most the shard's time plus 27 hours
 *   behind by over an hour                         at least the shard's time plus 2 hours
 *   between these (trusted), and `jumped` is set   the shard's time, unless the ID is earlier
 *   trusted, and `jumped` is not set               that of the ID; stored_ms is 0
 *
 * The margins make the time late rather than early, because a late time only keeps the entry longer. The 2 hours cover
 * running time that no tick has reported yet. The 27 hours add the largest forward jump that is trusted at once.
 * A trusted tick clears `jumped` once the stamp has caught up with the IDs.
 *
 * Example: on 1 March at 12:00, the leader's clock jumps to 1 April.
 * 1. Message A gets an ID of 1 April. The stamp is not trusted, so A's stored_ms is 2 March, 15:00.
 * 2. The operator corrects the clock, and message B arrives at 12:30. Its ID is still in April, but its stored_ms is
 *    1 March, 12:30. By their IDs, both messages would be kept a month too long.
 *
 * Danger: a forward jump may be real, because the hosts were off. In the example, the clock then stays in April, and
 * the shard accepts the jump after three days, on 4 April. A would suddenly be a month old. An entry with stored_ms
 * therefore counts as stored no earlier than the acceptance, or than its ID if that is earlier: 1 April for A. Because
 * an entry's time can rise in this way, read it only with store_retention_rules_stored_ms. */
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

/* Compares the current stamp with the shard's time. A trusted stamp advances that time, and one that is too far ahead
 * sets `jumped`. Call before the stamp becomes part of an ID. */
void store_trusted_time_observe(store_fsm *fsm);
/* Returns Entry.stored_ms for the entry that has just received this ID, or 0 if the time in the ID is right. */
uint64_t store_trusted_time_of_new(const store_fsm *fsm, uint64_t id);
/* Returns Entry.stored_ms for a new inbox notice, which has no ID, or 0 if the current stamp is trusted. */
uint64_t store_trusted_time_of_notice(const store_fsm *fsm);
/* Applies a tick that reports `ran_ms` of running time. Call before the retention clock changes. `would_adopt` is true
 * if the retention clock's own rules would adopt the stamp. Returns true if the retention clock may adopt it, which for
 * a forward jump also requires that this module has waited for STORE_RETENTION_CLOCK_DISTRUST_MS. */
bool store_trusted_time_tick(store_fsm *fsm, uint64_t ran_ms, bool would_adopt);

/* A slot that moves brings its entries and the source shard's highest ID, and both may come from a wrong clock. These
 * functions write the source's state to a part of the slot, and merge it into the destination's state. */
void store_trusted_time_send(const store_fsm *fsm, Mesh__SlotRows *part);
void store_trusted_time_receive(store_fsm *fsm, const Mesh__SlotRows *part);

Store__TrustedTime store_trusted_time_load(const Store__AppliedRow *row);
void store_trusted_time_save(Store__TrustedTime *time, Store__AppliedRow *row); /* the row borrows `time` */

#endif
