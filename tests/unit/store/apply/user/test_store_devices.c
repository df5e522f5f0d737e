/* Tests inboxes and the devices that read them: appends, cursors, trimming, and which session wins an attach. */
#include "mesh/version.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/push_store.h"

static Mesh__History before(uint64_t seq, uint32_t limit)
{
    Mesh__History h = MESH__HISTORY__INIT;
    h.before = seq;
    h.limit = limit;
    return h;
}

/* ---- inboxes ---- */

static Mesh__AppendResult *append(harness *r, uint64_t seq, uint64_t prev, const char *user)
{
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "g1"), seq, "ann", "text");
    Mesh__Msg *answer = fixture_append(r, &entry, prev, user);
    ASSERT_KIND(answer, APPENDED);
    assert_int_not_equal(answer->appended->era, 0);
    return answer->appended->results[0];
}

TEST(inbox_accepts_each_entry_once_and_in_order)
{
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    Mesh__AppendResult *result = append(r, 3, 0, "bob"); /* bob joined the chat at seq 3 */
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_DONE);
    assert_int_equal(result->inbox_seq, 1);
    result = append(r, 3, 0, "bob");
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_DUP);
    assert_int_equal(result->inbox_seq, 1);
    result = append(r, 5, 4, "bob");
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_GAP);
    assert_int_equal(result->expected, 3);
    result = append(r, 4, 3, "bob");
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_DONE);
    assert_int_equal(result->inbox_seq, 2);
    result = append(r, 9, 4, "bob"); /* bob was not a member for seqs 5 to 8 */
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_DONE);
    result = append(r, 7, 6, "bob");
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_DUP);
    assert_int_equal(result->inbox_seq, 3);

    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(append(r, 10, 9, "bob")->inbox_seq, 4);
    Mesh__InboxPage *page = fixture_inbox(r, "bob", 1, 2);
    assert_int_equal(page->n_entries, 2);
    assert_int_equal(page->head, 4);
    assert_int_equal(page->entries[0]->inbox_seq, 2);
    assert_int_equal(page->entries[0]->entry->seq, 4);
    assert_string_equal(page->entries[0]->entry->chat, "default/g1");
    assert_int_equal(page->entries[1]->entry->seq, 9);
    assert_int_equal(fixture_inbox(r, "bob", 4, 2)->n_entries, 0);
    assert_int_equal(fixture_inbox(r, "nobody", 0, 2)->head, 0);
    fixture_destroy(r);
}

TEST(append_results_follow_the_order_of_recipients)
{
    harness *r = fixture_ready();
    append(r, 1, 0, "bob");
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "g1"), 2, "ann", "text");
    Mesh__Appended *appended = fixture_append(r, &entry, 1, "ann bob ann")->appended;
    assert_int_equal(appended->n_results, 3);
    assert_int_equal(appended->results[0]->state, MESH__APPEND_STATE__APPEND_GAP);
    assert_int_equal(appended->results[1]->state, MESH__APPEND_STATE__APPEND_DONE);
    assert_int_equal(appended->results[2]->state, MESH__APPEND_STATE__APPEND_GAP);
    fixture_destroy(r);
}

TEST(long_bodies_are_read_from_the_chat)
{
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    char text[2000];
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    fixture_send_direct(r, "ann", "bob", text);
    Mesh__Entry *stored = fixture_history(r, "bob", fixture_direct(r, "ann", "bob"), before(0, 5))->page->entries[0];
    fixture_append(r, stored, 0, "bob ann");
    store_key key;
    mesh_buf value = { 0 };
    store_key_inbox(&key, mesh_id_slot(mesh_conf_hash_key(r->conf), "default/bob"), "default/bob", 1);
    assert_int_equal(store_kv_get(r->kv, store_key_slice(&key), &value), MESH_OK);
    assert_true(value.size < 300);
    mesh_buf_fini(&value);
    Mesh__Entry *read = fixture_inbox(r, "bob", 0, 5)->entries[0]->entry;
    assert_int_equal(read->body.len, sizeof text - 1);
    assert_false(read->body_elsewhere);
    assert_string_equal(read->chat, stored->chat);
    assert_int_equal(read->id, stored->id);
    fixture_destroy(r);
}

TEST(router_with_an_outdated_epoch_is_rejected)
{
    harness *r = fixture_ready();
    append(r, 1, 0, "bob");
    r->epoch = 5;
    ASSERT_KIND(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), ATTACHED);
    r->epoch = 4;
    Mesh__AppendResult *result = append(r, 2, 1, "bob");
    assert_int_equal(result->state, MESH__APPEND_STATE__APPEND_REFUSED);
    Mesh__Msg *answer = fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    ASSERT_FAULT(answer, FAULT_NOT_OWNER);
    assert_int_equal(answer->fault->expected, 5);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    ASSERT_FAULT(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), FAULT_NOT_OWNER);
    r->epoch = 5;
    assert_int_equal(append(r, 2, 1, "bob")->state, MESH__APPEND_STATE__APPEND_DONE);
    fixture_destroy(r);
}

TEST(unusable_cursor_causes_a_resync)
{
    harness *r = fixture_ready();
    fixture_connect(r, "bob");
    for (uint64_t seq = 1; seq <= 5; seq++) {
        append(r, seq, seq - 1, "bob");
    }
    Mesh__Attached *a = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached;
    assert_true(a->resync);
    assert_int_equal(a->head, 5);
    assert_int_equal(a->after, 5);
    uint64_t era = a->era;
    a = fixture_hello(r, "bob", "phone", era, 2)->attached;
    assert_false(a->resync);
    assert_int_equal(a->after, 2);
    assert_true(fixture_hello(r, "bob", "phone", era + 1, 2)->attached->resync);
    assert_true(fixture_hello(r, "bob", "phone", era, 6)->attached->resync);
    assert_false(fixture_hello(r, "bob", "phone", era, 5)->attached->resync);
    assert_false(fixture_hello(r, "new", "phone", era, 0)->attached->resync);
    fixture_destroy(r);
}

TEST(new_session_replaces_the_old_one)
{
    harness *r = fixture_ready();
    Mesh__Attached *first = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached;
    assert_int_equal(first->generation, 1);
    Mesh__Attach again = MESH__ATTACH__INIT;
    again.session = 1;
    again.has_cursor = true;
    again.era = first->era;
    again.generation = 1;
    Mesh__Msg *answer = fixture_attach(r, &again, "bob", "phone");
    ASSERT_KIND(answer, ATTACHED);
    assert_int_equal(answer->attached->generation, 1);
    assert_int_equal(fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->generation, 2);
    ASSERT_FAULT(fixture_attach(r, &again, "bob", "phone"), FAULT_REPLACED);
    ASSERT_KIND(fixture_attach(r, &again, "bob", "tablet"), ATTACHED);
    fixture_destroy(r);
}

/* Attaches bob's phone. `generation` is the number that the store gave the session at its first attach, or 0 for a new
 * session. */
static Mesh__Msg *attach_of(harness *r, uint64_t attempt, uint64_t generation)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.session = 100 + attempt;
    attach.fresh = generation == 0;
    attach.generation = generation;
    attach.attempt = attempt;
    return fixture_attach(r, &attach, "bob", "phone");
}

static uint64_t generation_of(harness *r, uint64_t attempt, uint64_t generation)
{
    Mesh__Msg *answer = attach_of(r, attempt, generation);
    ASSERT_KIND(answer, ATTACHED);
    return answer->attached->generation;
}

TEST(older_attempt_does_not_raise_the_generation)
{
    harness *r = fixture_ready();
    assert_int_equal(generation_of(r, 7, 0), 1);
    assert_int_equal(generation_of(r, 7, 0), 1); /* retry after a lost response */
    fixture_sleep(r, 50000);
    ASSERT_FAULT(attach_of(r, 6, 0), FAULT_REPLACED);
    /* Reattaching keeps the session's number (its generation). It also counts as activity of the device, so attempt 6
     * is still rejected 50 s later. */
    assert_int_equal(generation_of(r, 7, 1), 1);
    fixture_sleep(r, 50000);
    ASSERT_FAULT(attach_of(r, 6, 0), FAULT_REPLACED);
    assert_int_equal(generation_of(r, 8, 0), 2);
    ASSERT_FAULT(attach_of(r, 7, 1), FAULT_REPLACED);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    ASSERT_FAULT(attach_of(r, 7, 0), FAULT_REPLACED);
    assert_int_equal(generation_of(r, 8, 2), 2);
    fixture_destroy(r);
}

TEST(attach_without_an_attempt_number_is_accepted)
{
    harness *r = fixture_ready();
    ASSERT_KIND(attach_of(r, 7, 0), ATTACHED);
    assert_int_equal(generation_of(r, 0, 0), 2);
    /* The previous attach had no attempt number (the device's own count of its connections), so the store cannot
     * compare attempts. It compares its own session numbers instead, and rejects generation 1 as older than 2. */
    ASSERT_FAULT(attach_of(r, 7, 1), FAULT_REPLACED);
    assert_int_equal(generation_of(r, 3, 0), 3);
    fixture_destroy(r);
}

/* A device numbers its connection attempts, and may derive the numbers from its clock. If it loses its state and its
 * clock is set back, it sends lower numbers. The store accepts those once the device has been inactive for a minute. */
TEST(lower_attempt_is_accepted_after_a_minute)
{
    harness *r = fixture_ready();
    ASSERT_KIND(attach_of(r, 1000, 0), ATTACHED);
    fixture_sleep(r, 59000);
    ASSERT_FAULT(attach_of(r, 5, 0), FAULT_REPLACED); /* a rejected attach does not count as activity */
    fixture_sleep(r, 1100);
    assert_int_equal(generation_of(r, 5, 0), 2);
    ASSERT_FAULT(attach_of(r, 4, 0), FAULT_REPLACED);
    r->now.wall -= 61000; /* the store's own clock jumps back */
    assert_int_equal(generation_of(r, 3, 0), 3);
    fixture_destroy(r);
}

/* A session with a lower attempt number takes over the device after a minute of silence. The session with the higher
 * number is still alive and then reclaims the device. */
TEST(higher_attempt_reclaims_the_device)
{
    harness *r = fixture_ready();
    ASSERT_KIND(attach_of(r, 7, 0), ATTACHED);
    fixture_sleep(r, 61000);
    assert_int_equal(generation_of(r, 6, 0), 2);
    assert_int_equal(generation_of(r, 7, 1), 3);
    ASSERT_FAULT(attach_of(r, 6, 2), FAULT_REPLACED);
    assert_int_equal(generation_of(r, 7, 9), 9);
    fixture_destroy(r);
}

TEST(least_recently_used_device_is_evicted)
{
    harness *r = fixture_ready();
    for (unsigned i = 0; i <= STORE_DEVICES_MAX; i++) {
        char device[16];
        snprintf(device, sizeof device, "dev%02u", (i + 5) % 40);
        r->now.wall += 1000;
        ASSERT_KIND(fixture_hello(r, "bob", device, 0, UINT64_MAX), ATTACHED);
    }
    assert_int_equal(fixture_rows(r, "v"), STORE_DEVICES_MAX);
    ASSERT_FAULT(fixture_ack(r, "bob", "dev05", 0), FAULT_NOT_FOUND); /* the device that attached first was evicted */
    ASSERT_KIND(fixture_ack(r, "bob", "dev06", 0), DONE);
    fixture_destroy(r);
}

static store_user *bob_of(harness *r)
{
    store_user *bob;
    assert_int_equal(store_users_get(r->core->fsm->users, fixture_qualify(r, "bob"), &bob), MESH_OK);
    return bob;
}

TEST(cursors_only_move_forward)
{
    harness *r = fixture_ready();
    uint64_t era = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->era;
    for (uint64_t seq = 1; seq <= 300; seq++) {
        append(r, seq, seq - 1, "bob");
    }
    ASSERT_FAULT(fixture_ack(r, "bob", "phone", 301), FAULT_ACK_BEYOND);
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 100), DONE);
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 50), DONE);
    assert_int_equal(store_user_device(bob_of(r), "phone")->cursor, 100);
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 200), DONE);
    assert_int_equal(fixture_rows(r, "i"), 100);
    assert_true(fixture_inbox(r, "bob", 199, 5)->trimmed);
    assert_false(fixture_inbox(r, "bob", 200, 5)->trimmed);
    assert_int_equal(fixture_inbox(r, "bob", 200, 5)->entries[0]->inbox_seq, 201);
    /* the last row is kept, because it records the inbox head */
    ASSERT_KIND(fixture_ack(r, "bob", "phone", 300), DONE);
    assert_int_equal(fixture_rows(r, "i"), 1);
    assert_false(fixture_hello(r, "bob", "phone", era, 299)->attached->resync);
    assert_true(fixture_hello(r, "bob", "phone", era, 298)->attached->resync);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(append(r, 301, 300, "bob")->inbox_seq, 301);
    assert_true(fixture_inbox(r, "bob", 298, 5)->trimmed);
    fixture_destroy(r);
}

/* Returns a store in which bob's phone has 100 inbox entries to acknowledge. */
static harness *with_unacked_inbox(void)
{
    harness *r = fixture_ready();
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    for (uint64_t seq = 1; seq <= 100; seq++) {
        append(r, seq, seq - 1, "bob");
    }
    return r;
}

TEST(acknowledged_rows_are_trimmed_every_16_entries)
{
    harness *r = with_unacked_inbox();
    fixture_ack(r, "bob", "phone", 15);
    assert_int_equal(fixture_rows(r, "i"), 100);
    fixture_ack(r, "bob", "phone", 17);
    assert_int_equal(fixture_rows(r, "i"), 100 - 17);
    fixture_ack(r, "bob", "phone", 31);
    assert_int_equal(fixture_rows(r, "i"), 100 - 17);
    assert_int_equal(fixture_inbox(r, "bob", 17, 5)->entries[0]->inbox_seq, 18);
    fixture_destroy(r);
}

TEST(early_trimming_keeps_the_rows_that_another_device_lacks)
{
    harness *r = with_unacked_inbox();
    fixture_hello(r, "bob", "tablet", 0, UINT64_MAX); /* a new device starts at the head, which is 100 */
    for (uint64_t seq = 101; seq <= 120; seq++) {
        append(r, seq, seq - 1, "bob");
    }
    fixture_ack(r, "bob", "phone", 120);
    assert_int_equal(fixture_rows(r, "i"), 20);
    assert_int_equal(fixture_inbox(r, "bob", 100, 5)->entries[0]->inbox_seq, 101);
    fixture_destroy(r);
}

TEST(user_with_a_push_registration_is_not_trimmed_early)
{
    harness *r = with_unacked_inbox();
    ASSERT_KIND(fixture_register(r, "bob", "phone", "bob-1"), DONE);
    fixture_ack(r, "bob", "phone", 100);
    assert_int_equal(fixture_rows(r, "i"), 100);
    fixture_destroy(r);
}

/* A replica that runs the previous release must produce the same rows from the same log. */
TEST(lower_level_does_not_trim_early)
{
    fixture_at_level(STORE_GROUP_LEVEL_EARLY_TRIM - 1);
    harness *r = with_unacked_inbox();
    fixture_ack(r, "bob", "phone", 100);
    assert_int_equal(fixture_rows(r, "i"), 100);
    fixture_destroy(r);
}

TEST(slowest_device_keeps_inbox_rows_for_a_month)
{
    harness *r = fixture_ready();
    uint64_t era = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->era;
    fixture_hello(r, "bob", "tablet", 0, UINT64_MAX);
    for (uint64_t seq = 1; seq <= 600; seq++) {
        append(r, seq, seq - 1, "bob");
    }
    fixture_ack(r, "bob", "phone", 500);
    assert_int_equal(fixture_rows(r, "i"), 600);
    /* The tablet was sent 400 entries but acknowledged only 160, so its cursor is 160. The tablet stays fewer than
     * STORE_INBOX_ABSENT_ROWS entries behind, so it never counts as absent. The inbox therefore keeps the
     * unacknowledged rows until they reach the age limit. */
    Mesh__Attach again = MESH__ATTACH__INIT;
    again.has_cursor = true;
    again.era = era;
    again.generation = 1;
    again.after = 400;
    again.acked = 160;
    ASSERT_KIND(fixture_attach(r, &again, "bob", "tablet"), ATTACHED);
    fixture_ack(r, "bob", "phone", 520);
    assert_int_equal(fixture_rows(r, "i"), 440);
    r->now.wall += STORE_INBOX_KEEP_MS + 1000;
    append(r, 601, 600, "bob");
    fixture_ack(r, "bob", "phone", 601);
    fixture_ack(r, "bob", "phone", 601);
    assert_int_equal(fixture_rows(r, "i"), 440 + 1); /* old rows expire only at a multiple of 128 */
    for (uint64_t seq = 602; seq <= 650; seq++) {
        append(r, seq, seq - 1, "bob");
    }
    fixture_ack(r, "bob", "phone", 650);
    assert_int_equal(fixture_rows(r, "i"), 50); /* only the recent rows are kept for the tablet */
    assert_true(fixture_hello(r, "bob", "tablet", era, 160)->attached->resync);
    fixture_destroy(r);
}

TEST(display_name_survives_a_restart)
{
    harness *r = fixture_ready();
    Mesh__Profile profile = MESH__PROFILE__INIT;
    profile.user = fixture_qualify(r, "bob");
    profile.name = mesh_arena_strdup(r->arena, "Bob");
    MESH_MSG(msg, PROFILE, profile, &profile);
    msg.key = profile.user;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_string_equal(fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached->name, "Bob");
    fixture_destroy(r);
}
