/* Rows that cannot be decoded: what users and operators see, and how the rows are repaired. test_bad_tables.c covers
 * every table. */
#include "scenario.h"
#include "store/apply/user/inbox/inbox_sweep.h"
#include "store/core/core_state.h"
#include "store/integrity/range.h"
#include "store/kv/scan.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"
#include "tests/simulator/integrity.h"
#include "tests/simulator/salvage.h"

#define REPLICAS 3
#define MESSAGES 5
#define LAST_SEQ (MESSAGES + 1) /* the first entry creates the group */

typedef struct world {
    sim *s;
    sim_client *ann, *bob;
    const char *chat;
    char qid[MESH_QID_MAX + 1];
    mesh_slot slot;
} world;

static const char *const stores[REPLICAS] = { "store1", "store2", "store3" };

static void post(const world *w, unsigned messages)
{
    for (unsigned i = 0; i < messages; i++) {
        scenario_acked(w->s, sim_post(w->ann, w->chat, "secret words"), 5000);
    }
    sim_run(w->s, 500);
}

static world start(sim_conf conf)
{
    conf.edges = conf.routers = 1;
    conf.replicas = REPLICAS;
    world w = { .s = sim_new(conf) };
    w.ann = scenario_connect(w.s, "ann", "phone", "edge1");
    w.bob = scenario_connect(w.s, "bob", "phone", "edge1");
    w.chat = scenario_group_at(w.s, w.ann, "bob", 0);
    snprintf(w.qid, sizeof w.qid, "default/%s", w.chat);
    w.slot = (mesh_slot)sim_slot(w.s, w.qid);
    post(&w, MESSAGES);
    return w;
}

static void end(world *w)
{
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

static void plant_everywhere(const world *w, const store_key *key)
{
    sim_run(w->s, 1000); /* a write that is already in the log could not be refused */
    for (size_t i = 0; i < REPLICAS; i++) {
        sim_integrity_plant(w->s, stores[i], key, "garbage");
    }
    sim_disk_evict_at(w->s, NULL);
}

static void spoil_message(const world *w, uint64_t seq)
{
    store_key key;
    store_key_entry(&key, w->slot, w->qid, seq);
    plant_everywhere(w, &key);
}

static const sim_op *answered(const sim_op *op)
{
    WITHIN(op->by->s, 5000, op->answer != NULL);
    return op;
}

static bool is_refused(const sim_op *op)
{
    return answered(op)->code == FAULT_UNAVAILABLE && strstr(op->answer->error->message, "damaged") != NULL;
}

static size_t bad_rows(const world *w, const char *store)
{
    return sim_store_at(w->s, store)->findings.n_rows;
}

static bool all_know(const world *w, size_t n)
{
    return bad_rows(w, stores[0]) == n && bad_rows(w, stores[1]) == n && bad_rows(w, stores[2]) == n;
}

static bool leader_reports(const world *w, const char *text)
{
    return strstr(sim_integrity_facts(w->s, sim_leader(w->s, 0)), text) != NULL;
}

TEST(read_of_a_bad_message_fails_and_names_the_row)
{
    char expected[MESH_QID_MAX + 64];
    world w = start((sim_conf){ .seed = 1 });
    spoil_message(&w, 3);
    assert_true(is_refused(sim_history(w.bob, w.chat, 0, 0, true, 50)));
    snprintf(expected, sizeof expected, "bad_row.0=table entry, chat %s, seq 3,", w.qid);
    assert_true(leader_reports(&w, expected));
    assert_int_equal(answered(sim_history(w.bob, w.chat, 0, 3, false, 50))->answer->page->n_messages, LAST_SEQ - 3);
    post(&w, 1);
    end(&w);
}

TEST(bad_row_of_a_user_names_the_user)
{
    store_key key;
    world w = start((sim_conf){ .seed = 2 });
    store_key_user(&key, (mesh_slot)sim_slot(w.s, "default/bob"), "default/bob");
    plant_everywhere(&w, &key);
    assert_true(is_refused(sim_profile(w.bob, "Bob")));
    assert_true(leader_reports(&w, "bad_row.0=table user, user default/bob,"));
    end(&w);
}

/* Replaces the group with one whose ID an application has chosen. Only an API key may, so this writes to the log. */
static void create_own_chat(world *w, const char *client_msg_id)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    w->chat = "team";
    snprintf(w->qid, sizeof w->qid, "default/%s", w->chat);
    w->slot = (mesh_slot)sim_slot(w->s, w->qid);
    msg.key = create.chat = w->qid;
    create.kind = MESH__CHAT_KIND__CHAT_GROUP;
    create.client_msg_id = (char *)client_msg_id;
    create.user = (char *)"default/ann";
    create.members = (char *[]){ (char *)"default/bob" };
    create.n_members = 1;
    store_leader_log(sim_store(w->s), &msg);
    sim_node_wake(sim_node_find(w->s, sim_leader(w->s, 0)), w->s->now);
    sim_run(w->s, 500);
}

static void use_own_chat_id(world *w)
{
    create_own_chat(w, "create");
    post(w, MESSAGES);
}

TEST(chat_with_an_applications_id_is_loaded_before_its_write_is_logged)
{
    world w = start((sim_conf){ .seed = 16 });
    use_own_chat_id(&w);
    spoil_message(&w, LAST_SEQ);
    assert_true(is_refused(sim_read(w.bob, w.chat, LAST_SEQ)));
    assert_true(leader_reports(&w, "bad_row.0=table entry, chat default/team, seq 6,"));
    scenario_acked(w.s, sim_send(w.ann, "bob", "still served"), 1000);
    sim_destroy(&w.s);
}

TEST(known_bad_row_of_a_member_does_not_halt_a_chat_with_an_applications_id)
{
    store_key key;
    world w = start((sim_conf){ .seed = 17 });
    sim_client *cy = scenario_connect(w.s, "cy", "phone", "edge1");
    use_own_chat_id(&w);
    store_key_user_chat(&key, (mesh_slot)sim_slot(w.s, "default/bob"), "default/bob", w.qid);
    plant_everywhere(&w, &key);
    assert_true(sim_integrity_run(w.s));
    answered(sim_post(w.ann, w.chat, "for bob"));
    scenario_acked(w.s, sim_send(cy, "ann", "still served"), 1000);
    sim_destroy(&w.s);
}

TEST(bad_ban_denies_the_post)
{
    store_key key;
    world w = start((sim_conf){ .seed = 3 });
    assert_int_equal(answered(sim_ban(w.ann, w.chat, "bob", false))->state, OP_DONE);
    store_key_ban(&key, w.slot, w.qid, "default/bob");
    plant_everywhere(&w, &key);
    assert_true(sim_integrity_run(w.s));
    assert_true(is_refused(sim_add(w.ann, w.chat, "bob")));
    assert_int_not_equal(answered(sim_post(w.bob, w.chat, "still here"))->state, OP_DONE);
    end(&w);
}

TEST(replaced_last_message_keeps_its_seq)
{
    world w = start((sim_conf){ .seed = 4 });
    spoil_message(&w, LAST_SEQ);
    sim_op *waiting = sim_post(w.ann, w.chat, "next");
    assert_true(is_refused(waiting));
    assert_string_equal(sim_integrity_replace(w.s, w.qid, 2), "the message is intact on the shard's leader");
    assert_null(sim_integrity_replace(w.s, w.qid, LAST_SEQ));
    assert_int_equal(scenario_acked(w.s, waiting, 20000)->seq, LAST_SEQ + 1);

    const Client__Page *page = answered(sim_history(w.bob, w.chat, 0, 0, true, 50))->answer->page;
    assert_int_equal(page->n_messages, LAST_SEQ + 1);
    assert_true(page->messages[LAST_SEQ - 1]->deleted);
    WITHIN(w.s, 5000, sim_find(w.bob, w.chat, LAST_SEQ + 1) != NULL && all_know(&w, 0));
    sim_settle(w.s);
    sim_integrity_check(w.s);
    end(&w);
}

TEST(followers_learn_of_a_bad_row_only_if_they_have_it)
{
    char leader[32];
    store_key key;
    world w = start((sim_conf){ .seed = 6 });
    scenario_leader(w.s, 0, leader);
    const char *intact = strcmp(leader, stores[0]) == 0 ? stores[1] : stores[0];
    store_key_entry(&key, w.slot, w.qid, 3);
    for (size_t i = 0; i < REPLICAS; i++) {
        if (stores[i] != intact) {
            sim_integrity_plant(w.s, stores[i], &key, "garbage");
        }
    }
    assert_true(is_refused(sim_history(w.bob, w.chat, 0, 0, true, 50)));
    sim_run(w.s, 2000);
    for (size_t i = 0; i < REPLICAS; i++) {
        assert_int_equal(bad_rows(&w, stores[i]), stores[i] != intact ? 1 : 0);
    }
    end(&w);
}

TEST(derived_rows_are_rebuilt)
{
    store_key keys[3];
    world w = start((sim_conf){ .seed = 7 });
    scenario_acked(w.s, sim_reply(w.bob, w.chat, 2, "reply"), 5000);
    post(&w, 130);
    WITHIN(w.s, 20000, sim_leader_rows(w.s, 0, STORE_TABLE_SEARCH_FILTER) == 1);
    store_key_totals(&keys[0], (mesh_slot)sim_slot(w.s, "default/bob"), "default/bob");
    store_key_search_filter(&keys[1], w.slot, w.qid, 1);
    store_key_active_threads(&keys[2], w.slot, w.qid);
    for (size_t i = 0; i < 3; i++) {
        plant_everywhere(&w, &keys[i]);
        sim_integrity_start(w.s);
        WITHIN(w.s, 10000, !all_know(&w, 0));
        WITHIN(w.s, 10000, all_know(&w, 0));
    }
    sim_settle(w.s);
    sim_integrity_check(w.s);
    sim_check(w.s);
    end(&w);
}

TEST(bad_cold_block_row_fails_only_the_reads_of_its_chat)
{
    store_key key;
    sim_bucket *bucket = sim_bucket_new(8);
    world w = start((sim_conf){ .seed = 8, .bucket = bucket });
    sim_run(w.s, 60000);
    sim_cold_offload_all(w.s);
    store_scan scan = store_scan_table(sim_store(w.s)->kv, STORE_TABLE_COLD_BLOCK);
    assert_true(store_scan_next(&scan));
    store_key_from(&key, scan.key);
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    plant_everywhere(&w, &key);

    assert_true(is_refused(sim_history(w.bob, w.chat, 0, 0, true, 50)));
    assert_true(is_refused(sim_change_message(w.ann, SIM_EDIT, w.chat, 2, "edited")));
    sim_cold_start_offload(w.s, 0);
    sim_run(w.s, 10000);
    post(&w, 1);
    end(&w);
    sim_bucket_destroy(&bucket);
}

TEST(bad_outbox_row_does_not_keep_a_leader_from_serving)
{
    store_key key;
    world w = start((sim_conf){ .seed = 9 });
    store_key_outbox(&key, 1);
    plant_everywhere(&w, &key);
    for (size_t i = 0; i < REPLICAS; i++) {
        sim_kill(w.s, stores[i]);
        sim_start(w.s, stores[i]);
    }
    post(&w, 1);
    WITHIN(w.s, 5000, sim_find(w.bob, w.chat, LAST_SEQ + 1) != NULL);
    assert_true(leader_reports(&w, "bad_row.0=table outbox"));
    end(&w);
}

TEST(check_passes_a_chat_that_has_a_bad_row)
{
    const size_t range_bytes = store_range_bytes;
    store_range_bytes = 64;
    world w = start((sim_conf){ .seed = 10 });
    spoil_message(&w, 3);
    assert_true(is_refused(sim_history(w.bob, w.chat, 0, 0, true, 50)));
    assert_true(sim_integrity_run(w.s));
    store_range_bytes = range_bytes;
    end(&w);
}

TEST(halted_replica_is_not_ready)
{
    store_key key;
    world w = start((sim_conf){ .seed = 11 });
    store_key_user_chat(&key, (mesh_slot)sim_slot(w.s, "default/bob"), "default/bob", w.qid);
    plant_everywhere(&w, &key);
    sim_post(w.ann, w.chat, "needs the row");
    sim_run(w.s, 10000);
    unsigned halted = 0;
    for (size_t i = 0; i < REPLICAS; i++) {
        const bool is_halted = sim_integrity_is_halted(w.s, stores[i]);
        halted += is_halted;
        assert_false(is_halted && store_core_follows(sim_store_at(w.s, stores[i])));
    }
    assert_true(halted > 0);
    end(&w);
}

static void move_to(const world *w, const char *qid, uint32_t shard)
{
    if (sim_shard(w->s, qid) != shard) {
        assert_true(sim_move_slot(w->s, sim_slot(w->s, qid), shard));
        WITHIN(w->s, 20000, sim_shard(w->s, qid) == shard && !sim_moving(w->s));
    }
}

TEST(bad_row_of_a_recipient_does_not_stop_other_deliveries_between_shards)
{
    store_key key;
    world w = start((sim_conf){ .seed = 12, .shards = 2 });
    sim_client *cy = scenario_connect(w.s, "cy", "phone", "edge1");
    const char *other = scenario_group_at(w.s, w.ann, "cy", 1);
    move_to(&w, w.qid, 1);
    move_to(&w, "default/ann", 1);
    move_to(&w, "default/bob", 0);
    move_to(&w, "default/cy", 0);
    store_key_user_chat(&key, (mesh_slot)sim_slot(w.s, "default/bob"), "default/bob", w.qid);
    plant_everywhere(&w, &key);
    assert_true(sim_integrity_run(w.s));
    post(&w, 20);
    sim_run(w.s, 20000);
    const uint64_t seq = scenario_acked(w.s, sim_post(w.ann, other, "hello"), 5000)->seq;
    WITHIN(w.s, 1000, sim_find(cy, other, seq) != NULL);

    for (size_t i = 0; i < REPLICAS; i++) {
        sim_integrity_plant(w.s, stores[i], &key, NULL);
    }
    WITHIN(w.s, 30000, store_outbox_items(sim_store_at(w.s, sim_leader(w.s, 1))->outbox) == 0);
    sim_destroy(&w.s);
}

TEST(slot_moves_only_once_its_bad_message_is_replaced)
{
    for (int is_known = 0; is_known < 2; is_known++) {
        world w = start((sim_conf){ .seed = 13, .shards = 2 });
        spoil_message(&w, 3);
        assert_true(!is_known || sim_integrity_run(w.s));
        assert_true(sim_move_slot(w.s, w.slot, 1));
        sim_run(w.s, 10000);
        assert_int_equal(sim_shard(w.s, w.qid), 0);
        assert_true(all_know(&w, 1));
        post(&w, 1);
        assert_null(sim_integrity_replace(w.s, w.qid, 3));
        WITHIN(w.s, 5000, all_know(&w, 0));
        assert_true(!is_known || sim_move_slot(w.s, w.slot, 1)); /* the first request was refused */
        WITHIN(w.s, 30000, sim_shard(w.s, w.qid) == 1 && !sim_moving(w.s));
        sim_settle(w.s);
        sim_integrity_check(w.s);
        end(&w);
    }
}

TEST(halt_while_a_moved_slot_is_deleted_names_the_bad_row_and_ends_with_a_salvage)
{
    store_key key;
    world w = start((sim_conf){ .seed = 14, .shards = 2 });
    store_key_entry(&key, w.slot, w.qid, 3);
    assert_true(sim_move_slot(w.s, w.slot, 1));
    WITHIN(w.s, 5000, !store_fsm_owns(sim_store(w.s)->fsm, w.slot));
    const char *leader = sim_leader(w.s, 0);
    for (size_t i = 0; i < REPLICAS; i++) {
        sim_integrity_plant(w.s, stores[i], &key, "garbage");
    }
    WITHIN(w.s, 5000, sim_integrity_is_halted(w.s, leader));
    assert_non_null(strstr(sim_integrity_facts(w.s, leader), "halted_row=table entry,"));

    w.ann->resync_fine = w.bob->resync_fine = true;
    sim_salvage_halted(w.s, leader);
    WITHIN(w.s, 60000, !sim_moving(w.s) && sim_store(w.s)->fsm->slots[w.slot].state == STORE_SLOT_GONE);
    WITHIN(w.s, 1000, !sim_store(w.s)->fsm->sweep.skips_bad_rows);
    sim_destroy(&w.s);
}

static void delete_group(const world *w)
{
    char id[32];
    Client__Request request = CLIENT__REQUEST__INIT;
    Client__ChatDelete deletion = CLIENT__CHAT_DELETE__INIT;
    deletion.chat = (char *)w->chat;
    deletion.client_msg_id = sim_new_id(w->ann, id);
    request.body_case = CLIENT__REQUEST__BODY_CHAT_DELETE;
    request.chat_delete = &deletion;
    sim_ask(w->ann, &request, true);
}

static size_t copies_with_text(const world *w)
{
    size_t n = 0;
    store_scan scan = store_scan_table(sim_store(w->s)->kv, STORE_TABLE_COPY);
    while (store_scan_next(&scan)) {
        n += memmem(scan.value.data, scan.value.size, "secret", strlen("secret")) != NULL;
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    return n;
}

TEST(salvaged_shard_removes_a_deleted_chats_copies_past_a_bad_one)
{
    store_key key;
    world w = start((sim_conf){ .seed = 21, .shards = 2 });
    move_to(&w, w.qid, 1);
    move_to(&w, "default/bob", 0);
    w.ann->resync_fine = w.bob->resync_fine = true;
    assert_int_equal(copies_with_text(&w), MESSAGES);
    store_key_copy(&key, w.slot, w.qid, 3);
    plant_everywhere(&w, &key);
    const char *leader = sim_leader(w.s, 0);
    delete_group(&w);
    WITHIN(w.s, 10000, sim_integrity_is_halted(w.s, leader));
    sim_salvage_halted(w.s, leader);
    WITHIN(w.s, 20000, sim_leader(w.s, 0) != NULL && copies_with_text(&w) == 0);
    WITHIN(w.s, 1000, !store_inbox_sweep_pending(sim_store(w.s)->fsm));
    assert_false(sim_store(w.s)->fsm->sweep.skips_bad_rows);
    sim_destroy(&w.s);
}

static void expect_count(const world *w, unsigned bad)
{
    char fact[32];
    snprintf(fact, sizeof fact, "\nbad_rows=%u\n", bad);
    for (size_t i = 0; i < REPLICAS; i++) {
        assert_non_null(strstr(sim_integrity_facts(w->s, stores[i]), fact));
    }
}

TEST(check_reports_every_bad_row_and_none_of_them_halts_the_shard)
{
    const unsigned bad = STORE_FINDINGS_ROWS + 20;
    store_key key;
    world w = start((sim_conf){ .seed = 22 });
    post(&w, bad);
    world later = w; /* its chat's key is greater, so its row is found last */
    for (int i = 0; later.slot <= w.slot; i++) {
        assert_true(i < 100);
        later.chat = scenario_group_at(w.s, w.ann, "bob", 0);
        snprintf(later.qid, sizeof later.qid, "default/%s", later.chat);
        later.slot = (mesh_slot)sim_slot(w.s, later.qid);
    }
    post(&later, MESSAGES);
    spoil_message(&later, 3);
    for (uint64_t seq = 2; seq <= bad; seq++) {
        store_key_entry(&key, w.slot, w.qid, seq);
        for (size_t i = 0; i < REPLICAS; i++) {
            sim_integrity_plant(w.s, stores[i], &key, "garbage");
        }
    }
    for (int pass = 0; pass < 2; pass++) {
        assert_true(sim_integrity_run(w.s));
        sim_run(w.s, 3000);
        expect_count(&w, bad);
    }
    for (size_t i = 0; i < REPLICAS; i++) {
        sim_kill(w.s, stores[i]);
        sim_start(w.s, stores[i]);
    }
    WITHIN(w.s, 10000, sim_leader(w.s, 0) != NULL);
    post(&later, 1);
    expect_count(&w, bad);
    assert_true(is_refused(sim_reply(w.bob, later.chat, 3, "a reply")));
    assert_true(is_refused(sim_reply(w.bob, w.chat, bad, "a reply")));
    post(&later, 1);

    for (uint64_t seq = 2; seq <= bad; seq++) {
        store_key_entry(&key, w.slot, w.qid, seq);
        for (size_t i = 0; i < REPLICAS; i++) {
            sim_integrity_plant(w.s, stores[i], &key, "");
        }
    }
    for (int pass = 0; pass < 2; pass++) { /* the first makes room */
        assert_true(sim_integrity_run(w.s));
        sim_run(w.s, 3000);
    }
    expect_count(&w, 1);
    sim_destroy(&w.s);
}

/* Leaves a chat as --drop-row of release 1.5.0 could. */
static void remove_everywhere(const world *w, const store_key *key)
{
    sim_run(w->s, 1000);
    for (size_t i = 0; i < REPLICAS; i++) {
        sim_integrity_plant(w->s, stores[i], key, NULL);
    }
    sim_disk_evict_at(w->s, NULL);
}

static void remove_chat_row(const world *w)
{
    store_key key;
    store_key_chat(&key, w->slot, w->qid);
    remove_everywhere(w, &key);
}

static bool has_chat_row(const world *w)
{
    store_key key;
    store_key_chat(&key, w->slot, w->qid);
    return sim_disk_row_hash(sim_node_find(w->s, sim_leader(w->s, 0))->disk, store_key_slice(&key)) != 0;
}

TEST(direct_chat_does_not_start_again_over_its_entries_or_cold_blocks)
{
    store_key head;
    sim_bucket *bucket = sim_bucket_new(23);
    world w = start((sim_conf){ .seed = 23, .bucket = bucket });
    sim_op *first = sim_send(w.ann, "bob", "first");
    scenario_acked(w.s, first, 5000);
    w.chat = sim_chat(first);
    snprintf(w.qid, sizeof w.qid, "default/%s", w.chat);
    w.slot = (mesh_slot)sim_slot(w.s, w.qid);
    post(&w, MESSAGES);
    sim_run(w.s, 60000);
    sim_cold_offload_all(w.s);
    remove_chat_row(&w);
    assert_true(is_refused(sim_send(w.ann, "bob", "over the last entry")));
    store_key_entry(&head, w.slot, w.qid, LAST_SEQ);
    remove_everywhere(&w, &head);
    assert_true(is_refused(sim_send(w.bob, "ann", "over the cold block")));
    assert_false(has_chat_row(&w));
    scenario_acked(w.s, sim_send(w.ann, "cy", "a new chat"), 5000);
    sim_destroy(&w.s);
    sim_bucket_destroy(&bucket);
}

TEST(group_with_an_applications_id_does_not_start_again_over_its_entries)
{
    world w = start((sim_conf){ .seed = 24 });
    use_own_chat_id(&w);
    assert_true(has_chat_row(&w));
    remove_chat_row(&w);
    create_own_chat(&w, "again");
    assert_false(has_chat_row(&w));
    sim_destroy(&w.s);
}

TEST(due_row_of_a_chat_that_cannot_be_loaded_is_not_logged)
{
    store_key key;
    world w = start((sim_conf){ .seed = 15 });
    store_key_due(&key, w.slot, 1, w.qid, 2);
    spoil_message(&w, LAST_SEQ);
    for (size_t i = 0; i < REPLICAS; i++) {
        sim_integrity_plant(w.s, stores[i], &key, "");
    }
    sim_store(w.s)->due = (store_due_schedule){ 0 }; /* reads the index again */
    WITHIN(w.s, 5000, all_know(&w, 1));
    scenario_acked(w.s, sim_send(w.ann, "bob", "still served"), 1000);
    assert_null(sim_integrity_replace(w.s, w.qid, LAST_SEQ));
    WITHIN(w.s, 5000, sim_leader_rows(w.s, 0, STORE_TABLE_DUE) == 0);
    end(&w);
}
