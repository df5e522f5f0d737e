/* `parley cluster move-slots`: rebalances shards by moving one slot at a time, and waits for the slot map to show each
 * move. It is safe to interrupt: a move in progress still completes, and running the command again moves the rest,
 * except with --count. */
#include <inttypes.h>
#include <stdio.h>

#include "command/node/args.h"
#include "command/operator/cluster.h"
#include "mesh/os/loop.h"
#include "mesh/wire/fault.h"

#define POLL_MS 50
#define SHOW_MS 1000

/* Finds the largest shard other than `shard`, by number of slots, and returns its last slot. Ties go to the lowest
 * shard number. Returns MESH_SLOTS if no other shard has a slot. */
static unsigned slot_of_largest_shard(const cmd_view *view, uint32_t shard)
{
    unsigned slots[MESH_NODES_MAX] = { 0 };
    unsigned last[MESH_NODES_MAX];
    unsigned best = MESH_SLOTS, most = 0;
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        uint32_t at = cmd_view_shard_of(view, (mesh_slot)slot);
        if (at < MESH_NODES_MAX && at != shard) {
            slots[at]++;
            last[at] = slot;
        }
    }
    for (unsigned i = 0; i < MESH_NODES_MAX; i++) {
        if (slots[i] > most) {
            most = slots[i];
            best = last[i];
        }
    }
    return best;
}

static unsigned slots_of(const cmd_view *view, uint32_t shard)
{
    unsigned n = 0;
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        n += cmd_view_shard_of(view, (mesh_slot)slot) == shard;
    }
    return n;
}

unsigned cmd_cluster_next_slot(const cmd_view *view, uint32_t shard, cmd_slots slots)
{
    if (slots.fills && slots_of(view, shard) >= MESH_SLOTS / cmd_view_shards(view)) {
        return MESH_SLOTS;
    }
    if (slots.fills || slots.count > 0) {
        return slot_of_largest_shard(view, shard);
    }
    for (unsigned slot = slots.first; slot <= slots.last; slot++) {
        if (cmd_view_shard_of(view, (mesh_slot)slot) != shard) {
            return slot;
        }
    }
    return MESH_SLOTS;
}

static bool is_final(const cmd_operator_response *answer)
{
    return answer->answered && !answer->done &&
           (answer->code == FAULT_INVALID || answer->code == FAULT_DENIED || answer->code == FAULT_MALFORMED ||
            answer->code == FAULT_UNKNOWN_TYPE);
}

/* Requests one move and waits until the slot map shows it. Returns false if the move is rejected, or if the
 * source shard makes no progress for CMD_CLUSTER_SLOT_MS. */
static bool move_one(cmd_cluster *c, mesh_slot slot, uint32_t shard, cmd_operator_response *answer)
{
    mesh_ms end = mesh_clock_now().mono + CMD_CLUSTER_SLOT_MS;
    uint64_t steps = 0;
    for (bool accepted = false; mesh_clock_now().mono < end && !mesh_loop_stopping();) {
        cmd_cluster_poll(c);
        uint32_t at = cmd_view_shard_of(c->view, slot);
        if (at == shard) {
            return true;
        }
        mesh_peer leader = at != CMD_VIEW_NO_SHARD ? cmd_view_shard(c->view, at)->leader : MESH_NO_PEER;
        if (leader != MESH_NO_PEER && cmd_view_node(c->view, leader)->slot_steps != steps) {
            steps = cmd_view_node(c->view, leader)->slot_steps;
            end = mesh_clock_now().mono + CMD_CLUSTER_SLOT_MS;
        }
        if (!accepted && leader != MESH_NO_PEER) {
            *answer = cmd_operator_move(c->op, leader, slot, shard);
            accepted = answer->done;
        }
        if (is_final(answer)) {
            return false;
        }
        cmd_operator_sleep(c->op, POLL_MS);
    }
    return false;
}

int cmd_cluster_move(cmd_cluster *c, uint32_t shard, cmd_slots slots)
{
    unsigned moved = 0, slot = MESH_SLOTS;
    mesh_ms shown = mesh_clock_now().mono;
    cmd_operator_response answer = { 0 };
    cmd_cluster_poll(c);
    if (cmd_view_shard_of(c->view, 0) == CMD_VIEW_NO_SHARD) {
        cmd_args_fail("move-slots: shard 0, which holds the slot map, has no leader");
        return 1;
    }
    while ((slots.count == 0 || moved < slots.count) &&
           (slot = cmd_cluster_next_slot(c->view, shard, slots)) < MESH_SLOTS) {
        if (!move_one(c, (mesh_slot)slot, shard, &answer)) {
            const char *why = answer.done ? "the move has started, but timed out waiting for the slot map to show it"
                                          : mesh_fault_get(answer.code)->message;
            cmd_args_fail("move-slots: slot %u: %s; %u moved", slot, answer.answered ? why : answer.detail, moved);
            return 1;
        }
        moved++;
        if (mesh_clock_now().mono - shown >= SHOW_MS) {
            shown = mesh_clock_now().mono;
            printf("%u slots moved so far, most recently slot %u\n", moved, slot);
            (void)fflush(stdout);
        }
    }
    printf("%u slots moved; shard %" PRIu32 " has %" PRIu64 "\n", moved, shard, cmd_view_shard(c->view, shard)->slots);
    return 0;
}
