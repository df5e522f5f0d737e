/* Tests the chats that leave a user's list, and the notices to a chat's former members. */
#include "store/apply/chat/former_notices.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/subscribers.h"

#define ADD MESH__EDIT_OP__EDIT_ADD
#define REMOVE MESH__EDIT_OP__EDIT_REMOVE
#define ALL MESH__HISTORY_RULE__HISTORY_ALL

static Mesh__Msg *delete_chat(harness *r, const char *by, char *chat, bool forget)
{
    Mesh__ChatDelete request = MESH__CHAT_DELETE__INIT;
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &request);
    request.user = fixture_qualify(r, by);
    request.chat = msg.key = chat;
    request.client_msg_id = fixture_id(r);
    request.forget = forget;
    return fixture_call(r, &msg);
}

static Mesh__Msg *clear(harness *r, const char *user, char *chat, uint64_t seq)
{
    Mesh__ChatClear request = MESH__CHAT_CLEAR__INIT;
    MESH_MSG(msg, CHAT_CLEAR, chat_clear, &request);
    request.user = fixture_qualify(r, user);
    request.chat = msg.key = chat;
    request.seq = seq;
    return fixture_call(r, &msg);
}

static const Mesh__UserChatPage *ask_for(harness *r, const char *user, Mesh__UserChats ask)
{
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    ask.user = msg.key = fixture_qualify(r, user);
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    return answer->user_chat_page;
}

static const Mesh__UserChatPage *first_page(harness *r, const char *user)
{
    return ask_for(r, user, (Mesh__UserChats)MESH__USER_CHATS__INIT);
}

static harness *shard_of(const cast *c, const char *user)
{
    return pair_of(c->p, fixture_qualify(c->home, user));
}

static const Mesh__ChatState *state_of(const cast *c, const char *user, const char *chat)
{
    return fixture_chat_state(shard_of(c, user), user, chat);
}

/* Checks the chat list and the state feed of a user who has no other chat. */
static void assert_ended(const cast *c, const char *user, bool ended)
{
    assert_int_equal(first_page(shard_of(c, user), user)->n_chats, ended ? 0 : 1);
    assert_int_equal(state_of(c, user, c->chat)->ended, ended);
}

static void done(const cast *c, const Mesh__Msg *answer)
{
    assert_int_not_equal(answer->body_case, MESH__MSG__BODY_FAULT);
    pair_settle(c->p);
}

static void add(const cast *c, const char *user)
{
    done(c, fixture_edit(c->home, c->ann, c->group, fixture_id(c->home), ADD, user));
}

TEST(left_group_ends_when_its_last_entry_is_cleared_and_returns_with_a_rejoin)
{
    for (unsigned shard = 0; shard < 2; shard++) {
        cast c = cast_new(1, shard);
        const char *bob = c.members[0];
        cast_post(&c, "text");
        done(&c, clear(c.home, bob, c.chat, 2));
        assert_ended(&c, bob, false);
        cast_remove(&c, bob);
        assert_ended(&c, bob, false);
        done(&c, clear(c.home, bob, c.chat, 3));
        assert_ended(&c, bob, true);

        Mesh__UserChats export = MESH__USER_CHATS__INIT;
        export.by_id = true;
        assert_int_equal(ask_for(shard_of(&c, bob), bob, export)->n_chats, 1);
        add(&c, bob);
        assert_ended(&c, bob, false);
        assert_int_equal(state_of(&c, bob, c.chat)->cleared_seq, 3);
        pair_destroy(c.p);
    }
}

TEST(forget_ends_the_chat_for_its_members_who_still_get_the_removal)
{
    for (unsigned shard = 0; shard < 2; shard++) {
        cast c = cast_new(1, shard);
        done(&c, delete_chat(c.home, c.ann, c.chat, true));
        assert_ended(&c, c.ann, true);
        assert_ended(&c, c.members[0], true);
        assert_true(cast_inbox(&c, c.members[0], 2)->chat_deleted);
        pair_destroy(c.p);
    }
}

TEST(deleted_chat_stays_listed_until_it_is_cleared_or_deleted_again_with_forget)
{
    cast c = cast_new(2, 1);
    done(&c, delete_chat(c.home, c.ann, c.chat, false));
    done(&c, clear(c.home, c.members[0], c.chat, 2));
    assert_ended(&c, c.members[0], true);
    assert_ended(&c, c.members[1], false);
    ASSERT_FAULT(delete_chat(c.home, c.members[0], c.chat, true), FAULT_NOT_FOUND);
    done(&c, delete_chat(c.home, c.ann, c.chat, true));
    assert_ended(&c, c.members[1], true);
    pair_destroy(c.p);
}

TEST(former_member_learns_of_a_deletion_but_of_no_later_entry)
{
    cast c = cast_new(1, 1);
    const char *bob = c.members[0];
    cast_remove(&c, bob);
    cast_post(&c, CANARY);
    done(&c, delete_chat(c.home, c.ann, c.chat, false));
    assert_ended(&c, bob, true);
    assert_int_equal(state_of(&c, bob, c.chat)->cleared_seq, 2);
    assert_int_equal(state_of(&c, bob, c.chat)->read_count, 0);
    assert_int_equal(fixture_inbox(c.there, bob, 0, 10)->n_entries, 2);
    pair_destroy(c.p);
}

TEST(former_member_learns_of_a_conversion_and_a_ban_and_a_stranger_of_neither)
{
    cast c = cast_new(2, 1);
    const char *bob = c.members[0], *subscriber = c.members[1], *stranger = pair_name_on_shard(c.p, "stranger", 1);
    fixture_connect(c.there, stranger);
    cast_remove(&c, bob);
    done(&c, subscribers_convert(c.home, c.ann, c.group, true));
    const uint64_t converted_ms = state_of(&c, bob, c.chat)->converted_ms;
    assert_int_not_equal(converted_ms, 0);
    assert_int_equal(state_of(&c, subscriber, c.chat)->converted_ms, 0);
    fixture_sleep(c.home, 10);
    done(&c, subscribers_convert(c.home, c.ann, c.group, false));
    assert_true(state_of(&c, bob, c.chat)->converted_ms > converted_ms);

    for (const char *const *user = (const char *[]){ bob, stranger, NULL }; *user != NULL; user++) {
        Mesh__Ban ban = MESH__BAN__INIT;
        Mesh__BanSet set = MESH__BAN_SET__INIT;
        MESH_MSG(msg, BAN_SET, ban_set, &set);
        ban.user = fixture_qualify(c.home, *user);
        set.ban = &ban;
        set.user = fixture_qualify(c.home, c.ann);
        set.chat = msg.key = c.chat;
        set.client_msg_id = fixture_id(c.home);
        done(&c, fixture_call(c.home, &msg));
        assert_int_equal(state_of(&c, *user, c.chat)->restriction != NULL, *user == bob);
    }
    assert_ended(&c, bob, false);
    pair_destroy(c.p);
}

TEST(channel_ends_when_its_subscriber_leaves)
{
    cast c = cast_new(1, 1);
    const char *bob = c.members[0];
    done(&c, subscribers_convert(c.home, c.ann, c.group, true));
    cast_post(&c, "post");
    ASSERT_FAULT(clear(c.home, bob, c.chat, 3), FAULT_DENIED);
    done(&c, subscribers_leave(c.home, bob, c.group));
    assert_ended(&c, bob, true);
    done(&c, clear(c.home, bob, c.chat, 3));
    assert_int_equal(state_of(&c, bob, c.chat)->cleared_seq, 2); /* the end of the earlier membership */
    add(&c, bob);
    assert_ended(&c, bob, false);
    done(&c, delete_chat(c.home, c.ann, c.chat, false));
    assert_ended(&c, bob, true);
    pair_destroy(c.p);
}

/* A cast whose chat is a direct one, with a message from ann and her reaction to it. Both users have no other chat. */
static cast direct_cast(void)
{
    cast c = { .p = pair_new() };
    c.ann = pair_name_on_shard(c.p, "ann", 0);
    c.members[0] = pair_name_on_shard(c.p, "bob", 1);
    fixture_connect(c.p->shards[0], c.ann);
    fixture_connect(c.p->shards[1], c.members[0]);
    c.chat = fixture_direct(c.p->shards[0], c.ann, c.members[0]);
    c.group = mesh_qid_bare(c.chat);
    c.home = pair_of(c.p, c.chat);
    done(&c, fixture_send(c.home, c.ann, c.chat, c.members[0], fixture_id(c.home), "text"));
    done(&c, change_react(c.home, c.ann, c.group, 1, "x", false));
    return c;
}

TEST(left_direct_chat_ends_when_its_last_message_is_cleared)
{
    for (unsigned clears_first = 0; clears_first < 2; clears_first++) {
        cast c = direct_cast();
        const char *bob = c.members[0];
        if (clears_first) {
            done(&c, clear(c.home, bob, c.chat, 1));
        }
        done(&c, subscribers_leave(c.home, bob, c.group));
        if (!clears_first) {
            done(&c, clear(c.home, bob, c.chat, 1));
        }
        assert_ended(&c, bob, true);
        done(&c, fixture_send(c.home, bob, c.chat, c.ann, fixture_id(c.home), "back"));
        assert_ended(&c, bob, false);
        pair_destroy(c.p);
    }
}

TEST(blocked_direct_chat_ends_only_when_it_is_deleted)
{
    cast c = direct_cast();
    const char *bob = c.members[0];
    done(&c, fixture_block(shard_of(&c, bob), bob, c.ann, true));
    done(&c, clear(c.home, bob, c.chat, 2));
    assert_ended(&c, bob, false);

    Mesh__ApiKey key = MESH__API_KEY__INIT;
    Mesh__ChatDelete request = MESH__CHAT_DELETE__INIT;
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &request);
    key.admin = true;
    request.user = key.user = fixture_qualify(c.home, "backend");
    request.chat = msg.key = c.chat;
    request.client_msg_id = fixture_id(c.home);
    msg.api_key = &key;
    done(&c, fixture_call(c.home, &msg));
    assert_ended(&c, bob, true);
    pair_destroy(c.p);
}

TEST(chat_that_was_left_and_cleared_at_level_15_ends_when_it_is_cleared_again)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    cast c = cast_new(3, 1);
    const char *bob = c.members[0], *former = c.members[1], *subscriber = c.members[2];
    cast_remove(&c, bob);
    cast_remove(&c, former);
    done(&c, clear(c.home, bob, c.chat, 2));
    done(&c, subscribers_convert(c.home, c.ann, c.group, true));
    done(&c, subscribers_leave(c.home, subscriber, c.group));
    done(&c, delete_chat(c.home, c.ann, c.chat, false));
    assert_ended(&c, bob, false);
    assert_false(state_of(&c, subscriber, c.chat)->ended);
    assert_int_equal(state_of(&c, former, c.chat)->cleared_seq + state_of(&c, former, c.chat)->converted_ms, 0);

    pair_raise_level(c.p, STORE_GROUP_LEVEL_V2);
    done(&c, clear(c.home, bob, c.chat, 2));
    assert_ended(&c, bob, true);
    done(&c, fixture_set(c.there, subscriber, MESH__STATE_OP__STATE_END, c.chat, 0));
    assert_ended(&c, subscriber, true);
    ASSERT_FAULT(fixture_set(c.there, former, MESH__STATE_OP__STATE_END, c.chat, 0), FAULT_NOT_FOUND);
    pair_destroy(c.p);
}

enum { BATCH = 100 };

static harness *with_former_members(unsigned batches)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "room", "c", "", ALL);
    for (unsigned i = 0; i < batches; i++) {
        ASSERT_KIND(subscribers_add(r, "ann", "room", subscribers_numbered(r, i * BATCH, BATCH)), SENT);
        ASSERT_KIND(subscribers_remove(r, "ann", "room", subscribers_numbered(r, i * BATCH, BATCH)), SENT);
        fixture_clear_seen(r);
    }
    return r;
}

TEST(deletion_reaches_more_former_members_than_one_step_handles)
{
    enum { BATCHES = 2 * STORE_FORMER_NOTICES_STEP / BATCH + 1 };
    harness *r = with_former_members(BATCHES);
    pair p = { .shards = { r, r } };
    ASSERT_KIND(delete_chat(r, "ann", fixture_qualify(r, "room"), false), SENT);
    pair_settle(&p);
    for (unsigned i = 0; i < BATCHES * BATCH; i++) {
        char user[16];
        (void)snprintf(user, sizeof user, "u%05u", i);
        assert_int_equal(first_page(r, user)->n_chats, 0);
    }
    fixture_destroy(r);
}

static size_t count_cleared_members(harness *r)
{
    store_chat *chat;
    assert_int_equal(store_chats_get(r->core->fsm->chats, fixture_qualify(r, "room"), &chat), MESH_OK);
    size_t n = 0;
    for (size_t i = 0; i < chat->n_members; i++) {
        n += chat->members[i]->cleared_seq != 0 ? 1 : 0;
    }
    return n;
}

TEST(forget_handles_one_step_at_once_and_is_charged_for_all_former_members)
{
    enum { FORMER = 3000 };
    harness *r = with_former_members(FORMER / BATCH);
    Mesh__ChatDelete request = MESH__CHAT_DELETE__INIT;
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &request);
    Mesh__Payer payer = MESH__PAYER__INIT;
    payer.user = request.user = fixture_qualify(r, "ann");
    payer.rate = payer.burst = 10;
    request.chat = msg.key = fixture_qualify(r, "room");
    request.client_msg_id = fixture_id(r);
    request.forget = true;
    msg.payer = &payer;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    assert_in_range(count_cleared_members(r), 1, STORE_FORMER_NOTICES_STEP);

    const uint64_t debt_ms = 1000 * (FORMER * STORE_WORK_NOTICE / STORE_WORK_TOKEN - payer.burst) / payer.rate;
    assert_in_range(store_allowance_delay_ms(r->core->allowance, &msg, r->core->now.mono), debt_ms, 2 * debt_ms);
    pair_settle(&(pair){ .shards = { r, r } });
    assert_int_equal(count_cleared_members(r), FORMER + 1);
    fixture_destroy(r);
}

/* ---- the user's shard alone ---- */

static char *room(harness *r, unsigned n)
{
    char name[16];
    (void)snprintf(name, sizeof name, "room%u", n);
    return fixture_qualify(r, name);
}

static void deliver(harness *r, char *chat, uint64_t seq, Mesh__EntryKind kind)
{
    char *zoe = fixture_qualify(r, "zoe");
    Mesh__Entry entry = fixture_entry(r, chat, seq, "ann", "");
    entry.kind = kind;
    entry.users = &zoe;
    entry.n_users = 1;
    assert_int_equal(fixture_append(r, &entry, seq - 1, "zoe")->appended->results[0]->state,
                     MESH__APPEND_STATE__APPEND_DONE);
}

static void deliver_clearing(harness *r, char *chat, uint64_t seq)
{
    Mesh__Marks marks = MESH__MARKS__INIT, *list = &marks;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    marks.to = entry.chat = fixture_qualify(r, "zoe");
    marks.chat = chat;
    marks.cleared_seq = seq;
    marks.clears_history = marks.former = true;
    entry.marks = &list;
    entry.n_marks = 1;
    ASSERT_KIND(fixture_append(r, &entry, 0, "zoe"), APPENDED);
}

TEST(clearing_may_overtake_every_entry_of_a_user_who_has_never_connected)
{
    for (uint64_t delivered = 0; delivered <= 2; delivered++) {
        harness *r = fixture_ready();
        for (uint64_t seq = 0; seq <= 2; seq++) {
            if (seq > 0) {
                deliver(r, room(r, 0), seq, seq == 1 ? MESH__ENTRY_KIND__ENTRY_ADDED : MESH__ENTRY_KIND__ENTRY_REMOVED);
            }
            if (seq == delivered) {
                deliver_clearing(r, room(r, 0), 2);
            }
        }
        assert_int_equal(first_page(r, "zoe")->n_chats, 0);
        fixture_destroy(r);
    }
}

static uint64_t rows_read(harness *r)
{
    return mesh_stats_get(store_core_stats(r->core), STORE_M_LIST_ROWS);
}

static void end_rooms(harness *r, unsigned from, unsigned to)
{
    for (unsigned i = from; i < to; i++) {
        deliver(r, room(r, i), 1, MESH__ENTRY_KIND__ENTRY_REMOVED);
        deliver_clearing(r, room(r, i), 1);
        fixture_clear_seen(r);
    }
}

TEST(list_with_more_ended_chats_than_it_could_hold_is_complete_and_reads_them_once)
{
    enum { ENDED = STORE_RECENT_LIST_MAX + 100 };
    harness *r = fixture_ready();
    deliver(r, fixture_qualify(r, "left"), 1, MESH__ENTRY_KIND__ENTRY_REMOVED);
    end_rooms(r, 0, ENDED);
    const uint64_t before = rows_read(r);
    const Mesh__UserChatPage *page = first_page(r, "zoe");
    assert_int_equal(page->n_chats, 1);
    assert_false(page->has_more || page->incomplete);
    assert_int_equal(rows_read(r), before + ENDED + 1);

    /* The cached list follows further endings and a rejoin. */
    end_rooms(r, ENDED, ENDED + 300);
    deliver(r, room(r, 7), 2, MESH__ENTRY_KIND__ENTRY_ADDED);
    page = first_page(r, "zoe");
    assert_int_equal(page->n_chats, 2);
    assert_string_equal(page->chats[0]->chat, room(r, 7));
    assert_int_equal(rows_read(r), before + ENDED + 1);
    fixture_destroy(r);
}

/* ---- rejoining ---- */

static Mesh__Msg *join_once_too_often(harness *r, Mesh__HistoryRule history)
{
    fixture_create(r, "ann", "g1", "c", "", history);
    for (unsigned i = 0; i < STORE_SPANS_MAX; i++) {
        ASSERT_KIND(fixture_edit(r, "ann", "g1", fixture_id(r), ADD, "bob"), SENT);
        ASSERT_KIND(fixture_edit(r, "ann", "g1", fixture_id(r), REMOVE, "bob"), SENT);
        ASSERT_KIND(fixture_post_text(r, "ann", "g1", "unseen"), SENT);
    }
    return fixture_edit(r, "ann", "g1", fixture_id(r), ADD, "bob");
}

TEST(member_can_rejoin_without_limit_where_the_history_is_all)
{
    harness *r = fixture_with_users("bob", NULL);
    ASSERT_KIND(join_once_too_often(r, ALL), SENT);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    ASSERT_KIND(fixture_post_text(r, "bob", "g1", "back"), SENT);
    assert_int_equal(fixture_inbox(r, "bob", 0, 1)->head, 2 * STORE_SPANS_MAX + 2);
    fixture_destroy(r);
}

TEST(rejoining_is_limited_at_level_15_even_where_the_history_is_all)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = fixture_ready();
    ASSERT_FAULT(join_once_too_often(r, ALL), FAULT_INVALID);
    fixture_destroy(r);
}

TEST(merging_spans_does_not_reveal_the_deletion_of_a_predecessor)
{
    store_span spans[STORE_SPANS_MAX];
    for (unsigned i = 0; i < STORE_SPANS_MAX; i++) {
        spans[i] = (store_span){ 10 * i + 1, 10 * i + 2 };
    }
    store_member member = { .spans = spans, .n_spans = STORE_SPANS_MAX };
    store_member_merge_spans(&member, 5);
    assert_int_equal(member.n_spans, STORE_SPANS_MAX - 1);
    assert_false(store_member_entitled(&member, 5));
    assert_true(store_member_entitled(&member, 15));
    assert_int_equal(store_member_end(&member, UINT64_MAX), 10 * (STORE_SPANS_MAX - 1) + 2);
}
