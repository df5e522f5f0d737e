/* Reads and writes the rows of users' state feeds. */
#include "store/apply/user/state/state_feed.h"

#include <stdio.h>
#include <string.h>

#include "store/apply/model/fsm_state.h"
#include "store/apply/model/metrics.h"

/* ---- the head ---- */

mesh_err store_state_feed_head(store_fsm *fsm, store_user *user, uint64_t *head_p)
{
    mesh_err err = MESH_OK;
    if (!user->state_known) {
        store_key prefix;
        store_key_changes(&prefix, user->slot, user->id);
        err = store_scan_last_number(fsm->kv, &prefix, &user->state_head);
        user->state_known = err == MESH_OK;
    }
    *head_p = user->state_head;
    return err;
}

/* ---- items ---- */

/* Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
static mesh_err load_key(store_fsm *fsm, mesh_arena *arena, const store_key *key, Mesh__StateItem *row)
{
    const Mesh__StateItem *stored;
    mesh_err err = store_rows_read(fsm->rows, key, &mesh__state_item__descriptor, arena, &stored);
    if (err == MESH_OK) {
        *row = *stored;
    }
    return err;
}

static mesh_err load_row(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *name,
                         Mesh__StateItem *row)
{
    store_key key;
    store_key_state(&key, user->slot, user->id, name);
    return load_key(fsm, arena, &key, row);
}

mesh_err store_state_feed_read(store_fsm *fsm, mesh_arena *arena, const store_key *key, Mesh__StateItem *row)
{
    mesh__state_item__init(row);
    mesh_err err = load_key(fsm, arena, key, row);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Returns the user's in-memory state feed items, which last until the end of the current Raft log entry. Returns NULL
 * and sets fsm->error on failure. */
static store_state *state_of(store_fsm *fsm, store_user *user)
{
    uint64_t head;
    if (user->state != NULL) {
        return user->state;
    }
    if (store_state_feed_head(fsm, user, &head) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return NULL;
    }
    store_state *state = mesh_arena_alloc(fsm->arena, sizeof *state);
    state->user = user;
    state->id = mesh_arena_strdup(fsm->arena, user->id);
    state->before = state->head = head;
    state->next = fsm->entry.states;
    fsm->entry.states = user->state = state;
    return state;
}

static store_state_item *item_of(store_fsm *fsm, store_user *user, const char *name)
{
    store_state *state = state_of(fsm, user);
    store_state_item *item = state != NULL ? state->items : NULL;
    while (item != NULL && strcmp(item->name, name) != 0) {
        item = item->next;
    }
    if (item != NULL || state == NULL) {
        return item;
    }
    item = mesh_arena_alloc(fsm->arena, sizeof *item);
    mesh__state_item__init(&item->row);
    mesh_err err = load_row(fsm, fsm->arena, user, name, &item->row);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
        return NULL;
    }
    item->name = mesh_arena_strdup(fsm->arena, name);
    item->next = state->items;
    return state->items = item;
}

store_state_item *store_state_feed_chat(store_fsm *fsm, store_user *user, const char *chat)
{
    store_state_item *item = item_of(fsm, user, chat);
    if (item != NULL && item->row.chat == NULL) {
        item->row.chat = mesh_arena_alloc(fsm->arena, sizeof *item->row.chat);
        mesh__chat_state__init(item->row.chat);
        item->row.chat->chat = item->name;
    }
    return item;
}

store_state_item *store_state_feed_settings(store_fsm *fsm, store_user *user)
{
    store_state_item *item = item_of(fsm, user, STORE_STATE_SETTINGS);
    if (item != NULL && item->row.settings == NULL) {
        item->row.settings = mesh_arena_alloc(fsm->arena, sizeof *item->row.settings);
        mesh__settings__init(item->row.settings);
    }
    return item;
}

store_state_item *store_state_feed_audience(store_fsm *fsm, store_user *user)
{
    store_state_item *item = item_of(fsm, user, STORE_STATE_AUDIENCE);
    if (item != NULL && item->row.audience == NULL) {
        item->row.audience = mesh_arena_alloc(fsm->arena, sizeof *item->row.audience);
        mesh__audience__init(item->row.audience);
    }
    return item;
}

store_state_item *store_state_feed_status(store_fsm *fsm, store_user *user)
{
    store_state_item *item = item_of(fsm, user, STORE_STATE_STATUS);
    if (item != NULL && item->row.status == NULL) {
        item->row.status = mesh_arena_alloc(fsm->arena, sizeof *item->row.status);
        mesh__status__init(item->row.status);
    }
    return item;
}

void store_state_feed_touch_keys(store_fsm *fsm, store_user *user)
{
    store_state_item *item = item_of(fsm, user, STORE_STATE_KEYS);
    if (item != NULL) {
        item->row.keys = true;
        item->changed = true;
    }
}

void store_state_feed_conceal(store_fsm *fsm, store_user *user, store_state_item *item)
{
    item->row.concealed = item->changed = true;
    /* The feed's head is the key of its last change, and must not fall when this item's change is deleted. */
    store_state_item *settings = item->row.state_seq != 0 ? store_state_feed_settings(fsm, user) : NULL;
    if (settings != NULL) {
        settings->changed = true;
    }
}

void store_state_feed_reveal(store_state_item *item)
{
    item->changed = item->changed || item->row.concealed;
    item->row.concealed = false;
}

/* ---- blocked users and contacts ---- */

static const char *person_name(char table, const char *person, char *out, size_t size)
{
    snprintf(out, size, "%c%s", table, person);
    return out;
}

void store_state_feed_user_key(store_key *key, mesh_slot slot, const char *user, char table, const char *person)
{
    char name[MESH_QID_MAX + 2];
    store_key_state(key, slot, user, person_name(table, person, name, sizeof name));
}

store_scan store_state_feed_scan_users(store_fsm *fsm, const char *user, char table, const char *after)
{
    store_key prefix, last;
    store_state_feed_user_key(&prefix, fsm->slot, user, table, "");
    store_state_feed_user_key(&last, fsm->slot, user, table, after);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&last));
    return scan;
}

store_state_item *store_state_feed_block(store_fsm *fsm, store_user *user, const char *person)
{
    char name[MESH_QID_MAX + 2];
    store_state_item *item = item_of(fsm, user, person_name(STORE_STATE_PERSON, person, name, sizeof name));
    if (item != NULL && item->row.person == NULL) {
        item->row.person = mesh_arena_alloc(fsm->arena, sizeof *item->row.person);
        mesh__person__init(item->row.person);
        item->row.person->user = item->name + 1;
    }
    return item;
}

store_state_item *store_state_feed_contact(store_fsm *fsm, store_user *user, const char *person)
{
    char name[MESH_QID_MAX + 2];
    store_state_item *item = item_of(fsm, user, person_name(STORE_STATE_CONTACT, person, name, sizeof name));
    if (item != NULL && item->row.contact == NULL) {
        item->row.contact = mesh_arena_alloc(fsm->arena, sizeof *item->row.contact);
        mesh__contact__init(item->row.contact);
        item->row.contact->user = item->name + 1;
        item->row.contact->off = true;
    }
    return item;
}

/* ---- end of a log entry ---- */

/* Clears the internal fields that are stored in the row but must not be sent to clients. */
static void strip(Mesh__StateItem *row)
{
    if (row->chat != NULL) {
        row->chat->marked_ms = 0;
    }
    if (row->person != NULL) {
        row->person->block = 0;
    }
}

static void save_item(store_fsm *fsm, store_state *state, store_state_item *item)
{
    const store_user *user = state->user;
    store_key key;
    if (item->row.state_seq != 0) {
        store_key_change(&key, user->slot, user->id, item->row.state_seq);
        store_rows_delete(fsm->rows, &key);
    }
    if (item->row.concealed) {
        item->row.state_seq = 0;
        item->changed = false; /* so that the leader does not send it */
    } else {
        item->row.state_seq = ++state->head;
        store_key_change(&key, user->slot, user->id, item->row.state_seq);
        const mesh_slice name = { (const uint8_t *)item->name, strlen(item->name) };
        store_rows_add(fsm->rows, &key, name, STORE_ROW_ONLY);
    }
    store_key_state(&key, user->slot, user->id, item->name);
    /* An uncached row cannot be read back until the write batch is committed. Cache the row if the user has stored
     * unread totals (store/apply/user/unread/totals.h), because updating the totals may read it before then. */
    store_rows_pack(fsm->rows, &key, &item->row, store_fsm_has_totals(fsm, user) ? STORE_ROW_ENTRY : STORE_ROW_ONLY);
    strip(&item->row);
    mesh_stats_add(fsm->stats, STORE_M_STATE_CHANGES, 1);
}

void store_state_feed_save(store_fsm *fsm)
{
    for (store_state *state = fsm->entry.states; state != NULL; state = state->next) {
        for (store_state_item *item = state->items; item != NULL; item = item->next) {
            if (item->changed) {
                save_item(fsm, state, item);
            }
        }
        state->user->state_head = state->head;
        state->user->state = NULL;
        state->user = NULL;
    }
}

/* ---- pagination ---- */

/* Reads the item whose latest change has this state_seq. Errors: MESH_NOT_FOUND if the item was lost when a damaged
 * database was salvaged; MESH_CORRUPT. */
static mesh_err read_item(store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t state_seq,
                          mesh_slice name, Mesh__StateItem *row)
{
    char text[STORE_KEY_MAX];
    if (name.size >= sizeof text) {
        return MESH_CORRUPT;
    }
    memcpy(text, name.data, name.size);
    text[name.size] = '\0';
    mesh__state_item__init(row);
    mesh_err err = load_row(fsm, arena, user, text, row);
    strip(row);
    return err == MESH_OK && row->state_seq != state_seq ? MESH_NOT_FOUND : err;
}

mesh_err store_state_feed_page(store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t after,
                               Mesh__StatePage *page)
{
    store_key key;
    size_t bytes = 0, elements = 0;
    mesh_err err = MESH_OK;
    page->items = mesh_arena_alloc(arena, STORE_PAGE_ROWS * sizeof *page->items);
    store_key_change(&key, user->slot, user->id, after + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    while (store_scan_next(&scan)) {
        Mesh__StateItem *row = mesh_arena_alloc(arena, sizeof *row);
        uint64_t state_seq = store_key_number(scan.key);
        err = read_item(fsm, arena, user, state_seq, scan.value, row);
        if (err == MESH_NOT_FOUND) {
            err = MESH_OK;
            continue;
        }
        if (err != MESH_OK) {
            break;
        }
        bytes += mesh_wire_size(row);
        elements += 1 + mesh_wire_elements(row);
        if (page->n_items == STORE_PAGE_ROWS ||
            (page->n_items > 0 && (bytes > STORE_PAGE_BYTES || elements > STORE_PAGE_ELEMENTS))) {
            page->has_more = true;
            break;
        }
        page->items[page->n_items++] = row;
    }
    return store_scan_close(&scan, err);
}
