/* Tests inboxes on the chat's own shard, which are written by the same log entry as the message. */
#include "tests/fixtures/store/store.h"

#include "mesh/msg/ring.h"
#include "store/apply/model/fsm_state.h"

static const Mesh__Deliver *last_deliver(const harness *r)
{
    for (size_t i = r->n_seen; i-- > 0;) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER) {
            return r->seen[i].msg->deliver;
        }
    }
    return NULL;
}

/* Returns the last delivery to this user. Recipients on another shard get a separate delivery. */
static const Mesh__Deliver *deliver_to(harness *r, const char *user)
{
    const char *qid = fixture_qualify(r, user);
    for (size_t i = r->n_seen; i-- > 0;) {
        const Mesh__Msg *msg = r->seen[i].msg;
        for (size_t k = 0; msg->body_case == MESH__MSG__BODY_DELIVER && k < msg->deliver->n_users; k++) {
            if (strcmp(msg->deliver->users[k]->user, qid) == 0) {
                return msg->deliver;
            }
        }
    }
    return NULL;
}

static uint64_t inbox_seq_of(harness *r, const Mesh__Deliver *deliver, const char *user)
{
    const char *qid = fixture_qualify(r, user);
    for (size_t i = 0; i < deliver->n_users; i++) {
        if (strcmp(deliver->users[i]->user, qid) == 0) {
            return deliver->users[i]->inbox_seq;
        }
    }
    fail_msg("%s is not a recipient", user);
    return 0;
}

static uint64_t stat_of(harness *r, unsigned stat)
{
    return mesh_stats_get(store_core_stats(r->core), stat);
}

static void confirm(harness *r, const Mesh__Deliver *deliver)
{
    Mesh__Delivered delivered = MESH__DELIVERED__INIT;
    delivered.item = deliver->item;
    delivered.parcel = deliver->parcel;
    MESH_MSG(msg, DELIVERED, delivered, &delivered);
    fixture_inject(r, FIXTURE_R1, &msg);
    fixture_run(r);
}

TEST(message_reaches_local_inboxes_in_the_same_commit)
{
    harness *r = fixture_ready();
    fixture_connect(r, "ann bob");
    uint64_t entries = stat_of(r, STORE_M_ENTRIES);
    fixture_send_direct(r, "ann", "bob", "one");
    assert_int_equal(stat_of(r, STORE_M_ENTRIES), entries + 1);
    const Mesh__Deliver *deliver = last_deliver(r);
    assert_non_null(deliver);
    assert_int_not_equal(deliver->era, 0);
    assert_int_equal(inbox_seq_of(r, deliver, "ann"), 1);
    assert_int_equal(inbox_seq_of(r, deliver, "bob"), 1);
    Mesh__InboxPage *page = fixture_inbox(r, "bob", 0, 10);
    assert_int_equal(page->head, 1);
    assert_int_equal(page->era, deliver->era);
    assert_int_equal(page->entries[0]->entry->seq, 1);
    assert_int_equal(stat_of(r, STORE_M_OUTBOX_ITEMS), 1); /* the router must still notify the sessions */
    confirm(r, deliver);
    assert_int_equal(stat_of(r, STORE_M_OUTBOX_ITEMS), 0);
    fixture_destroy(r);
}

/* Returns a user name whose slot number is at least MESH_SLOTS / 2. */
static const char *upper_name(harness *r)
{
    for (unsigned i = 0;; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        if (mesh_id_slot(mesh_conf_hash_key(r->conf), fixture_qualify(r, name)) >= MESH_SLOTS / 2) {
            return mesh_arena_strdup(r->arena, name);
        }
    }
}

static const char *lower_name(harness *r)
{
    for (unsigned i = 0;; i++) {
        char name[16];
        snprintf(name, sizeof name, "l%u", i);
        if (mesh_id_slot(mesh_conf_hash_key(r->conf), fixture_qualify(r, name)) < MESH_SLOTS / 2) {
            return mesh_arena_strdup(r->arena, name);
        }
    }
}

TEST(inboxes_on_another_shard_use_the_outbox)
{
    harness *r = fixture_new();
    store_core_destroy(&r->core);
    fixture_assign_remote_slots(r, MESH_SLOTS / 2);
    fixture_open_core(r);
    r->epoch = 2;
    fixture_with_router(r);
    const char *here = lower_name(r);
    const char *there = upper_name(r);
    fixture_send_direct(r, here, there, "one");
    assert_int_equal(inbox_seq_of(r, deliver_to(r, here), here), 1);
    const Mesh__Deliver *deliver = deliver_to(r, there);
    assert_int_equal(inbox_seq_of(r, deliver, there), 0);
    assert_int_equal(fixture_inbox(r, there, 0, 10)->head, 0);
    Mesh__Msg *answer = fixture_append(r, deliver->entry, 0, there);
    assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
    fixture_destroy(r);
}

TEST(fence_from_a_newer_ring_forces_appends_for_all_recipients)
{
    harness *r = fixture_ready();
    r->epoch = 9;
    ASSERT_KIND(fixture_hello(r, "bob", "phone", 0, UINT64_MAX), ATTACHED);
    fixture_send_direct(r, "ann", "bob", "one");
    assert_int_equal(last_deliver(r)->era, 0);
    fixture_close(r); /* the fence survives a restart */
    fixture_open(r);
    fixture_with_router(r);
    fixture_send_direct(r, "ann", "bob", "two");
    assert_int_equal(last_deliver(r)->era, 0);
    /* bob attached with ring version (epoch) 9, so the store rejects lower epochs for his slot. Each router restart
     * raises the epoch, so restart the router until the epoch exceeds 9. */
    for (uint64_t boot = 12; boot < 24; boot++) {
        fixture_lease(r, FIXTURE_R1, boot, false);
        fixture_run(r);
    }
    fixture_send_direct(r, "ann", "bob", "three");
    assert_int_not_equal(last_deliver(r)->era, 0);
    fixture_destroy(r);
}

TEST(delivery_after_a_restart_uses_the_existing_inbox_rows)
{
    harness *r = fixture_ready();
    fixture_send_direct(r, "ann", "bob", "one");
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    fixture_clear_seen(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_run(r);
    const Mesh__Deliver *first = last_deliver(r);
    assert_non_null(first);
    assert_int_equal(first->entry->seq, 1);
    assert_int_equal(inbox_seq_of(r, first, "bob"), 1);
    fixture_send_direct(r, "ann", "bob", "two");
    fixture_clear_seen(r);
    /* No delivery was confirmed, but only entry 2 is resent. bob's inbox is on this shard and already has both entries,
     * so one delivery is enough to make the router read the inbox. */
    fixture_sleep(r, STORE_RESEND_MS);
    for (size_t i = 0; i < r->n_seen; i++) {
        const Mesh__Msg *msg = r->seen[i].msg;
        assert_true(msg->body_case != MESH__MSG__BODY_DELIVER || msg->deliver->entry->seq == 2);
    }
    assert_int_equal(inbox_seq_of(r, last_deliver(r), "bob"), 2);
    assert_int_equal(stat_of(r, STORE_M_OUTBOX_ITEMS), 1);
    fixture_destroy(r);
}

/* Returns n member names: m000, m001 and so on. */
static char *many_names(harness *r, unsigned n)
{
    mesh_buf names = { 0 };
    for (unsigned i = 0; i < n; i++) {
        char name[16];
        snprintf(name, sizeof name, "m%03u ", i);
        mesh_buf_puts(&names, name);
    }
    mesh_buf_put(&names, "", 1);
    char *copy = mesh_arena_strdup(r->arena, (char *)names.data);
    mesh_buf_fini(&names);
    return copy;
}

TEST(inbox_writes_per_log_entry_are_limited)
{
    harness *r = fixture_ready();
    enum { FIT = STORE_ENTRY_APPENDS_MAX / MESH_GROUP_MAX, SENDS = FIT + 2 };
    fixture_create(r, "m000", "crowd", "c1", many_names(r, MESH_GROUP_MAX), MESH__HISTORY_RULE__HISTORY_ALL);
    for (unsigned i = 0; i < SENDS; i++) { /* all in one turn: one log entry */
        Mesh__Send send = fixture_send_body(r, "m000", fixture_qualify(r, "crowd"), NULL, fixture_id(r), "hi");
        MESH_MSG(msg, SEND, send, &send);
        msg.key = send.chat;
        msg.corr = ++r->corr;
        fixture_inject(r, FIXTURE_R1, &msg);
    }
    uint64_t entries = stat_of(r, STORE_M_ENTRIES);
    fixture_clear_seen(r);
    fixture_run(r);
    assert_int_equal(stat_of(r, STORE_M_ENTRIES), entries + 1);
    /* The inbox has the group's creation entry, which an earlier log entry wrote, and FIT messages. */
    assert_int_equal(fixture_inbox(r, "m999", 0, 1)->head, 1 + FIT);

    /* A later message is not written to the inbox directly. It waits until the outbox has delivered the earlier
     * messages in order. */
    fixture_post_text(r, "m000", "crowd", "later");
    assert_int_equal(fixture_inbox(r, "m999", 0, 1)->head, 1 + FIT);
    assert_int_equal(inbox_seq_of(r, last_deliver(r), "m999"), 0);
    Mesh__Entry next = fixture_entry(r, fixture_qualify(r, "crowd"), 1 + FIT + 1, "m000", "hi");
    ASSERT_KIND(fixture_append(r, &next, 1 + FIT, "m999"), APPENDED);
    assert_int_equal(fixture_inbox(r, "m999", 0, 1)->head, 1 + FIT + 1);
    fixture_destroy(r);
}
