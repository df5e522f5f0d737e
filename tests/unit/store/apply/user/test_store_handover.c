/* Tests that the next owner of an erased ID inherits nothing, and receives what is sent later. */
#include "store/apply/user/erasure/erase.h"
#include "store/apply/user/erasure/handover.h"
#include "store/leader/retention_scan.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/level.h"
#include "tests/fixtures/store/subscribers.h"
#include "tests/fixtures/store/two_shards.h"

#define OLD "for the erased user"

/* Ann is on shard 0. The chats are named in full, and the groups are on shard 1. */
typedef struct cast {
    pair *p;
    harness *home, *there;
    const char *ann, *bob;
    char *direct, *open, *closed; /* bob has written OLD as entry 2 of each */
} cast;

static harness *shard_of(const cast *c, const char *chat)
{
    return pair_of(c->p, chat);
}

static uint64_t post(const cast *c, const char *user, const char *chat, const char *text)
{
    harness *r = shard_of(c, chat);
    const Mesh__Msg *answer = fixture_send(r, user, chat, NULL, fixture_id(r), text);
    ASSERT_KIND(answer, SENT);
    const uint64_t seq = answer->sent->seq;
    pair_settle(c->p);
    return seq;
}

static void edit(const cast *c, const char *by, const char *chat, Mesh__EditOp op, const char *users)
{
    harness *r = shard_of(c, chat);
    ASSERT_KIND(fixture_edit(r, by, chat, fixture_id(r), op, users), SENT);
    pair_settle(c->p);
}

static char *create_group(const cast *c, const char *like, Mesh__HistoryRule rule)
{
    const char *name = pair_name_on_shard(c->p, like, 1);
    ASSERT_KIND(fixture_create(c->there, c->bob, name, "c", c->ann, rule), SENT);
    return fixture_qualify(c->home, name);
}

static char *write_to_ann(const cast *c, const char *user, const char *text)
{
    char *chat = fixture_direct(c->home, user, c->ann);
    fixture_send_direct(shard_of(c, chat), user, c->ann, text);
    pair_settle(c->p);
    return chat;
}

static cast cast_new(void)
{
    cast c = { .p = pair_new() };
    c.home = c.p->shards[0];
    c.there = c.p->shards[1];
    c.ann = pair_name_on_shard(c.p, "ann", 0);
    c.bob = pair_name_on_shard(c.p, "bob", 1);
    fixture_connect(c.home, c.ann);
    c.direct = write_to_ann(&c, c.bob, "hello");
    c.open = create_group(&c, "open", MESH__HISTORY_RULE__HISTORY_ALL);
    c.closed = create_group(&c, "closed", MESH__HISTORY_RULE__HISTORY_FROM_JOIN);
    const char *chats[] = { c.direct, c.open, c.closed };
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(post(&c, c.bob, chats[i], OLD), 2);
    }
    return c;
}

static const Mesh__EraseTold *ask_erase(const cast *c, bool look)
{
    Mesh__Erase ask = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user = fixture_qualify(c->home, c->ann);
    ask.look = look;
    const Mesh__Msg *answer = fixture_call(c->home, &msg);
    ASSERT_KIND(answer, ERASE_TOLD);
    return answer->erase_told;
}

static uint64_t erase(const cast *c)
{
    const uint64_t number = ask_erase(c, false)->number;
    pair_settle(c->p);
    assert_true(ask_erase(c, true)->done);
    return number;
}

static Mesh__Token new_token(const cast *c)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    fixture_sleep(c->home, 10);
    token.issued_ms = (uint64_t)c->home->now.wall;
    return token;
}

static Mesh__Msg *attach(const cast *c, Mesh__Token token)
{
    Mesh__Attach request = MESH__ATTACH__INIT;
    request.token = &token;
    request.fresh = true;
    return fixture_attach(c->home, &request, c->ann, "new");
}

/* Returns the head of the inbox. */
static uint64_t log_in(const cast *c)
{
    const Mesh__Msg *answer = attach(c, new_token(c));
    ASSERT_KIND(answer, ATTACHED);
    const uint64_t head = answer->attached->head;
    pair_settle(c->p);
    return head;
}

/* Sends what the edge sends before a request with `as`, and returns the last response. */
static const Mesh__Msg *act_as(const cast *c)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    token.api_key = true;
    token.issued_ms = INT64_MAX;
    Mesh__Blocks blocks = MESH__BLOCKS__INIT;
    blocks.token = &token;
    MESH_MSG(check, BLOCKS, blocks, &blocks);
    check.key = blocks.user = fixture_qualify(c->home, c->ann);
    const Mesh__Msg *answer = fixture_call(c->home, &check);
    ASSERT_KIND(answer, BLOCK_LIST);
    if (!answer->block_list->is_erasing) {
        return answer;
    }
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    add.only_waits = true;
    MESH_MSG(wait, USER_ADD, user_add, &add);
    wait.key = add.user = fixture_qualify(c->home, c->ann);
    return fixture_call(c->home, &wait);
}

static size_t count_listed(const cast *c)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user = fixture_qualify(c->home, c->ann);
    const Mesh__Msg *answer = fixture_call(c->home, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    return answer->user_chat_page->n_chats;
}

/* Counts the items of the state feed that name a chat or a person. */
static size_t count_named(const cast *c)
{
    const Mesh__StatePage *page = fixture_state(c->home, c->ann, 0);
    size_t n = 0;
    for (size_t i = 0; i < page->n_items; i++) {
        n += page->items[i]->chat != NULL || page->items[i]->person != NULL || page->items[i]->contact != NULL;
    }
    return n;
}

static void assert_unknown(const cast *c, const char *chat)
{
    ASSERT_FAULT(fixture_history(shard_of(c, chat), c->ann, chat, (Mesh__History)MESH__HISTORY__INIT), FAULT_NOT_FOUND);
}

static const char *seen(const cast *c, const char *chat)
{
    return fixture_seen_seqs(shard_of(c, chat), c->ann, chat);
}

static void assert_empty(const cast *c)
{
    assert_int_equal(count_listed(c), 0);
    assert_int_equal(count_named(c), 0);
    assert_string_equal(fixture_blocked(c->home, c->ann, ""), "");
    assert_unknown(c, c->direct);
    assert_unknown(c, c->open);
    assert_unknown(c, c->closed);
}

/* Delivers a notice as if it were late or repeated. */
static void repeat_notice(const cast *c, char *chat, Mesh__Handover handover)
{
    harness *r = shard_of(c, chat);
    Mesh__Marks marks = MESH__MARKS__INIT, *list = &marks;
    Mesh__Entry envelope = MESH__ENTRY__INIT;
    envelope.chat = marks.to = chat;
    marks.user = fixture_qualify(r, c->ann);
    marks.handover = &handover;
    envelope.n_marks = 1;
    envelope.marks = &list;
    ASSERT_KIND(fixture_append(r, &envelope, 0, mesh_qid_bare(chat)), APPENDED);
    pair_settle(c->p);
}

TEST(next_owner_finds_no_chat_block_or_setting)
{
    cast c = cast_new();
    char *left = create_group(&c, "left", MESH__HISTORY_RULE__HISTORY_ALL);
    edit(&c, c.ann, left, MESH__EDIT_OP__EDIT_LEAVE, "");
    const char *channel = pair_name_on_shard(c.p, "news", 1);
    ASSERT_KIND(subscribers_create(c.there, c.bob, channel, c.ann), SENT);
    pair_settle(c.p);
    ASSERT_KIND(fixture_set(c.home, c.ann, MESH__STATE_OP__STATE_PIN, c.direct, 1), DONE);
    ASSERT_KIND(fixture_block(c.home, c.ann, "eve", true), DONE);
    ASSERT_KIND(fixture_settings(c.home, c.ann, true), DONE);
    assert_int_equal(count_listed(&c), 5);
    const uint64_t state_head = fixture_state(c.home, c.ann, 0)->head;
    (void)erase(&c);
    assert_empty(&c); /* from the cached list */
    pair_restart(c.p, 0);
    pair_restart(c.p, 1);
    (void)log_in(&c);
    assert_empty(&c);
    assert_unknown(&c, left);
    assert_unknown(&c, fixture_qualify(c.home, channel));
    const Mesh__StatePage *feed = fixture_state(c.home, c.ann, 0);
    assert_true(feed->head > state_head);
    for (size_t i = 0; i < feed->n_items; i++) {
        assert_true(feed->items[i]->settings == NULL || !feed->items[i]->settings->hide_read);
    }
    (void)post(&c, c.bob, c.direct, "later");
    assert_false(fixture_chat_state(c.home, c.ann, c.direct)->pinned);
    pair_destroy(c.p);
}

TEST(direct_chat_delivers_from_the_first_login_on)
{
    cast c = cast_new();
    (void)erase(&c);
    (void)post(&c, c.bob, c.direct, "in between");
    const uint64_t head = log_in(&c);
    assert_empty(&c);
    assert_int_equal(post(&c, c.bob, c.direct, "later"), 4);
    assert_string_equal(seen(&c, c.direct), "4");
    const Mesh__InboxPage *inbox = fixture_inbox(c.home, c.ann, head, 10);
    assert_int_equal(inbox->n_entries, 1);
    assert_int_equal(inbox->entries[0]->entry->seq, 4);
    assert_int_equal(count_listed(&c), 1);
    const Mesh__ChatState *item = fixture_chat_state(c.home, c.ann, c.direct);
    assert_string_equal(item->chat, c.direct);
    assert_false(item->ended || item->left);
    pair_destroy(c.p);
}

TEST(quotes_and_edits_of_earlier_messages_have_no_text)
{
    cast c = cast_new();
    harness *r = shard_of(&c, c.direct);
    (void)erase(&c);
    (void)log_in(&c);
    ASSERT_KIND(change_reply(r, c.bob, c.direct, 2, "as I said"), SENT); /* the message with which she joins */
    ASSERT_KIND(change_edit(r, c.bob, c.direct, 2, OLD " again"), SENT);
    assert_string_equal(seen(&c, c.direct), "3 4");
    const Mesh__Quote *quote = change_fetch(r, c.ann, c.direct, 3)->quote;
    assert_true(quote->closed);
    assert_int_equal(quote->body.len, 0);
    assert_true(change_fetch(r, c.bob, c.direct, 4)->off);
    assert_int_equal(change_fetch(r, c.ann, c.direct, 4)->body.len, 0);
    ASSERT_FAULT(change_reply(r, c.ann, c.direct, 2, "what was it?"), FAULT_NOT_FOUND);
    pair_destroy(c.p);
}

TEST(in_a_group_the_next_owner_reads_what_a_new_member_reads)
{
    cast c = cast_new();
    (void)erase(&c);
    (void)log_in(&c);
    char both[100];
    snprintf(both, sizeof both, "%s zoe", c.ann);
    const char *groups[] = { c.open, c.closed };
    for (size_t i = 0; i < 2; i++) {
        edit(&c, c.bob, groups[i], MESH__EDIT_OP__EDIT_ADD, both);
        (void)post(&c, c.bob, groups[i], "later");
        assert_string_equal(seen(&c, groups[i]), fixture_seen_seqs(c.there, "zoe", groups[i]));
    }
    assert_string_equal(seen(&c, c.open), "1 2 3 4 5");
    assert_string_equal(seen(&c, c.closed), "4 5");
    assert_int_equal(count_listed(&c), 2);
    pair_destroy(c.p);
}

TEST(own_blocks_and_departures_end_and_the_blocks_of_others_stay)
{
    cast c = cast_new();
    ASSERT_KIND(fixture_block(c.home, c.ann, "eve", true), DONE); /* before their first message */
    pair_settle(c.p);
    const char *peers[] = { "eve", "fay", "gus" };
    char *chats[3];
    for (size_t i = 0; i < 3; i++) {
        chats[i] = write_to_ann(&c, peers[i], OLD);
    }
    ASSERT_KIND(fixture_block(c.home, c.ann, "fay", true), DONE);
    edit(&c, c.ann, chats[2], MESH__EDIT_OP__EDIT_LEAVE, "");
    ASSERT_KIND(fixture_block(c.there, c.bob, c.ann, true), DONE);
    pair_settle(c.p);
    (void)erase(&c);
    (void)log_in(&c);
    assert_empty(&c);
    for (size_t i = 0; i < 3; i++) {
        (void)post(&c, peers[i], chats[i], "later");
        assert_string_equal(seen(&c, chats[i]), "2");
    }
    assert_int_equal(count_listed(&c), 3);
    (void)post(&c, c.ann, c.direct, "do you still block me?");
    assert_string_equal(fixture_seen_seqs(shard_of(&c, c.direct), c.bob, c.direct), "1 2");
    ASSERT_KIND(fixture_block(c.home, c.ann, "fay", true), DONE);
    assert_string_equal(fixture_blocked(c.home, c.ann, ""), "fay");
    pair_destroy(c.p);
}

TEST(message_that_the_backend_sends_as_the_next_owner_puts_the_id_in_use)
{
    cast c = cast_new();
    (void)erase(&c);
    fixture_sleep(c.home, 10);
    fixture_sleep(c.there, 10);
    fixture_send_direct(shard_of(&c, fixture_direct(c.home, c.ann, "zoe")), c.ann, "zoe", "hello");
    pair_settle(c.p);
    (void)post(&c, c.bob, c.direct, "later");
    assert_string_equal(seen(&c, c.direct), "3");
    pair_destroy(c.p);
}

TEST(login_waits_for_the_end_of_the_erasure_and_an_old_token_is_logged_out)
{
    cast c = cast_new();
    const Mesh__Token old = new_token(&c);
    c.p->deaf = true;
    (void)ask_erase(&c, false);
    const Mesh__Msg *refusal = attach(&c, old);
    ASSERT_FAULT(refusal, FAULT_UNAUTHORIZED);
    assert_string_equal(refusal->fault->detail, FAULT_DETAIL_LOGGED_OUT);
    ASSERT_FAULT(attach(&c, new_token(&c)), FAULT_UNAVAILABLE);
    ASSERT_FAULT(act_as(&c), FAULT_UNAVAILABLE);
    c.p->deaf = false;
    pair_settle(c.p);
    (void)log_in(&c);
    assert_empty(&c);
    pair_destroy(c.p);
}

TEST(late_notices_undo_neither_a_departure_nor_a_second_erasure)
{
    cast c = cast_new();
    Mesh__Handover request = MESH__HANDOVER__INIT, claim = MESH__HANDOVER__INIT;
    request.erasure = claim.erasure = erase(&c);
    claim.has_owner = true;
    (void)log_in(&c);
    (void)post(&c, c.bob, c.direct, "later");
    edit(&c, c.ann, c.direct, MESH__EDIT_OP__EDIT_LEAVE, "");
    repeat_notice(&c, c.direct, request);
    repeat_notice(&c, c.direct, claim);
    (void)post(&c, c.bob, c.direct, "after her departure");
    assert_string_equal(seen(&c, c.direct), "3");

    (void)erase(&c);
    repeat_notice(&c, c.direct, claim);
    (void)post(&c, c.bob, c.direct, "in between");
    (void)log_in(&c);
    assert_empty(&c);
    (void)post(&c, c.bob, c.direct, "for the third owner");
    assert_string_equal(seen(&c, c.direct), "6");
    pair_destroy(c.p);
}

TEST(chats_and_blocks_are_handed_over_in_batches)
{
    cast c = cast_new();
    char name[16];
    for (unsigned i = 0; i < 2 * STORE_ERASE_CHATS + 1; i++) {
        snprintf(name, sizeof name, "peer%u", i);
        fixture_send_direct(shard_of(&c, fixture_direct(c.home, name, c.ann)), name, c.ann, OLD);
    }
    for (unsigned i = 0; i < STORE_HANDOVER_ITEMS + 1; i++) {
        snprintf(name, sizeof name, "pest%u", i);
        ASSERT_KIND(fixture_block(c.home, c.ann, name, true), DONE);
    }
    pair_settle(c.p);
    c.p->lost = 5;
    (void)erase(&c);
    (void)log_in(&c);
    assert_empty(&c);
    assert_string_equal(seen(&c, write_to_ann(&c, "peer100", "later")), "2");
    pair_destroy(c.p);
}

/* ---- erasures from below level 17 ---- */

static cast erased_by_the_previous_release(void)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    cast c = cast_new();
    ASSERT_KIND(fixture_block(c.home, c.ann, "eve", true), DONE);
    (void)erase(&c);
    assert_int_equal(count_listed(&c), 3);
    assert_string_equal(seen(&c, c.direct), "1 2");
    assert_string_equal(fixture_blocked(c.home, c.ann, ""), "eve");
    return c;
}

TEST(first_login_completes_an_earlier_erasure)
{
    cast c = erased_by_the_previous_release();
    (void)post(&c, c.bob, c.direct, "in between");
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V2_1);
    (void)attach(&c, new_token(&c)); /* waits, unless the retention scan has been faster */
    pair_settle(c.p);
    (void)log_in(&c);
    assert_empty(&c);
    (void)post(&c, c.bob, c.direct, "later");
    assert_string_equal(seen(&c, c.direct), "4");
    pair_destroy(c.p);
}

TEST(request_with_as_completes_an_earlier_erasure_and_leaves_the_id_unused)
{
    cast c = erased_by_the_previous_release();
    c.p->deaf = true;
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V2_1);
    ASSERT_FAULT(act_as(&c), FAULT_UNAVAILABLE);
    c.p->deaf = false;
    pair_settle(c.p);
    ASSERT_KIND(act_as(&c), BLOCK_LIST);
    assert_empty(&c);
    (void)post(&c, c.bob, c.direct, "in between");
    assert_unknown(&c, c.direct);
    pair_destroy(c.p);
}

TEST(retention_scan_completes_an_earlier_erasure)
{
    cast c = erased_by_the_previous_release();
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V2_1);
    fixture_sleep(c.home, STORE_RETENTION_SCAN_FIRST_MS + 1000);
    pair_settle(c.p);
    assert_empty(&c);
    (void)post(&c, c.bob, c.direct, "in between");
    assert_unknown(&c, c.direct);
    pair_destroy(c.p);
}

TEST(id_that_was_reused_keeps_what_came_after_its_erasure)
{
    cast c = erased_by_the_previous_release();
    (void)log_in(&c);
    assert_int_equal(post(&c, c.ann, c.direct, "who is this?"), 3); /* continues the erased user's span */
    ASSERT_KIND(change_reply(shard_of(&c, c.direct), c.bob, c.direct, 2, "as I said"), SENT);
    edit(&c, c.bob, c.closed, MESH__EDIT_OP__EDIT_ADD, c.ann);
    ASSERT_KIND(fixture_block(c.home, c.ann, "fay", true), DONE);
    assert_string_equal(seen(&c, c.closed), "1 2 3 4");
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V2_1);
    (void)log_in(&c); /* does not wait */
    assert_string_equal(seen(&c, c.direct), "3 4");
    assert_int_equal(change_fetch(shard_of(&c, c.direct), c.ann, c.direct, 4)->quote->body.len, 0);
    assert_int_equal(fixture_chat_state(c.home, c.ann, c.direct)->cleared_seq, 2);
    assert_string_equal(seen(&c, c.closed), "4");
    assert_unknown(&c, c.open);
    assert_true(fixture_chat_state(c.home, c.ann, c.open)->ended);
    assert_int_equal(count_listed(&c), 2);
    assert_string_equal(fixture_blocked(c.home, c.ann, ""), "eve fay");
    pair_destroy(c.p);
}
