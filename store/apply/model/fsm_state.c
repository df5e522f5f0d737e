/* Queries on the state of a shard: slot ownership and inbox eras. Also evicts from its caches. */
#include "store/apply/model/fsm_state.h"

bool store_fsm_owns(const store_fsm *fsm, mesh_slot slot)
{
    switch (fsm->slots[slot].state) {
    case STORE_SLOT_HELD:
        return true;
    case STORE_SLOT_BY_MAP:
        return !fsm->sharded || mesh_ring_shard(fsm->ring, slot) == fsm->shard;
    default:
        return false;
    }
}

bool store_fsm_owns_id(const store_fsm *fsm, const char *qid)
{
    return store_fsm_owns(fsm, mesh_id_slot(fsm->hash_key, qid));
}

uint64_t store_fsm_era(const store_fsm *fsm, mesh_slot slot)
{
    return fsm->eras[slot] != 0 ? fsm->eras[slot] : fsm->era;
}

void store_fsm_evict(store_fsm *fsm)
{
    store_chats_evict(fsm->chats);
    store_users_evict(fsm->users);
}
