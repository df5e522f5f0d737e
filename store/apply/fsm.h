/* The replicated state machine of a shard: applies committed Raft log entries to the rows and produces the responses.
 * See store/apply/model/fsm_state.h for its state, and for the rules on determinism and errors. */
#ifndef STORE_FSM_H
#define STORE_FSM_H

#include "store/apply/model/fsm_state.h"

/* Creates the state machine and loads its state. On failure, `why` describes the problem. Errors: MESH_CORRUPT;
 * MESH_CONFLICT if the rows belong to another cluster; MESH_UNSUPPORTED if a newer version has applied entries that
 * this one does not support. */
mesh_err store_fsm_new(const mesh_conf *conf, uint32_t shard, store_kv *kv, mesh_stats *stats, store_fsm **fsm_p,
                       char *why, size_t why_size);
void store_fsm_destroy(store_fsm **fsm_p);

/* Returns the leader's time at the start of a log entry's payload, which must have STORE_STAMP_SIZE bytes. */
static inline uint64_t store_fsm_stamp_of(const uint8_t *payload)
{
    return (uint64_t)mesh_get_u32le(payload + 4) << 32 | mesh_get_u32le(payload);
}

/* Called for each message of a log entry, in order. `at` is the message's index. `answer` has no correlation ID
 * (`corr`), and has no body if the message produces no response. */
typedef void store_fsm_on_response(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer);

/* Applies one log entry, or skips it if its index is at most fsm->applied. Errors are also stored in fsm->error:
 * MESH_CORRUPT; MESH_UNSUPPORTED if the entry contains a message from a newer version, in which case none of the entry
 * is written. */
MESH_MUST mesh_err store_fsm_apply(store_fsm *fsm, uint64_t index, uint64_t term, mesh_slice payload,
                                   store_fsm_on_response *answered, void *arg);

/* Responds to a validated request of STORE_KIND_READ (store/apply/message_types.h). The response borrows from arena.
 * now_ms is the wall-clock time. Also rejects a write that store/apply/identity.h has kept out of the log. */
void store_fsm_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, uint64_t now_ms, Mesh__Msg *answer);

#endif
