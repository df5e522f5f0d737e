/* Chooses the next recovery step after a crash interrupted store_kv_switch, which replaces the database with a received
 * snapshot. store/kv/replace/kv_switch.c executes the step on disk, and the simulator executes it in memory. */
#include "store/kv/replace/kv_plan.h"

static kv_step next_while_moving(const kv_places *places, bool finished)
{
    if (places->db) {
        /* LevelDB's file CURRENT is in the store's directory. That file moves out first and moves in last, so the move
         * has either not begun or already finished. Just delete the marker file. */
        return KV_STOP_MOVING;
    }
    if (places->moving == KV_ARRIVING) {
        return KV_MOVE_IN;
    }
    /* Files were being moved out of the store's directory. If a complete snapshot is waiting to replace them, continue.
     * Otherwise store_kv_quarantine was moving them aside, so move them back. */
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
        /* If a complete snapshot is waiting in <path>/incoming, delete it. The snapshot never began to replace the live
         * database, which may have received newer rows since. */
        return finished ? KV_DROP_INCOMING : KV_SETTLED;
    }
    if (finished) {
        return KV_MOVE_IN;
    }
    return places->old ? KV_MOVE_BACK : KV_SETTLED;
}
