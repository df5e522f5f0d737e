/* Chooses the next recovery step for an interrupted database switch. store/kv/kv_switch.c executes the step on disk,
 * and the simulator executes it in memory. */
#include "store/kv/kv_plan.h"

static kv_step next_while_moving(const kv_places *places, bool finished)
{
    if (places->db) {
        /* The directory contains the file CURRENT, which is moved out first and moved in last. The move therefore
         * either has not begun or is complete, and only the marker file remains to be deleted. */
        return KV_STOP_MOVING;
    }
    if (places->moving == KV_ARRIVING) {
        return KV_MOVE_IN;
    }
    /* Files were being moved out. If a finished incoming database exists, the move was making room for it, so continue.
     * Otherwise the move was part of a quarantine, so roll it back. */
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
        /* Delete a finished incoming database. The switch to it never started, and the live database may have
         * received newer rows since. */
        return finished ? KV_DROP_INCOMING : KV_SETTLED;
    }
    if (finished) {
        return KV_MOVE_IN;
    }
    return places->old ? KV_MOVE_BACK : KV_SETTLED;
}
