/* Reads outbox items that carry notices, such as read receipts, and groups their recipients by router and destination
 * shard. Such an item contains the notices themselves and needs none of the chat's rows. This shard can therefore still
 * deliver it after the chat has moved to another shard. */
#include <string.h>

#include "store/outbox/outbox_state.h"

Mesh__Entry *store_outbox_notices(store_outbox *ob, const Store__OutboxItem *item)
{
    mesh_slice packed = { item->marks.data, item->marks.len };
    Mesh__Entry *entry = store_row_unpack(packed, &mesh__entry__descriptor, ob->arena);
    ob->fsm->error = entry != NULL ? ob->fsm->error : MESH_CORRUPT;
    return entry;
}

store_share *store_outbox_share_notices(store_outbox *ob, const Mesh__Entry *entry, size_t only, size_t *n_p)
{
    store_split_begin(ob->split, only);
    for (size_t i = 0; i < entry->n_marks; i++) {
        store_split_add(ob->split, entry->marks[i]->to, 0, 0);
    }
    store_share *shares = store_split_end(ob->split, n_p);
    for (size_t i = 0; i < *n_p; i++) {
        store_outbox_route_make(ob, shares[i].route);
    }
    return shares;
}

Mesh__Entry *store_outbox_notices_of(store_outbox *ob, Mesh__Entry *entry, size_t route)
{
    if (entry->n_marks == 0) {
        return entry;
    }
    Mesh__Entry *part = mesh_arena_alloc(ob->arena, sizeof *part);
    *part = *entry;
    part->n_marks = 0;
    part->marks = mesh_arena_alloc(ob->arena, entry->n_marks * sizeof *part->marks);
    for (size_t i = 0; i < entry->n_marks; i++) {
        mesh_slot slot = mesh_ring_slot(ob->fsm->ring, entry->marks[i]->to);
        if (store_split_route_of(ob->split, slot) == route) {
            part->marks[part->n_marks++] = entry->marks[i];
        }
    }
    return part;
}

static const store_share *notices_again(store_outbox *ob, const Mesh__Entry *all, size_t route, store_outbox_part *part,
                                        Mesh__Entry **entry_p)
{
    Mesh__Entry *entry = mesh_arena_alloc(ob->arena, sizeof *entry);
    do {
        size_t n;
        *entry = *all;
        store_outbox_narrow(entry, part);
        const store_share *share = store_outbox_share_notices(ob, entry, route, &n);
        if (n > 0) {
            *entry_p = store_outbox_notices_of(ob, entry, route);
            return share;
        }
        part->first = part->next;
    } while (part->next != 0);
    return NULL;
}

const store_share *store_outbox_again(store_outbox *ob, const Store__OutboxItem *item, size_t route,
                                      store_outbox_part *part, Mesh__Entry **entry_p)
{
    if (item->marks.len > 0) {
        const Mesh__Entry *all = store_outbox_notices(ob, item);
        return all != NULL ? notices_again(ob, all, route, part, entry_p) : NULL;
    }
    if (!store_fsm_owns_id(ob->fsm, item->chat)) {
        return NULL; /* the chat has moved away, so its new shard delivers the item */
    }
    const store_share *share = store_outbox_share_again(ob, item->chat, item->seq, route);
    *entry_p = share != NULL ? store_outbox_entry(ob, item->chat, item->seq) : NULL;
    if (*entry_p == NULL) {
        return NULL;
    }
    store_outbox_narrow(*entry_p, part);
    return share;
}
