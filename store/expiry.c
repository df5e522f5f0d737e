/* store/expiry.c: goes through the rows of a shard and finds what is too old. store/leader.c calls it in each turn and
 * puts what it finds into the log. */
#include "store/expiry.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/num.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/common/retention_clock.h"
#include "store/apply/common/retention_rules.h"
#include "store/apply/user/inbox_retention.h"

/* An Expire that changes nothing is repeated so often: other messages of its log entry had prevented it. */
#define TRIES 3

static const char tables[] = "chx"; /* chats, users, copies; in the order of Mesh__ExpireWhat */

struct store_expiry {
    store_fsm *fsm;
    uint32_t keep_days; /* by the config */
    size_t table;       /* that it goes through; at the end of `tables`: none, until `due` */
    mesh_ms due;        /* by the wall clock, because a day of sleep is a day */
    mesh_ms look;       /* when to look further */
    mesh_ms ticked;     /* when the last tick was made; at first: when the leadership began */
    mesh_ms tick_due;   /* by the wall clock, as `due` */
    store_key at;       /* the last key that was looked at */
    bool again;         /* what is there was too old, so look at it again */
    bool logging;       /* what the last turn gave is not applied yet */
    uint64_t first;     /* the first row of what that is about; the same again: it has changed nothing */
    unsigned tries;     /* that changed nothing */
};

static void begin_table(store_expiry *e, size_t table)
{
    e->table = table;
    e->at.size = 1;
    e->at.data[0] = (uint8_t)tables[table];
    e->again = false;
    e->tries = 0;
}

store_expiry *store_expiry_new(store_fsm *fsm, mesh_time now)
{
    store_expiry *e = mesh_alloc(sizeof *e);
    e->fsm = fsm;
    e->keep_days = (uint32_t)mesh_conf_int(fsm->conf, "store.keep_days");
    e->look = now.mono + STORE_EXPIRY_FIRST_MS;
    e->ticked = now.mono;
    begin_table(e, 0);
    return e;
}

void store_expiry_destroy(store_expiry **e_p)
{
    free(*e_p);
    *e_p = NULL;
}

void store_expiry_applied(store_expiry *e)
{
    e->logging = false;
}

/* ---- is it too old? ---- */

typedef struct found {
    const store_expiry *e;
    mesh_arena *arena;
    uint64_t now_ms;
    char id[MESH_QID_MAX + 1];
    uint64_t first; /* the number of its first row */
    bool read;      /* that row was read */
} found;

static ProtobufCMessage *unpack(const found *f, const ProtobufCMessageDescriptor *desc, mesh_slice value)
{
    ProtobufCMessage *row;
    if (mesh_wire_unpack(desc, value, f->arena, &row) != MESH_OK) {
        f->e->fsm->error = MESH_CORRUPT;
        return NULL;
    }
    return row;
}

/* Is the first row from `from` on of before that time, and no mute last one? from: a key that ends in a number. */
static bool is_old(found *f, const store_key *from, uint64_t before)
{
    bool old = false;
    store_kv_iter *it = store_kv_iter_new(f->e->fsm->kv, (mesh_slice){ from->data, from->size - sizeof(uint64_t) });
    store_kv_iter_seek(it, store_key_slice(from));
    f->read = true;
    if (store_kv_iter_valid(it)) {
        const Mesh__Entry *entry = (const Mesh__Entry *)unpack(f, &mesh__entry__descriptor, store_kv_iter_value(it));
        f->first = store_key_number(store_kv_iter_key(it));
        old = entry != NULL && store_message_retention_stored_ms(entry) < before;
        bool speaks = old && store_message_retention_speaks(entry);
        if (old && !speaks) {
            store_kv_iter_next(it);
            old = store_kv_iter_valid(it);
        }
    }
    f->e->fsm->error = store_kv_iter_status(it) == MESH_OK ? f->e->fsm->error : MESH_CORRUPT;
    store_kv_iter_destroy(&it);
    return old;
}

static bool is_old_chat(found *f, mesh_slot slot, mesh_slice value)
{
    store_key key;
    const Store__ChatRow *row = (const Store__ChatRow *)unpack(f, &store__chat_row__descriptor, value);
    if (row == NULL) {
        return false;
    }
    uint32_t days = store_message_retention_rule(row->keep_days, row->keep_was, row->keep_from_ms, f->now_ms);
    uint64_t before = store_message_retention_before(f->now_ms, f->e->keep_days, days);
    if (before == 0) {
        return false;
    }
    store_key_entry(&key, slot, f->id, row->gone + 1);
    return is_old(f, &key, before);
}

static bool is_old_inbox(found *f, mesh_slot slot, mesh_slice value)
{
    store_key key;
    const Store__UserRow *row = (const Store__UserRow *)unpack(f, &store__user_row__descriptor, value);
    if (row == NULL) {
        return false;
    }
    const store_inbox_retention rules = { row->n_rule_days, row->rule_days, row->rule_until_ms, row->rule_from_ms };
    uint64_t before = store_inbox_retention_before(f->now_ms, f->e->keep_days, rules);
    if (before == 0) {
        return false;
    }
    store_key_inbox(&key, slot, f->id, row->trimmed + 1);
    return is_old(f, &key, before);
}

static bool is_old_copy(found *f, mesh_slice value)
{
    const Mesh__Entry *entry = (const Mesh__Entry *)unpack(f, &mesh__entry__descriptor, value);
    f->read = true;
    return entry != NULL && store_message_retention_is_old_copy(entry, f->now_ms, f->e->keep_days);
}

/* Look at one row of the table. */
static bool look_at(found *f, char table, mesh_slice key, mesh_slice value)
{
    mesh_slot slot = (mesh_slot)(key.data[1] << 8 | key.data[2]);
    size_t size = table == 'x' ? key.size - STORE_KEY_SLOT - 1 - sizeof(uint64_t) : key.size - STORE_KEY_SLOT;
    size = mesh_min(size, MESH_QID_MAX);
    memcpy(f->id, key.data + STORE_KEY_SLOT, size);
    f->id[size] = '\0';
    f->read = false;
    f->first = store_key_number(key);
    if (table == 'x') {
        return is_old_copy(f, value);
    }
    return store_fsm_owns(f->e->fsm, slot) && (table == 'c' ? is_old_chat : is_old_inbox)(f, slot, value);
}

/* ---- going through the rows ---- */

/* Stand on the next row to look at. */
static void seek(const store_expiry *e, store_kv_iter *it)
{
    store_kv_iter_seek(it, store_key_slice(&e->at));
    mesh_slice key = store_kv_iter_valid(it) ? store_kv_iter_key(it) : (mesh_slice){ 0 };
    if (!e->again && key.size == e->at.size && memcmp(key.data, e->at.data, key.size) == 0) {
        store_kv_iter_next(it);
    }
}

/* Is it worth a log entry? Not if the last ones have changed nothing. */
static bool makes_sense(store_expiry *e, const found *f)
{
    e->tries = e->again && e->first == f->first ? e->tries + 1 : 0;
    e->first = f->first;
    return e->tries < TRIES;
}

/* True: f is too old. False: enough was looked at, or (*end) all of the table. */
static bool scan(store_expiry *e, found *f, bool *end)
{
    size_t looks = 0, rows = 0;
    bool due = false; /* also when the row that was too old was the last one */
    const char table = tables[e->table];
    store_kv_iter *it = store_kv_iter_new(e->fsm->kv, (mesh_slice){ (const uint8_t *)&table, 1 });
    seek(e, it);
    for (; store_kv_iter_valid(it) && !due && looks < STORE_EXPIRY_LOOKS && rows < STORE_EXPIRY_ROWS; rows++) {
        mesh_slice key = store_kv_iter_key(it);
        mesh_arena_reset(f->arena);
        due = look_at(f, table, key, store_kv_iter_value(it)) && makes_sense(e, f);
        looks += f->read ? 1 : 0;
        e->again = due;
        e->at.size = key.size;
        memcpy(e->at.data, key.data, key.size);
        store_kv_iter_next(it);
    }
    e->again = due;
    *end = !due && !store_kv_iter_valid(it);
    e->fsm->error = store_kv_iter_status(it) == MESH_OK ? e->fsm->error : MESH_CORRUPT;
    store_kv_iter_destroy(&it);
    return due;
}

static void ask(const store_expiry *e, const found *f, Mesh__Msg *msg)
{
    msg->body_case = MESH__MSG__BODY_EXPIRE;
    msg->expire = mesh_arena_alloc(f->arena, sizeof *msg->expire);
    mesh__expire__init(msg->expire);
    msg->expire->what = (Mesh__ExpireWhat)e->table;
    msg->expire->id = msg->key = mesh_arena_strdup(f->arena, f->id);
    msg->expire->keep_days = e->keep_days;
    msg->expire->from = f->first;
}

/* How long this replica has led since the last one (store/apply/common/retention_clock.h). */
static void tick(store_expiry *e, mesh_time now, mesh_arena *arena, Mesh__Msg *msg)
{
    msg->body_case = MESH__MSG__BODY_TICK;
    msg->tick = mesh_arena_alloc(arena, sizeof *msg->tick);
    mesh__tick__init(msg->tick);
    msg->tick->ran_ms = (uint64_t)(now.mono - e->ticked);
    e->ticked = now.mono;
    e->tick_due = now.wall + STORE_EXPIRY_EVERY_MS;
}

/* When to look next, or to write the next tick. */
static mesh_ms next_look(store_expiry *e, mesh_time now)
{
    mesh_ms latest = now.wall + STORE_EXPIRY_EVERY_MS; /* the clock may have been set back */
    e->tick_due = mesh_earlier(e->tick_due, latest);
    if (tables[e->table] != '\0') {
        return e->look;
    }
    e->due = mesh_earlier(e->due, latest);
    mesh_ms due = mesh_earlier(e->due, e->tick_due);
    return due > now.wall ? now.mono + due - now.wall : now.mono;
}

mesh_ms store_expiry_turn(store_expiry *e, mesh_time now, mesh_arena *arena, Mesh__Msg *msg)
{
    found f = { .e = e, .arena = arena, .now_ms = store_retention_clock_now(e->fsm) };
    bool end;
    mesh__msg__init(msg);
    if (e->logging) {
        return MESH_NEVER; /* when it is applied, there is another turn */
    }
    mesh_ms next = next_look(e, now);
    if (now.mono < next) {
        return next;
    }
    if (e->tick_due <= now.wall) { /* also while it looks: that may take hours */
        tick(e, now, arena, msg);
        e->logging = true;
        return MESH_NEVER;
    }
    if (tables[e->table] == '\0') {
        begin_table(e, 0);
    }
    if (scan(e, &f, &end)) {
        ask(e, &f, msg);
        e->logging = true;
    } else if (end) {
        begin_table(e, e->table + 1);
        e->due = now.wall + STORE_EXPIRY_EVERY_MS;
    }
    e->look = now.mono + (e->keep_days > 0 || e->again ? STORE_EXPIRY_STEP_MS : STORE_EXPIRY_SLOW_MS);
    return next_look(e, now);
}
