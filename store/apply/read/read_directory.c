/* Serves directory_scan: one bounded step of listing or searching a tenant's users or chats.
 *
 * Rows are sorted by slot and then by qualified ID, which starts with the tenant. A tenant therefore has one contiguous
 * range in each slot. A step visits these ranges in order, and ends at the first slot of another shard. The scan's
 * position is a slot and an ID, not a shard, so a scan neither skips nor repeats an item when a slot moves. */
#include <string.h>

#include "mesh/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"
#include "store/apply/read/search_text.h"
#include "store/apply/user/account.h"

/* Limits the work for one request. Examining an ID counts as one visit, and so does skipping ahead to another slot. */
#define VISITS_MAX 2000
#define TABLES_MAX 6

/* The tables to scan for each target, one letter each. An ID is a user if it has a profile, an account, a device or
 * a chat membership. */
static const char tables[][TABLES_MAX + 1] = {
    [MESH__SCAN_TARGET__SCAN_USERS] = { STORE_TABLE_USER, STORE_TABLE_PERSON, STORE_TABLE_DEVICE,
                                        STORE_TABLE_USER_CHAT },
    [MESH__SCAN_TARGET__SCAN_NAMES] = { STORE_TABLE_USER },
    [MESH__SCAN_TARGET__SCAN_CHATS] = { STORE_TABLE_CHAT },
};
/* include_erased serves the erasure of a tenant, so it also finds the IDs that have only a ban or encryption keys. */
static const char all_user_tables[TABLES_MAX + 1] = {
    STORE_TABLE_USER,      STORE_TABLE_PERSON,   STORE_TABLE_DEVICE,
    STORE_TABLE_USER_CHAT, STORE_TABLE_USER_BAN, STORE_TABLE_KEYRING
};

const char *store_read_directory_tables(const Mesh__DirectoryScan *scan)
{
    bool lists_all = scan->target == MESH__SCAN_TARGET__SCAN_USERS && scan->include_erased;
    return lists_all ? all_user_tables : tables[scan->target];
}

typedef struct scanner {
    store_fsm *fsm;
    mesh_arena *arena;
    Mesh__DirectoryScan *scan;
    store_search_text *search;
    const char *tables;
    size_t n_tables;
    store_scan iters[TABLES_MAX];
} scanner;

/* ---- items ---- */

static bool is_match(store_search_text *search, const char *name)
{
    store_search_text_clear(search);
    store_search_text_add(search, (mesh_slice){ (const uint8_t *)name, strlen(name) });
    return store_search_text_matches(search);
}

/* Adds a user to the results, except for the test users of `parley probe`. An erased user is listed only after
 * registering again, or with include_erased. */
static mesh_err add_user(scanner *s, const char *id)
{
    store_user *user;
    Mesh__Card *card = NULL;
    mesh_err err = store_users_get(s->fsm->users, id, &user);
    if (err == MESH_OK) {
        bool must_be_registered = s->scan->known || (user->erasing != NULL && !s->scan->include_erased);
        err = store_account_read_card(s->fsm, s->arena, id, must_be_registered, &card);
    }
    if (card != NULL && !mesh_id_is_probe(id)) {
        s->scan->users[s->scan->n_users++] = card;
    }
    return err;
}

static mesh_err add_named(scanner *s, const char *id, mesh_slice value)
{
    const Store__UserRow *row = store_row_unpack(value, &store__user_row__descriptor, s->arena);
    return row == NULL ? MESH_CORRUPT : is_match(s->search, row->name) ? add_user(s, id) : MESH_OK;
}

static mesh_err add_chat(scanner *s, const char *id, mesh_slice value)
{
    const Store__ChatRow *row = store_row_unpack(value, &store__chat_row__descriptor, s->arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    bool direct = row->kind == MESH__CHAT_KIND__CHAT_DIRECT;
    Mesh__KindFilter kind = direct         ? MESH__KIND_FILTER__KIND_DIRECT
                            : row->channel ? MESH__KIND_FILTER__KIND_CHANNEL
                                           : MESH__KIND_FILTER__KIND_GROUP;
    if ((s->scan->kind != MESH__KIND_FILTER__KIND_ANY && s->scan->kind != kind) || row->deleted ||
        mesh_id_is_probe(row->creator)) {
        return MESH_OK;
    }
    Mesh__ListedChat *chat = s->scan->chats[s->scan->n_chats++] = mesh_arena_alloc(s->arena, sizeof *chat);
    mesh__listed_chat__init(chat);
    chat->chat = mesh_arena_strdup(s->arena, id);
    chat->kind = direct ? MESH__CHAT_KIND__CHAT_DIRECT : MESH__CHAT_KIND__CHAT_GROUP;
    chat->channel = row->channel;
    chat->name = row->name;
    chat->member_count = row->member_count + row->subscribers;
    chat->creator = row->creator;
    chat->created_ms = row->created_ms;
    chat->metadata = row->metadata;
    return MESH_OK;
}

/* ---- the position ---- */

/* Compares two keys without their first byte, which names the table. */
static int compare_keys(mesh_slice a, mesh_slice b)
{
    int order = memcmp(a.data + 1, b.data + 1, mesh_min(a.size, b.size) - 1);
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

static bool is_before(const store_scan *it, const store_key *key)
{
    return it->valid && compare_keys(it->key, store_key_slice(key)) < 0;
}

static void append_text(store_key *key, const char *text)
{
    memcpy(key->data + key->size, text, strlen(text));
    key->size += strlen(text);
}

/* Moves all iterators past the last user or chat that the scan processed. Returns the iterator with the lowest key, or
 * NULL if all have ended. */
static store_scan *advance(scanner *s)
{
    store_scan *lowest = NULL;
    for (size_t i = 0; i < s->n_tables; i++) {
        store_scan *it = &s->iters[i];
        store_key key;
        store_key_slot_rows(&key, s->tables[i], (mesh_slot)s->scan->slot);
        append_text(&key, s->scan->tenant);
        append_text(&key, s->scan->after);
        /* Append the byte 1 to skip all rows of the current ID. The key of such a row ends after the ID or continues
         * with a NUL, so it sorts below this key. A longer ID that starts with the current one sorts above this key,
         * and is not skipped. */
        key.data[key.size++] = 1;
        if (is_before(it, &key)) {
            store_scan_next(it); /* try one step first: it usually suffices, and is much cheaper than a seek */
        }
        if (s->scan->visited == 0 || is_before(it, &key)) {
            store_scan_seek(it, store_key_slice(&key));
        }
        if (it->valid && (lowest == NULL || compare_keys(it->key, lowest->key) < 0)) {
            lowest = it;
        }
    }
    return lowest;
}

static bool is_here(const scanner *s)
{
    return s->scan->slot < MESH_SLOTS && store_fsm_owns(s->fsm, (mesh_slot)s->scan->slot);
}

/* Advances the scan to the start of `slot`. Stops earlier if it reaches a slot that this shard does not own. */
static void skip_to(scanner *s, uint32_t slot)
{
    s->scan->after = (char *)"";
    while (s->scan->slot < slot && is_here(s)) {
        s->scan->slot++;
    }
}

/* Processes the next user or chat of the tenant. If the current slot has no more, advances the scan to the next slot
 * that may have one. */
static mesh_err visit(scanner *s)
{
    Mesh__DirectoryScan *scan = s->scan;
    store_scan *it = advance(s);
    mesh_slice key = it != NULL ? it->key : (mesh_slice){ 0 };
    uint32_t slot = key.size > STORE_KEY_SLOT ? (uint32_t)key.data[1] << 8 | key.data[2] : MESH_SLOTS;
    if (slot == MESH_SLOTS || slot != scan->slot) {
        skip_to(s, slot);
        return MESH_OK;
    }
    char id[MESH_QID_MAX + 1] = "";
    memcpy(id, key.data + STORE_KEY_SLOT, mesh_min(key.size - STORE_KEY_SLOT, MESH_QID_MAX));
    if (strncmp(id, scan->tenant, strlen(scan->tenant)) != 0) {
        skip_to(s, slot + 1);
        return MESH_OK;
    }
    scan->after = mesh_arena_strdup(s->arena, id + strlen(scan->tenant));
    return scan->target == MESH__SCAN_TARGET__SCAN_USERS   ? add_user(s, id)
           : scan->target == MESH__SCAN_TARGET__SCAN_NAMES ? add_named(s, id, it->value)
                                                           : add_chat(s, id, it->value);
}

/* Creates the response as a copy of the request, with room for a full page of results. The response borrows from the
 * request, which outlives it. */
static Mesh__DirectoryScan *begin_response(mesh_arena *arena, const Mesh__DirectoryScan *ask)
{
    Mesh__DirectoryScan *scan = mesh_arena_alloc(arena, sizeof *scan);
    *scan = *ask;
    scan->steps++;
    scan->visited = 0;
    scan->users = mesh_arena_alloc(arena, ask->limit * sizeof *scan->users);
    scan->chats = mesh_arena_alloc(arena, ask->limit * sizeof *scan->chats);
    for (size_t i = 0; i < ask->n_users; i++) {
        scan->users[i] = ask->users[i];
    }
    for (size_t i = 0; i < ask->n_chats; i++) {
        scan->chats[i] = ask->chats[i];
    }
    return scan;
}

void store_read_directory(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    Mesh__DirectoryScan *scan = begin_response(arena, msg->directory_scan);
    store_search_text search;
    bool can_match = store_search_text_init_name(&search, scan->prefix);
    const char *letters = store_read_directory_tables(scan);
    scanner s = { fsm, arena, scan, &search, letters, strlen(letters), { { 0 } } };
    mesh_err err = MESH_OK;
    if (scan->target == MESH__SCAN_TARGET__SCAN_NAMES && !can_match) {
        /* The search prefix is empty after normalization, for example because it consisted only of accents. It matches
         * no name, so end the scan. */
        scan->slot = MESH_SLOTS;
    }
    for (size_t i = 0; i < s.n_tables; i++) {
        s.iters[i] = store_scan_table(fsm->kv, letters[i]);
    }
    for (; err == MESH_OK && is_here(&s) && scan->n_users + scan->n_chats < scan->limit && scan->visited < VISITS_MAX;
         scan->visited++) {
        err = visit(&s);
    }
    for (size_t i = 0; i < s.n_tables; i++) {
        err = store_scan_close(&s.iters[i], err);
    }
    store_search_text_fini(&search);
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_DIRECTORY_SCAN;
    answer->directory_scan = scan;
}
