/* The queue of reads that wait for the leader to confirm its leadership. */
#include "store/core/leader_reads.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"

mesh_err store_leader_reads_add(store_core *core, mesh_peer from, mesh_slice packed)
{
    if (core->reads_bytes + packed.size > STORE_READS_MAX) {
        return MESH_FULL;
    }
    store_read_waiting *r = mesh_alloc(sizeof *r + packed.size);
    r->from = from;
    r->size = packed.size;
    memcpy(r->packed, packed.data, packed.size);
    *core->reads_end = r;
    core->reads_end = &r->next;
    core->reads_bytes += r->size;
    return MESH_OK;
}

static const Mesh__Msg *read_message(store_core *core, const store_read_waiting *r)
{
    ProtobufCMessage *message;
    mesh_arena_reset(core->arena);
    mesh_slice packed = { r->packed, r->size };
    mesh_err err = mesh_wire_unpack(&mesh__msg__descriptor, packed, core->arena, &message);
    /* Unpacking cannot fail, because the same bytes were unpacked when the read arrived. */
    return err == MESH_OK ? (const Mesh__Msg *)message : NULL;
}

/* Removes and returns the oldest waiting read. */
static store_read_waiting *read_take(store_core *core)
{
    store_read_waiting *r = core->reads;
    core->reads = r->next;
    core->reads_end = core->reads != NULL ? core->reads_end : &core->reads;
    core->reads_bytes -= r->size;
    return r;
}

void store_leader_reads_answer(store_core *core, uint64_t index)
{
    while (core->reads != NULL && core->reads->index != 0 && core->reads->index <= index) {
        store_read_waiting *r = read_take(core);
        const Mesh__Msg *msg = read_message(core, r);
        if (msg != NULL && r->from != MESH_NO_PEER) {
            store_core_read(core, r->from, msg);
        }
        free(r);
    }
}

void store_leader_reads_refuse(store_core *core)
{
    while (core->reads != NULL) {
        store_read_waiting *r = read_take(core);
        const Mesh__Msg *msg = read_message(core, r);
        if (msg != NULL) {
            store_core_refuse(core, r->from, msg, FAULT_NOT_LEADER);
        }
        free(r);
    }
}

void store_leader_reads_stamp(store_core *core, uint64_t index)
{
    for (store_read_waiting *r = core->reads; r != NULL; r = r->next) {
        r->index = r->index == 0 ? index : r->index;
    }
}

bool store_leader_reads_unstamped(const store_core *core)
{
    const store_read_waiting *r = core->reads;
    while (r != NULL && r->index != 0) {
        r = r->next;
    }
    return r != NULL;
}

void store_leader_reads_cancel_peer(store_core *core, mesh_peer peer)
{
    for (store_read_waiting *r = core->reads; r != NULL; r = r->next) {
        r->from = r->from == peer ? MESH_NO_PEER : r->from;
    }
}
