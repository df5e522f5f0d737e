/* Disappearing messages. While a chat has a timer (the rule disappear_s), each new message gets an expires_ms and a row
 * in the due index (store/apply/retention/due_index.h). When the row is due, the message is deleted for everyone in the
 * ordinary way, which also covers its copies, quotes, edits, pin and files, and clients that know nothing of timers.
 *
 * Timers follow the leader's wall clock, because the retention clock advances only once an hour. */
#ifndef STORE_DISAPPEAR_H
#define STORE_DISAPPEAR_H

#include "store/apply/model/fsm_state.h"

/* A log entry deletes no further messages once it has read this many bytes of them. Danger: this value affects how log
 * entries are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_DISAPPEAR_BYTES (1024u * 1024)

/* Starts the timer of the chat's message `seq`, and returns its expires_ms. Returns 0 if timer_s is 0. */
uint64_t store_disappear_start(store_fsm *fsm, const store_chat *chat, uint64_t seq, uint32_t timer_s);

#endif
