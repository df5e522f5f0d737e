/* The table of phases, and the scan that they share. */
#include "store/apply/reconcile/phases.h"

#include <assert.h>
#include <string.h>

#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/reconcile/reconcile_chats.h"
#include "store/apply/reconcile/reconcile_forwards.h"
#include "store/apply/reconcile/reconcile_users.h"
#include "store/kv/omap.h"

#define STEP_ROWS 20000 /* rows that one round reads */

typedef enum item_owner { OF_SHARD, OF_USER, OF_CHAT } item_owner;

typedef struct phase {
    char table; /* 0 if the phase is one step without items */
    item_owner owner;
    store_selector *select;
    store_item_answerer *answer; /* may be NULL */
    store_item_handler *apply;
} phase;

/* clang-format off */
static const phase phases[] = {
    [STORE_PHASE(POSITIONS)] = { STORE_TABLE_USER_CHAT, OF_USER,
        store_reconcile_users_select_position, store_reconcile_users_answer, store_reconcile_users_apply },
    [STORE_PHASE(STATES)] = { STORE_TABLE_STATE, OF_USER,
        store_reconcile_users_select_state, store_reconcile_users_answer, store_reconcile_users_apply },
    [STORE_PHASE(FOLLOWS)] = { STORE_TABLE_FOLLOWED, OF_USER,
        store_reconcile_users_select_follow, NULL, store_reconcile_users_check_follow },
    [STORE_PHASE(COPIES)] = { STORE_TABLE_COPY, OF_SHARD,
        store_reconcile_users_select_copy, NULL, store_reconcile_users_empty_copy },
    /* STORE_PHASE(RENEWAL) follows here. The remaining phases only add to inboxes, so the pause need not cover them. */
    [STORE_PHASE(MEMBERS)] = { STORE_TABLE_MEMBER, OF_CHAT,
        store_reconcile_chats_select_member, store_reconcile_chats_answer, store_reconcile_chats_apply_member },
    [STORE_PHASE(SUBSCRIBERS)] = { STORE_TABLE_SUBSCRIBER, OF_CHAT,
        store_reconcile_chats_select_subscriber, store_reconcile_chats_answer, store_reconcile_chats_apply_subscriber },
    [STORE_PHASE(FOLLOWERS)] = { STORE_TABLE_FOLLOWERS, OF_CHAT,
        store_reconcile_chats_select_followers, NULL, store_reconcile_users_check_follow },
};
/* clang-format on */

/* From level 17, STORE_PHASE(FOLLOWERS) continues with this table. A step's position shows which table it is in. */
static const phase forwards = { STORE_TABLE_FORWARD_ORIGIN, OF_CHAT, store_reconcile_forwards_select, NULL,
                                store_reconcile_forwards_apply };
static_assert(STORE_TABLE_FOLLOWERS < STORE_TABLE_FORWARD_ORIGIN, "a round compares the positions of its shards");

static const phase *phase_of(const Mesh__ReconcileStep *step)
{
    const bool is_in_forwards =
        step->phase == STORE_PHASE(FOLLOWERS) && step->after.len > 0 && step->after.data[0] == (uint8_t)forwards.table;
    return is_in_forwards ? &forwards : &phases[step->phase];
}

/* The rows of a slot that is arriving or has left are not this shard's. */
static bool owns(const store_fsm *fsm, const phase *p, mesh_slot slot)
{
    return p->owner == OF_SHARD || store_fsm_owns(fsm, slot);
}

void store_phases_log_skip(const store_fsm *fsm, const char *id, const char *other_id)
{
    mesh_log(MESH_WARN, "reconcile_skipped", "shard=%u id=%s other_id=%s", fsm->shard, id, other_id);
}

static void select_row(store_selection *s, const phase *p, store_scan *scan)
{
    char ids[STORE_KEY_MAX + 2] = "";
    const mesh_slice key = scan->key;
    if (key.size <= STORE_KEY_SLOT || key.size > STORE_KEY_MAX) {
        return;
    }
    memcpy(ids, key.data + STORE_KEY_SLOT, key.size - STORE_KEY_SLOT);
    const store_selected_row row = { scan, (mesh_slot)(key.data[1] << 8 | key.data[2]), ids, ids + strlen(ids) + 1 };
    const size_t before = s->step->n_items;
    if (row.slot < MESH_SLOTS && owns(s->fsm, p, row.slot) && mesh_qid_valid(row.owner)) {
        p->select(s, &row);
    }
    if (store_fsm_recover(s->fsm)) {
        s->step->n_items = before;
        store_phases_log_skip(s->fsm, row.owner, mesh_qid_valid(row.second) ? row.second : "");
    }
}

/* Returns the step of the shard for which the item was selected. */
static Mesh__ReconcileStep *step_of(const store_selection *s, const phase *p, const Mesh__ReconcileItem *item)
{
    const mesh_ring *ring = s->fsm->ring;
    Mesh__ReconcileStep *step = s->of[mesh_ring_shard_of(ring, p->owner == OF_CHAT ? item->user : item->chat)];
    if (step == NULL && item->person[0] != '\0') {
        step = s->of[mesh_ring_shard_of(ring, item->person)];
    }
    return step != NULL ? step : s->of[s->fsm->shard];
}

static void distribute(const store_selection *s, const phase *p, store_round *round)
{
    const Mesh__ReconcileStep *all = s->step;
    for (size_t i = 0; i < round->n_steps; i++) {
        round->steps[i].last = all->last;
        round->steps[i].items = mesh_arena_alloc(s->arena, (all->n_items + 1) * sizeof *all->items);
    }
    for (size_t i = 0; i < all->n_items; i++) {
        Mesh__ReconcileStep *step = step_of(s, p, all->items[i]);
        step->items[step->n_items++] = all->items[i];
    }
}

static bool is_past_limit(const store_round *round, const store_scan *scan)
{
    return scan->valid && round->limit.size > 0 && store_omap_compare(scan->key, round->limit) > 0;
}

mesh_ms store_phases_select(store_fsm *fsm, mesh_arena *arena, store_round *round, size_t enough)
{
    Mesh__ReconcileStep all = round->steps[0];
    const phase *p = phase_of(&all);
    if (p->table == 0 || (round->is_restore && all.phase == STORE_PHASE(COPIES))) {
        return 0;
    }
    store_selection s = { fsm, arena, &all, mesh_arena_alloc(arena, MESH_NODES_MAX * sizeof *s.of) };
    for (size_t i = 0; i < round->n_steps; i++) {
        s.of[round->steps[i].shard] = &round->steps[i];
    }
    store_key *last = mesh_arena_alloc(arena, sizeof *last);
    all.items = mesh_arena_alloc(arena, STORE_SELECTION_MAX * sizeof *all.items);
    store_pace pace = store_pace_begin(&fsm->pacing);
    store_scan scan = store_scan_table(fsm->kv, p->table);
    store_scan_after(&scan, (mesh_slice){ all.after.data, all.after.len });
    for (; store_scan_next(&scan) && !is_past_limit(round, &scan) && round->rows < STEP_ROWS && all.n_items < enough &&
           fsm->error == MESH_OK && store_pace_allows(&pace);
         round->rows++) {
        select_row(&s, p, &scan);
        if (scan.key.size <= STORE_KEY_MAX) {
            store_key_from(last, scan.key);
        }
    }
    if (is_past_limit(round, &scan)) {
        store_key_from(last, round->limit); /* the row at the limit may be gone */
    }
    if (!store_fsm_close_scan(fsm, &scan)) {
        all.last = (ProtobufCBinaryData){ last->size, last->data };
    } else if (p == &phases[STORE_PHASE(FOLLOWERS)] && fsm->level >= STORE_GROUP_LEVEL_V2_1) {
        last->data[0] = (uint8_t)forwards.table; /* precedes all keys of that table */
        all.last = (ProtobufCBinaryData){ 1, last->data };
    }
    distribute(&s, p, round);
    store_fsm_evict(fsm);
    return store_pace_pause_ms(&pace, 0);
}

/* Keys are sorted by their slot, which is a hash, so all slots have about as many rows. */
unsigned store_phases_percent(const store_fsm *fsm, const Mesh__ReconcileStep *step)
{
    if (step->after.len < STORE_KEY_SLOT) {
        return 0;
    }
    const unsigned current = (unsigned)step->after.data[1] << 8 | step->after.data[2];
    unsigned passed = 0, all = 0;
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        if (owns(fsm, phase_of(step), slot)) {
            passed += slot < current;
            all++;
        }
    }
    return all > 0 ? 100 * passed / all : 0;
}

bool store_phases_needs_answer(const Mesh__ReconcileStep *step)
{
    return phase_of(step)->answer != NULL && step->n_items > 0;
}

static bool is_valid_item(const phase *p, const Mesh__ReconcileItem *item)
{
    return mesh_qid_chat_valid(item->chat) && (p->owner == OF_SHARD || mesh_qid_valid(item->user)) &&
           (item->person[0] == '\0' || mesh_qid_valid(item->person));
}

bool store_phases_validate(const Mesh__ReconcileStep *step)
{
    if (step->shard >= MESH_NODES_MAX || step->phase >= STORE_PHASE(FINISHED) || step->after.len > STORE_KEY_MAX ||
        step->last.len > STORE_KEY_MAX) {
        return false;
    }
    const phase *p = phase_of(step);
    size_t i = 0;
    while (i < step->n_items && p->table != 0 && is_valid_item(p, step->items[i])) {
        i++;
    }
    return i == step->n_items && i <= STORE_SELECTION_MAX;
}

Mesh__ReconcileStep *store_phases_answer(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileStep *query)
{
    const phase *p = phase_of(query);
    Mesh__ReconcileStep *step = mesh_arena_alloc(arena, sizeof *step);
    *step = *query;
    step->items = mesh_arena_alloc(arena, (query->n_items + 1) * sizeof *step->items);
    for (size_t i = 0; i < query->n_items; i++) {
        step->items[i] = mesh_arena_alloc(arena, sizeof *step->items[i]);
        *step->items[i] = *query->items[i];
        if (p->answer != NULL) {
            p->answer(fsm, arena, step->items[i]);
        }
        if (store_fsm_recover(fsm)) {
            store_phases_log_skip(fsm, step->items[i]->user, step->items[i]->chat);
        }
    }
    return step;
}

void store_phases_apply(store_fsm *fsm, const Mesh__ReconcileStep *step)
{
    const phase *p = phase_of(step);
    for (size_t i = 0; i < step->n_items && fsm->error == MESH_OK; i++) {
        const Mesh__ReconcileItem *item = step->items[i];
        if (owns(fsm, p, mesh_id_slot(fsm->hash_key, p->owner == OF_USER ? item->user : item->chat))) {
            p->apply(fsm, item);
        }
    }
}
