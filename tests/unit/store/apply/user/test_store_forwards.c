/* Tests that an erasure deletes the forwards of a user's messages, in chats that the user has never been in. */
#include "store/apply/user/erasure/erase.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/subscribers.h"
#include "tests/fixtures/store/two_shards.h"

#define CANARY "the quick brown canary"

/* Ann is on shard 0. Bob forwards her message to chats on shard 1. */
typedef struct world {
    pair *p;
    harness *users, *chats;
    const char *ann, *group;
    uint64_t origin_id;
} world;

static uint64_t write_original(const world *w, const char *text)
{
    return fixture_send_direct(pair_of(w->p, fixture_direct(w->users, w->ann, "bob")), w->ann, "bob", text)->id;
}

static const char *create_group(const world *w, const char *like)
{
    const char *group = pair_name_on_shard(w->p, like, 1);
    ASSERT_KIND(fixture_create(w->chats, "bob", group, "c", "cyd", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    return group;
}

static world world_new(void)
{
    world w = { .p = pair_new() };
    w.users = w.p->shards[0];
    w.chats = w.p->shards[1];
    w.ann = pair_name_on_shard(w.p, "ann", 0);
    w.origin_id = write_original(&w, CANARY);
    w.group = create_group(&w, "g");
    pair_settle(w.p);
    return w;
}

/* The time of the original is that of an import. */
static void forward(const world *w, const char *chat, const char *text)
{
    Mesh__Send send =
        fixture_send_body(w->chats, "bob", fixture_qualify(w->chats, chat), NULL, fixture_id(w->chats), text);
    Mesh__Forwarded origin = MESH__FORWARDED__INIT;
    origin.sender = fixture_qualify(w->chats, w->ann);
    origin.chat = fixture_direct(w->chats, w->ann, "bob");
    origin.seq = origin.ts_ms = 1;
    origin.origin_id = w->origin_id;
    send.forwarded = &origin;
    ASSERT_KIND(change_send_more(w->chats, &send), SENT);
}

static const Mesh__EraseTold *erase(const world *w, bool look)
{
    Mesh__Erase ask = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user = fixture_qualify(w->users, w->ann);
    ask.look = look;
    const Mesh__Msg *answer = fixture_call(pair_of(w->p, ask.user), &msg);
    ASSERT_KIND(answer, ERASE_TOLD);
    return answer->erase_told;
}

static void erase_and_wait(const world *w)
{
    erase(w, false);
    pair_settle(w->p);
    assert_true(erase(w, true)->done);
}

static size_t find(const world *w, const char *text)
{
    return change_count_rows_with(w->users, text) + change_count_rows_with(w->chats, text);
}

TEST(erasure_deletes_the_forwards_in_groups_and_channels_and_nothing_else)
{
    world w = world_new();
    const char *channel = pair_name_on_shard(w.p, "news", 1);
    ASSERT_KIND(subscribers_create(w.chats, "bob", channel, w.ann), SENT);
    forward(&w, channel, CANARY);
    for (unsigned i = 0; i < STORE_ERASE_TEXTS + 2; i++) {
        forward(&w, w.group, CANARY);
        ASSERT_KIND(fixture_post_text(w.chats, "cyd", w.group, "words of cyd"), SENT);
    }
    pair_settle(w.p);
    const size_t kept = change_count_rows_with(w.chats, "words of cyd");
    assert_int_equal(fixture_rows(w.users, "0"), 2);

    erase_and_wait(&w);
    assert_int_equal(find(&w, CANARY), 0);
    assert_int_equal(change_count_rows_with(w.chats, "words of cyd"), kept);
    assert_int_equal(fixture_rows(w.users, "0"), 2);
    assert_int_equal(erase(&w, true)->chats, 3);
    assert_int_equal(erase(&w, true)->left, 0);
    pair_destroy(w.p);
}

TEST(erasure_visits_several_batches_despite_repeated_notices)
{
    world w = world_new();
    for (unsigned i = 0; i < STORE_ERASE_CHATS + 3; i++) {
        char like[16];
        snprintf(like, sizeof like, "g%u.", i);
        forward(&w, create_group(&w, like), CANARY);
        pair_settle(w.p);
    }
    w.p->lost = 6;
    erase_and_wait(&w);
    assert_int_equal(find(&w, CANARY), 0);
    assert_int_equal(erase(&w, true)->chats, STORE_ERASE_CHATS + 4);
    pair_destroy(w.p);
}

TEST(record_of_a_forward_moves_with_its_author)
{
    world w = world_new();
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    pair_move(w.p, fixture_qualify(w.users, w.ann), 1);
    erase_and_wait(&w);
    assert_int_equal(find(&w, CANARY), 0);
    pair_destroy(w.p);
}

TEST(forward_that_is_stored_after_the_erasure_is_deleted)
{
    world w = world_new();
    fixture_sleep(w.users, 10);
    erase_and_wait(&w);
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    assert_int_equal(find(&w, CANARY), 0);
    erase_and_wait(&w);
    assert_int_equal(erase(&w, true)->chats, 2);
    pair_destroy(w.p);
}

TEST(erasure_deletes_the_records_until_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    world w = world_new();
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    fixture_sleep(w.users, 10);
    erase_and_wait(&w);
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    assert_int_equal(find(&w, CANARY), 0);
    assert_int_equal(fixture_rows(w.users, "0"), 0);
    pair_destroy(w.p);
}

TEST(forward_of_a_message_from_after_the_erasure_stays_until_the_next)
{
    world w = world_new();
    erase_and_wait(&w);
    fixture_sleep(w.users, 10000);
    fixture_sleep(w.chats, 10000);
    w.origin_id = write_original(&w, "I am back");
    forward(&w, w.group, "a new life");
    pair_settle(w.p);
    assert_true(find(&w, "a new life") > 0);
    erase_and_wait(&w);
    assert_int_equal(find(&w, "a new life"), 0);
    pair_destroy(w.p);
}

/* Returns once the author's shard has queued its visit of the group, which is the erasure's second chat. */
static void erase_until_visit(const world *w)
{
    erase(w, false);
    for (unsigned step = 0; erase(w, true)->chats < 2; step++) {
        assert_true(step < 100);
        pair_step(w->p, step % 2);
        fixture_sleep(w->p->shards[step % 2], 250);
    }
    assert_int_equal(erase(w, true)->left, 1);
}

TEST(unfinished_erasure_keeps_only_the_forwards_of_later_messages)
{
    world w = world_new();
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    erase_until_visit(&w);
    forward(&w, w.group, CANARY);
    w.origin_id = write_original(&w, "I am back");
    forward(&w, w.group, "a new life");
    fixture_sleep(w.chats, 250);
    pair_step(w.p, 1);
    assert_int_equal(erase(&w, true)->left, 1);

    pair_settle(w.p);
    assert_true(erase(&w, true)->done);
    assert_int_equal(find(&w, CANARY), 0);
    assert_true(find(&w, "a new life") > 0);
    erase_and_wait(&w);
    assert_int_equal(find(&w, "a new life"), 0);
    pair_destroy(w.p);
}

TEST(request_restarts_a_running_erasure_only_after_a_recovery)
{
    world w = world_new();
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    erase_until_visit(&w);
    const uint64_t first = erase(&w, true)->number;
    assert_int_equal(erase(&w, false)->number, first);

    w.users->core->fsm->reconciled[1] = (store_reconciled){ .generation = 3, .phase = STORE_PHASE(FINISHED) };
    const uint64_t second = erase(&w, false)->number;
    assert_true(second > first);
    assert_int_equal(erase(&w, false)->number, second);
    pair_destroy(w.p);
}

TEST(chat_keeps_the_origin_of_a_forward_only_after_finalize_and_until_its_deletion)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    world w = world_new();
    forward(&w, w.group, CANARY);
    assert_int_equal(fixture_rows(w.chats, "<"), 0);
    pair_raise_level(w.p, STORE_GROUP_LEVEL_V2_1);
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    assert_int_equal(fixture_rows(w.chats, "<"), 1);
    erase_and_wait(&w);
    assert_int_equal(fixture_rows(w.chats, "<"), 0);
    pair_destroy(w.p);
}

TEST(origin_of_a_forward_expires_with_it)
{
    harness *r = fixture_ready();
    fixture_keep_days(r, "1");
    ASSERT_KIND(fixture_create(r, "bob", "g", "c", "cyd", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    const world w = { .chats = r, .ann = "ann" };
    forward(&w, "g", CANARY);
    forward(&w, "g", CANARY); /* the last entry becomes a tombstone */
    assert_int_equal(fixture_rows(r, "<"), 2);
    fixture_pass_days(r, 2);
    assert_int_equal(fixture_rows(r, "<"), 0);
    fixture_destroy(r);
}

TEST(forwards_are_recorded_only_after_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    world w = world_new();
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    assert_int_equal(fixture_rows(w.users, "0"), 0);
    pair_raise_level(w.p, STORE_GROUP_LEVEL_V2);
    forward(&w, w.group, CANARY);
    pair_settle(w.p);
    assert_int_equal(fixture_rows(w.users, "0"), 1);
    pair_destroy(w.p);
}
