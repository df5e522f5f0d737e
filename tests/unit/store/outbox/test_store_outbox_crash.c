/* Tests the outbox after a restart, a crash or a lost link, its in-flight limit, and reloading deliveries from rows. */
#include "tests/fixtures/store/delivery.h"
#include "tests/fixtures/store/ring.h"
#include "tests/fixtures/store/store.h"

static size_t packed_size(const fixture_seen *seen)
{
    return seen->msg->body_case == MESH__MSG__BODY_DELIVER ? mesh_wire_size(seen->msg) : 0;
}

TEST(unconfirmed_bytes_per_router_are_limited)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    enum { MANY = 4096 };
    relay y = { 0 };
    char *text = mesh_alloc(8001);
    memset(text, 'x', 8000);
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    for (unsigned i = 0; i < MANY; i++) {
        Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", fixture_id(r), text);
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        fixture_post(r, FIXTURE_R2, &msg);
        if (i % 64 == 63) {
            fixture_run(r);
            fixture_clear_seen(r);
        }
    }
    fixture_run(r);
    fixture_clear_seen(r);
    assert_int_equal(delivery_pending(r), MANY);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    assert_in_range(mesh_out_bytes(r->out), STORE_OUTBOX_START * 8000, STORE_OUTBOX_START * 9000);
    fixture_drain(r);
    size_t open = 0; /* bytes sent but not yet confirmed */
    size_t most = 0;
    size_t counted = 0;
    uint64_t last = 0;
    while (y.at < r->n_seen) {
        for (; counted < r->n_seen; counted++) {
            open += packed_size(&r->seen[counted]);
        }
        most = open > most ? open : most;
        fixture_seen seen = r->seen[y.at++];
        if (seen.msg->body_case == MESH__MSG__BODY_DELIVER) {
            assert_int_equal(seen.msg->deliver->entry->seq, ++last); /* in order, each once */
            open -= packed_size(&seen);
            fixture_relay(r, seen.to, seen.msg->deliver, false);
            fixture_run(r);
        }
    }
    assert_in_range(most, STORE_OUTBOX_FLIGHT_MAX, STORE_OUTBOX_FLIGHT_MAX + 20000);
    assert_int_equal(last, MANY);
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "bob", MANY);
    free(text);
    fixture_destroy(r);
}

/* When a link to a router is lost, the deliveries in flight on it are never confirmed. Their bytes must not count
 * against the in-flight limit of the next link. */
TEST(lost_link_resets_the_in_flight_limit)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { .deaf = { [FIXTURE_R1] = true } };
    char *text = mesh_alloc(100001);
    memset(text, 'x', 100000);
    for (int i = 0; i < 200; i++) {
        fixture_send_direct(r, "ann", "bob", text);
    }
    size_t sent = delivery_count(r);
    assert_in_range(sent, 80, 90);
    delivery_relay_for(r, &y, 900);
    assert_int_equal(delivery_count(r), sent);
    delivery_relay_for(r, &y, 1500); /* only the overdue deliveries are resent */
    assert_in_range(delivery_count(r), sent + 80, 2 * sent);
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    sent = delivery_count(r);
    store_core_up(r->core, FIXTURE_R1, 12, r->now, r->out);
    fixture_drain(r);
    assert_in_range(delivery_count(r), sent + 80, sent + 90);
    assert_int_equal(delivery_at(r, sent)->entry->seq, 1);
    y.deaf[FIXTURE_R1] = false;
    y.at = r->n_seen - (delivery_count(r) - sent);
    delivery_relay_for(r, &y, 1000);
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "bob", 200);
    free(text);
    fixture_destroy(r);
}

TEST(pending_deliveries_are_sent_after_a_restart)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { .deaf = { [FIXTURE_R1] = true } };
    for (int i = 0; i < 20; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(delivery_pending(r), 20);
    y.at = r->n_seen;
    y.deaf[FIXTURE_R1] = false;
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_drain(r);
    delivery_relay_for(r, &y, 500);
    assert_int_equal(delivery_pending(r), 0);
    assert_int_equal(fixture_rows(r, "o"), 0);
    owed_assert_whole(r, "bob", 20);
    fixture_destroy(r);
}

TEST(deferred_deliveries_are_reloaded_from_rows)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { 0 };
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    const unsigned n = STORE_OUTBOX_START + 4000;
    for (unsigned i = 0; i < n; i++) {
        Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", fixture_id(r), "hi");
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        fixture_post(r, FIXTURE_R2, &msg);
        if (i % 100 == 99) {
            fixture_run(r);
            fixture_clear_seen(r);
        }
    }
    fixture_run(r);
    assert_int_equal(delivery_pending(r), n);
    assert_true(mesh_stats_get(store_core_stats(r->core), STORE_M_OUTBOX_WINDOW) == 0);
    fixture_clear_seen(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    for (unsigned i = 0; i < 40 && delivery_pending(r) > 0; i++) {
        delivery_relay_for(r, &y, 50);
        if (y.at == r->n_seen) {
            fixture_clear_seen(r);
            y.at = 0;
        }
    }
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "bob", n);
    delivery_relay_for(r, &y, 500);
    assert_int_equal(fixture_rows(r, "o"), 0);
    fixture_destroy(r);
}

/* Hashes all rows except Raft's own rows and the applied index. */
static uint64_t state_hash(harness *r)
{
    store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ NULL, 0 });
    uint64_t hash = 14695981039346656037u;
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        mesh_slice parts[2] = { store_kv_iter_key(it), store_kv_iter_value(it) };
        for (unsigned p = 0; p < 2 && parts[0].data[0] != 0; p++) {
            for (size_t i = 0; i < parts[p].size; i++) {
                hash = (hash ^ parts[p].data[i]) * 1099511628211u;
            }
        }
    }
    assert_int_equal(store_kv_iter_status(it), MESH_OK);
    store_kv_iter_destroy(&it);
    return hash;
}

static const char *const people[] = { "ann", "bob", "cat", "dan", "eve" };

/* Sends one random request. Many of them are rejected. */
static void random_request(harness *r, mesh_rand *rand)
{
    const char *user = people[mesh_rand_below(rand, 5)];
    const char *other = people[mesh_rand_below(rand, 5)];
    char id[16];
    char group[8];
    snprintf(id, sizeof id, "x%u", (unsigned)mesh_rand_below(rand, 200));
    snprintf(group, sizeof group, "g%u", (unsigned)mesh_rand_below(rand, 3));
    switch (mesh_rand_below(rand, 10)) {
    case 0:
        fixture_create(r, user, group, id, other, (Mesh__HistoryRule)mesh_rand_below(rand, 2));
        break;
    case 1:
        fixture_edit(r, user, group, id, MESH__EDIT_OP__EDIT_ADD, other);
        break;
    case 2:
        fixture_edit(r, user, group, id,
                     mesh_rand_below(rand, 2) ? MESH__EDIT_OP__EDIT_REMOVE : MESH__EDIT_OP__EDIT_LEAVE, other);
        break;
    case 3:
        fixture_hello(r, user, other, 0, mesh_rand_below(rand, 2) ? UINT64_MAX : 3);
        break;
    case 4:
        fixture_ack(r, user, other, mesh_rand_below(rand, 200));
        break;
    case 5:
    case 6:
        fixture_send(r, user, fixture_qualify(r, group), NULL, id, other);
        break;
    default:
        fixture_send(r, user, fixture_direct(r, user, other), other, id, "hi");
        break;
    }
}

TEST(replaying_the_log_gives_the_same_rows)
{
    harness *r = fixture_ready();
    relay y = { 0 };
    mesh_rand rand = { 42 };
    for (int i = 0; i < 2000; i++) {
        random_request(r, &rand);
        r->now.mono += (mesh_ms)mesh_rand_below(&rand, 30);
        r->now.wall += (mesh_ms)mesh_rand_below(&rand, 30);
        fixture_lease(r, FIXTURE_R1, 11, false);
        delivery_relay_all(r, &y);
        if (r->n_seen > FIXTURE_SEEN / 2) {
            fixture_clear_seen(r);
            y.at = 0;
        }
    }
    delivery_relay_for(r, &y, 500);
    uint64_t hash = state_hash(r);
    assert_true(fixture_rows(r, "m") > 300);
    assert_true(fixture_rows(r, "i") > 500);

    /* Delete the applied index and all state machine rows, and keep only the log. */
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ NULL, 0 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        mesh_slice key = store_kv_iter_key(it);
        if (key.data[0] != 0 || (key.size == 2 && key.data[1] == 'A')) {
            store_kv_batch_delete(batch, key);
        }
    }
    store_kv_iter_destroy(&it);
    store_core_destroy(&r->core);
    store_kv_write(r->kv, batch, true);
    sim_disk_flush(r->disk);
    assert_int_equal(fixture_rows(r, "m"), 0);
    store_kv_batch_destroy(&batch);
    store_kv_close(&r->kv);
    fixture_open(r);
    fixture_run(r);
    assert_true(state_hash(r) == hash);
    fixture_destroy(r);
}

/* After any crash, each acknowledged message exists once with the same seq, and the seqs have no gaps. */
TEST(crash_loses_no_acknowledged_message)
{
    for (uint64_t seed = 1; seed <= test_sized(12, 60); seed++) {
        harness *r = seed % 2 == 0 ? fixture_ready() : fixture_ready_remote();
        fixture_connect(r, "ann bob");
        mesh_rand rand = { seed };
        relay y = { 0 };
        uint64_t acked[400] = { 0 };
        unsigned n = 0;
        for (unsigned crash = 0; crash < 5; crash++) {
            unsigned steps = 1 + (unsigned)mesh_rand_below(&rand, 60);
            uint64_t corrs[400] = { 0 };
            for (unsigned i = 0; i < steps && n < 400; i++) {
                char id[16];
                snprintf(id, sizeof id, "m%u", n);
                Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", id, "hi");
                MESH_MSG(msg, SEND, send, &send);
                msg.key = send.chat;
                corrs[n++] = fixture_post(r, FIXTURE_R1, &msg);
                if (mesh_rand_below(&rand, 2)) {
                    fixture_turn(r);
                }
                if (mesh_rand_below(&rand, 4) == 0) {
                    sim_disk_flush(r->disk);
                }
                if (mesh_rand_below(&rand, 8) == 0) {
                    delivery_relay_all(r, &y);
                }
            }
            for (unsigned i = 0; i < n; i++) {
                const Mesh__Msg *answer = corrs[i] != 0 ? fixture_find_response(r, corrs[i]) : NULL;
                if (answer != NULL) {
                    ASSERT_KIND(answer, SENT);
                    acked[i] = answer->sent->seq;
                }
            }
            sim_disk_crash(r->disk, &rand);
            fixture_close(r);
            fixture_open(r);
            fixture_run(r);
            store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
            fixture_drain(r);
        }
        bool used[401] = { false };
        for (unsigned i = 0; i < n; i++) { /* retry every send to learn its outcome */
            char id[16];
            snprintf(id, sizeof id, "m%u", i);
            Mesh__Sent *sent = fixture_send(r, "ann", fixture_direct(r, "ann", "bob"), "bob", id, "hi")->sent;
            assert_true(acked[i] == 0 || (sent->dup && sent->seq == acked[i]));
            assert_in_range(sent->seq, 1, n);
            assert_false(used[sent->seq]);
            used[sent->seq] = true;
        }
        y.at = 0;
        while (y.at < r->n_seen && r->seen[y.at].msg->body_case != MESH__MSG__BODY_DELIVER) {
            y.at++;
        }
        delivery_relay_for(r, &y, 3000);
        assert_int_equal(delivery_pending(r), 0);
        owed_assert_whole(r, "bob", n);
        owed_assert_whole(r, "ann", n);
        fixture_destroy(r);
    }
}
