/* Plants a row that cannot be decoded in each table of chats and users: on the leader, on a follower and on all
 * replicas. Reads must leave the shard serving. So must writes, or else the runbook must bring it back. */
#include "scenario.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/row_repair.h"
#include "store/core/core_state.h"
#include "store/integrity/row_format.h"
#include "store/kv/scan.h"
#include "tests/simulator/integrity.h"
#include "tests/simulator/salvage.h"

#define GARBAGE "garbage"
#define REPLICAS 3
#define DAY_MS (24LL * 3600 * 1000)
#define LONG_TEXT_SIZE 2000
#define BLOCK_MESSAGES 130 /* fills a block of the search index */

typedef enum placement {
    ON_LEADER,
    ON_FOLLOWER,
    ON_ALL,
    ON_ALL_AND_KNOWN, /* a row check has found it before any request needs it */
    PLACEMENTS
} placement;

typedef struct world {
    sim *s;
    sim_client *ann, *bob; /* their rows and chats get the bad row */
    sim_client *cy, *dee;  /* share nothing with them */
    const char *group, *channel, *direct, *other;
    const char *invite;
    uint64_t root, last; /* the group's thread, and its last message */
    bool may_halt;
    char name[48]; /* of the case */
} world;

static const char *const stores[REPLICAS] = { "store1", "store2", "store3" };

#define EXPECT(w, cond)                                                                                                \
    do {                                                                                                               \
        if (!(cond)) {                                                                                                 \
            fail_msg("%s: %s\n%s", (w)->name, #cond, sim_violations((w)->s));                                          \
        }                                                                                                              \
    } while (0)

/* ---- the cluster's content ---- */

typedef struct owner {
    char id[MESH_QID_MAX + 1];
    mesh_slot slot;
} owner;

static owner owner_of(const world *w, const char *id)
{
    owner o;
    snprintf(o.id, sizeof o.id, "default/%s", id);
    o.slot = (mesh_slot)sim_slot(w->s, o.id);
    return o;
}

static const sim_op *done(world *w, const sim_op *op)
{
    WITHIN(w->s, 5000, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_DONE);
    return op;
}

static sim_client *connect_user(sim *s, const char *user)
{
    sim_client *c = sim_client_new(s, user, "phone");
    c->channels = c->threads = c->resync_fine = true;
    sim_hello(c, "edge1");
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static sim_op *ask_unread(sim_client *c)
{
    Client__Request request = CLIENT__REQUEST__INIT;
    Client__Unread unread = CLIENT__UNREAD__INIT;
    request.body_case = CLIENT__REQUEST__BODY_UNREAD;
    request.unread = &unread;
    return sim_ask(c, &request, false);
}

/* A shard has copies only of another shard's chats. */
static bool holds_copies(char table)
{
    return table == STORE_TABLE_COPY || table == STORE_TABLE_COPY_LONG;
}

static void move_to(world *w, const char *id, uint32_t shard)
{
    const owner o = owner_of(w, id);
    if (sim_shard(w->s, o.id) != shard) {
        assert_true(sim_move_slot(w->s, o.slot, shard));
        WITHIN(w->s, 20000, sim_shard(w->s, o.id) == shard && !sim_moving(w->s));
    }
}

static void fill_group(world *w, char table)
{
    char long_text[LONG_TEXT_SIZE] = "";
    memset(long_text, 'x', sizeof long_text - 1);
    w->group = sim_chat(done(w, sim_create(w->ann, "team", "bob eve fay", false)));
    move_to(w, w->group, holds_copies(table) ? 1 : 0);
    w->root = sim_sent(done(w, sim_post(w->ann, w->group, "root")))->seq;
    for (int i = 0; table == STORE_TABLE_SEARCH_FILTER && i < BLOCK_MESSAGES; i++) {
        done(w, sim_post(w->ann, w->group, "filler"));
    }
    done(w, sim_thread_reply(w->bob, w->group, w->root, "", "reply"));
    done(w, sim_change_message(w->bob, SIM_REACT, w->group, w->root, "+"));
    done(w, sim_report(w->bob, w->group, w->root, "spam"));
    done(w, sim_change_message(w->ann, SIM_DELETE, w->group, sim_sent(done(w, sim_post(w->ann, w->group, "oops")))->seq,
                               NULL));
    done(w, sim_ban(w->ann, w->group, "fay", false));
    done(w, sim_invite(w->ann, w->group, 10));
    w->last = sim_sent(done(w, sim_post(w->ann, w->group, long_text)))->seq;
}

static void fill_channel(world *w)
{
    w->channel = sim_chat(done(w, sim_create_channel(w->ann, "news")));
    done(w, sim_add(w->ann, w->channel, "bob eve"));
    done(w, sim_remove(w->ann, w->channel, "eve"));
    done(w, sim_post(w->ann, w->channel, "headline"));
}

static world new_world(char table)
{
    store_fsm_totals_limits = (store_totals_limits){ .min_chats = 1, .open_chats = 1, .load_chats = 1 };
    world w = { .s = sim_new((sim_conf){ .edges = 1,
                                         .routers = 1,
                                         .shards = holds_copies(table) ? 2 : 1,
                                         .replicas = REPLICAS,
                                         .pushes = 1,
                                         .hook = true,
                                         .keep_days = 1,
                                         .no_readers = true,
                                         .seed = (uint64_t)table }) };
    w.ann = connect_user(w.s, "ann");
    w.bob = connect_user(w.s, "bob");
    w.cy = connect_user(w.s, "cy");
    w.dee = connect_user(w.s, "dee");
    w.other = sim_chat(done(&w, sim_send(w.cy, "dee", "hello")));
    const char *const on_first_shard[] = { "bob", "eve", "dee", w.other };
    for (size_t i = 0; i < sizeof on_first_shard / sizeof *on_first_shard; i++) {
        move_to(&w, on_first_shard[i], 0);
    }
    done(&w, sim_register(w.bob, "token"));
    sim_activity(w.bob, CLIENT__ACTIVITY__ACTIVITY_AWAY);
    w.direct = sim_chat(done(&w, sim_send(w.ann, "bob", "hello")));
    fill_group(&w, table);
    fill_channel(&w);
    done(&w, sim_profile(w.bob, "Bob"));
    done(&w, sim_draft(w.bob, w.group, "draft"));
    done(&w, sim_block(w.ann, "bob", true));
    done(&w, sim_block(w.ann, "bob", false));
    done(&w, ask_unread(w.bob));
    sim_run(w.s, 15000);
    return w;
}

/* ---- the bad row ---- */

/* Finds the last row of the group, the channel or Bob, in that order, that has a value in this table. */
static bool find_row(const world *w, char table, store_key *key)
{
    const char *const ids[] = { w->group, w->channel, "bob" };
    key->size = 0;
    for (size_t i = 0; i < sizeof ids / sizeof *ids && key->size == 0; i++) {
        const owner wanted = owner_of(w, ids[i]);
        store_scan scan = store_scan_table(sim_store(w->s)->kv, table);
        while (store_scan_next(&scan)) {
            mesh_qid id;
            if (scan.value.size > 0 && store_row_format_owner(scan.key, &id) && strcmp(id.s, wanted.id) == 0) {
                store_key_from(key, scan.key);
            }
        }
        assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    }
    return key->size > 0;
}

/* Builds a key for a table in which the world has no row, or only short-lived ones. */
static bool invent_row(const world *w, char table, store_key *key)
{
    const owner group = owner_of(w, w->group), channel = owner_of(w, w->channel), bob = owner_of(w, "bob");
    switch (table) {
    case STORE_TABLE_FORWARDS:
        store_key_forwards(key, bob.slot, bob.id, group.id);
        break;
    case STORE_TABLE_FORWARD_ORIGIN:
        store_key_forward_origin(key, group.slot, group.id, 1);
        break;
    case STORE_TABLE_THREAD_FLOOR:
        store_key_thread_floor(key, bob.slot, bob.id, group.id);
        break;
    case STORE_TABLE_CHAIN_STEP:
        store_key_chain_step(key, group.slot, group.id, 1);
        break;
    case STORE_TABLE_CHAIN_START:
        store_key_chain_start(key, group.slot, group.id, bob.id);
        break;
    case STORE_TABLE_BAN_CLEANUP:
        store_key_ban_cleanup(key, bob.slot, bob.id, 0);
        break;
    case STORE_TABLE_COLD_BLOCK:
        store_key_cold_block(key, group.slot, group.id, 1);
        break;
    case STORE_TABLE_COLD_IDS:
        store_key_cold_ids(key, group.slot, group.id, 0);
        break;
    case STORE_TABLE_ERASE_NAME:
        store_key_erase_name(key, group.slot, group.id, bob.id);
        break;
    case STORE_TABLE_COLD_JOB:
        store_key_cold_job(key, group.slot, group.id, 1, 1);
        break;
    case STORE_TABLE_WEBHOOK_QUEUE:
        store_key_webhook(key, group.slot, group.id, "app");
        break;
    case STORE_TABLE_WEBHOOK_COPY:
        store_key_webhook_copy(key, group.slot, group.id, "app", w->last);
        break;
    case STORE_TABLE_USER_BAN:
        store_key_user_ban(key, bob.slot, bob.id);
        break;
    case STORE_TABLE_PEERS:
        store_key_group_peers(key, group.slot, group.id);
        break;
    case STORE_TABLE_KEYRING:
        store_key_keyring(key, bob.slot, bob.id);
        break;
    case STORE_TABLE_LARGE_AVATAR:
        store_key_large_avatar(key, bob.slot, bob.id);
        break;
    case STORE_TABLE_PASS:
        store_key_pass(key, channel.slot, channel.id);
        break;
    case STORE_TABLE_COOLDOWN:
        store_key_cooldown(key, channel.slot, channel.id, bob.id);
        break;
    case STORE_TABLE_LINK_FLOOR:
        store_key_link_floor(key, group.slot, group.id, bob.id);
        break;
    case STORE_TABLE_WAITING:
        store_key_waiting(key, channel.slot, channel.id, 0);
        break;
    case STORE_TABLE_TOKEN: {
        store_scan scan = store_scan_table(sim_store(w->s)->kv, table); /* its key has a hash instead of a user */
        assert_true(store_scan_next(&scan));
        store_key_from(key, scan.key);
        assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
        break;
    }
    case STORE_TABLE_LEGACY_COPY:
        store_key_legacy_copy(key, group.slot, group.id, w->last);
        break;
    case STORE_TABLE_PERSON:
        store_key_person(key, bob.slot, bob.id);
        break;
    default:
        return false;
    }
    return true;
}

static void plant(world *w, const store_key *key, placement where)
{
    char leader[32];
    scenario_leader(w->s, 0, leader);
    const char *follower = strcmp(leader, stores[0]) == 0 ? stores[1] : stores[0];
    for (size_t i = 0; i < REPLICAS; i++) {
        if (where >= ON_ALL || strcmp(stores[i], where == ON_LEADER ? leader : follower) == 0) {
            sim_integrity_plant(w->s, stores[i], key, GARBAGE);
        }
    }
    sim_disk_evict_at(w->s, NULL);
    if (where == ON_ALL_AND_KNOWN) {
        EXPECT(w, sim_integrity_run(w->s));
        EXPECT(w, store_findings_has_row(&sim_store_at(w->s, leader)->findings, store_key_slice(key)) ||
                      store_row_repair_is_derived(store_key_slice(key)));
    }
}

/* ---- what users do ---- */

static void read_everything(world *w, sim_client *c)
{
    const char *const chats[] = { w->group, w->channel, w->direct };
    for (size_t i = 0; i < sizeof chats / sizeof *chats; i++) {
        sim_history(c, chats[i], 0, 0, true, 200);
        sim_members(c, chats[i]);
        sim_heads(c, chats[i]);
        sim_chat_threads(c, chats[i], 10);
    }
    sim_who(c, w->group, w->root);
    sim_threads(c);
    sim_chats(c, 0);
    ask_unread(c);
}

static void write_everything(world *w)
{
    sim_post(w->ann, w->group, "after");
    sim_post(w->ann, w->channel, "after");
    sim_send(w->bob, "ann", "after");
    sim_change_message(w->ann, SIM_EDIT, w->group, w->last, "edited");
    sim_change_message(w->ann, SIM_EDIT, w->group, w->root, "edited");
    sim_thread_reply(w->bob, w->group, w->root, "", "after");
    sim_change_message(w->bob, SIM_REACT_OFF, w->group, w->root, "+");
    sim_read(w->bob, w->group, w->last);
}

/* ---- checks ---- */

static unsigned halted(const world *w, const char **store_p)
{
    unsigned n = 0;
    for (size_t i = 0; i < REPLICAS; i++) {
        if (sim_integrity_is_halted(w->s, stores[i])) {
            *store_p = stores[i];
            n++;
        }
    }
    return n;
}

static unsigned quarantines(const world *w)
{
    unsigned n = 0;
    for (size_t i = 0; i < REPLICAS; i++) {
        n += sim_disk_quarantines_at(w->s, stores[i]);
    }
    return n;
}

static bool serves_others(world *w)
{
    const sim_op *op = sim_send(w->cy, "dee", "are you there?");
    return SIM_WAIT(w->s, 20000, op->state == OP_DONE && sim_find(w->dee, w->other, sim_sent(op)->seq) != NULL);
}

static bool has_message(const world *w, const char *chat, uint64_t seq)
{
    store_key key;
    mesh_buf value = { 0 };
    const owner o = owner_of(w, chat);
    store_key_entry(&key, o.slot, o.id, seq);
    const store_core *leader = sim_store_at(w->s, sim_leader(w->s, sim_shard(w->s, o.id)));
    const mesh_err err = store_kv_get(leader->kv, store_key_slice(&key), &value);
    mesh_buf_fini(&value);
    return err == MESH_OK;
}

static bool has_acked_messages(const world *w)
{
    for (const sim_op *op = sim_ops(w->s); op != NULL; op = op->next_all) {
        if (op->state == OP_DONE && op->request->body_case == CLIENT__REQUEST__BODY_SEND &&
            !has_message(w, sim_chat(op), sim_sent(op)->seq)) {
            return false;
        }
    }
    return true;
}

/* Only a row that is bad everywhere and unknown may need the runbook. One salvage must suffice. */
static void expect_service(world *w, placement where)
{
    const char *store;
    sim_run(w->s, 10000);
    if (halted(w, &store) > 0) {
        EXPECT(w, w->may_halt);
        w->may_halt = false;
        sim_salvage_halted(w->s, store);
        sim_run(w->s, 10000);
    }
    EXPECT(w, serves_others(w));
    EXPECT(w, halted(w, &store) == 0);
    EXPECT(w, quarantines(w) <= (where >= ON_ALL ? 0 : 1));
}

static void run_case(char table, placement where)
{
    static const char *const names[PLACEMENTS] = { "the leader", "a follower", "all replicas", "all, after a check" };
    store_key key;
    const char *store;
    world w = new_world(table);
    snprintf(w.name, sizeof w.name, "table %c on %s", table, names[where]);
    EXPECT(&w, find_row(&w, table, &key) || invent_row(&w, table, &key));
    /* Every log entry continues the jobs in the table ERASE_NAME, so the leader has nothing that it could refuse. */
    w.may_halt = where == ON_ALL || (where == ON_ALL_AND_KNOWN && table == STORE_TABLE_ERASE_NAME);
    plant(&w, &key, where);

    read_everything(&w, w.ann);
    read_everything(&w, w.bob);
    sim_run(w.s, 3000);
    EXPECT(&w, serves_others(&w));
    EXPECT(&w, halted(&w, &store) == 0 && quarantines(&w) == 0);

    write_everything(&w);
    expect_service(&w, where);
    EXPECT(&w, has_acked_messages(&w));

    for (size_t i = 0; i < REPLICAS; i++) {
        sim_kill(w.s, stores[i]);
        sim_start(w.s, stores[i]);
    }
    expect_service(&w, where);

    for (int day = 0; day < 3; day++) {
        sim_clock_jump(w.s, DAY_MS);
        expect_service(&w, where);
    }
    sim_clock_jump(w.s, DAY_MS / 12); /* makes the next retention scan due */
    expect_service(&w, where);
    EXPECT(&w, !has_message(&w, w.other, 1));
    EXPECT(&w, *sim_violations(w.s) == '\0');
    sim_destroy(&w.s);
}

static void run_tables(placement where)
{
    /* Their rows are empty, hold plain text, or belong to the shard or a slot. */
    static const char without_encoded_values[] = "7@At~l", of_the_shard[] = "GOQVZefgosw";
    const store_tables all = store_tables_list(STORE_TABLES_ALL);
    for (const char *table = all.letters; *table != '\0'; table++) {
        if (strchr(without_encoded_values, *table) == NULL && strchr(of_the_shard, *table) == NULL) {
            run_case(*table, where);
        }
    }
}

TEST(bad_row_on_the_leader_costs_at_most_a_rebuild)
{
    run_tables(ON_LEADER);
}

TEST(bad_row_on_a_follower_costs_at_most_a_rebuild)
{
    run_tables(ON_FOLLOWER);
}

TEST(bad_row_on_all_replicas_loses_no_acknowledged_message)
{
    run_tables(ON_ALL);
}

TEST(known_bad_row_keeps_the_shard_serving)
{
    run_tables(ON_ALL_AND_KNOWN);
}
