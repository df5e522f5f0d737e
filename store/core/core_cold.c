/* Connects cold storage (store/cold/cold.h) to the Raft log, to the search indexer, to operators and to the owner of
 * the core. */
#include "store/core/core_state.h"

static void log_message(void *core, const Mesh__Msg *msg)
{
    store_leader_log(core, msg);
}

void store_core_cold_reset(store_core *core)
{
    store_cold_destroy(&core->cold);
    core->cold = store_cold_new(core->fsm, &core->cold_conf, core->job_seed + 1, core->now, log_message, core);
    store_search_indexer_destroy(&core->indexer);
    core->indexer = store_search_indexer_new(core->fsm, core->cold, log_message, core);
}

void store_core_cold_command(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    if (core->leads && core->ready) {
        store_cold_command(core->cold, core->now, msg->cold_command, core->arena, &answer);
        store_core_response(core, from, msg, msg->corr, &answer);
    } else {
        store_core_refuse(core, from, msg, FAULT_NOT_LEADER);
    }
}

store_cold_job *store_core_cold_take(store_core *core)
{
    /* After an error, a job may be based on rows that could not be read. */
    return store_core_error(core) == MESH_OK ? store_cold_take(core->cold) : NULL;
}

void store_core_cold_done(store_core *core, store_cold_job **job_p)
{
    store_cold_done(core->cold, job_p);
}
