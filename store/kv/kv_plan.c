/* Chooses the next recovery step for an interrupted database switch. store/kv/kv_switch.c executes the step on disk,
 * and the simulator executes it in memory. */
#include "store/kv/kv_plan.h"

static kv_step next_while_moving(const kv_places *places, bool finished)
{
    if (places->db) {
        /* The file CURRENT is moved out first and moved in last. It is present, so the move has not begun or is
         * complete. */
        return KV_STOP_MOVING;
    }
    if (places->moving == KV_ARRIVING) {
        return KV_MOVE_IN;
    }
    /* If there is no finished incoming database, the interrupted move was a quarantine, which is rolled back. */
    return finished ? KV_MOVE_OUT : KV_MOVE_BACK;
}

kv_step store_kv_plan_next(const kv_places *places)
{
    bool finished = places->incoming && places->finished;
    if (places->moving != KV_STILL) {
        return next_while_moving(places, finished);
    }
    if (places->db && places->old) {
        return KV_DROP_OLD; /* only the cleanup remains */
    }
    if (places->db) {
        /* the switch never started, and the live database may have newer rows */
        return finished ? KV_DROP_INCOMING : KV_SETTLED;
    }
    if (finished) {
        return KV_MOVE_IN;
    }
    return places->old ? KV_MOVE_BACK : KV_SETTLED;
}
