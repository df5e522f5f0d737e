/* The search index in a whole cluster. */
#include "mesh/base/num.h"
#include "tests/simulation/search_world.h"

/* ---- streams ---- */

static uint64_t open_stream(world *w)
{
    char id[32];
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "stream%u", (unsigned)w->head);
    send.chat = (char *)w->chat;
    send.client_msg_id = id;
    send.stream = true;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return w->head = scenario_acked(w->s, sim_ask(w->ann, &request, true), 60000)->seq;
}

static void append_piece(const world *w, uint64_t seq, const char *text)
{
    Client__StreamAppend piece = CLIENT__STREAM_APPEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    piece.chat = (char *)w->chat;
    piece.seq = seq;
    piece.index = 1;
    piece.text = (char *)text;
    request.body_case = CLIENT__REQUEST__BODY_STREAM_APPEND;
    request.stream_append = &piece;
    assert_int_equal(answered(sim_ask(w->ann, &request, true))->state, OP_DONE);
}

/* ---- random histories ---- */

static void change_at_random(world *w)
{
    char text[TEXT_MAX], store[32];
    const uint64_t seq = 1 + sim_random(w->s, w->head), choice = sim_random(w->s, 12);
    if (choice < 6) {
        answered(sim_change_message(w->ann, choice < 4 ? SIM_EDIT : SIM_DELETE, w->chat, seq, random_text(w, text)));
    } else if (choice < 8) {
        const uint64_t stream = open_stream(w);
        fill_to(w, w->head + sim_random(w->s, BLOCK));
        sim_run(w->s, 2 * STORE_SEARCH_INDEXER_DELAY_MS);
        append_piece(w, stream, random_text(w, text));
        sim_run(w->s, 35000); /* the stream ends by itself */
    } else if (choice == 8) {
        sim_settle(w->s);
        sim_cold_offload_all(w->s);
    } else if (choice == 9) {
        sim_move_slot(w->s, sim_slot(w->s, w->qid), 1 - sim_shard(w->s, w->qid));
    } else if (choice == 10) {
        scenario_leader(w->s, sim_shard(w->s, w->qid), store);
        sim_kill(w->s, store);
        sim_start(w->s, store);
    } else {
        fill_to(w, w->head + sim_random(w->s, BLOCK));
    }
    sim_run(w->s, (mesh_ms)sim_random(w->s, 2 * STORE_SEARCH_INDEXER_DELAY_MS));
}

static void compare_searches(const world *w)
{
    history *h = read_history(w, w->ann);
    for (unsigned i = 0; i < 12; i++) {
        char query[TEXT_MAX];
        const Client__Message *some = h->at[h->first + sim_random(w->s, h->last - h->first + 1)];
        /* The body of an edit is the newest text of an old message. */
        const Client__Message *source = i == 0 ? h->at[h->last] : some;
        snprintf(query, sizeof query, i % 3 == 1 ? "\"%s\"" : "%s", source->body);
        compare_search(w, h, i % 3 == 2 ? random_text(w, query) : query);
    }
    for (unsigned i = 0; i < 4; i++) {
        const uint64_t from = h->first + sim_random(w->s, h->last - h->first + 1);
        Client__Search ask = words_of(i == 0 ? "w" : "");
        ask.since_ms = h->at[from]->ts_ms;
        ask.until_ms = h->at[mesh_min(from + sim_random(w->s, BLOCK), h->last)]->ts_ms + 1;
        ask.sender = (char *)(i % 2 == 0 ? "bob" : "");
        ask.exclude = (char *)(i == 1 ? "сло" : "");
        compare_results(w, h, ask);
    }
    free(h);
}

TEST(search_equals_a_plain_scan_through_changes_offloads_slot_moves_and_crashes)
{
    uint64_t skipped = 0;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        world w = start((sim_conf){ .seed = seed, .shards = 2, .replicas = seed % 2 ? 1 : 3, .keep_days = 3 }, 0);
        fill_to(&w, BLOCK + sim_random(w.s, BLOCK));
        pass_days(&w, 2);
        fill_to(&w, 4 * BLOCK);
        for (unsigned round = 0; round < 16; round++) {
            change_at_random(&w);
            if (round == 10) {
                sim_settle(w.s);
                pass_days(&w, 2);
                sim_run(w.s, 60000); /* the first entries expire */
            }
            compare_searches(&w);
            check_filters(&w);
            skipped += metric(&w, STORE_M_SEARCH_SKIPPED);
        }
        sim_settle(w.s);
        wait_for_index(&w);
        history *h = read_history(&w, w.ann);
        assert_true(h->first > BLOCK);
        assert_int_equal(check_filters(&w), h->last / BLOCK - (h->first + BLOCK - 2) / BLOCK);
        free(h);
        end(&w);
    }
    assert_true(skipped > 1000);
}

/* ---- single cases ---- */

TEST(filter_that_was_built_before_an_edit_is_rejected)
{
    for (mesh_ms early = 0; early < 60; early += 10) {
        world w = start((sim_conf){ .seed = 5, .replicas = 3 }, 0);
        fill_to(&w, BLOCK);
        sim_disk_slow(w.s, 30); /* the edit is still uncommitted when the leader builds the filter */
        sim_run(w.s, STORE_SEARCH_INDEXER_DELAY_MS - early);
        scenario_acked(w.s, sim_change_message(w.ann, SIM_EDIT, w.chat, 3, "quokka"), 5000);
        sim_run(w.s, STORE_SEARCH_INDEXER_DELAY_MS / 2);
        assert_finds(&w, "quokka", "3 ");
        wait_for_index(&w);
        assert_int_equal(check_filters(&w), 1);
        end(&w);
    }
}

TEST(filter_of_lost_entries_is_not_used_for_those_that_replace_them)
{
    world w = start((sim_conf){ .seed = 13 }, 0);
    store_key key;
    mesh_buf value = { 0 };
    Store__SearchFilterRow row = STORE__SEARCH_FILTER_ROW__INIT;
    row.format = store_search_filter_format();
    row.bits = (ProtobufCBinaryData){ 1, (uint8_t[1]){ 0 } };
    mesh_wire_pack(&row, &value);
    store_key_search_filter(&key, (mesh_slot)sim_slot(w.s, w.qid), w.qid, 1);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    store_kv_write(leader(&w)->kv, batch, false);
    store_kv_batch_destroy(&batch);
    mesh_buf_fini(&value);
    post(&w, w.ann, "quokka");
    fill_to(&w, BLOCK);
    assert_finds(&w, "quokka", "2 ");
    end(&w);
}

TEST(block_with_an_open_stream_is_indexed_when_the_stream_ends)
{
    world w = start((sim_conf){ .seed = 6 }, 0);
    const uint64_t seq = open_stream(&w);
    fill_to(&w, BLOCK);
    wait_for_index(&w);
    append_piece(&w, seq, "quokka");
    assert_finds(&w, "quokka", "2 ");
    assert_int_equal(check_filters(&w), 0);
    sim_run(w.s, 35000);
    assert_int_equal(check_filters(&w), 1);
    end(&w);
}

TEST(edit_rebuilds_only_a_bounded_amount_and_only_if_it_changes_text)
{
    world w = start((sim_conf){ .seed = 12 }, 0);
    sim_bye(w.ann);
    w.ann->app = true; /* may patch metadata */
    sim_hello(w.ann, NULL);
    char text[8001] = "";
    memset(text, 'a', sizeof text - 1);
    post(&w, w.ann, "short");
    while (w.head < BLOCK) {
        post(&w, w.ann, text);
    }
    post(&w, w.ann, "short");
    fill_to(&w, 2 * BLOCK);
    wait_for_index(&w);
    const uint64_t built = metric(&w, STORE_M_SEARCH_FILTERS);
    scenario_acked(w.s, sim_patch(w.ann, w.chat, BLOCK + 1, "{\"seen\":1}", ""), 5000);
    scenario_acked(w.s, sim_change_message(w.ann, SIM_EDIT, w.chat, 2, "quokka"), 5000);
    const uint64_t work = store_kv_work(leader(&w)->kv)->done;
    wait_for_index(&w);
    assert_true(store_kv_work(leader(&w)->kv)->done - work < BLOCK / 4 * sizeof text / STORE_WORK_BYTES);
    assert_int_equal(metric(&w, STORE_M_SEARCH_FILTERS), built);
    assert_finds(&w, "quokka", "2 ");
    end(&w);
}

TEST(disappearing_messages_leave_no_trace_and_cause_no_rebuilds)
{
    world w = start((sim_conf){ .seed = 7 }, 3 * 24 * 3600);
    fill_to(&w, BLOCK / 2);
    sim_run(w.s, 30000);
    fill_to(&w, BLOCK);
    wait_for_index(&w);
    assert_int_equal(check_filters(&w), 1);
    pass_days(&w, 2);
    sim_pass_hours(w.s, 23);
    sim_run(w.s, 3600 * 1000 + 60000);
    assert_int_equal(check_filters(&w), 1);
    assert_int_equal(metric(&w, STORE_M_SEARCH_FILTERS), 2);
    end(&w);
}

TEST(erasure_and_chat_deletion_remove_the_words_from_the_index)
{
    world w = start((sim_conf){ .seed = 8 }, 0);
    fill_to(&w, 2 * BLOCK + 1);
    wait_for_index(&w);
    sim_cold_offload_all(w.s);
    sim_disconnect_user(w.s, "bob");
    assert_true(sim_erase(w.s, "default/bob"));
    WITHIN(w.s, 60000, sim_erased(w.s, "default/bob"));
    wait_for_index(&w);
    assert_int_equal(check_filters(&w), 2);

    Client__ChatDelete ask = CLIENT__CHAT_DELETE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ask.chat = (char *)w.chat;
    ask.client_msg_id = (char *)"delete";
    request.body_case = CLIENT__REQUEST__BODY_CHAT_DELETE;
    request.chat_delete = &ask;
    scenario_acked(w.s, sim_ask(w.ann, &request, true), 5000);
    sim_run(w.s, 5000);
    store_scan scan = store_scan_table(leader(&w)->kv, STORE_TABLE_SEARCH_FILTER);
    assert_false(store_scan_next(&scan));
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    end(&w);
}

TEST(cold_history_is_indexed_after_an_outage_and_only_blocks_that_may_match_are_fetched)
{
    world w = start((sim_conf){ .seed = 9, .no_search_index = true }, 0);
    fill_to(&w, 2 * BLOCK + 9);
    post(&w, w.ann, "quokka");
    fill_to(&w, 6 * BLOCK);
    sim_run(w.s, 1000);
    sim_cold_offload_all(w.s);
    assert_int_equal(check_filters(&w), 0);

    w.bucket->faults.failing = 100;
    restart_with_index(&w, "on");
    w.bucket->faults.failing = 0;
    sim_run(w.s, 10000);
    assert_int_equal(metric(&w, STORE_M_SEARCH_BACKLOG), 1);
    assert_finds(&w, "quokka", "266 ");
    wait_for_index(&w);
    assert_int_equal(check_filters(&w), 6);

    restart_with_index(&w, "on"); /* empties the cache of cold blocks */
    const unsigned gets = w.bucket->jobs[STORE_COLD_GET];
    assert_finds(&w, "quokka", "266 ");
    assert_int_equal(w.bucket->jobs[STORE_COLD_GET], gets + 1);
    assert_int_equal(metric(&w, STORE_M_SEARCH_FILTERS), 0);

    restart_with_index(&w, "off");
    assert_int_equal(check_filters(&w), 0);
    assert_finds(&w, "quokka", "266 ");
    end(&w);
}

TEST(history_of_level_11_is_indexed_after_the_upgrade)
{
    world w = start((sim_conf){ .seed = 10, .has_operator = true, .data_level = 11 }, 0);
    fill_to(&w, 2 * BLOCK);
    scenario_acked(w.s, sim_change_message(w.ann, SIM_EDIT, w.chat, 3, "quokka"), 5000);
    sim_run(w.s, 5000);
    store_scan scan = store_scan_table(leader(&w)->kv, STORE_TABLE_SEARCH_FILTER);
    assert_false(store_scan_next(&scan));
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    assert_int_equal(metric(&w, STORE_M_LEVEL), 11);
    sim_upgrade_data(w.s);
    wait_for_index(&w);
    assert_int_equal(check_filters(&w), 2);
    end(&w);
}

/* Repeats the first page of a search for `ms`, as fast as the server allows. Returns the entries that the pages cover.
 */
static uint64_t entries_searched(const world *w, mesh_ms ms)
{
    uint64_t entries = 0;
    for (const mesh_ms until = sim_now(w->s) + ms; sim_now(w->s) < until;) {
        const sim_op *op = search(w, "quokka", "", false);
        if (op->state == OP_DONE) {
            const char *next = op->answer->search->next;
            entries += w->head + 1 - (next[0] != '\0' ? strtoull(strchr(next, '.') + 1, NULL, 10) : 1);
        } else {
            assert_int_equal(op->code, FAULT_RATE_LIMITED);
            sim_run(w->s, op->answer->error->after_ms);
        }
    }
    return entries;
}

TEST(empty_bucket_still_yields_whole_pages_and_skipped_blocks_cost_little)
{
    world w = start((sim_conf){ .seed = 11 }, 0);
    fill_to(&w, 42 * BLOCK);
    wait_for_index(&w);
    const uint64_t work = metric(&w, STORE_M_WORK);
    assert_string_equal(search(&w, "quokka", "", true)->answer->search->next, "");
    assert_true(metric(&w, STORE_M_WORK) - work < 42 * 3);

    restart_with_index(&w, "off");
    assert_int_equal(mesh_conf_set(w.s->mesh, "edge.burst", "50"), MESH_OK);
    assert_int_equal(mesh_conf_set(w.s->mesh, "edge.rate", "100"), MESH_OK);
    sim_kill(w.s, "edge1");
    sim_start(w.s, "edge1");
    sim_run(w.s, 10000);
    assert_int_equal(entries_searched(&w, 1), 5120);
    entries_searched(&w, 2000); /* empties the bucket */
    assert_in_range(entries_searched(&w, 10000) / 10, 11000, 12800);
    end(&w);
}
