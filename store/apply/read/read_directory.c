/* Serves directory_scan: one bounded step of listing, searching or counting a tenant's users or chats.
 *
 * Rows are sorted by slot and then by qualified ID, which starts with the tenant. A tenant therefore has one contiguous
 * range in each slot. A step visits the ranges that the tenant index names, in order, and ends at the first slot of
 * another shard. The scan's position is a slot and an ID, not a shard, so a scan neither skips nor repeats an item when
 * a slot moves. */
#include "store/apply/read/read_directory.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/account.h"
#include "store/apply/user/state/block_policy.h"
#include "store/apply/webhooks/webhook_versions.h"
#include "store/kv/leveldb/kv_warm.h"

#define TABLES_MAX 6
#define MEMBERS_PER_VISIT 16 /* adjacent member rows that cost as much as visiting one chat */
/* While the store is disk-bound, a step reads no more than its predictor can warm. */
#define WARMED_SLOTS 256
#define WARMED_ITEMS_MIN 32
#define COUNTED_USERS 256 /* per step */

#define DAY_MS (24 * 3600 * UINT64_C(1000))
#define MONTH_MS (30 * DAY_MS)

/* The tables to scan for each target, one letter each. An ID is a user if it has a profile, an account, a device or
 * a chat membership. */
static const char tables[][TABLES_MAX + 1] = {
    [MESH__SCAN_TARGET__SCAN_USERS] = { STORE_TABLE_USER, STORE_TABLE_PERSON, STORE_TABLE_DEVICE,
                                        STORE_TABLE_USER_CHAT },
    [MESH__SCAN_TARGET__SCAN_NAMES] = { STORE_TABLE_USER },
    [MESH__SCAN_TARGET__SCAN_CHATS] = { STORE_TABLE_CHAT },
    [MESH__SCAN_TARGET__SCAN_LISTED] = { STORE_TABLE_LISTED },
};
/* include_erased serves the erasure of a tenant, so it also finds the IDs that have only a ban or encryption keys. */
static const char all_user_tables[TABLES_MAX + 1] = {
    STORE_TABLE_USER,      STORE_TABLE_PERSON,   STORE_TABLE_DEVICE,
    STORE_TABLE_USER_CHAT, STORE_TABLE_USER_BAN, STORE_TABLE_KEYRING
};

typedef struct scanner {
    store_fsm *fsm;
    mesh_arena *arena;
    Mesh__DirectoryScan *scan; /* the response */
    store_directory_step step;
    size_t n_items;
    uint32_t next_row_slot; /* the slots before this one have no further rows */
    store_scan iters[TABLES_MAX];
} scanner;

/* ---- the step ---- */

void store_read_directory_init(store_directory_step *step, const store_fsm *fsm, const Mesh__DirectoryScan *request)
{
    const bool lists_all = request->target == MESH__SCAN_TARGET__SCAN_USERS && request->include_erased;
    const bool is_chats = request->target == MESH__SCAN_TARGET__SCAN_CHATS;
    const bool is_warmed = store_kv_warm_is_on(fsm->kv);
    *step = (store_directory_step){
        .request = request,
        .tables = lists_all ? all_user_tables : tables[request->target],
        .index_kind = store_tenant_index_kind(tables[request->target][0]),
        .slots_max = is_warmed ? WARMED_SLOTS : MESH_SLOTS,
        .items_max = STORE_READ_DIRECTORY_VISITS,
    };
    if (request->usage != NULL && !is_chats) {
        step->items_max = COUNTED_USERS;
    } else if (request->usage == NULL && is_warmed) {
        step->items_max = mesh_max(request->limit, WARMED_ITEMS_MIN);
    }
    const bool has_terms = store_search_text_init_name(&step->search, request->prefix);
    step->can_match = has_terms || (request->prefix[0] == '\0' && request->target != MESH__SCAN_TARGET__SCAN_NAMES);
}

void store_read_directory_fini(store_directory_step *step)
{
    store_search_text_fini(&step->search);
}

static bool is_match(store_search_text *search, const char *name)
{
    store_search_text_clear(search);
    store_search_text_add(search, (mesh_slice){ (const uint8_t *)name, strlen(name) });
    return store_search_text_matches(search);
}

static bool is_of_kind(const Store__ChatRow *row, Mesh__KindFilter wanted)
{
    Mesh__KindFilter kind = row->channel ? MESH__KIND_FILTER__KIND_CHANNEL : MESH__KIND_FILTER__KIND_GROUP;
    if (row->kind == MESH__CHAT_KIND__CHAT_DIRECT) {
        kind = MESH__KIND_FILTER__KIND_DIRECT;
    }
    return (wanted == MESH__KIND_FILTER__KIND_ANY || wanted == kind) && !row->deleted &&
           !mesh_id_is_probe(row->creator);
}

mesh_err store_read_directory_selects(store_directory_step *step, mesh_arena *arena, mesh_slice value)
{
    if (step->request->target == MESH__SCAN_TARGET__SCAN_USERS ||
        step->request->target == MESH__SCAN_TARGET__SCAN_LISTED) {
        return MESH_OK;
    }
    const bool is_chat = step->request->target == MESH__SCAN_TARGET__SCAN_CHATS;
    const void *row =
        store_row_unpack(value, is_chat ? &store__chat_row__descriptor : &store__user_row__descriptor, arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    const bool matches =
        is_chat ? is_of_kind(row, step->request->kind) : is_match(&step->search, ((const Store__UserRow *)row)->name);
    return matches ? MESH_OK : MESH_NOT_FOUND;
}

/* ---- items ---- */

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

/* Raises *ms_p to the last use of any of the user's devices. */
static mesh_err read_last_use(const scanner *s, const char *id, uint64_t *ms_p)
{
    store_key prefix;
    store_key_devices(&prefix, (mesh_slot)s->scan->slot, id);
    store_scan devices = store_scan_prefix(s->fsm->kv, &prefix);
    while (store_scan_next(&devices)) {
        const Store__DeviceRow *device = store_scan_unpack(&devices, &store__device_row__descriptor, s->arena);
        if (device != NULL) {
            *ms_p = mesh_max(*ms_p, device->used_ms);
        }
    }
    return store_scan_close(&devices, MESH_OK);
}

/* Counts the users that add_user lists. It reads rows, so that a count does not displace the cached users. */
static mesh_err count_user(scanner *s, const char *id)
{
    Store__UserRow row = STORE__USER_ROW__INIT;
    store_key key;
    store_key_user(&key, (mesh_slot)s->scan->slot, id);
    mesh_err err = store_rows_fill(s->fsm->rows, &key, false, s->arena, &row.base);
    bool counts = !mesh_id_is_probe(id);
    if (err == MESH_OK && counts && row.erasing != NULL) {
        Mesh__Card *card;
        err = store_account_read_card(s->fsm, s->arena, id, true, &card);
        counts = card != NULL;
    }
    if (err != MESH_OK || !counts) {
        return err;
    }
    uint64_t active_ms = row.seen_ms;
    err = read_last_use(s, id, &active_ms);
    s->scan->usage->users++;
    s->scan->usage->active_day += active_ms + DAY_MS > s->fsm->read_ms;
    s->scan->usage->active_month += active_ms + MONTH_MS > s->fsm->read_ms;
    return err;
}

/* Adds a chat to the results, with the fields that a non-member may see. */
static Mesh__ListedChat *add_public_fields(scanner *s, const char *id, const Store__ChatRow *row)
{
    bool direct = row->kind == MESH__CHAT_KIND__CHAT_DIRECT;
    Mesh__ListedChat *chat = s->scan->chats[s->scan->n_chats++] = mesh_arena_alloc(s->arena, sizeof *chat);
    mesh__listed_chat__init(chat);
    chat->chat = mesh_arena_strdup(s->arena, id);
    chat->kind = direct ? MESH__CHAT_KIND__CHAT_DIRECT : MESH__CHAT_KIND__CHAT_GROUP;
    chat->channel = row->channel;
    chat->name = row->name;
    chat->member_count = row->member_count + row->subscribers;
    return chat;
}

static mesh_err add_chat(scanner *s, const char *id, mesh_slice value)
{
    const Store__ChatRow *row = store_row_unpack(value, &store__chat_row__descriptor, s->arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    Mesh__ListedChat *chat = add_public_fields(s, id, row);
    chat->creator = row->creator;
    chat->created_ms = row->created_ms;
    chat->metadata = row->metadata;
    return MESH_OK;
}

/* The chat's own row decides, because a salvage can restore the two rows from different times. */
bool store_read_directory_shows(store_directory_step *step, const Store__ChatRow *row)
{
    const bool is_abandoned = row->member_count + row->subscribers == 0; /* no user could moderate or unlist it */
    return row->rules != NULL && row->rules->listed && !is_abandoned &&
           (step->request->prefix[0] == '\0' || is_match(&step->search, row->name));
}

static mesh_err add_listed(scanner *s, const char *id)
{
    const Store__ChatRow *row;
    store_key key;
    store_key_chat(&key, (mesh_slot)s->scan->slot, id);
    mesh_err err = store_rows_read(s->fsm->rows, &key, &store__chat_row__descriptor, s->arena, &row);
    if (err != MESH_OK || !store_read_directory_shows(&s->step, row)) {
        return err;
    }
    Mesh__ListedChat *listed = add_public_fields(s, id, row);
    listed->name_by = row->name_author;
    /* Only the member rows identify the app users. A bad one must not fail the page, which then counts them. */
    store_chat *chat;
    if (store_chats_get(s->fsm->chats, id, &chat) == MESH_OK) {
        listed->member_count = store_chat_displayed_size(chat);
        s->scan->visited += (uint32_t)(chat->n_members / MEMBERS_PER_VISIT);
    }
    return MESH_OK;
}

static mesh_err add_item(scanner *s, const char *id, mesh_slice value)
{
    const bool is_chat = s->scan->target == MESH__SCAN_TARGET__SCAN_CHATS;
    s->n_items++;
    if (s->scan->target == MESH__SCAN_TARGET__SCAN_LISTED) {
        return add_listed(s, id);
    }
    if (s->scan->usage == NULL) {
        return is_chat ? add_chat(s, id, value) : add_user(s, id);
    }
    if (!is_chat) {
        return count_user(s, id);
    }
    s->scan->usage->chats++;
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

void store_read_directory_range(store_key *key, char table, uint32_t slot, const char *tenant)
{
    store_key_slot_rows(key, table, (mesh_slot)slot);
    append_text(key, tenant);
}

void store_read_directory_skip(store_key *key, const char *id)
{
    append_text(key, id);
    /* The key of a row ends after its ID or continues with a NUL. A longer ID continues with a printable character. */
    key->data[key->size++] = 1;
}

mesh_qid store_read_directory_id(mesh_slice key)
{
    mesh_qid id = { "" };
    memcpy(id.s, key.data + STORE_KEY_SLOT, mesh_min(key.size - STORE_KEY_SLOT, MESH_QID_MAX));
    return id;
}

/* Moves all iterators past the last user or chat that the scan processed. Returns the iterator with the lowest key, or
 * NULL if all have ended. */
static store_scan *advance(scanner *s)
{
    store_scan *lowest = NULL;
    for (size_t i = 0; s->step.tables[i] != '\0'; i++) {
        store_scan *it = &s->iters[i];
        store_key key;
        store_read_directory_range(&key, s->step.tables[i], s->scan->slot, s->scan->tenant);
        const bool has_reached_range = !is_before(it, &key);
        store_read_directory_skip(&key, s->scan->after);
        /* One step usually suffices, and is much cheaper than a seek. Outside the range, the next row may not be warm.
         */
        if (has_reached_range && is_before(it, &key)) {
            store_scan_next(it);
        }
        if (s->scan->visited == 0 || is_before(it, &key)) {
            store_scan_seek(it, store_key_slice(&key));
        }
        if (it->valid && (lowest == NULL || compare_keys(it->key, lowest->key) < 0)) {
            lowest = it;
        }
    }
    s->scan->visited++;
    return lowest;
}

static bool has_room(const scanner *s)
{
    return s->scan->n_users + s->scan->n_chats < s->scan->limit && s->n_items < s->step.items_max &&
           s->scan->visited < STORE_READ_DIRECTORY_VISITS;
}

/* A tenant's erasure must delete a deleted chat again if it has copies (store/apply/webhooks/webhook_versions.h). */
static bool may_list_deleted(const scanner *s, const char *id)
{
    return s->scan->target == MESH__SCAN_TARGET__SCAN_CHATS && s->scan->kind == MESH__KIND_FILTER__KIND_ANY &&
           s->scan->usage == NULL && (s->scan->include_erasable || store_tenant_rows_is_erasing(s->fsm, id));
}

/* Processes the tenant's remaining users or chats in the current slot, while the step has room. */
static mesh_err scan_slot(scanner *s)
{
    Mesh__DirectoryScan *scan = s->scan;
    const size_t tenant_size = strlen(scan->tenant);
    while (s->next_row_slot <= scan->slot && has_room(s)) {
        const store_scan *it = advance(s);
        if (it == NULL || it->key.size <= STORE_KEY_SLOT) {
            s->next_row_slot = MESH_SLOTS;
            break;
        }
        const mesh_qid id = store_read_directory_id(it->key);
        s->next_row_slot = (uint32_t)it->key.data[1] << 8 | it->key.data[2];
        if (s->next_row_slot != scan->slot || strncmp(id.s, scan->tenant, tenant_size) != 0) {
            break;
        }
        scan->after = mesh_arena_strdup(s->arena, id.s + tenant_size);
        mesh_err err = store_read_directory_selects(&s->step, s->arena, it->value);
        if (err == MESH_NOT_FOUND && may_list_deleted(s, id.s)) {
            err = store_webhook_versions_exist(s->fsm, (mesh_slot)scan->slot, id.s);
        }
        if (err == MESH_OK) {
            err = add_item(s, id.s, it->value);
        }
        if (err != MESH_OK && err != MESH_NOT_FOUND) {
            return err;
        }
    }
    return MESH_OK;
}

static mesh_err scan_slots(scanner *s)
{
    Mesh__DirectoryScan *scan = s->scan;
    store_tenant_slots slots = store_tenant_index_open(s->fsm, scan->tenant, s->step.index_kind, (mesh_slot)scan->slot);
    mesh_err err = MESH_OK;
    for (size_t n = 0; err == MESH_OK && has_room(s); n++) {
        const bool is_here = store_tenant_index_next(&slots);
        if (slots.slot != scan->slot) {
            scan->slot = slots.slot;
            scan->after = (char *)"";
        }
        if (!is_here || n == s->step.slots_max) {
            break;
        }
        err = scan_slot(s);
    }
    return store_tenant_index_close(&slots, err);
}

/* Creates the response as a copy of the request, with room for a full page of results. The response borrows from the
 * request, which outlives it. */
static Mesh__DirectoryScan *begin_response(mesh_arena *arena, const Mesh__DirectoryScan *ask)
{
    Mesh__DirectoryScan *scan = mesh_arena_alloc(arena, sizeof *scan);
    *scan = *ask;
    scan->steps++;
    scan->visited = 0;
    if (ask->usage != NULL) {
        scan->usage = mesh_arena_alloc(arena, sizeof *scan->usage);
        *scan->usage = *ask->usage;
    }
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

static mesh_err scan_step(store_fsm *fsm, mesh_arena *arena, const Mesh__DirectoryScan *ask, Mesh__DirectoryScan *scan)
{
    scanner s = { .fsm = fsm, .arena = arena, .scan = scan };
    store_read_directory_init(&s.step, fsm, ask);
    for (size_t i = 0; s.step.tables[i] != '\0'; i++) {
        s.iters[i] = store_scan_table(fsm->kv, s.step.tables[i]);
    }
    mesh_err err = MESH_OK;
    if (s.step.can_match) {
        err = scan_slots(&s);
    } else {
        scan->slot = MESH_SLOTS;
    }
    for (size_t i = 0; s.step.tables[i] != '\0'; i++) {
        err = store_scan_close(&s.iters[i], err);
    }
    store_read_directory_fini(&s.step);
    return err;
}

/* Removes the chats whose name comes from a user that scan->reader has blocked. */
static mesh_err omit_blocked(store_fsm *fsm, mesh_arena *arena, Mesh__DirectoryScan *scan)
{
    store_user *user;
    mesh_err err = store_users_get(fsm->users, scan->reader, &user);
    size_t n = 0;
    for (size_t i = 0; i < scan->n_chats && err == MESH_OK; i++) {
        bool is_blocked = false;
        if (scan->chats[i]->name_by[0] != '\0') {
            err = store_block_policy_read(fsm, arena, user, scan->chats[i]->name_by, &is_blocked);
        }
        if (!is_blocked) {
            scan->chats[n++] = scan->chats[i];
        }
    }
    scan->n_chats = n;
    return err;
}

void store_read_directory(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__DirectoryScan *ask = msg->directory_scan;
    Mesh__DirectoryScan *scan = begin_response(arena, ask);
    const mesh_err err = ask->reader[0] != '\0' ? omit_blocked(fsm, arena, scan) : scan_step(fsm, arena, ask, scan);
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    answer->body_case = MESH__MSG__BODY_DIRECTORY_SCAN;
    answer->directory_scan = scan;
}
