/* Filter packs in a whole cluster, and the fetches of a search of cold history. */
#include "store/apply/cold/cold_cache.h"
#include "store/apply/fsm.h"
#include "store/cold/fetch.h"
#include "store/cold/range.h"
#include "tests/simulation/search_world.h"

#define FILTERS 6

/* Returns a chat with FILTERS full blocks, whose entry 266 is "quokka". */
static world start_indexed(sim_conf conf)
{
    world w = start(conf, 0);
    fill_to(&w, 2 * BLOCK + 9);
    post(&w, w.ann, "quokka");
    fill_to(&w, FILTERS * BLOCK + 1);
    wait_for_index(&w);
    return w;
}

static world start_packed(sim_conf conf)
{
    world w = start_indexed(conf);
    sim_cold_offload_all(w.s);
    return w;
}

static size_t local_filters(const world *w)
{
    size_t n = 0;
    store_scan scan = store_scan_table(leader(w)->kv, STORE_TABLE_SEARCH_FILTER);
    while (store_scan_next(&scan)) {
        n++;
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    return n;
}

static store_chat *state_of(const world *w)
{
    store_chat *chat;
    assert_int_equal(store_chats_get(leader(w)->fsm->chats, w->qid, &chat), MESH_OK);
    return chat;
}

static const Store__ColdBlockRow *pack_of(const world *w, uint64_t seq)
{
    return store_cold_pack_find(leader(w)->fsm, state_of(w), seq);
}

static void empty_cache(const world *w)
{
    restart_with_index(w, "on");
    wait_for_index(w);
}

static unsigned gets(const world *w)
{
    return w->bucket->jobs[STORE_COLD_GET];
}

static void edit(const world *w, uint64_t seq, const char *text)
{
    scenario_acked(w->s, sim_change_message(w->ann, SIM_EDIT, w->chat, seq, text), 20000);
}

TEST(search_fetches_the_pack_and_only_the_blocks_that_may_match)
{
    world w = start_packed((sim_conf){ .seed = 1 });
    assert_int_equal(local_filters(&w), 0);
    assert_int_equal(sim_cold_command(w.s, MESH__COLD_OP__COLD_STATUS, "").sum.cold_entries, FILTERS * BLOCK - 1);
    const unsigned before = gets(&w);
    empty_cache(&w);
    assert_finds(&w, "quokka", "266 ");
    assert_int_equal(gets(&w), before + 2);
    assert_int_equal(metric(&w, STORE_M_SEARCH_FILTERS), 0);
    assert_int_equal(check_filters(&w), FILTERS);
    end(&w);
}

TEST(edit_recalls_the_pack_and_rebuilds_one_filter)
{
    world w = start_packed((sim_conf){ .seed = 2, .replicas = 3 });
    const uint64_t built = metric(&w, STORE_M_SEARCH_FILTERS), before = gets(&w);
    edit(&w, 266, "wombat");
    assert_null(pack_of(&w, 1));
    wait_for_index(&w);
    assert_int_equal(metric(&w, STORE_M_SEARCH_FILTERS), built + 1);
    assert_int_equal(gets(&w), before + 2);
    assert_finds(&w, "wombat", "266 ");
    assert_finds(&w, "quokka", "");
    assert_int_equal(check_filters(&w), FILTERS);
    end(&w);
}

TEST(edit_of_a_local_message_drops_its_pack_even_during_an_outage)
{
    world w = start_indexed((sim_conf){ .seed = 3, .replicas = 3 });
    scenario_acked(w.s, sim_change_message(w.ann, SIM_PIN, w.chat, 266, ""), 5000);
    sim_cold_offload_all(w.s);
    const uint64_t changes = store_search_index_load(leader(&w)->fsm, state_of(&w), 257).changes;
    w.bucket->faults.failing = 100;
    edit(&w, 266, "wombat");
    assert_null(pack_of(&w, 1));
    assert_int_equal(store_search_index_load(leader(&w)->fsm, state_of(&w), 257).changes, changes + 1);
    sim_settle(w.s);
    assert_finds(&w, "wombat", "266 ");
    wait_for_index(&w);
    assert_int_equal(check_filters(&w), FILTERS);
    end(&w);
}

TEST(count_of_changes_survives_a_pack)
{
    world w = start_indexed((sim_conf){ .seed = 4 });
    edit(&w, 266, "wombat");
    edit(&w, 266, "numbat");
    fill_to(&w, w.head + 4);
    wait_for_index(&w);
    sim_cold_offload_all(w.s);
    assert_int_equal(pack_of(&w, 1)->changes, 2);
    edit(&w, 266, "quokka");
    assert_int_equal(store_search_index_load(leader(&w)->fsm, state_of(&w), 257).changes, 3);
    end(&w);
}

TEST(damaged_pack_is_reported_blocks_no_edit_and_is_rebuilt_after_a_drop)
{
    for (unsigned drops = 0; drops < 2; drops++) {
        world w = start_packed((sim_conf){ .seed = 5 });
        const Store__ColdBlockRow *pack = pack_of(&w, 1);
        sim_object *segment = segment_of(&w, pack);
        segment->bytes.data[pack->offset] ^= 1;
        assert_string_equal(sim_cold_command(w.s, MESH__COLD_OP__COLD_CHECK, "").damaged, segment->name);
        const char *next = search(&w, "quokka", "", false)->answer->search->next; /* after the local entry */
        assert_int_equal(search(&w, "quokka", next, false)->code, FAULT_UNAVAILABLE);
        if (drops) {
            assert_int_equal(sim_cold_command(w.s, MESH__COLD_OP__COLD_DROP, segment->name).sum.entries, 0);
        } else {
            edit(&w, 266, "a quokka");
        }
        wait_for_index(&w);
        assert_finds(&w, "quokka", "266 ");
        assert_int_equal(check_filters(&w), FILTERS);
        end(&w);
    }
}

TEST(turning_the_index_off_drops_the_packs)
{
    world w = start_packed((sim_conf){ .seed = 6 });
    restart_with_index(&w, "off");
    assert_null(pack_of(&w, 1));
    assert_int_equal(check_filters(&w), 0);
    assert_finds(&w, "quokka", "266 ");
    end(&w);
}

TEST(recall_all_brings_the_filters_back)
{
    world w = start_packed((sim_conf){ .seed = 7 });
    sim_cold_recall_all(w.s);
    assert_int_equal(local_filters(&w), FILTERS);
    assert_int_equal(metric(&w, STORE_M_SEARCH_FILTERS), 0);
    end(&w);
}

TEST(pack_survives_a_slot_move_and_a_restore_and_is_deleted_with_its_chat)
{
    world w = start_packed((sim_conf){ .seed = 13, .shards = 2 });
    const uint32_t shard = 1 - sim_shard(w.s, w.qid);
    assert_true(sim_move_slot(w.s, sim_slot(w.s, w.qid), shard));
    sim_settle(w.s);
    assert_int_equal(sim_shard(w.s, w.qid), shard);
    assert_true(sim_backup_make(w.s));
    edit(&w, 266, "wombat");
    assert_true(sim_restore(w.s));
    sim_settle(w.s);
    assert_non_null(pack_of(&w, 1));
    assert_finds(&w, "quokka", "266 ");

    Client__ChatDelete ask = CLIENT__CHAT_DELETE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ask.chat = (char *)w.chat;
    ask.client_msg_id = (char *)"delete";
    request.body_case = CLIENT__REQUEST__BODY_CHAT_DELETE;
    request.chat_delete = &ask;
    scenario_acked(w.s, sim_ask(w.ann, &request, true), 5000);
    sim_run(w.s, 5000);
    assert_int_equal(sim_cold_blocks(w.s), 0);
    end(&w);
}

TEST(search_passes_more_packs_than_the_smallest_cache_holds)
{
    world w = start((sim_conf){ .seed = 14 }, 0);
    post(&w, w.ann, "quokka");
    for (unsigned i = 1; i <= 2 * STORE_COLD_CACHE_MIN_BLOCKS; i++) {
        while (w.head <= i * BLOCK) {
            post(&w, w.ann, "hello");
        }
        wait_for_index(&w);
        sim_cold_offload_all(w.s);
    }
    w.bucket->conf.cache_bytes = 1;
    empty_cache(&w);
    assert_finds(&w, "quokka", "2 ");
    end(&w);
}

TEST(expiry_deletes_the_pack)
{
    world w = start_packed((sim_conf){ .seed = 8, .keep_days = 3 });
    pass_days(&w, 4);
    sim_run(w.s, 60000);
    assert_int_equal(sim_cold_blocks(w.s) + local_filters(&w), 0);
    end(&w);
}

TEST(chat_that_lost_its_head_does_not_take_a_pack_for_its_last_block)
{
    store_key key;
    world w = start_packed((sim_conf){ .seed = 9 });
    store_fsm *fsm = leader(&w)->fsm;
    assert_null(store_cold_index_nearest(fsm, state_of(&w), FILTERS * BLOCK + 1, true));
    assert_int_equal(store_cold_index_nearest(fsm, state_of(&w), UINT64_MAX, false)->last_seq, FILTERS * BLOCK);
    store_key_entry(&key, state_of(&w)->slot, w.qid, w.head);
    store_rows_remove(fsm->rows, &key);
    (void)store_rows_commit(fsm->rows);
    store_chats_evict_slot(fsm->chats, state_of(&w)->slot);
    assert_int_equal(state_of(&w)->head_seq, FILTERS * BLOCK);
    sim_destroy(&w.s);
    sim_bucket_destroy(&w.bucket);
}

TEST(daily_pass_packs_filters_after_their_wait)
{
    world w = start_indexed((sim_conf){ .seed = 10 });
    sim_run(w.s, STORE_COLD_FIRST_PASS_MS);
    pass_days(&w, STORE_COLD_RANGE_PACK_WAIT_DAYS - 1);
    assert_int_equal(sim_cold_blocks(w.s), FILTERS);
    for (unsigned day = 0; day < STORE_COLD_RANGE_ALL_DAYS + 2; day++) {
        pass_days(&w, 1);
    }
    assert_int_equal(local_filters(&w), 0);
    end(&w);
}

TEST(export_skips_blocks_by_the_summaries_in_a_pack)
{
    world w = start((sim_conf){ .seed = 11 }, 0);
    while (w.head <= FILTERS * BLOCK) {
        post(&w, w.head == 3 * BLOCK + 5 ? w.bob : w.ann, "hello");
    }
    wait_for_index(&w);
    sim_cold_offload_all(w.s);
    Mesh__History ask = MESH__HISTORY__INIT;
    MESH_MSG(msg, HISTORY, history, &ask);
    msg.key = ask.chat = w.qid;
    ask.user = (char *)"default/bob";
    ask.after = BLOCK;
    ask.limit = UINT32_MAX;
    const unsigned before = gets(&w);
    Mesh__Msg answer = MESH__MSG__INIT;
    for (unsigned tries = 0; tries < 3; tries++, sim_run(w.s, tries < 3 ? 100 : 0)) {
        store_fsm_read(leader(&w)->fsm, w.s->arena, &msg, 0, &answer);
        store_cold_after_read(leader(&w)->cold, sim_time(w.s), &msg, &answer);
        sim_node_wake(sim_node_find(w.s, "store1"), w.s->now);
    }
    assert_int_equal(answer.page->entries[0]->seq, 3 * BLOCK + 1);
    assert_int_equal(answer.page->n_entries, BLOCK + 1);
    assert_int_equal(gets(&w), before + 2);
    end(&w);
}

TEST(search_fetches_ahead_while_a_quarter_of_the_slots_is_free)
{
    enum { BLOCKS = STORE_COLD_FETCHES_MAX };
    world w = start((sim_conf){ .seed = 12 }, 0);
    while (w.head <= BLOCKS * BLOCK) {
        post(&w, w.ann, "quokka wombat"); /* every block may match a phrase of these words */
    }
    wait_for_index(&w);
    sim_cold_offload_all(w.s);
    const unsigned before = gets(&w);
    const mesh_ms began = sim_now(w.s);
    w.bucket->faults.delay_ms = 100;
    assert_finds(&w, "\"wombat quokka\"", "");
    assert_int_equal(gets(&w), before + BLOCKS + 1);
    assert_true(sim_now(w.s) - began < BLOCKS * 50 / 2); /* half of the mean of sequential fetches */

    empty_cache(&w);
    search(&w, "numbat", "", true); /* fetches the pack */
    const unsigned idle = gets(&w);
    w.bucket->faults.hanging = true;
    for (unsigned i = 0; i < 3; i++) {
        char after[128];
        snprintf(after, sizeof after, "0.%u.%s", (BLOCKS - 11 * i) * BLOCK, w.chat);
        search(&w, "quokka", after, false);
    }
    assert_int_equal(gets(&w), idle + STORE_COLD_AHEAD_FETCHES);
    end(&w);
}
