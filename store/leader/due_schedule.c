/* Tracks the earliest due time of each slot, and collects the due rows in steps. */
#include "store/leader/due_schedule.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/retention/due_index.h"

typedef struct step {
    store_fsm *fsm;
    mesh_arena *arena;
    mesh_ms wall;
    store_scan scan;
    Mesh__Due *due;
    size_t n;
} step;

/* Decodes the scan's current row and returns its slot, or MESH_SLOTS if there is no row. */
static unsigned current(step *st, Mesh__Due *row)
{
    mesh_slot slot = 0;
    if (st->scan.valid && !store_due_index_parse(st->scan.key, &slot, row)) {
        st->fsm->error = MESH_CORRUPT;
        return MESH_SLOTS;
    }
    return st->scan.valid ? slot : MESH_SLOTS;
}

/* Collects the slot's due rows. s->first does not advance past them, so a later step retries any that remain. */
static void visit(store_due_schedule *s, step *st, mesh_slot slot)
{
    store_key from;
    Mesh__Due row = MESH__DUE__INIT;
    /* Start at the known time, because LevelDB would otherwise step over every row that was removed before it. */
    store_key_due(&from, slot, (uint64_t)s->first[slot], "", 0);
    store_scan_seek(&st->scan, store_key_slice(&from));
    unsigned found = current(st, &row);
    for (unsigned empty = slot; empty < found; empty++) {
        s->first[empty] = MESH_NEVER;
    }
    if (found == slot) {
        s->first[slot] = (mesh_ms)row.due_ms;
    }
    while (found == slot && (mesh_ms)row.due_ms <= st->wall && st->n < STORE_DUE_STEP_ROWS) {
        row.chat = mesh_arena_strdup(st->arena, row.chat);
        st->due[st->n++] = row;
        store_scan_next(&st->scan);
        found = current(st, &row);
    }
}

size_t store_due_schedule_turn(store_due_schedule *s, store_fsm *fsm, mesh_time now, mesh_arena *arena,
                               Mesh__Due due[STORE_DUE_STEP_ROWS])
{
    if (now.mono < store_due_schedule_deadline(s, now)) {
        return 0;
    }
    step st = { fsm, arena, now.wall, store_scan_table(fsm->kv, STORE_TABLE_DUE), due, 0 };
    const unsigned start = s->slot;
    size_t visits = 0;
    s->earliest = MESH_NEVER;
    for (unsigned i = 0; i < MESH_SLOTS; i++) {
        mesh_slot slot = (mesh_slot)((start + i) % MESH_SLOTS);
        bool is_due = s->first[slot] <= now.wall;
        if (is_due && !store_fsm_owns(fsm, slot)) {
            s->first[slot] = MESH_NEVER;
        } else if (is_due && visits < STORE_DUE_STEP_ROWS && st.n < STORE_DUE_STEP_ROWS) {
            visit(s, &st, slot);
            visits++;
            s->slot = (mesh_slot)((slot + 1) % MESH_SLOTS);
        }
        s->earliest = mesh_earlier(s->earliest, s->first[slot]);
    }
    store_fsm_close_scan(fsm, &st.scan);
    s->next_step = now.mono + STORE_DUE_STEP_MS;
    s->logged = st.n;
    return st.n;
}

mesh_ms store_due_schedule_deadline(const store_due_schedule *s, mesh_time now)
{
    if (s->logged > 0 || s->earliest == MESH_NEVER) {
        return MESH_NEVER;
    }
    return mesh_later(s->next_step, now.mono + mesh_later(s->earliest - now.wall, 0));
}

void store_due_schedule_applied(store_due_schedule *s)
{
    s->logged -= s->logged > 0 ? 1 : 0;
}

void store_due_schedule_update(store_due_schedule *s, const store_fsm_entry *entry)
{
    if (entry->slots_changed || entry->ring_changed) {
        memset(s->first, 0, sizeof s->first);
        s->earliest = 0;
    }
    for (const store_due_added *added = entry->due_added; added != NULL; added = added->next) {
        s->first[added->slot] = mesh_earlier(s->first[added->slot], (mesh_ms)added->due_ms);
        s->earliest = mesh_earlier(s->earliest, s->first[added->slot]);
    }
}
