/* Tests receipts when users and their chat are on different shards, with store and router failures. */
#include "store/apply/notice/notice.h"
#include "tests/fixtures/store/two_shards.h"

/* Ann and her chat with bob are on shard 0. Bob is on shard 1. */
typedef struct cast {
    pair *p;
    const char *ann, *bob;
    char *chat;
    harness *anns, *bobs, *chats;
} cast;

static cast cast_new(void)
{
    cast c = { .p = pair_new() };
    c.ann = pair_name_on_shard(c.p, "ann", 0);
    for (unsigned i = 0;; i++) {
        char like[16];
        snprintf(like, sizeof like, "bob%u-", i);
        c.bob = pair_name_on_shard(c.p, like, 1);
        c.chat = fixture_direct(c.p->shards[0], c.ann, c.bob);
        if (pair_of(c.p, c.chat) == c.p->shards[0]) {
            break;
        }
    }
    c.anns = c.chats = c.p->shards[0];
    c.bobs = c.p->shards[1];
    fixture_hello(c.anns, c.ann, "phone", 0, UINT64_MAX);
    fixture_hello(c.bobs, c.bob, "phone", 0, UINT64_MAX);
    return c;
}

TEST(receipts_cross_shards_through_the_outbox)
{
    cast c = cast_new();
    fixture_send_direct(c.chats, c.ann, c.bob, "one");
    pair_settle(c.p);
    ASSERT_KIND(fixture_ack_delivered(c.bobs, c.bob, "phone", 1), DONE);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_delivered_seq, 0);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_delivered_seq, 1);
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_read_seq, 1);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->read_seq, 1);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->read_count, 1);
    assert_int_equal(fixture_inbox(c.bobs, c.bob, 0, 10)->head, 1); /* receipts add no inbox entries */
    pair_destroy(c.p);
}

/* Posts the shard's latest delivery to bob's shard, which applies it together with its next request. */
static void post_delivery(const cast *c)
{
    size_t i = c->chats->n_seen;
    while (c->chats->seen[--i].msg->body_case != MESH__MSG__BODY_DELIVER) {
        assert_true(i > 0);
    }
    const Mesh__Deliver *deliver = c->chats->seen[i].msg->deliver;
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = deliver->entry;
    append.users = deliver->users;
    append.n_users = deliver->n_users;
    MESH_MSG(msg, APPEND, append, &append);
    (void)fixture_post(c->bobs, FIXTURE_R1, &msg);
}

TEST(setting_reaches_a_chat_that_the_user_joins_in_the_same_log_entry)
{
    for (int hides = 0; hides <= 1; hides++) {
        cast c = cast_new();
        ASSERT_KIND(fixture_settings(c.bobs, c.bob, !hides), DONE);
        fixture_send_direct(c.chats, c.ann, c.bob, "one");
        post_delivery(&c);
        ASSERT_KIND(fixture_settings(c.bobs, c.bob, hides), DONE);
        pair_settle(c.p);
        ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
        assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_read_seq, hides ? 0 : 1);
        pair_destroy(c.p);
    }
}

TEST(receipts_survive_a_restart)
{
    cast c = cast_new();
    fixture_send_direct(c.chats, c.ann, c.bob, "one");
    pair_settle(c.p);
    c.p->deaf = true;
    ASSERT_KIND(fixture_ack_delivered(c.bobs, c.bob, "phone", 1), DONE);
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
    pair_restart(c.p, 0);
    pair_restart(c.p, 1);
    c.p->deaf = false;
    c.p->lost = 2; /* lose two confirmations, so the receipts arrive twice */
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_delivered_seq, 1);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_read_seq, 1);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->read_seq, 1);
    pair_destroy(c.p);
}

/* A delayed read receipt must not clear a later "mark as unread". */
TEST(delayed_receipt_does_not_clear_marked_as_unread)
{
    cast c = cast_new();
    fixture_send_direct(c.chats, c.ann, c.bob, "one");
    pair_settle(c.p);
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
    c.bobs->now.wall += 5000; /* advances only the clock of bob's store */
    ASSERT_KIND(fixture_set(c.bobs, c.bob, MESH__STATE_OP__STATE_UNREAD, c.chat, 1), DONE);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->read_seq, 1);
    assert_true(fixture_chat_state(c.bobs, c.bob, c.chat)->marked_unread);
    c.chats->now.wall += 60000;
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
    pair_settle(c.p);
    assert_false(fixture_chat_state(c.bobs, c.bob, c.chat)->marked_unread);
    pair_destroy(c.p);
}

/* Uses more chats than fit in one log entry, spread over both shards, and restarts a store midway. */
TEST(read_all_resumes_after_a_restart)
{
    cast c = cast_new();
    const unsigned n = STORE_SCAN_CHATS * 5 / 2;
    for (unsigned i = 0; i < n; i++) {
        char name[16];
        snprintf(name, sizeof name, "u%u", i);
        char *chat = fixture_direct(c.anns, name, c.bob);
        fixture_send_direct(pair_of(c.p, chat), name, c.bob, "hello");
    }
    pair_settle(c.p);
    ASSERT_KIND(fixture_set(c.bobs, c.bob, MESH__STATE_OP__STATE_READ_ALL, "", 0), DONE);
    pair_restart(c.p, 1);
    pair_settle(c.p);
    unsigned read = 0;
    uint64_t after = 0;
    for (bool more = true; more;) {
        Mesh__StatePage *page = fixture_state(c.bobs, c.bob, after);
        for (size_t i = 0; i < page->n_items; i++) {
            read += page->items[i]->chat->read_seq == 1 && page->items[i]->chat->read_count == 1 ? 1 : 0;
            after = page->items[i]->state_seq;
        }
        more = page->has_more;
    }
    assert_int_equal(read, n);
    pair_destroy(c.p);
}

/* Returns the number of deliveries that a change of bob's name takes. */
static unsigned rename_bob(const cast *c, char *name, unsigned lost_confirmations)
{
    Mesh__Profile profile = MESH__PROFILE__INIT;
    MESH_MSG(msg, PROFILE, profile, &profile);
    msg.key = profile.user = fixture_qualify(c->bobs, c->bob);
    profile.name = name;
    c->p->deliveries = 0;
    c->p->lost = lost_confirmations;
    ASSERT_KIND(fixture_call(c->bobs, &msg), DONE);
    pair_settle(c->p);
    return c->p->deliveries;
}

/* Like rename_bob, for a ban. Even the first step of its scan goes through the outbox. */
static unsigned ban_bob(const cast *c, unsigned lost_confirmations)
{
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    Mesh__UserBan ban = MESH__USER_BAN__INIT;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    msg.key = revoke.user = fixture_qualify(c->bobs, c->bob);
    revoke.ban = &ban;
    ban.off = true; /* the chats are not told of a repeated ban */
    assert_int_not_equal(fixture_call(c->bobs, &msg)->body_case, MESH__MSG__BODY_FAULT);
    pair_settle(c->p);
    ban.off = false;
    c->p->deliveries = 0;
    c->p->lost = lost_confirmations;
    assert_int_not_equal(fixture_call(c->bobs, &msg)->body_case, MESH__MSG__BODY_FAULT);
    pair_settle(c->p);
    return c->p->deliveries;
}

enum { LOST = 6 };

static cast cast_with_many_chats(void)
{
    cast c = cast_new();
    for (unsigned i = 0; i < STORE_SCAN_CHATS * 9 / 2; i++) {
        char name[16];
        snprintf(name, sizeof name, "g%u", i);
        harness *r = pair_of(c.p, fixture_qualify(c.bobs, name));
        ASSERT_KIND(fixture_create(r, c.bob, name, "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    }
    pair_settle(c.p);
    return c;
}

TEST(repeated_delivery_does_not_fork_a_scan)
{
    cast c = cast_with_many_chats();
    unsigned needed = rename_bob(&c, (char[]){ "Bob" }, 0);
    assert_int_equal(rename_bob(&c, (char[]){ "Robert" }, LOST), needed + LOST);
    needed = ban_bob(&c, 0);
    assert_int_equal(ban_bob(&c, LOST), needed + LOST);
    pair_destroy(c.p);
}

TEST(repeated_delivery_does_not_fork_a_scan_at_level_12)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_2);
    cast c = cast_with_many_chats();
    unsigned needed = rename_bob(&c, (char[]){ "Bob" }, 0);
    assert_int_equal(rename_bob(&c, (char[]){ "Robert" }, LOST), needed + LOST);
    pair_destroy(c.p);
}

/* Changes bob's name, with a limit of one token. */
static Mesh__Msg *paid_write(const cast *c)
{
    Mesh__Payer payer = MESH__PAYER__INIT;
    Mesh__Profile profile = MESH__PROFILE__INIT;
    MESH_MSG(msg, PROFILE, profile, &profile);
    msg.key = payer.user = profile.user = profile.name = fixture_qualify(c->bobs, c->bob);
    payer.rate = payer.burst = 1;
    msg.payer = &payer;
    return fixture_call(c->bobs, &msg);
}

TEST(hide_read_pays_for_its_work_on_other_shards)
{
    static char text[100000];
    memset(text, 'x', sizeof text - 1);
    cast c = cast_new();
    for (int i = 0; i < 3; i++) {
        fixture_send_direct(c.chats, c.ann, c.bob, text);
    }
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 3), DONE);
    pair_settle(c.p);
    ASSERT_KIND(fixture_settings(c.bobs, c.bob, true), DONE);
    pair_settle(c.p);
    ASSERT_KIND(paid_write(&c), DONE);
    ASSERT_KIND(fixture_settings(c.bobs, c.bob, false), DONE);
    pair_settle(c.p);
    ASSERT_FAULT(paid_write(&c), FAULT_RATE_LIMITED);
    pair_destroy(c.p);
}

TEST(hide_read_setting_reaches_chats_on_other_shards)
{
    cast c = cast_new();
    fixture_send_direct(c.chats, c.ann, c.bob, "one");
    pair_settle(c.p);
    ASSERT_KIND(fixture_settings(c.bobs, c.bob, true), DONE);
    pair_settle(c.p);
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_read_seq, 0);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->read_seq, 1);
    assert_string_equal(strchr(fixture_receipts(c.chats, c.ann, c.chat, 1), ':'), ":got");
    pair_destroy(c.p);
}

/* The state feed, the receipts and pending notices (updates for other shards) move with their slot and keep their
 * sequence numbers. */
TEST(state_feed_and_receipts_move_with_their_slot)
{
    cast c = cast_new();
    fixture_send_direct(c.chats, c.ann, c.bob, "one");
    pair_settle(c.p);
    ASSERT_KIND(fixture_ack_delivered(c.bobs, c.bob, "phone", 1), DONE);
    ASSERT_KIND(fixture_draft(c.bobs, c.bob, c.chat, "well", 0), DONE);
    pair_settle(c.p);
    uint64_t head = fixture_state(c.bobs, c.bob, 0)->head;
    pair_move(c.p, fixture_qualify(c.bobs, c.bob), 0);
    c.bobs = pair_of(c.p, fixture_qualify(c.bobs, c.bob));
    assert_ptr_equal(c.bobs, c.p->shards[0]);
    assert_int_equal(fixture_state(c.bobs, c.bob, 0)->head, head);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->draft.len, 4);

    pair_move(c.p, c.chat, 1);
    c.chats = pair_of(c.p, c.chat);
    assert_ptr_equal(c.chats, c.p->shards[1]);
    assert_string_equal(strchr(fixture_receipts(c.chats, c.ann, c.chat, 1), ':'), ":got");
    ASSERT_KIND(fixture_read(c.chats, c.bob, c.chat, 1), DONE);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.bobs, c.bob, c.chat)->read_seq, 1);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_read_seq, 1);
    pair_destroy(c.p);
}

/* The notice (an update between shards) that marks the chat as a message request can arrive after the delivery receipt.
 * Even then, the sender must not see a receipt. */
TEST(message_request_shows_no_receipt_if_its_notice_is_late)
{
    cast c = cast_new();
    Mesh__Settings settings = MESH__SETTINGS__INIT;
    Mesh__StateSet set = MESH__STATE_SET__INIT;
    settings.requests = true;
    set.user = fixture_qualify(c.bobs, c.bob);
    set.op = MESH__STATE_OP__STATE_SETTINGS;
    set.settings = &settings;
    MESH_MSG(msg, STATE_SET, state_set, &set);
    msg.key = set.user;
    ASSERT_KIND(fixture_call(c.bobs, &msg), DONE);
    fixture_send_direct(c.chats, c.ann, c.bob, "do you know me?");
    pair_settle(c.p);
    fixture_clear_seen(c.bobs);
    c.p->seen[1] = 0;
    ASSERT_KIND(fixture_ack_delivered(c.bobs, c.bob, "phone", 1), DONE);
    const Mesh__Marks *marks = NULL;
    for (size_t i = 0; i < c.bobs->n_seen; i++) {
        const Mesh__Msg *seen = c.bobs->seen[i].msg;
        marks = seen->body_case == MESH__MSG__BODY_DELIVER ? seen->deliver->entry->marks[0] : marks;
    }
    assert_non_null(marks);
    assert_int_equal(marks->delivered_seq, 1);
    assert_int_equal(marks->request, 1);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_delivered_seq, 0);
    pair_destroy(c.p);
}

/* Tests two invalid inputs for a notice, which is an update between shards. First, a router responds to the notice with
 * a gap, as if earlier entries were missing. Second, the notice names the wrong recipient. Neither has any effect. */
TEST(invalid_notices_change_nothing)
{
    cast c = cast_new();
    fixture_send_direct(c.chats, c.ann, c.bob, "one");
    pair_settle(c.p);
    fixture_clear_seen(c.bobs);
    c.p->seen[1] = 0;
    ASSERT_KIND(fixture_ack_delivered(c.bobs, c.bob, "phone", 1), DONE);
    const Mesh__Deliver *deliver = NULL;
    for (size_t i = 0; i < c.bobs->n_seen; i++) {
        deliver = c.bobs->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER ? c.bobs->seen[i].msg->deliver : deliver;
    }
    assert_non_null(deliver);
    assert_int_equal(deliver->entry->n_marks, 1);
    assert_string_equal(deliver->users[0]->user, c.chat);
    Mesh__Gap gap = MESH__GAP__INIT;
    Mesh__Gap *gaps[1] = { &gap };
    Mesh__Delivered delivered = MESH__DELIVERED__INIT;
    gap.user = c.chat;
    delivered.item = deliver->item;
    delivered.parcel = deliver->parcel;
    delivered.n_gaps = 1;
    delivered.gaps = gaps;
    MESH_MSG(msg, DELIVERED, delivered, &delivered);
    fixture_inject(c.bobs, FIXTURE_R1, &msg);
    assert_int_equal(store_core_error(c.bobs->core), MESH_OK);

    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = deliver->entry;
    append.n_users = deliver->n_users;
    append.users = deliver->users;
    deliver->entry->marks[0]->to = fixture_qualify(c.bobs, "somebody-else");
    MESH_MSG(wrong, APPEND, append, &append);
    wrong.key = c.chat;
    ASSERT_FAULT(fixture_call(c.chats, &wrong), FAULT_MALFORMED);
    pair_settle(c.p);
    assert_int_equal(fixture_chat_state(c.anns, c.ann, c.chat)->others_delivered_seq, 1);
    pair_destroy(c.p);
}
