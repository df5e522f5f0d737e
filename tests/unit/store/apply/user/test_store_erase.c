/* Tests user erasure: no row on either shard keeps the user's texts or name, even after restarts and slot moves. */
#include "store/apply/user/erasure/erase.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/presence.h"
#include "tests/fixtures/store/two_shards.h"

#define CANARY "the quick brown canary"
#define NAME "Annabella"

static const Mesh__EraseTold *erase(harness *r, const char *user, bool look)
{
    Mesh__Erase ask = MESH__ERASE__INIT;
    ask.user = fixture_qualify(r, user);
    ask.look = look;
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user;
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, ERASE_TOLD);
    return answer->erase_told;
}

/* Ann is on shard 0 and bob on shard 1. Both are members of two groups, one on each shard. */
typedef struct cast {
    pair *p;
    const char *ann, *bob, *group[2];
    char *chat; /* their direct chat */
} cast;

static harness *home(const cast *c, const char *id)
{
    return pair_of(c->p, fixture_qualify(c->p->shards[0], id));
}

static cast cast_new(void)
{
    cast c = { .p = pair_new() };
    c.ann = pair_name_on_shard(c.p, "ann", 0);
    c.bob = pair_name_on_shard(c.p, "bob", 1);
    c.chat = fixture_direct(c.p->shards[0], c.ann, c.bob);
    fixture_hello(c.p->shards[0], c.ann, "phone", 0, UINT64_MAX);
    fixture_hello(c.p->shards[1], c.bob, "phone", 0, UINT64_MAX);
    ASSERT_KIND(fixture_rename(c.p->shards[0], c.ann, NAME), DONE);
    for (unsigned i = 0; i < 2; i++) {
        c.group[i] = pair_name_on_shard(c.p, "g", i);
        ASSERT_KIND(fixture_create(c.p->shards[i], c.ann, c.group[i], "c", c.bob, MESH__HISTORY_RULE__HISTORY_ALL),
                    SENT);
    }
    return c;
}

/* Sends n texts from ann to each chat, and adds a reply, a reaction, a draft and a contact. */
static void write_messages(cast *c, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        ASSERT_KIND(fixture_post_text(home(c, c->group[0]), c->ann, c->group[0], CANARY), SENT);
        ASSERT_KIND(fixture_post_text(home(c, c->group[1]), c->ann, c->group[1], CANARY), SENT);
        fixture_send_direct(pair_of(c->p, c->chat), c->ann, c->bob, CANARY);
    }
    ASSERT_KIND(change_reply(home(c, c->group[1]), c->bob, c->group[1], 2, "what canary?"), SENT);
    ASSERT_KIND(change_react(home(c, c->group[0]), c->ann, c->group[0], 2, "+1", false), SENT);
    pair_settle(c->p);
    ASSERT_KIND(fixture_draft(c->p->shards[0], c->ann, c->chat, CANARY " again", 0), DONE);
    Mesh__StateSet contact = MESH__STATE_SET__INIT;
    contact.op = MESH__STATE_OP__STATE_CONTACT;
    contact.user = fixture_qualify(c->p->shards[0], c->ann);
    contact.person = fixture_qualify(c->p->shards[0], c->bob);
    contact.name = (char *)(uintptr_t)CANARY;
    contact.number = 1;
    MESH_MSG(msg, STATE_SET, state_set, &contact);
    msg.key = contact.user;
    ASSERT_KIND(fixture_call(c->p->shards[0], &msg), DONE);
}

static size_t find(const cast *c, const char *text)
{
    return change_count_rows_with(c->p->shards[0], text) + change_count_rows_with(c->p->shards[1], text);
}

static void assert_erased(const cast *c)
{
    assert_true(erase(c->p->shards[0], c->ann, true)->done);
    assert_int_equal(erase(c->p->shards[0], c->ann, true)->left, 0);
    assert_int_equal(find(c, CANARY), 0);
    assert_int_equal(find(c, NAME), 0);
}

TEST(erasure_removes_everything_the_user_wrote)
{
    cast c = cast_new();
    write_messages(&c, 3);
    ASSERT_KIND(change_avatar(home(&c, c.group[1]), c.ann, c.group[1], "parley:face"), SENT);
    pair_settle(c.p);
    assert_true(find(&c, "parley:face") > 1);
    assert_true(find(&c, CANARY) > 10);
    assert_true(find(&c, NAME) > 0);
    assert_int_equal(erase(c.p->shards[0], c.ann, true)->number, 0); /* a status query erases nothing */
    assert_false(erase(c.p->shards[0], c.ann, false)->done);
    pair_settle(c.p);
    assert_erased(&c);
    assert_int_equal(erase(c.p->shards[0], c.ann, true)->chats, 3);
    assert_int_equal(find(&c, "parley:face"), 0);
    for (unsigned i = 0; i < 2; i++) {
        harness *r = home(&c, c.group[i]);
        Mesh__Entry *gone = change_fetch(r, c.bob, c.group[i], 2);
        assert_true(gone->deleted);
        assert_string_equal(gone->sender_name, "");
        /* ann has left the group */
        assert_int_equal(fixture_member_list(r, c.bob, fixture_qualify(r, c.group[i]))->n_members, 1);
    }
    const Mesh__Entry *left = change_fetch(home(&c, c.group[0]), c.bob, c.group[0], 6);
    assert_true(left->kind == MESH__ENTRY_KIND__ENTRY_LEFT && left->erased); /* clients remove her name */
    assert_string_equal(change_text(home(&c, c.group[1]), change_fetch(home(&c, c.group[1]), c.bob, c.group[1], 5)),
                        "what canary?");
    ASSERT_FAULT(fixture_hello(c.p->shards[0], c.ann, "phone", 0, UINT64_MAX), FAULT_UNAUTHORIZED);
    pair_destroy(c.p);
}

/* The erasure needs several batches, and the last batch contains one of ann's texts. Other users' texts are kept. */
TEST(erasure_runs_in_batches)
{
    cast c = cast_new();
    write_messages(&c, 2 * STORE_ERASE_TEXTS + 3);
    harness *r = home(&c, c.group[0]);
    for (unsigned i = 0; i < STORE_ERASE_ROWS + 10; i++) {
        ASSERT_KIND(fixture_post_text(r, c.bob, c.group[0], i % 100 == 0 ? "of bob's" : "x"), SENT);
    }
    ASSERT_KIND(fixture_post_text(r, c.ann, c.group[0], CANARY), SENT);
    pair_settle(c.p);
    /* Each of bob's 11 texts is stored once, because ann's inbox only references the chat's rows. */
    assert_int_equal(change_count_rows_with(r, "of bob's"), 11);
    (void)erase(c.p->shards[0], c.ann, false);
    assert_true(find(&c, CANARY) > 0);
    pair_settle(c.p);
    assert_erased(&c);
    assert_int_equal(change_count_rows_with(r, "of bob's"), 11);
    pair_destroy(c.p);
}

TEST(erasure_continues_after_restarts)
{
    cast c = cast_new();
    write_messages(&c, STORE_ERASE_TEXTS + 3);
    c.p->deaf = true;
    (void)erase(c.p->shards[0], c.ann, false);
    pair_restart(c.p, 0);
    c.p->deaf = false;
    c.p->lost = 5; /* these notices arrive twice */
    pair_settle(c.p);
    pair_restart(c.p, 1);
    pair_settle(c.p);
    assert_erased(&c);
    pair_destroy(c.p);
}

/* The user's shard sends the start again if it was restored from an earlier backup, and then waits for the report. */
TEST(repeated_start_of_a_finished_erasure_only_repeats_the_report)
{
    cast c = cast_new();
    harness *r = c.p->shards[1];
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    Mesh__Marks start = MESH__MARKS__INIT, *list = &start;
    Mesh__Entry envelope = MESH__ENTRY__INIT;
    write_messages(&c, 1);
    erasing.number = erase(c.p->shards[0], c.ann, false)->number;
    pair_settle(c.p);
    envelope.chat = start.to = fixture_qualify(r, c.group[1]);
    start.user = fixture_qualify(r, c.ann);
    start.erasing = &erasing;
    envelope.n_marks = 1;
    envelope.marks = &list;
    size_t first = r->n_seen, deliveries = 0;
    ASSERT_KIND(fixture_append(r, &envelope, 0, c.group[1]), APPENDED);
    for (size_t i = first; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER) {
            const Mesh__Entry *sent = r->seen[i].msg->deliver->entry;
            assert_int_equal(sent->n_marks, 1);
            assert_string_equal(sent->marks[0]->to, start.user);
            assert_int_equal(sent->marks[0]->erasing->number, erasing.number);
            deliveries++;
        }
    }
    assert_int_equal(deliveries, 1);
    pair_destroy(c.p);
}

TEST(repeated_report_of_a_chat_runs_no_step_in_the_inbox)
{
    cast c = cast_new();
    harness *r = c.p->shards[0];
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    Mesh__Marks report = MESH__MARKS__INIT, *list = &report;
    Mesh__Entry envelope = MESH__ENTRY__INIT;
    store_user *user;
    pair_settle(c.p);
    erasing.number = erase(r, c.ann, false)->number;
    envelope.chat = report.to = fixture_qualify(r, c.ann);
    report.chat = fixture_qualify(r, c.group[1]);
    report.erasing = &erasing;
    envelope.n_marks = 1;
    envelope.marks = &list;
    unsigned rounds = 0;
    do {
        assert_true(rounds < 100);
        pair_step(c.p, rounds++ % 2);
        assert_int_equal(store_users_get(r->core->fsm->users, report.to, &user), MESH_OK);
    } while (user->erasing->phase != STORE_ERASE_IN_INBOX);
    ASSERT_KIND(fixture_append(r, &envelope, 0, c.ann), APPENDED);
    assert_false(erase(r, c.ann, true)->done);
    pair_settle(c.p);
    assert_erased(&c);
    pair_destroy(c.p);
}

TEST(erasure_follows_moving_slots)
{
    cast c = cast_new();
    write_messages(&c, STORE_ERASE_TEXTS + 3);
    c.p->deaf = true;
    (void)erase(c.p->shards[0], c.ann, false);
    c.p->deaf = false;
    pair_move(c.p, fixture_qualify(c.p->shards[0], c.group[0]), 1);
    pair_settle(c.p);
    assert_erased(&c);
    pair_destroy(c.p);
}

/* With a new token, the same ID is a new user. A second erasure removes what was written since the first. */
TEST(returning_user_can_be_erased_again)
{
    cast c = cast_new();
    write_messages(&c, 1);
    (void)erase(c.p->shards[0], c.ann, false);
    pair_settle(c.p);
    uint64_t first = erase(c.p->shards[0], c.ann, true)->number;
    fixture_send_direct(pair_of(c.p, c.chat), c.ann, c.bob, CANARY);
    pair_settle(c.p);
    assert_true(find(&c, CANARY) > 0);
    assert_true(erase(c.p->shards[0], c.ann, false)->number > first);
    pair_settle(c.p);
    assert_erased(&c);
    pair_destroy(c.p);
}

/* The router reports the end of the erased user's last session a few seconds after the erasure. That report must not
 * reveal the last seen time of a user who had hidden it. */
TEST(erasure_does_not_reveal_the_last_seen_time)
{
    cast c = cast_new();
    harness *r = c.p->shards[0];
    write_messages(&c, 1);
    ASSERT_KIND(fixture_audience(r, c.ann, MESH__CIRCLE__CIRCLE_NOBODY, "", MESH__CIRCLE__CIRCLE_NOBODY, ""), DONE);
    assert_string_equal(fixture_visibility(r, c.ann, c.bob), "0");
    (void)erase(r, c.ann, false);
    fixture_went_offline(r, c.ann, (uint64_t)r->now.wall);
    assert_string_equal(fixture_visibility(r, c.ann, c.bob), "0");
    pair_settle(c.p);
    Mesh__Attach attach = MESH__ATTACH__INIT; /* a new user with the default visibility */
    Mesh__Token token = MESH__TOKEN__INIT;
    token.issued_ms = (uint64_t)r->now.wall + 1000;
    attach.token = &token;
    attach.fresh = true;
    attach.activity = MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
    ASSERT_KIND(fixture_attach(r, &attach, c.ann, "phone"), ATTACHED);
    fixture_send_direct(pair_of(c.p, c.chat), c.ann, c.bob, "here I am");
    pair_settle(c.p);
    assert_string_equal(fixture_visibility(r, c.ann, c.bob), "3");
    assert_true(fixture_permits(r, c.ann, c.bob)->last_seen_ms > 0);
    pair_destroy(c.p);
}

TEST(user_without_chats_can_be_erased)
{
    cast c = cast_new();
    assert_false(erase(c.p->shards[0], pair_name_on_shard(c.p, "zoe", 0), false)->done);
    pair_settle(c.p);
    assert_true(erase(c.p->shards[0], pair_name_on_shard(c.p, "zoe", 0), true)->done);
    pair_destroy(c.p);
}

TEST(erasure_finds_the_imported_messages_of_a_user_who_never_was_a_member)
{
    cast c = cast_new();
    const char *members[2] = { c.bob, pair_name_on_shard(c.p, "cat", 0) };
    for (unsigned i = 0; i < 2; i++) { /* each chat has a member on the other shard, which keeps a copy */
        harness *r = c.p->shards[i];
        const char *group = pair_name_on_shard(c.p, "old", i);
        ASSERT_KIND(fixture_create(r, members[0], group, "c", members[1], MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        Mesh__Send send = fixture_send_body(r, c.ann, fixture_qualify(r, group), NULL, "m", CANARY);
        Mesh__ApiKey key = MESH__API_KEY__INIT;
        MESH_MSG(msg, SEND_PAST, send_past, &send);
        key.user = fixture_qualify(r, "app");
        send.user_name = mesh_arena_strdup(r->arena, NAME);
        send.past_ms = 1;
        msg.key = send.chat;
        msg.api_key = &key;
        ASSERT_KIND(fixture_call(r, &msg), SENT);
        pair_restart(c.p, i);
    }
    pair_settle(c.p);
    assert_true(find(&c, CANARY) >= 2);
    erase(c.p->shards[0], c.ann, false);
    pair_settle(c.p);
    assert_erased(&c);
    pair_destroy(c.p);
}
