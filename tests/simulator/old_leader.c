/* Wraps the function that adds a message to the next log entry. */
#include "tests/simulator/old_leader.h"

#include "mesh/version.h"
#include "store/apply/message_types.h"
#include "store/core/batch.h"

static uint32_t old_level = STORE_GROUP_LEVEL;

void old_leader_set_level(uint32_t level)
{
    old_level = level;
}

static bool is_too_new(mesh_slice packed)
{
    mesh_arena *arena = mesh_arena_new();
    const Mesh__Msg *msg = store_row_unpack(packed, &mesh__msg__descriptor, arena);
    const bool sets_level = msg->body_case == MESH__MSG__BODY_RING || msg->body_case == MESH__MSG__BODY_RING_SET ||
                            msg->body_case == MESH__MSG__BODY_OUTBOX_DONE;
    const bool too_new = !sets_level && store_message_type_level(msg) > old_level;
    mesh_arena_destroy(&arena);
    return too_new;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker defines these names */
__typeof__(store_batch_put) __real_store_batch_put, __wrap_store_batch_put;

void __wrap_store_batch_put(store_batch *batch, store_waiter waiter, mesh_slice packed)
{
    if (old_level >= STORE_GROUP_LEVEL_MIN || waiter.from != MESH_NO_PEER || !is_too_new(packed)) {
        __real_store_batch_put(batch, waiter, packed);
    }
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
