/* Marks slots as departed, and finds the rows that they have left behind. */
#include "store/apply/slot_departure.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/apply/slot_rows.h"

void store_slot_departure_record(store_fsm *fsm, mesh_slot slot, uint64_t move)
{
    store_slot *s = &fsm->slots[slot];
    if (s->state == STORE_SLOT_DEPARTED) {
        return;
    }
    s->state = STORE_SLOT_DEPARTED;
    s->move = move;
    s->online = s->stale_copies = false;
    s->source_era = 0;
    mesh_buf_clear(&s->after);
    fsm->any_slot_left = true;
    store_slot_save(fsm, slot);
    store_slot_touch(fsm, slot);
}

mesh_slot store_slot_departure_first(const store_fsm *fsm)
{
    mesh_slot slot = fsm->any_slot_left ? 0 : MESH_SLOTS;
    while (slot < MESH_SLOTS && fsm->slots[slot].state != STORE_SLOT_DEPARTED) {
        slot++;
    }
    return slot;
}

/* Each seek skips to the next slot that has rows, so a range of empty slots costs only one. */
static void find_in_table(store_fsm *fsm, char table, bool is_empty[MESH_SLOTS])
{
    store_scan scan = store_scan_table(fsm->kv, table);
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        if (!is_empty[slot]) {
            continue;
        }
        store_key first;
        store_key_slot_rows(&first, table, (mesh_slot)slot);
        if (!store_scan_seek(&scan, store_key_slice(&first))) {
            break;
        }
        if (scan.key.size >= STORE_KEY_SLOT) {
            slot = (unsigned)scan.key.data[1] << 8 | scan.key.data[2];
            if (slot < MESH_SLOTS) {
                is_empty[slot] = false;
            }
        }
    }
    store_fsm_close_scan(fsm, &scan);
}

void store_slot_departure_find_rows(store_fsm *fsm, bool is_empty[MESH_SLOTS])
{
    const store_tables tables = store_tables_list(STORE_TABLES_SLOT_DELETED);
    for (const char *table = tables.letters; *table != '\0'; table++) {
        find_in_table(fsm, *table, is_empty);
    }
}

static bool has_rows(store_fsm *fsm, mesh_slot slot)
{
    bool is_empty[MESH_SLOTS] = { false };
    is_empty[slot] = true;
    store_slot_departure_find_rows(fsm, is_empty);
    return !is_empty[slot];
}

bool store_slot_departure_blocks_arrival(store_fsm *fsm, const Mesh__SlotRows *part)
{
    const store_slot *s = &fsm->slots[part->slot];
    if (part->move <= s->move) {
        return false;
    }
    switch (s->state) {
    case STORE_SLOT_BY_MAP:
        return has_rows(fsm, (mesh_slot)part->slot);
    case STORE_SLOT_HELD:
        return part->move - s->move >= 2; /* one move away, and one back */
    case STORE_SLOT_ARRIVING:
    case STORE_SLOT_DEPARTED:
        return true;
    default:
        return false;
    }
}

static bool is_reconciled(const store_fsm *fsm)
{
    return fsm->level >= STORE_GROUP_LEVEL_V2_1 && fsm->recovery == STORE_RECOVERY(DONE);
}

/* Each move advances the ring's epoch, which no recovery turns back, so no lost move has a number above it. */
void store_slot_departure_skip_lost_moves(store_fsm *fsm, mesh_slot slot)
{
    if (is_reconciled(fsm)) {
        fsm->slots[slot].move = mesh_max(fsm->slots[slot].move, mesh_ring_epoch(fsm->ring));
    }
}

void store_slot_departure_end_pause(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_reconciliation_end_pause(fsm, msg, answer);
    const mesh_slot slot = store_slot_leaving(fsm);
    if (is_reconciled(fsm) && slot < MESH_SLOTS && store_slot_is_copying(&fsm->slots[slot])) {
        store_slot_departure_skip_lost_moves(fsm, slot);
        store_slot_save(fsm, slot);
        fsm->entry.slots_changed = true;
    }
}

bool store_slot_departure_is_stale_claim(const store_fsm *fsm, const Mesh__MapSet *set)
{
    return is_reconciled(fsm) && set->shard != fsm->shard && store_fsm_owns(fsm, (mesh_slot)set->slot);
}

void store_slot_departure_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    const Mesh__HeldSlots *held = msg->slots_departed;
    for (mesh_slot slot = 0; slot < held->n_moves; slot++) {
        const store_slot *s = &fsm->slots[slot];
        if (held->moves[slot] > s->move && s->state != STORE_SLOT_LEAVING && s->state != STORE_SLOT_GONE) {
            store_slot_departure_record(fsm, slot, held->moves[slot]);
        }
    }
}

bool store_slot_departure_validate(const Mesh__Msg *msg)
{
    return msg->slots_report->from < MESH_NODES_MAX && msg->slots_report->n_moves <= MESH_SLOTS;
}
