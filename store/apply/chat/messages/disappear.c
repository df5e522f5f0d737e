/* Starts the timers of disappearing messages. */
#include "store/apply/chat/messages/disappear.h"

#include "store/apply/retention/due_index.h"

uint64_t store_disappear_start(store_fsm *fsm, const store_chat *chat, uint64_t seq, uint32_t timer_s)
{
    if (timer_s == 0) {
        return 0;
    }
    uint64_t expires_ms = fsm->stamp + timer_s * (uint64_t)1000;
    store_due_index_add(fsm, chat->id, seq, expires_ms);
    return expires_ms;
}
