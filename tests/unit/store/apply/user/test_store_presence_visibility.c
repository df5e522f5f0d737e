/* Tests presence visibility: who can see a user's online status and last seen time. */
#include "tests/fixtures/store/delivery.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/presence.h"
#include "tests/fixtures/store/two_shards.h"

#define KNOWN MESH__CIRCLE__CIRCLE_KNOWN
#define CONTACTS MESH__CIRCLE__CIRCLE_CONTACTS
#define NOBODY MESH__CIRCLE__CIRCLE_NOBODY

/* Restarts the store from its disk and reconnects the router. */
static void restart(harness *r)
{
    fixture_close(r);
    fixture_open(r);
    store_core_up(r->core, FIXTURE_R1, 11, r->now, r->out);
    fixture_run(r);
}

TEST(presence_is_visible_to_contacts_and_message_recipients)
{
    harness *r = fixture_with_users("ann bob cat dan", NULL);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan ann"), "0 0 0 3");
    ASSERT_KIND(fixture_contact(r, "ann", "bob", true), DONE);
    fixture_send_direct(r, "ann", "cat", "hi");
    fixture_send_direct(r, "dan", "ann", "hi"); /* reveals dan to ann, but not ann to dan */
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "3 3 0");
    assert_string_equal(fixture_visibility(r, "dan", "ann"), "3");
    assert_string_equal(fixture_visibility(r, "bob", "ann"), "0");
    ASSERT_KIND(fixture_contact(r, "ann", "bob", false), DONE);
    restart(r);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "0 3 0");
    fixture_destroy(r);
}

/* A user can read, react to and even hide a message from a non-contact without becoming visible. */
TEST(only_sending_a_message_reveals_presence)
{
    harness *r = fixture_with_users("ann eve", "ann");
    char *chat = fixture_direct(r, "ann", "eve");
    fixture_send_direct(r, "eve", "ann", "hello");
    ASSERT_KIND(fixture_read(r, "ann", chat, 1), DONE);
    ASSERT_KIND(change_react(r, "ann", chat, 1, "+1", false), SENT);
    ASSERT_KIND(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_HIDE, 1), SENT);
    ASSERT_KIND(fixture_set(r, "ann", MESH__STATE_OP__STATE_ANSWER, chat, 0), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "eve"), "0");
    fixture_send_direct(r, "ann", "eve", "who are you?");
    assert_string_equal(fixture_visibility(r, "ann", "eve"), "3");
    ASSERT_KIND(fixture_edit(r, "ann", chat, "l", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    assert_string_equal(fixture_visibility(r, "ann", "eve"), "3"); /* leaving the chat does not change the visibility */
    fixture_destroy(r);
}

TEST(block_hides_presence_in_both_directions)
{
    harness *r = fixture_with_users("ann bob", NULL);
    ASSERT_KIND(fixture_contact(r, "ann", "bob", true), DONE);
    ASSERT_KIND(fixture_contact(r, "bob", "ann", true), DONE);
    uint64_t head = fixture_state(r, "bob", 0)->head;
    fixture_clear_seen(r);
    ASSERT_KIND(fixture_block_and_deliver(r, "ann", "bob", true), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob"), "0");
    assert_string_equal(fixture_visibility(r, "bob", "ann"), "0");
    assert_int_equal(fixture_state(r, "bob", 0)->head, head); /* bob's devices get no update */
    ASSERT_KIND(fixture_block_and_deliver(r, "ann", "bob", false), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob"), "3");
    assert_string_equal(fixture_visibility(r, "bob", "ann"), "3");
    fixture_destroy(r);
}

/* Counts the notifications to the router that the visibility of `user` may have changed. Asserts that each one is sent
 * before the response to the append that caused it. */
static unsigned count_notifications(harness *r, const char *user)
{
    unsigned n = 0;
    bool last = false;
    for (size_t i = 0; i < r->n_seen; i++) {
        const Mesh__Msg *msg = r->seen[i].msg;
        if (msg->body_case == MESH__MSG__BODY_PERMIT) {
            assert_int_equal(r->seen[i].to, FIXTURE_R1);
            assert_string_equal(msg->permit->user, fixture_qualify(r, user));
            last = true;
            n++;
        } else if (msg->body_case == MESH__MSG__BODY_APPENDED) {
            assert_true(last);
            last = false;
        }
    }
    assert_false(last);
    return n;
}

/* The blocked user's router caches who may see that user's presence, but the block request does not pass through that
 * router. The store must therefore repeat its notification until the router acknowledges the block. */
TEST(blocked_users_router_is_notified_until_it_confirms)
{
    harness *r = fixture_with_users("ann bob", NULL);
    relay router = { .mute = true };
    fixture_clear_seen(r);
    ASSERT_KIND(fixture_block(r, "ann", "bob", true), DONE);
    delivery_relay_for(r, &router, 3000);
    unsigned n = count_notifications(r, "bob");
    assert_true(n > 1);
    fixture_clear_seen(r);
    router = (relay){ 0 };
    restart(r); /* the notification is still pending after a restart */
    delivery_relay_for(r, &router, 10000);
    assert_int_equal(count_notifications(r, "bob"), 1);
    assert_int_equal(delivery_pending(r), 0);
    fixture_destroy(r);
}

TEST(block_hides_presence_across_shards)
{
    pair *p = pair_new();
    harness *anns = p->shards[0], *bobs = p->shards[1];
    const char *ann = pair_name_on_shard(p, "ann", 0), *bob = pair_name_on_shard(p, "bob", 1);
    fixture_hello(anns, ann, "phone", 0, UINT64_MAX);
    fixture_hello(bobs, bob, "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_contact(bobs, bob, ann, true), DONE);
    ASSERT_KIND(fixture_block(anns, ann, bob, true), DONE);
    p->lost = 2; /* the notice arrives twice */
    pair_settle(p);
    assert_string_equal(fixture_visibility(bobs, bob, ann), "0");
    pair_move(p, fixture_qualify(bobs, bob), 0);
    assert_string_equal(fixture_visibility(anns, bob, ann), "0");
    ASSERT_KIND(fixture_block(anns, ann, bob, false), DONE);
    pair_settle(p);
    assert_string_equal(fixture_visibility(anns, bob, ann), "3");
    pair_destroy(p);
}

TEST(user_can_choose_the_audience)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(fixture_contact(r, "ann", "bob", true), DONE);
    fixture_send_direct(r, "ann", "cat", "hi");
    ASSERT_KIND(fixture_audience(r, "ann", CONTACTS, "", NOBODY, ""), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "1 0 0");
    ASSERT_KIND(fixture_audience(r, "ann", KNOWN, "bob", CONTACTS, ""), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "2 1 0");
    /* Each rule is followed by a list of exceptions. The online status is hidden from everyone except dan. The
     * last-seen time is visible to known users except bob and dan. */
    ASSERT_KIND(fixture_audience(r, "ann", NOBODY, "dan", KNOWN, "bob dan"), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "0 2 1");
    ASSERT_KIND(fixture_block_and_deliver(r, "ann", "dan", true), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "0 2 0");
    ASSERT_KIND(fixture_audience(r, "ann", KNOWN, "", KNOWN, ""), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "bob cat dan"), "3 3 0");
    fixture_destroy(r);
}

/* A user who hides their last seen time may not see the last seen times of others. The user's edges therefore need the
 * `hides_last_seen` flag. */
TEST(attach_reports_that_last_seen_is_hidden)
{
    harness *r = fixture_with_users("ann", NULL);
    assert_false(fixture_hello(r, "ann", "phone", 0, UINT64_MAX)->attached->hides_last_seen);
    ASSERT_KIND(fixture_audience(r, "ann", KNOWN, "", NOBODY, ""), DONE);
    assert_true(fixture_hello(r, "ann", "phone", 0, UINT64_MAX)->attached->hides_last_seen);
    assert_int_equal(fixture_last_state_update(r, "ann")->items[0]->audience->last_seen->to, NOBODY);
    ASSERT_KIND(fixture_audience(r, "ann", NOBODY, "", CONTACTS, ""), DONE);
    assert_false(fixture_hello(r, "ann", "phone", 0, UINT64_MAX)->attached->hides_last_seen);
    fixture_destroy(r);
}

static const char *bytes_for(harness *r, const char *user)
{
    Mesh__Permits permits = *fixture_permits(r, user, "eve");
    mesh_buf packed = { 0 };
    permits.user = (char *)(uintptr_t) "";
    mesh_wire_pack(&permits, &packed);
    char *hex = mesh_arena_alloc(r->arena, 2 * packed.size + 1);
    for (size_t i = 0; i < packed.size; i++) {
        snprintf(hex + 2 * i, 3, "%02x", packed.data[i]);
    }
    hex[2 * packed.size] = '\0';
    mesh_buf_fini(&packed);
    return hex;
}

TEST(all_denied_responses_are_identical)
{
    harness *r = fixture_with_users("eve stranger blocked blocker hidden", NULL);
    static const char *const users[] = { "stranger", "blocked", "blocker", "hidden" };
    const char *none = bytes_for(r, "nonexistent");
    for (size_t i = 0; i < 4; i++) {
        fixture_active(r, users[i], "phone");
        ASSERT_KIND(fixture_status(r, users[i], MESH__STATUS_SHOW__STATUS_BUSY, "in a meeting", 0), DONE);
        if (i > 0) {
            ASSERT_KIND(fixture_contact(r, users[i], "eve", true), DONE);
            assert_string_not_equal(bytes_for(r, users[i]), none);
        }
    }
    ASSERT_KIND(fixture_block_and_deliver(r, "eve", "blocked", true), DONE);
    ASSERT_KIND(fixture_block_and_deliver(r, "blocker", "eve", true), DONE);
    ASSERT_KIND(fixture_audience(r, "hidden", NOBODY, "", NOBODY, ""), DONE);
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(bytes_for(r, users[i]), none);
    }
    fixture_destroy(r);
}

/* Every denied presence lookup must need the same number of disk reads. Otherwise the response time would reveal why
 * the presence is hidden. */
TEST(all_denied_lookups_need_the_same_disk_reads)
{
    harness *r = fixture_with_users("eve stranger blocker hidden", NULL);
    static const char *const users[] = { "nonexistent", "stranger", "blocker", "hidden" };
    fixture_active(r, "stranger", "phone");
    ASSERT_KIND(fixture_status(r, "stranger", MESH__STATUS_SHOW__STATUS_BUSY, "in a meeting", 0), DONE);
    ASSERT_KIND(fixture_contact(r, "hidden", "eve", true), DONE);
    ASSERT_KIND(fixture_audience(r, "hidden", NOBODY, "", NOBODY, ""), DONE);
    ASSERT_KIND(fixture_block_and_deliver(r, "blocker", "eve", true), DONE);
    unsigned first = 0;
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(fixture_visibility(r, users[i], "eve"), "0"); /* loads the user into the cache */
        unsigned before = sim_disk_reads(r->disk);
        assert_string_equal(fixture_visibility(r, users[i], "eve"), "0");
        unsigned reads = sim_disk_reads(r->disk) - before;
        first = i == 0 ? reads : first;
        assert_int_equal(reads, first);
    }
    assert_true(first > 0);
    fixture_destroy(r);
}

/* ---- comparison with a simple model ---- */

#define PEOPLE 5

typedef struct model {
    bool contact[PEOPLE][PEOPLE], wrote[PEOPLE][PEOPLE], blocks[PEOPLE][PEOPLE];
    Mesh__Circle circle[PEOPLE][2];
    int except[PEOPLE][2];
} model;

static const char *const names[PEOPLE] = { "ann", "bob", "cat", "dan", "eve" };

static unsigned expected(const model *m, int user, int watcher)
{
    unsigned may = 0;
    for (int i = 0; i < 2; i++) {
        bool excepted = m->except[user][i] == watcher, in = false;
        switch (m->circle[user][i]) {
        case KNOWN:
            in = (m->contact[user][watcher] || m->wrote[user][watcher]) && !excepted;
            break;
        case CONTACTS:
            in = m->contact[user][watcher] && !excepted;
            break;
        default:
            in = excepted;
        }
        may |= in && !m->blocks[user][watcher] && !m->blocks[watcher][user] ? 1u << i : 0;
    }
    return user == watcher ? 3 : may;
}

static void some_change(harness *r, model *m, unsigned dice)
{
    unsigned by = dice % PEOPLE, to = dice / 8 % PEOPLE;
    bool on = dice / 64 % 2;
    if (by == to) {
        return;
    }
    switch (dice / 128 % 4) {
    case 0:
        ASSERT_KIND(fixture_contact(r, names[by], names[to], on), DONE);
        m->contact[by][to] = on;
        break;
    case 1:
        ASSERT_KIND(fixture_block_and_deliver(r, names[by], names[to], on), DONE);
        m->blocks[by][to] = on;
        break;
    case 2:
        if (!m->blocks[by][to]) {
            fixture_send_direct(r, names[by], names[to], "hi");
            m->wrote[by][to] = true;
        }
        break;
    default:
        m->circle[by][0] = (Mesh__Circle)(dice / 512 % 3);
        m->circle[by][1] = (Mesh__Circle)(dice / 2048 % 3);
        m->except[by][0] = on ? (int)to : -1;
        m->except[by][1] = on ? -1 : (int)to;
        ASSERT_KIND(fixture_audience(r, names[by], m->circle[by][0], on ? names[to] : "", m->circle[by][1],
                                     on ? "" : names[to]),
                    DONE);
    }
}

TEST(visibility_matches_the_model)
{
    harness *r = fixture_with_users("ann bob cat dan eve", NULL);
    model m = { 0 };
    uint32_t dice = 12345;
    memset(m.except, -1, sizeof m.except);
    for (int step = 0; step < 600; step++) {
        dice = dice * 1103515245u + 12345u;
        some_change(r, &m, dice >> 8);
        int user = step % PEOPLE;
        const Mesh__Permits *permits = fixture_permits(r, names[user], "ann bob cat dan eve");
        for (int watcher = 0; watcher < PEOPLE; watcher++) {
            assert_int_equal(permits->may[watcher], expected(&m, user, watcher));
        }
        if (step % 50 == 49) {
            restart(r);
        }
        fixture_clear_seen(r);
    }
    fixture_destroy(r);
}
