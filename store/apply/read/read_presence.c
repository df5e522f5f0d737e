/* Serves two requests. `permit` decides which parts of a user's presence each watcher in a list may see, and the user's
 * router caches the result. `contacts` returns a page of a user's contacts. */
#include "store/apply/user/presence/presence.h"

#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/state/state_feed.h"

/* ---- relationship between two users ---- */

typedef struct relation {
    bool blocked; /* either user blocks the other */
    bool contact; /* the watcher is one of the user's contacts */
    bool wrote;   /* the user has written to the watcher */
    bool peer;    /* both are in a small group, and the tenant has the policy `group_presence` */
} relation;

/* Reads the relationship between the user and the watcher into *r. It always reads all four rows, so that the
 * response time reveals nothing about the relationship. */
static mesh_err relate(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *watcher, relation *r)
{
    Mesh__StateItem person, contact;
    Store__UserChatRow chat;
    uint32_t blocker;
    store_key key;
    mesh_qid direct;
    store_state_feed_user_key(&key, user->slot, user->id, STORE_STATE_PERSON, watcher);
    mesh_err err = store_state_feed_read(fsm, arena, &key, &person);
    store_state_feed_user_key(&key, user->slot, user->id, STORE_STATE_CONTACT, watcher);
    err = err == MESH_OK ? store_state_feed_read(fsm, arena, &key, &contact) : err;
    store_key_blocker(&key, user->slot, user->id, watcher);
    err = err == MESH_OK ? store_presence_blocker(fsm, arena, &key, &blocker) : err;
    mesh_id_direct(user->id, watcher, &direct);
    store_key_user_chat(&key, user->slot, user->id, direct.s);
    err = err == MESH_OK ? store_entry_user_chat(fsm, arena, &key, false, &chat) : err;
    if (err == MESH_OK) {
        r->blocked = (person.person != NULL && person.person->blocked) || blocker % 2 == 1;
        r->contact = contact.contact != NULL && !contact.contact->off;
        r->wrote = store_blocks_has_written(&chat);
    }
    return err;
}

#define SHARED_GROUPS_MAX 8 /* groups examined per watcher */

/* Sets r->peer if the user and the watcher share a small group (store/apply/chat/members/group_presence.h). A group
 * that is a pending message request for the user does not count. */
static mesh_err find_shared_group(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *watcher,
                                  relation *r)
{
    store_key prefix, key;
    mesh_err err = MESH_OK;
    store_key_user_peer(&prefix, user->slot, user->id, watcher, "");
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    for (size_t n = 0; store_scan_next(&scan) && err == MESH_OK && !r->peer && n < SHARED_GROUPS_MAX; n++) {
        mesh_qid chat;
        Store__UserChatRow row;
        mesh_slice id = store_key_rest(scan.key, &prefix);
        (void)snprintf(chat.s, sizeof chat.s, "%.*s%.*s", (int)(mesh_qid_bare(user->id) - user->id), user->id,
                       (int)id.size, (const char *)id.data);
        store_key_user_chat(&key, user->slot, user->id, chat.s);
        err = store_entry_user_chat(fsm, arena, &key, false, &row);
        r->peer = err == MESH_OK && row.request % 2 == 0;
    }
    return store_scan_close(&scan, err);
}

/* ---- visibility ---- */

static bool is_excepted(const Mesh__Shown *shown, const char *watcher)
{
    size_t i = 0;
    while (i < shown->n_except && strcmp(shown->except[i], watcher) != 0) {
        i++;
    }
    return i < shown->n_except;
}

static bool is_visible_to(const Mesh__Shown *shown, const relation *r, const char *watcher)
{
    static const Mesh__Shown known = MESH__SHOWN__INIT;
    shown = shown != NULL ? shown : &known;
    if (shown->to == MESH__CIRCLE__CIRCLE_NOBODY) {
        return is_excepted(shown, watcher);
    }
    return (r->contact || ((r->wrote || r->peer) && shown->to == MESH__CIRCLE__CIRCLE_KNOWN)) &&
           !is_excepted(shown, watcher);
}

static uint32_t visibility(const Mesh__Audience *audience, const relation *r, const char *user, const char *watcher)
{
    if (strcmp(user, watcher) == 0) {
        return STORE_MAY_ONLINE | STORE_MAY_LAST_SEEN;
    }
    if (r->blocked) {
        return 0;
    }
    return (is_visible_to(audience->online, r, watcher) ? STORE_MAY_ONLINE : 0u) |
           (is_visible_to(audience->last_seen, r, watcher) ? STORE_MAY_LAST_SEEN : 0u);
}

/* Fills in the user's status and last seen time. Each is included only if at least one watcher may see it. `any` is
 * the union of the watchers' permissions. */
static mesh_err fill(store_fsm *fsm, mesh_arena *arena, store_user *user, uint32_t any, Mesh__Permits *permits)
{
    Mesh__StateItem item;
    store_key key;
    uint64_t seen;
    uint64_t step = (uint64_t)mesh_conf_int(fsm->conf, "store.last_seen_step_s") * 1000;
    store_key_state(&key, user->slot, user->id, STORE_STATE_STATUS);
    mesh_err err = store_state_feed_read(fsm, arena, &key, &item);
    err = err == MESH_OK ? store_last_seen_get(fsm, user, &seen) : err;
    if (err == MESH_OK) {
        permits->status = (any & STORE_MAY_ONLINE) != 0 ? item.status : NULL;
        permits->last_seen_ms = (any & STORE_MAY_LAST_SEEN) != 0 ? seen - seen % step : 0;
    }
    return err;
}

void store_read_permit(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Permit *ask = msg->permit;
    store_user *user;
    Mesh__Audience audience;
    uint32_t any = 0;
    bool in_groups = store_presence_is_shared_in_groups(fsm, ask->user);
    Mesh__Permits *permits = mesh_arena_alloc(arena, sizeof *permits);
    mesh__permits__init(permits);
    permits->user = ask->user;
    permits->may = mesh_arena_alloc(arena, ask->n_watchers * sizeof *permits->may + 1);
    mesh_err err = store_users_get(fsm->users, ask->user, &user);
    err = err == MESH_OK ? store_presence_read_audience(fsm, arena, user, &audience) : err;
    for (size_t i = 0; i < ask->n_watchers && err == MESH_OK; i++) {
        relation r = { 0 };
        err = relate(fsm, arena, user, ask->watchers[i], &r);
        err = err == MESH_OK && in_groups ? find_shared_group(fsm, arena, user, ask->watchers[i], &r) : err;
        any |= permits->may[permits->n_may++] = visibility(&audience, &r, user->id, ask->watchers[i]);
    }
    err = err == MESH_OK ? fill(fsm, arena, user, any, permits) : err;
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    /* Show nothing about an erased user. Erasure resets the visibility settings to the defaults, which could expose a
     * last-seen time that the router still remembers. */
    if (store_presence_erased(user)) {
        memset(permits->may, 0, permits->n_may * sizeof *permits->may);
    }
    answer->body_case = MESH__MSG__BODY_PERMITS;
    answer->permits = permits;
}

/* ---- queries by the backend ---- */

/* Adds the user's stored status and last-seen time to *now, which already holds the connection state from the router.
 * The result is what another user with full permission would see. */
static mesh_err complete_presence(store_fsm *fsm, mesh_arena *arena, Mesh__PersonNow *now)
{
    Mesh__Permits stored = MESH__PERMITS__INIT;
    store_user *user;
    mesh_err err = store_users_get(fsm->users, now->user, &user);
    err = err == MESH_OK ? fill(fsm, arena, user, STORE_MAY_ONLINE | STORE_MAY_LAST_SEEN, &stored) : err;
    const Mesh__Status *status = stored.status;
    if (status != NULL && (status->until_ms == 0 || status->until_ms > fsm->read_ms)) {
        bool connected =
            now->state == MESH__PRESENCE_STATE__PRESENCE_ONLINE || now->state == MESH__PRESENCE_STATE__PRESENCE_AWAY;
        if (status->show == MESH__STATUS_SHOW__STATUS_INVISIBLE) {
            now->state = MESH__PRESENCE_STATE__PRESENCE_OFFLINE;
            now->since_ms = 0;
        } else {
            now->text = status->text;
            now->until_ms = status->until_ms;
        }
        if (connected && status->show == MESH__STATUS_SHOW__STATUS_BUSY) {
            now->state = MESH__PRESENCE_STATE__PRESENCE_BUSY;
        } else if (connected && status->show == MESH__STATUS_SHOW__STATUS_AWAY) {
            now->state = MESH__PRESENCE_STATE__PRESENCE_AWAY;
        }
    }
    now->last_seen_ms = now->since_ms == 0 ? stored.last_seen_ms : 0;
    return err;
}

/* The router has supplied each requested user's connection state. For the users on this shard, adds the stored status
 * and last seen time. Lists the other users in `rest`. The first user (msg->key) is always on this shard, so every
 * response makes progress. The response borrows from the request, which outlives it. */
void store_read_presence_query(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__PresenceQuery *ask = msg->presence_query;
    Mesh__PresenceQuery *out = mesh_arena_alloc(arena, sizeof *out);
    mesh__presence_query__init(out);
    out->rest = mesh_arena_alloc(arena, (ask->n_rest + ask->n_users) * sizeof *out->rest);
    out->found = mesh_arena_alloc(arena, (ask->n_found + ask->n_users) * sizeof *out->found);
    for (; out->n_rest < ask->n_rest; out->n_rest++) {
        out->rest[out->n_rest] = ask->rest[out->n_rest];
    }
    for (; out->n_found < ask->n_found; out->n_found++) {
        out->found[out->n_found] = ask->found[out->n_found];
    }
    for (size_t i = 0; i < ask->n_users; i++) {
        if (!store_fsm_owns_id(fsm, ask->users[i]->user)) {
            out->rest[out->n_rest++] = ask->users[i]->user;
            continue;
        }
        Mesh__PersonNow *now = out->found[out->n_found++] = mesh_arena_alloc(arena, sizeof *now);
        *now = *ask->users[i];
        if (complete_presence(fsm, arena, now) != MESH_OK) {
            store_entry_respond_corrupt(fsm, arena, answer);
            return;
        }
    }
    answer->body_case = MESH__MSG__BODY_PRESENCE_QUERY;
    answer->presence_query = out;
}

/* ---- contacts ---- */

static mesh_err read_page(store_scan *scan, mesh_arena *arena, size_t limit, Mesh__ContactList *list)
{
    list->contacts = mesh_arena_alloc(arena, limit * sizeof *list->contacts);
    while (store_scan_next(scan)) {
        const Mesh__StateItem *row = store_row_unpack(scan->value, &mesh__state_item__descriptor, arena);
        if (row == NULL) {
            return MESH_CORRUPT;
        }
        Mesh__Contact *contact = row->contact;
        if (contact == NULL || contact->off) {
            continue;
        }
        list->has_more = list->n_contacts == limit;
        if (list->has_more) {
            return MESH_OK;
        }
        list->contacts[list->n_contacts++] = contact;
    }
    return MESH_OK;
}

void store_read_contacts(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__Contacts *ask = msg->contacts;
    store_scan scan = store_state_feed_scan_users(fsm, ask->user, STORE_STATE_CONTACT, ask->after);
    Mesh__ContactList *list = mesh_arena_alloc(arena, sizeof *list);
    mesh__contact_list__init(list);
    size_t limit = mesh_min(ask->limit == 0 ? STORE_PAGE_ROWS : ask->limit, STORE_PAGE_ROWS);
    if (store_scan_close(&scan, read_page(&scan, arena, limit, list)) != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_CONTACT_LIST;
    answer->contact_list = list;
}
