/* Stores a user's presence settings (contacts, visibility and status) and the record of who blocks the user. The
 * settings reach the user's devices through the state feed. */
#include <string.h>

#include "store/apply/model/placeholder_user.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/state/merge.h"
#include "store/apply/user/state/state_feed.h"

/* ---- contacts ---- */

static mesh_fault add_contact(store_fsm *fsm, store_user *user, bool before)
{
    if (user->contacts >= STORE_USER_CONTACTS_MAX || (!before && user->contacts_ever >= STORE_USER_CONTACTS_EVER)) {
        return FAULT_INVALID;
    }
    store_placeholder_user_wake(user, fsm->rows);
    user->contacts++;
    user->contacts_ever += before ? 0 : 1;
    store_user_save(user, fsm->rows);
    return FAULT_NONE;
}

mesh_fault store_presence_contact(store_fsm *fsm, store_user *user, const Mesh__StateSet *set)
{
    store_state_item *item = store_state_feed_contact(fsm, user, set->person);
    if (item == NULL) {
        return FAULT_UNAVAILABLE;
    }
    Mesh__Contact *contact = item->row.contact;
    bool on = set->number != 0, was = !contact->off;
    mesh_fault fault = on && !was ? add_contact(fsm, user, item->changed || item->row.state_seq != 0) : FAULT_NONE;
    if (fault != FAULT_NONE || (!on && !was)) {
        return fault;
    }
    if (!on) {
        /* Do not decrement below 0. The counter may be too low after a restore from a backup. */
        user->contacts -= user->contacts > 0 ? 1 : 0;
        store_user_save(user, fsm->rows);
    }
    static char none[] = "";
    char *name = on ? set->name : none;
    item->changed = item->changed || on != was || strcmp(contact->name, name) != 0;
    store_state_feed_reveal(item);
    contact->off = !on;
    contact->name = name;
    return FAULT_NONE;
}

/* ---- visibility ---- */

mesh_err store_presence_blocker(store_fsm *fsm, mesh_arena *arena, const store_key *key, uint32_t *block_p)
{
    const Store__BlockerRow *row;
    mesh_err err = store_rows_read(fsm->rows, key, &store__blocker_row__descriptor, arena, &row);
    *block_p = err == MESH_OK ? row->block : 0;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

mesh_err store_presence_read_audience(store_fsm *fsm, mesh_arena *arena, const store_user *user,
                                      Mesh__Audience *audience)
{
    Mesh__StateItem item;
    store_key key;
    store_key_state(&key, user->slot, user->id, STORE_STATE_AUDIENCE);
    mesh_err err = store_state_feed_read(fsm, arena, &key, &item);
    mesh__audience__init(audience);
    if (err == MESH_OK && item.audience != NULL) {
        *audience = *item.audience;
    }
    return err;
}

mesh_err store_presence_hides(store_fsm *fsm, const store_user *user, bool *hides_p)
{
    Mesh__Audience audience;
    mesh_err err = store_presence_read_audience(fsm, fsm->arena, user, &audience);
    *hides_p = audience.last_seen != NULL && audience.last_seen->to == MESH__CIRCLE__CIRCLE_NOBODY;
    return err;
}

static bool same_circle(const Mesh__Shown *a, const Mesh__Shown *b)
{
    static const Mesh__Shown known = MESH__SHOWN__INIT;
    size_t i = 0;
    a = a != NULL ? a : &known;
    b = b != NULL ? b : &known;
    while (i < a->n_except && i < b->n_except && strcmp(a->except[i], b->except[i]) == 0) {
        i++;
    }
    return a->to == b->to && i == a->n_except && i == b->n_except;
}

mesh_fault store_presence_audience(store_fsm *fsm, store_user *user, const Mesh__StateSet *set)
{
    store_state_item *item = store_state_feed_audience(fsm, user);
    if (item == NULL) {
        return FAULT_UNAVAILABLE;
    }
    Mesh__Audience *is = item->row.audience;
    const Mesh__Audience to = store_merge_audience(is, set);
    item->changed = item->changed || !same_circle(is->online, to.online) || !same_circle(is->last_seen, to.last_seen);
    *is = to;
    return FAULT_NONE;
}

void store_presence_notify_router(store_fsm *fsm, const char *user, bool more)
{
    store_presence_update *news = mesh_arena_alloc(fsm->arena, sizeof *news);
    news->user = mesh_arena_strdup(fsm->arena, user);
    news->only_widened = more;
    news->next = fsm->entry.presence_updates;
    fsm->entry.presence_updates = news;
}

void store_presence_apply_block(store_fsm *fsm, const Mesh__Marks *marks)
{
    Store__BlockerRow row = STORE__BLOCKER_ROW__INIT;
    store_key key;
    store_key_blocker(&key, mesh_id_slot(fsm->hash_key, marks->to), marks->to, marks->person);
    if (store_presence_blocker(fsm, fsm->arena, &key, &row.block) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    if (marks->block > row.block) {
        row.block = marks->block;
        store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    }
    store_presence_notify_router(fsm, marks->to, false);
}

/* ---- status ---- */

mesh_fault store_presence_status(store_fsm *fsm, store_user *user, const Mesh__StateSet *set)
{
    store_state_item *item = store_state_feed_status(fsm, user);
    if (item == NULL) {
        return FAULT_UNAVAILABLE;
    }
    Mesh__Status *is = item->row.status;
    const Mesh__Status to = store_merge_status(is, set, fsm->stamp);
    item->changed =
        item->changed || is->show != to.show || is->until_ms != to.until_ms || strcmp(is->text, to.text) != 0;
    *is = to;
    if (to.show == MESH__STATUS_SHOW__STATUS_INVISIBLE) {
        store_presence_hide(fsm, user, to.until_ms);
    } else {
        store_presence_unhide(fsm, user);
    }
    return FAULT_NONE;
}

bool store_presence_is_shared_in_groups(const store_fsm *fsm, const char *qid)
{
    return store_tenant_rows_policy(fsm, qid, MESH_TENANT_GROUP_PRESENCE) == 1;
}
