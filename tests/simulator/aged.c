/* Retention checks: advances the clock by days so that store.keep_days expires messages. Then verifies that no expired
 * message remains in any row (except in reports) and that all newer messages are present. check.c verifies the messages
 * that were sent before the clock advanced. */
#include <inttypes.h>
#include <string.h>

#include "store/apply/chat/message_retention.h"
#include "store/apply/model/metrics.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/inbox/copy.h"
#include "store/core/core_state.h"
#include "store/leader/retention_scan.h"
#include "tests/simulator/impl.h"

#define DAY_MS (24LL * 3600 * 1000)
#define HOUR_MS (3600LL * 1000)
#define LOOK_MS 1000
/* time allowed for expired rows to disappear; a new leader waits a few seconds before it scans */
#define GONE_MS 120000

/* Returns true if every shard's retention clock (the time against which messages expire) is at most an hour behind the
 * wall clock. */
static bool calendars_follow(sim *s)
{
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        const char *leader = sim_leader(s, shard);
        const sim_node *n = leader ? sim_node_find(s, leader) : NULL;
        if (!n || !n->store || n->store->fsm->retention_clock.ms + HOUR_MS < (uint64_t)sim_time(s).wall) {
            return false;
        }
    }
    return true;
}

void sim_pass_hours(sim *s, unsigned hours)
{
    sim_clock_jump(s, hours * HOUR_MS);
    if (!SIM_WAIT(s, GONE_MS, calendars_follow(s))) {
        sim_violation(s, "the clock advanced by %u hours, but the retention clock of a shard did not follow", hours);
    }
}

void sim_age(sim *s, unsigned days)
{
    s->settling = false;
    for (sim_client *c = s->clients; c; c = c->next) {
        /* Entries may expire before the device receives them, so the server may now tell it to discard its state and
         * reload. */
        c->resync_fine = true;
    }
    /* advances one day at a time, because stores treat larger jumps as a clock error */
    for (unsigned i = 0; i < days; i++) {
        sim_pass_hours(s, 24);
    }
    s->aged = sim_now(s);
}

void sim_disconnect_user(sim *s, const char *user)
{
    for (sim_client *c = s->clients; c; c = c->next) {
        if (strcmp(c->user, user) == 0) {
            sim_vanish(c);
            c->stay_away = true;
            c->replaced++; /* excludes the client from all further checks */
        }
    }
}

/* ---- expired rows ---- */

typedef struct place { /* a parsed row key: table, slot, ID, 0, number ... */
    char table;
    const char *id;
    uint64_t number;
} place;

static place place_of(mesh_slice key)
{
    place at = { (char)key.data[0], (const char *)key.data + STORE_KEY_SLOT, 0 };
    size_t size = STORE_KEY_SLOT + strnlen(at.id, key.size - STORE_KEY_SLOT) + 1;
    /* In table 't' (thread replies), the ID is followed by the thread's number and then the reply's seq. The seq is
     * needed here, so read the key's last 8 bytes. */
    bool last = at.table == 't';
    at.number = key.size >= size + 8 ? mesh_get_u64be(last ? key.data + key.size - 8 : key.data + size) : 0;
    return at;
}

/* Returns true if the row holds expired content. */
static bool is_expired(const sim_node *n, store_kv_iter *it, uint64_t before, mesh_arena *arena)
{
    ProtobufCMessage *message;
    mesh_buf prefix = { 0 };
    mesh_slice key = store_kv_iter_key(it);
    if (mesh_wire_unpack(&mesh__entry__descriptor, store_kv_iter_value(it), arena, &message) != MESH_OK) {
        return true;
    }
    const Mesh__Entry *entry = (const Mesh__Entry *)message;
    /* An empty row marks the start of an inbox (store/apply/model/placeholder_user.c). Erasing the user changes its
     * kind, so recognize it by its missing chat. */
    bool is_marker = entry->chat[0] == '\0' && entry->ts_ms == 0 && !store_retention_rules_has_content(entry);
    if (store_retention_rules_stored_ms(n->store->fsm, entry) >= before || is_marker) {
        return false;
    }
    mesh_buf_put(&prefix, key.data, key.size - 8);
    store_kv_iter *last = store_kv_iter_new(n->store->fsm->kv, mesh_buf_slice(&prefix));
    store_kv_iter_last(last);
    bool is_last = store_key_number(store_kv_iter_key(last)) == store_key_number(key);
    store_kv_iter_destroy(&last);
    mesh_buf_fini(&prefix);
    return key.data[0] == 'x' || !is_last || store_retention_rules_has_content(entry);
}

/* Returns true if a message has expired on its chat's shard, but this shard's copy of the message still has the
 * text. */
static bool copy_has_expired_text(sim *s, store_fsm *fsm, place at, mesh_arena *arena)
{
    Mesh__Entry *copy;
    const char *home = sim_leader(s, mesh_ring_shard_of(fsm->ring, at.id));
    return home && store_retention_rules_is_expired(sim_node_find(s, home)->store->fsm, at.id, at.number) &&
           store_copy_read(fsm, arena, at.id, at.number, &copy) == MESH_OK && copy->body.len > 0;
}

/* Looks for an expired row that still exists and describes it in `found` as "table id number". */
static bool find_expired(sim *s, const sim_node *n, char *found, size_t size)
{
    store_fsm *fsm = n->store->fsm;
    uint64_t before = (uint64_t)(sim_time(s).wall - s->conf.keep_days * DAY_MS);
    bool old = false;
    mesh_arena *arena = mesh_arena_new();
    store_kv_iter *it = store_kv_iter_new(fsm->kv, (mesh_slice){ NULL, 0 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it) && !old; store_kv_iter_next(it)) {
        mesh_slice key = store_kv_iter_key(it);
        char table = (char)key.data[0];
        if (table == '\0' || !strchr("mixnrtX", table)) {
            continue;
        }
        place at = place_of(key);
        mesh_slot slot = (mesh_slot)(key.data[1] << 8 | key.data[2]);
        bool here = table == 'x' || store_fsm_owns(fsm, slot);
        mesh_arena_reset(arena);
        if (table == 'X') {
            old = copy_has_expired_text(s, fsm, at, arena);
        } else if (strchr("mix", table)) {
            old = here && is_expired(n, it, before, arena);
        } else {
            old = here && at.number > 0 && store_retention_rules_is_expired(fsm, at.id, at.number);
        }
        if (old) {
            snprintf(found, size, "%s: %c %s %" PRIu64, n->name, table, at.id, at.number);
        }
    }
    store_kv_iter_destroy(&it);
    mesh_arena_destroy(&arena);
    return old;
}

static bool any_expired(sim *s, char *found, size_t size)
{
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        const char *leader = sim_leader(s, shard);
        if (!leader) {
            snprintf(found, size, "shard %u has no leader", shard);
            return true;
        }
        if (find_expired(s, sim_node_find(s, leader), found, size)) {
            return true;
        }
    }
    return false;
}

/* ---- messages sent after the clock advanced ---- */

static sim_client *reader_of(sim *s, const char *user)
{
    sim_client *c = s->clients;
    while (c && (strcmp(c->user, user) != 0 || strcmp(c->device, SIM_READER) != 0)) {
        c = c->next;
    }
    return c;
}

static void check_sent(sim *s, const sim_op *op)
{
    const Client__Sent *sent = sim_sent(op);
    sim_client *c = reader_of(s, op->by->user);
    if (!c || c->replaced) {
        return;
    }
    sim_op *ask = sim_history(c, sent->chat, 0, sent->seq - 1, sent->seq == 1, 1);
    bool answered = SIM_WAIT(s, 10000, ask->state != OP_WAITING) && ask->state == OP_DONE;
    const Client__Page *page = answered ? ask->answer->page : NULL;
    const Client__Message *m = page && page->n_messages > 0 ? page->messages[0] : NULL;
    if (!m || m->seq != sent->seq || strcmp(m->client_msg_id, op->request->send->client_msg_id) != 0 ||
        page->oldest_available > m->seq) {
        sim_violation(s, "%s %" PRIu64 " was acked to %s after the clock advanced, but is missing", sent->chat,
                      sent->seq, op->by->name);
    }
}

static void check_absent(sim *s)
{
    for (size_t i = 0; i < s->n_nodes; i++) {
        const sim_node *n = &s->nodes[i];
        if (n->store && mesh_stats_get(store_core_stats(n->store), STORE_M_ABSENT) > 0) {
            sim_violation(s, "%s is missing an entry", n->name);
        }
    }
}

void sim_check_aged(sim *s)
{
    char found[256] = "";
    /* Trigger another retention scan, because expired entries may have reached inboxes since the last scan. */
    sim_clock_jump(s, 2 * STORE_RETENTION_SCAN_EVERY_MS);
    mesh_ms end = sim_now(s) + GONE_MS;
    while (any_expired(s, found, sizeof found) && sim_now(s) < end) {
        sim_run(s, LOOK_MS);
    }
    if (any_expired(s, found, sizeof found)) {
        sim_violation(s, "an expired row still exists: %s", found);
    }
    sim_check_replicas_wait(s);
    sim_check_replicas(s);
    for (sim_op *op = s->ops; op; op = op->next_all) {
        if (op->request->body_case == CLIENT__REQUEST__BODY_SEND && op->asked > s->aged && sim_sent(op) &&
            !sim_sent(op)->dup) { /* a duplicate may refer to an expired message */
            check_sent(s, op);
        }
    }
    if (!s->restored) {
        check_absent(s);
    }
}
