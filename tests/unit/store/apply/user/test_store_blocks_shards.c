/* Tests a user and a direct chat on different shards. Both shards must be updated when the user blocks the peer,
 * changes names or leaves the chat. */
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/two_shards.h"

/* Bob and the chat are on shard 0. Ann is on shard 1. */
typedef struct cast {
    pair *p;
    const char *ann, *bob;
    char *chat;
    harness *anns, *bobs;
} cast;

static cast cast_new(void)
{
    cast c = { .p = pair_new() };
    c.bob = pair_name_on_shard(c.p, "bob", 0);
    for (unsigned i = 0;; i++) {
        char like[16];
        snprintf(like, sizeof like, "ann%u-", i);
        c.ann = pair_name_on_shard(c.p, like, 1);
        c.chat = fixture_direct(c.p->shards[0], c.ann, c.bob);
        if (pair_of(c.p, c.chat) == c.p->shards[0]) {
            break;
        }
    }
    c.bobs = c.p->shards[0];
    c.anns = c.p->shards[1];
    fixture_hello(c.anns, c.ann, "phone", 0, UINT64_MAX);
    fixture_hello(c.bobs, c.bob, "phone", 0, UINT64_MAX);
    return c;
}

TEST(block_reaches_a_chat_on_another_shard)
{
    cast c = cast_new();
    ASSERT_KIND(fixture_block(c.anns, c.ann, c.bob, true), DONE); /* before the chat exists */
    pair_restart(c.p, 1);
    pair_settle(c.p);
    fixture_send_direct(c.bobs, c.bob, c.ann, "one");
    pair_settle(c.p);
    assert_int_equal(fixture_inbox(c.anns, c.ann, 0, 9)->head, 0);
    ASSERT_FAULT(fixture_send(c.bobs, c.ann, c.chat, c.bob, "m", "hi"), FAULT_DENIED);
    ASSERT_KIND(fixture_block(c.anns, c.ann, c.bob, false), DONE);
    c.p->lost = 2; /* the notice arrives twice */
    pair_settle(c.p);
    fixture_send_direct(c.bobs, c.bob, c.ann, "two");
    pair_settle(c.p);
    assert_int_equal(fixture_inbox(c.anns, c.ann, 0, 9)->head, 1);
    assert_string_equal(fixture_seen_seqs(c.bobs, c.ann, c.chat), "2");
    pair_destroy(c.p);
}

TEST(name_reaches_a_chat_on_another_shard)
{
    cast c = cast_new();
    ASSERT_KIND(fixture_rename(c.anns, c.ann, "Ann"), DONE);
    fixture_send_direct(c.bobs, c.bob, c.ann, "one");
    pair_settle(c.p);
    assert_string_equal(fixture_member_name(c.bobs, c.bob, c.chat, c.ann), "Ann");
    ASSERT_KIND(fixture_rename(c.anns, c.ann, "Anna"), DONE);
    pair_settle(c.p);
    assert_string_equal(fixture_member_name(c.bobs, c.bob, c.chat, c.ann), "Anna");
    pair_destroy(c.p);
}

TEST(leaving_a_chat_reaches_the_users_shard)
{
    cast c = cast_new();
    fixture_send_direct(c.bobs, c.ann, c.bob, "one");
    pair_settle(c.p);
    ASSERT_KIND(fixture_edit(c.bobs, c.ann, c.chat, "l", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    fixture_send_direct(c.bobs, c.bob, c.ann, "two");
    pair_settle(c.p);
    assert_true(fixture_chat_state(c.anns, c.ann, c.chat)->left);
    assert_int_equal(fixture_inbox(c.anns, c.ann, 0, 9)->head, 1);
    ASSERT_KIND(fixture_edit(c.bobs, c.ann, c.chat, "m", MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
    /* Ann writes before the chat's shard has learned that she left again. */
    fixture_send_direct(c.bobs, c.ann, c.bob, "three");
    pair_settle(c.p);
    assert_false(fixture_chat_state(c.anns, c.ann, c.chat)->left);
    assert_string_equal(fixture_seen_seqs(c.bobs, c.ann, c.chat), "1 3");
    pair_destroy(c.p);
}

TEST(receipts_exclude_the_messages_of_a_block_once_it_has_ended)
{
    cast c = cast_new();
    for (uint64_t round = 0; round < 2; round++) {
        ASSERT_KIND(fixture_block(c.bobs, c.bob, c.ann, true), DONE);
        fixture_send_direct(c.bobs, c.ann, c.bob, round == 0 ? "missed" : "missed-again");
        pair_settle(c.p);
        const Mesh__ChatState *feed = fixture_chat_state(c.anns, c.ann, c.chat);
        assert_int_equal(feed != NULL ? feed->n_others_missed : 0, 2 * round);
        ASSERT_KIND(fixture_block(c.bobs, c.bob, c.ann, false), DONE);
        fixture_send_direct(c.bobs, c.ann, c.bob, round == 0 ? "read" : "read-again");
        ASSERT_KIND(fixture_read(c.bobs, c.bob, c.chat, 2 * round + 2), DONE);
        pair_settle(c.p);
    }
    const Mesh__ChatState *feed = fixture_chat_state(c.anns, c.ann, c.chat);
    const uint64_t ranges[] = { 1, 1, 3, 3 };
    assert_int_equal(feed->others_read_seq, 4);
    assert_int_equal(feed->n_others_missed, 4);
    assert_memory_equal(feed->others_missed, ranges, sizeof ranges);
    Mesh__Who who = MESH__WHO__INIT;
    MESH_MSG(msg, WHO, who, &who);
    who.user = fixture_qualify(c.bobs, c.ann);
    msg.key = who.chat = c.chat;
    for (who.seq = 1; who.seq <= 4; who.seq++) {
        const Mesh__WhoHas *bob = fixture_call(c.bobs, &msg)->who_list->users[0];
        assert_int_equal(bob->delivered, who.seq % 2 == 0);
        assert_int_equal(bob->read, who.seq % 2 == 0);
    }
    pair_destroy(c.p);
}
