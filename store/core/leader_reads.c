/* The queue of reads. The confirmed reads come first, then those that wait for a submitted entry, then the others. */
#include "store/core/leader_reads.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"

struct store_queued_read {
    store_queued_read *next;
    uint64_t index; /* the Raft log entry whose commit confirms the read; 0 if none is assigned yet */
    mesh_peer from;
    mesh_ms until;
    size_t size;
    uint8_t packed[];
};

static void push(store_leader_reads *reads, const store_request *request)
{
    store_queued_read *r = mesh_alloc(sizeof *r + request->packed.size);
    r->from = request->from;
    r->until = request->until;
    r->size = request->packed.size;
    memcpy(r->packed, request->packed.data, r->size);
    *(reads->first != NULL ? &reads->last->next : &reads->first) = r;
    reads->last = r;
    reads->bytes += r->size;
    if (reads->unconfirmed == NULL) {
        reads->unconfirmed = r;
    }
    if (reads->unstamped == NULL) {
        reads->unstamped = r;
    }
}

/* Removes and returns the oldest read. */
static store_queued_read *take(store_leader_reads *reads)
{
    store_queued_read *r = reads->first;
    reads->first = r->next;
    reads->bytes -= r->size;
    if (reads->unconfirmed == r) {
        reads->unconfirmed = r->next;
    } else {
        reads->n_confirmed--;
    }
    if (reads->unstamped == r) {
        reads->unstamped = r->next;
    }
    return r;
}

/* Unpacking cannot fail, because the same bytes were unpacked when the read arrived. */
static const Mesh__Msg *unpack(store_core *core, const store_queued_read *r)
{
    ProtobufCMessage *message = NULL;
    mesh_arena_reset(core->arena);
    mesh_err err = mesh_wire_unpack(&mesh__msg__descriptor, (mesh_slice){ r->packed, r->size }, core->arena, &message);
    assert(err == MESH_OK);
    return (const Mesh__Msg *)message;
}

mesh_err store_leader_reads_add(store_core *core, const store_request *request)
{
    store_leader_reads *reads = &core->reads;
    if (store_consensus_voters(core->cons) == 1 && reads->first == NULL) {
        store_core_read(core, request->from, request->msg);
        return MESH_OK;
    }
    if (reads->bytes + request->packed.size > STORE_READS_MAX) {
        return MESH_FULL;
    }
    push(reads, request);
    return MESH_OK;
}

bool store_leader_reads_unstamped(const store_leader_reads *reads)
{
    return reads->unstamped != NULL;
}

void store_leader_reads_stamp(store_leader_reads *reads, uint64_t index)
{
    for (; reads->unstamped != NULL; reads->unstamped = reads->unstamped->next) {
        reads->unstamped->index = index;
    }
}

void store_leader_reads_confirm(store_leader_reads *reads, uint64_t index)
{
    while (reads->unconfirmed != reads->unstamped && reads->unconfirmed->index <= index) {
        reads->unconfirmed = reads->unconfirmed->next;
        reads->n_confirmed++;
    }
}

mesh_ms store_leader_reads_turn(store_core *core)
{
    store_leader_reads *reads = &core->reads;
    store_overload_next_phase(&core->overload);
    while (reads->n_confirmed > 0 && store_overload_has_time(&core->overload) && store_core_error(core) == MESH_OK) {
        store_queued_read *r = take(reads);
        if (r->until <= core->now.mono) {
            mesh_stats_add(core->stats, STORE_M_GIVEN_UP, 1);
        } else if (r->from != MESH_NO_PEER) {
            const uint64_t began_us = store_clock_us(core->overload.clock);
            store_core_read(core, r->from, unpack(core, r));
            store_overload_spend(&core->overload, STORE_COST_READ, began_us, 1);
        }
        free(r);
    }
    return reads->n_confirmed > 0 ? core->now.mono : MESH_NEVER;
}

size_t store_leader_reads_ready(const store_leader_reads *reads)
{
    return reads->n_confirmed;
}

void store_leader_reads_refuse(store_core *core)
{
    while (core->reads.first != NULL) {
        store_queued_read *r = take(&core->reads);
        store_core_refuse(core, r->from, unpack(core, r), FAULT_NOT_LEADER);
        free(r);
    }
}

void store_leader_reads_cancel_peer(store_leader_reads *reads, mesh_peer peer)
{
    for (store_queued_read *r = reads->first; r != NULL; r = r->next) {
        if (r->from == peer) {
            r->from = MESH_NO_PEER;
        }
    }
}

void store_leader_reads_fini(store_leader_reads *reads)
{
    while (reads->first != NULL) {
        free(take(reads));
    }
}
