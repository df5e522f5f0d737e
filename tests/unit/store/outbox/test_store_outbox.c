
/* Tests the outbox: delivery to inboxes, retries with backoff, gap filling and ring changes. */
#include "tests/fixtures/store/cold_blocks.h"
#include "tests/fixtures/store/delivery.h"
#include "tests/fixtures/store/ring.h"
#include "tests/fixtures/store/store.h"

TEST(entry_reaches_every_members_inbox)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { 0 };
    fixture_send_direct(r, "ann", "bob", "hi");
    assert_int_equal(delivery_count(r), 1);
    const Mesh__Deliver *deliver = delivery_at(r, 0);
    assert_int_not_equal(deliver->item, 0);
    assert_int_equal(deliver->n_users, 2);
    assert_string_equal(deliver->users[0]->user, "default/ann");
    assert_int_equal(deliver->users[0]->prev, 0);
    assert_string_equal(deliver->entry->chat, fixture_direct(r, "ann", "bob"));
    assert_int_equal(fixture_rows(r, "o"), 1);
    assert_int_equal(delivery_pending(r), 1);
    delivery_relay_all(r, &y);
    assert_int_equal(delivery_pending(r), 0);
    delivery_relay_for(r, &y, 300);
    assert_int_equal(fixture_rows(r, "o"), 0);
    fixture_send_direct(r, "bob", "ann", "ho");
    delivery_relay_for(r, &y, 300);
    assert_int_equal(delivery_at(r, 1)->users[1]->prev, 1);
    owed_assert_whole(r, "ann", 2);
    owed_assert_whole(r, "bob", 2);
    delivery_relay_for(r, &y, 10000);
    assert_int_equal(y.delivers, 2); /* nothing is resent */
    fixture_destroy(r);
}

/* The outbox row of a completed delivery is deleted as part of the next log entry. If no log entry follows within 200
 * ms, one is written for the deletion. */
TEST(completed_row_is_deleted_with_the_next_entry)
{
    harness *r = fixture_ready_remote();
    relay y = { 0 };
    fixture_send_direct(r, "ann", "bob", "one");
    delivery_relay_all(r, &y);
    fixture_sleep(r, 150);
    assert_int_equal(fixture_rows(r, "o"), 1);
    fixture_send_direct(r, "ann", "bob", "two");
    assert_int_equal(fixture_rows(r, "o"), 1); /* only the second message's row */
    delivery_relay_all(r, &y);
    fixture_sleep(r, 150);
    assert_int_equal(fixture_rows(r, "o"), 1);
    fixture_sleep(r, 60);
    assert_int_equal(fixture_rows(r, "o"), 0);
    fixture_destroy(r);
}

TEST(prev_skips_entries_outside_the_membership)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob cat");
    relay y = { 0 };
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_edit(r, "ann", "g1", "a", MESH__EDIT_OP__EDIT_ADD, "cat"); /* 2 */
    fixture_post_text(r, "ann", "g1", "3");
    fixture_edit(r, "ann", "g1", "r", MESH__EDIT_OP__EDIT_REMOVE, "cat"); /* 4 */
    fixture_post_text(r, "ann", "g1", "5");
    fixture_edit(r, "ann", "g1", "b", MESH__EDIT_OP__EDIT_ADD, "cat"); /* 6 */
    fixture_post_text(r, "ann", "g1", "7");
    delivery_relay_for(r, &y, 500);
    static const struct {
        uint64_t seq, prev;
    } cat[] = { { 2, 0 }, { 3, 2 }, { 4, 3 }, { 6, 4 }, { 7, 6 } };
    size_t n = 0;
    for (size_t i = 0; i < delivery_count(r); i++) {
        const Mesh__Deliver *deliver = delivery_at(r, i);
        for (size_t u = 0; u < deliver->n_users; u++) {
            if (strcmp(deliver->users[u]->user, "default/cat") == 0) {
                assert_int_equal(deliver->entry->seq, cat[n].seq);
                assert_int_equal(deliver->users[u]->prev, cat[n].prev);
                n++;
            }
        }
    }
    assert_int_equal(n, 5);
    Mesh__InboxPage *page = fixture_inbox(r, "cat", 0, 50);
    assert_int_equal(page->n_entries, 5);
    assert_int_equal(page->entries[3]->entry->seq, 6);
    owed_assert_whole(r, "bob", 7);
    fixture_destroy(r);
}

TEST(lost_delivery_is_retried_with_backoff)
{
    harness *r = fixture_ready_remote();
    relay y = { .deaf = { [FIXTURE_R1] = true } };
    (void)fixture_hello(r, "bob", "phone", 0, UINT64_MAX); /* only registered users get inbox rows */
    fixture_send_direct(r, "ann", "bob", "hi");
    assert_int_equal(delivery_count(r), 1);
    delivery_relay_for(r, &y, 950);
    assert_int_equal(delivery_count(r), 1);
    delivery_relay_for(r, &y, 100);
    assert_int_equal(delivery_count(r), 2);
    delivery_relay_for(r, &y, 1900);
    assert_int_equal(delivery_count(r), 2);
    delivery_relay_for(r, &y, 200);
    assert_int_equal(delivery_count(r), 3);
    delivery_relay_for(r, &y, 60000);
    size_t n = delivery_count(r);
    assert_in_range(n, 9, 12); /* the delivery is resent after 4 s, then every 8 s */
    y.deaf[FIXTURE_R1] = false;
    delivery_relay_for(r, &y, 9000);
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "bob", 1);
    fixture_destroy(r);
}

TEST(lost_confirmation_causes_no_duplicates)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { .mute = true };
    for (int i = 0; i < 10; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
        delivery_relay_all(r, &y);
    }
    assert_int_equal(delivery_pending(r), 10);
    owed_assert_whole(r, "bob", 10);
    y.mute = false;
    delivery_relay_for(r, &y, 3000);
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "bob", 10);
    fixture_destroy(r);
}

static uint64_t gap_entries(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_GAP_SENT);
}

/* Confirms deliveries without appending their entries to the inboxes, so that the next delivery finds a gap. */
static void confirm_without_appending(harness *r, relay *y)
{
    for (; y->at < r->n_seen; y->at++) {
        const fixture_seen *seen = &r->seen[y->at];
        if (seen->msg->body_case == MESH__MSG__BODY_DELIVER) {
            Mesh__Delivered delivered = MESH__DELIVERED__INIT;
            delivered.item = seen->msg->deliver->item;
            delivered.parcel = seen->msg->deliver->parcel;
            MESH_MSG(msg, DELIVERED, delivered, &delivered);
            fixture_inject(r, seen->to, &msg);
        }
    }
}

TEST(gap_is_filled_before_the_delivery_is_retried)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { 0 };
    /* The outbox resends at most 256 missing entries at a time, so this gap needs two rounds. */
    for (int i = 0; i < 300; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    confirm_without_appending(r, &y);
    assert_int_equal(delivery_pending(r), 0);
    fixture_send_direct(r, "ann", "bob", "last");
    delivery_relay_all(r, &y);
    assert_true(mesh_stats_get(store_core_stats(r->core), STORE_M_APPEND_GAPS) > 0);
    delivery_relay_for(r, &y, 300);
    owed_assert_whole(r, "bob", 301);
    owed_assert_whole(r, "ann", 301);
    assert_int_equal(gap_entries(r), 300); /* each entry is sent once for both users */
    delivery_relay_for(r, &y, 2000);
    assert_int_equal(delivery_pending(r), 0);
    assert_int_equal(gap_entries(r), 300);
    fixture_destroy(r);
}

TEST(gap_filling_skips_more_cold_entries_than_fit_in_one_round)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { 0 };
    char *chat = fixture_direct(r, "ann", "bob");
    for (int i = 0; i < 300; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    confirm_without_appending(r, &y);
    for (uint64_t first = 2; first < 299; first += 99) {
        cold_block_log_offload(r->core, cold_block_upload(r->core, r->arena, fixture_id(r), chat, first, first + 98));
    }
    fixture_send_direct(r, "ann", "bob", "last");
    delivery_relay_for(r, &y, 2000);
    assert_int_equal(delivery_pending(r), 0);
    assert_int_equal(gap_entries(r), 2);
    fixture_destroy(r);
}

TEST(gap_filling_sends_each_user_only_the_missing_entries)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob cat");
    relay y = { 0 };
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    fixture_post_text(r, "ann", "g1", "2");
    delivery_relay_for(r, &y, 100);
    fixture_edit(r, "ann", "g1", "a", MESH__EDIT_OP__EDIT_ADD, "cat"); /* 3 */
    fixture_post_text(r, "ann", "g1", "4");
    confirm_without_appending(r, &y);
    fixture_post_text(r, "ann", "g1", "5");
    delivery_relay_for(r, &y, 300);
    owed_assert_whole(r, "ann", 5);
    owed_assert_whole(r, "bob", 5);
    Mesh__InboxPage *page = fixture_inbox(r, "cat", 0, 50);
    assert_int_equal(page->n_entries, 3);
    assert_int_equal(page->entries[0]->entry->seq, 3);
    assert_int_equal(page->entries[2]->entry->seq, 5);
    assert_int_equal(gap_entries(r), 2);
    fixture_destroy(r);
}

TEST(pending_entries_are_not_resent_as_gap_fills)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann bob");
    relay y = { .deaf = { [FIXTURE_R1] = true } };
    for (int i = 0; i < 300; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    delivery_relay_all(r, &y);
    y.deaf[FIXTURE_R1] = false;
    y.at = r->n_seen; /* drop the first 300 deliveries; later ones arrive */
    for (int i = 0; i < 20; i++) {
        fixture_send_direct(r, "ann", "bob", "late");
    }
    delivery_relay_all(r, &y);
    assert_true(mesh_stats_get(store_core_stats(r->core), STORE_M_APPEND_GAPS) > 0);
    size_t sent = delivery_count(r);
    delivery_relay_for(r, &y, 900);
    assert_in_range(delivery_count(r) - sent, 20, 20 * 6); /* retries back off */
    delivery_relay_for(r, &y, 400); /* The lost deliveries are retried, and each success triggers the next retry. */
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "bob", 320);
    owed_assert_whole(r, "ann", 320);
    assert_int_equal(gap_entries(r), 0);
    fixture_destroy(r);
}

TEST(router_can_request_a_retry)
{
    harness *r = fixture_ready_remote();
    relay y = { .deaf = { [FIXTURE_R1] = true } };
    fixture_send_direct(r, "ann", "bob", "hi");
    const Mesh__Deliver *deliver = delivery_at(r, 0);
    Mesh__Delivered again = MESH__DELIVERED__INIT;
    again.item = deliver->item;
    again.parcel = deliver->parcel;
    again.retry = true;
    MESH_MSG(msg, DELIVERED, delivered, &again);
    fixture_inject(r, FIXTURE_R1, &msg);
    assert_int_equal(delivery_count(r), 1);
    delivery_relay_for(r, &y, 100);
    assert_int_equal(delivery_count(r), 2);
    again.retry = false;
    again.parcel += 7;
    fixture_inject(r, FIXTURE_R1, &msg); /* unknown parcel */
    again.parcel -= 7;
    again.item += 1;
    fixture_inject(r, FIXTURE_R1, &msg); /* unknown item */
    again.item -= 1;
    fixture_inject(r, FIXTURE_R2, &msg); /* from the wrong router */
    assert_int_equal(delivery_pending(r), 1);
    fixture_inject(r, FIXTURE_R1, &msg);
    assert_int_equal(delivery_pending(r), 0);
    fixture_destroy(r);
}

TEST(requested_retries_back_off_exponentially)
{
    harness *r = fixture_ready_remote();
    size_t at = 0;
    fixture_send_direct(r, "ann", "bob", "hi");
    for (int i = 0; i < 60 * 20; i++) { /* a minute */
        for (; at < r->n_seen; at++) {
            if (r->seen[at].msg->body_case == MESH__MSG__BODY_DELIVER) {
                Mesh__Delivered again = MESH__DELIVERED__INIT;
                again.item = r->seen[at].msg->deliver->item;
                again.parcel = r->seen[at].msg->deliver->parcel;
                again.retry = true;
                MESH_MSG(msg, DELIVERED, delivered, &again);
                fixture_inject(r, FIXTURE_R1, &msg);
            }
        }
        fixture_lease(r, FIXTURE_R1, 11, false);
        fixture_sleep(r, 50);
    }
    assert_in_range(delivery_count(r), 10, 20); /* retries after 50, 100, ..., 6400 ms, then every 8 s */
    fixture_destroy(r);
}

TEST(deliveries_wait_until_a_router_connects)
{
    harness *r = fixture_ready_remote();
    relay y = { 0 };
    store_core_down(r->core, FIXTURE_R1, r->now, r->out);
    for (int i = 0; i < 5; i++) {
        fixture_send_direct(r, "ann", "bob", "hi");
    }
    assert_int_equal(delivery_count(r), 0);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_drain(r);
    assert_int_equal(delivery_count(r), 5); /* all five are sent immediately and in order */
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(delivery_at(r, i)->entry->seq, i + 1);
    }
    delivery_relay_for(r, &y, 500);
    assert_int_equal(delivery_pending(r), 0);
    fixture_destroy(r);
}

TEST(ring_change_reassigns_pending_deliveries)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "ann u000 u199");
    relay y = { .two = true, .deaf = { [FIXTURE_R2] = true } };
    store_core_up(r->core, FIXTURE_R2, 22, r->now, r->out);
    fixture_lease(r, FIXTURE_R2, 22, false);
    fixture_run(r);
    char names[200 * 6] = "";
    for (int i = 0; i < 200; i++) {
        sprintf(names + strlen(names), "u%03d ", i);
    }
    fixture_create(r, "ann", "g1", "c", names, MESH__HISTORY_RULE__HISTORY_ALL);
    assert_int_equal(delivery_count(r), 2);
    assert_int_equal(delivery_at(r, 0)->n_users + delivery_at(r, 1)->n_users, 201);
    assert_in_range(delivery_at(r, 0)->n_users, 50, 150);
    delivery_relay_all(r, &y);
    assert_int_equal(delivery_pending(r), 1);
    delivery_relay_for(r, &y, 2700); /* router2's lease expires, so router1 takes over its users */
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R1)->n_routers, 1);
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "ann", 1);
    owed_assert_whole(r, "u000", 1);
    owed_assert_whole(r, "u199", 1);
    fixture_destroy(r);
}

TEST(ring_change_does_not_resend_unmoved_deliveries)
{
    harness *r = fixture_ready_remote();
    fixture_connect(r, "u199");
    relay y = { .two = true, .deaf = { [FIXTURE_R1] = true } };
    char names[200 * 6] = "";
    for (int i = 0; i < 200; i++) {
        sprintf(names + strlen(names), "u%03d ", i);
    }
    fixture_create(r, "ann", "g1", "c", names, MESH__HISTORY_RULE__HISTORY_ALL);
    /* Also test deliveries with a single recipient. When the ring changes, each of these either stays with router1 or
     * moves entirely to router2. */
    fixture_send_direct(r, "ann", "ann", "a note");
    fixture_send_direct(r, "u000", "u000", "another");
    fixture_send_direct(r, "u001", "u001", "another");
    fixture_send_direct(r, "u002", "u002", "another");
    assert_int_equal(delivery_count(r), 5);
    store_core_up(r->core, FIXTURE_R2, 22, r->now, r->out);
    fixture_lease(r, FIXTURE_R2, 22, false);
    fixture_run(r);
    assert_int_equal(ring_fixture_last_ring(r, FIXTURE_R2)->n_routers, 2);
    size_t again = 0, moved = 0, group = 0;
    for (size_t i = 0, n = 0; i < r->n_seen; i++) {
        const Mesh__Msg *msg = r->seen[i].msg;
        if (msg->body_case != MESH__MSG__BODY_DELIVER || n++ < 5) {
            continue;
        }
        moved += r->seen[i].to == FIXTURE_R2 ? msg->deliver->n_users : 0;
        again += r->seen[i].to == FIXTURE_R1 && msg->deliver->n_users == 1 ? 1 : 0;
        group += r->seen[i].to == FIXTURE_R1 ? 1 : 0;
    }
    assert_true(moved > 0);
    assert_int_equal(again, 0); /* deliveries already in flight to router1 are not resent */
    /* Some group members moved to router2. That must not cause a new delivery to router1 for the remaining members. */
    assert_int_equal(group, 0);
    y.deaf[FIXTURE_R1] = false;
    y.at = 0;
    /* Router1 now confirms the original deliveries, which cover the users that did not move. */
    delivery_relay_for(r, &y, 200);
    assert_int_equal(delivery_pending(r), 0);
    owed_assert_whole(r, "u199", 1);
    fixture_destroy(r);
}
