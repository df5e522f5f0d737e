/* The items of one round of a reconciliation, while the leader selects them from its rows. */
#ifndef STORE_SELECTION_H
#define STORE_SELECTION_H

#include "store/apply/chat/messages/followers.h"
#include "store/apply/model/fsm_state.h"

#define STORE_SELECTION_FULL 500 /* a round reads no further row once it has this many items */
#define STORE_SELECTION_MAX (STORE_SELECTION_FULL + STORE_FOLLOWERS_MAX)

typedef struct store_selection {
    store_fsm *fsm;
    mesh_arena *arena;
    Mesh__ReconcileStep *step; /* collects the items for all shards; has room for STORE_SELECTION_MAX */
    Mesh__ReconcileStep **of;  /* by shard: its step in this round, or NULL */
} store_selection;

typedef struct store_selected_row {
    store_scan *scan; /* on the row */
    mesh_slot slot;
    const char *owner;  /* the first ID in the key; a valid qualified ID */
    const char *second; /* what follows it, up to the next zero byte; not validated */
} store_selected_row;

/* Adds the row's items, if it concerns a recovered shard of the round. */
typedef void store_selector(store_selection *s, const store_selected_row *row);
/* Adds to an item what the recovered shard knows. It adds nothing for a user or chat that is stored elsewhere. */
typedef void store_item_answerer(store_fsm *fsm, mesh_arena *arena, Mesh__ReconcileItem *item);
/* Applies a valid item. It adds at most one chat entry to the outbox. */
typedef void store_item_handler(store_fsm *fsm, const Mesh__ReconcileItem *item);

/* Returns true if the user or chat is on a recovered shard of the round. */
static inline bool store_selection_concerns(const store_selection *s, const char *id)
{
    return s->of[mesh_ring_shard_of(s->fsm->ring, id)] != NULL;
}

static inline Mesh__ReconcileItem *store_selection_add(store_selection *s, const char *user, const char *chat)
{
    Mesh__ReconcileItem *item = mesh_arena_alloc(s->arena, sizeof *item);
    mesh__reconcile_item__init(item);
    item->user = mesh_arena_strdup(s->arena, user);
    item->chat = mesh_arena_strdup(s->arena, chat);
    return s->step->items[s->step->n_items++] = item;
}

#endif
