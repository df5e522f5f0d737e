/* Tests promotions to admin, and conversions between groups and channels. In most tests, the members are not on the
 * chat's shard, so their inboxes use their own shard's copies of the messages. Each delivery also carries `prev`, the
 * seq of the previous entry, which lets an inbox detect that it missed an entry. */
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/subscribers.h"

/* Formats the seqs of the chat entries in the user's inbox, without channel notices: "1 2 5". */
static const char *inbox_seqs(const cast *c, const char *user)
{
    const Mesh__InboxPage *page = fixture_inbox(pair_of(c->p, fixture_qualify(c->home, user)), user, 0, 100);
    Mesh__Page entries = MESH__PAGE__INIT;
    entries.entries = mesh_arena_alloc(c->home->arena, (page->n_entries + 1) * sizeof *entries.entries);
    for (size_t i = 0; i < page->n_entries; i++) {
        if (page->entries[i]->entry->channel_notice == NULL) {
            entries.entries[entries.n_entries++] = page->entries[i]->entry;
        }
    }
    return fixture_seqs(c->home, &entries);
}

static const char *history_seqs(const cast *c, const char *user)
{
    const Mesh__Msg *answer = fixture_history(c->home, user, c->chat, (Mesh__History)MESH__HISTORY__INIT);
    ASSERT_KIND(answer, PAGE);
    return fixture_seqs(c->home, answer->page);
}

static void convert(const cast *c, bool channel)
{
    const Mesh__Msg *answer = subscribers_convert(c->home, c->ann, c->group, channel);
    cast_done(c, answer);
    assert_false(answer->sent->dup);
}

static void set_role(const cast *c, const char *user, Mesh__Role role)
{
    cast_done(c, change_role(c->home, c->ann, c->group, user, role));
}

/* Converts a group to a channel and back. If `delayed` is set, no delivery arrives until the end. */
static void check_round_trip(unsigned shard, bool delayed)
{
    cast c = cast_new(2, shard);
    const char *bob = c.members[0], *admin = c.members[1], *late = pair_name_on_shard(c.p, "late", shard);
    fixture_connect(c.there, late);
    set_role(&c, admin, MESH__ROLE__ROLE_ADMIN);
    for (unsigned seq = 3; seq <= 7; seq++) { /* 4 and 6 are the conversions */
        ASSERT_KIND(seq % 2 == 1 ? fixture_post_text(c.home, c.ann, c.group, "text")
                                 : subscribers_convert(c.home, c.ann, c.group, seq == 4),
                    SENT);
        if (seq == 5) {
            ASSERT_KIND(subscribers_add(c.home, c.ann, c.group, late), SENT);
            assert_string_equal(history_seqs(&c, bob), "1 2 3 4 5");
        }
        if (!delayed) {
            pair_settle(c.p);
        }
    }
    pair_settle(c.p);
    assert_string_equal(inbox_seqs(&c, admin), "1 2 3 4 5 6 7");
    assert_string_equal(inbox_seqs(&c, bob), "1 2 3 4 6 7");
    assert_string_equal(inbox_seqs(&c, late), "6 7");
    assert_string_equal(history_seqs(&c, bob), "1 2 3 4 5 6 7");
    assert_string_equal(history_seqs(&c, late), "1 2 3 4 5 6 7");
    const Mesh__Entry *to_channel = change_fetch(c.home, bob, c.group, 4);
    assert_true(to_channel->channel && to_channel->n_users == 2);
    assert_false(change_fetch(c.home, bob, c.group, 6)->channel);
    assert_int_equal(fixture_rows(c.home, "S"), 0);
    pair_destroy(c.p);
}

TEST(every_entry_is_in_the_inbox_or_between_the_two_conversions)
{
    check_round_trip(0, false);
    check_round_trip(1, false);
}

TEST(delayed_deliveries_leave_no_gap_across_conversions)
{
    check_round_trip(1, true);
}

TEST(an_admin_gets_entries_from_promotion_to_demotion)
{
    cast c = cast_new(1, 1);
    const char *bob = c.members[0];
    convert(&c, true);
    cast_post(&c, "3");
    set_role(&c, bob, MESH__ROLE__ROLE_ADMIN);
    cast_post(&c, "5");
    set_role(&c, bob, MESH__ROLE__ROLE_MEMBER);
    cast_post(&c, "7");
    assert_string_equal(inbox_seqs(&c, bob), "1 2 4 5 6");
    assert_string_equal(history_seqs(&c, bob), "1 2 3 4 5 6 7");
    cast_remove(&c, bob);
    assert_string_equal(history_seqs(&c, bob), "1 2 3 4 5 6");
    pair_destroy(c.p);
}

TEST(edits_and_deletions_reach_the_copies_of_members_who_became_subscribers)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY " one");
    cast_post(&c, CANARY " two");
    convert(&c, true);
    assert_true(change_count_rows_with(c.there, CANARY) > 0);
    cast_done(&c, change_do(c.home, c.ann, c.group, DELETE, 2));
    cast_done(&c, change_edit(c.home, c.ann, c.group, 3, "new"));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    assert_true(cast_inbox(&c, c.members[0], 2)->deleted);
    assert_string_equal(change_text(c.home, change_fetch(c.home, c.members[0], c.group, 3)), "new");
    pair_destroy(c.p);
}

TEST(deleting_a_channel_post_clears_its_quotes_after_converting_back)
{
    cast c = cast_new(1, 1);
    convert(&c, true);
    cast_post(&c, CANARY);
    convert(&c, false);
    cast_done(&c, change_reply(c.home, c.ann, c.group, 3, "quoting"));
    assert_true(change_count_rows_with(c.there, CANARY) > 0);
    convert(&c, true);
    cast_done(&c, change_do(c.home, c.ann, c.group, DELETE, 3));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(the_read_position_survives_both_conversions)
{
    cast c = cast_new(1, 1);
    const char *bob = c.members[0];
    cast_post(&c, "2");
    cast_post(&c, "3");
    ASSERT_KIND(fixture_read(c.home, bob, c.chat, 2), DONE);
    convert(&c, true);
    assert_int_equal(subscribers_members(c.home, bob, c.group, c.ann, 1)->member_list->members[0]->read_seq, 2);
    cast_done(&c, fixture_post_text(c.home, bob, c.group, "5"));
    convert(&c, false);
    assert_int_equal(subscribers_members(c.home, c.ann, c.group, c.ann, 1)->member_list->members[0]->read_seq, 5);
    pair_destroy(c.p);
}

TEST(subscribers_and_removals_move_with_their_slot)
{
    cast c = cast_new(2, 0);
    convert(&c, true);
    cast_remove(&c, c.members[0]);
    pair_move(c.p, c.chat, 1);
    const Mesh__ChannelPage *page = subscribers_read(c.p->shards[1], c.group, 0, 1, c.members[1]);
    assert_true(page->n_removed == 1 && page->n_denied == 0 && !page->recheck && page->member_count == 2);
    assert_int_equal(fixture_rows(c.home, "S") + fixture_rows(c.home, "R"), 0);
    pair_destroy(c.p);
}

TEST(only_the_owner_converts_and_only_a_group_with_a_shared_history)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "1", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_create(r, "ann", "private", "2", "bob", MESH__HISTORY_RULE__HISTORY_FROM_JOIN), SENT);
    ASSERT_KIND(change_role(r, "ann", "g", "bob", MESH__ROLE__ROLE_ADMIN), SENT);
    ASSERT_FAULT(subscribers_convert(r, "bob", "g", true), FAULT_DENIED);
    ASSERT_FAULT(subscribers_convert(r, "eve", "g", true), FAULT_NOT_FOUND);
    ASSERT_FAULT(subscribers_convert(r, "ann", "private", true), FAULT_INVALID);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.grow = MESH__SWITCH__SWITCH_ON;
    ASSERT_FAULT(change_rules(r, "ann", "private", rules), FAULT_INVALID);
    assert_true(subscribers_convert(r, "ann", "g", false)->sent->dup);
    fixture_destroy(r);
}

TEST(a_full_group_becomes_a_channel_only_with_the_rule_grow)
{
    harness *r = fixture_ready();
    const char *members = subscribers_numbered(r, 0, MESH_GROUP_MAX - 2);
    ASSERT_KIND(fixture_create(r, "ann", "g", "1", members, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_FAULT(subscribers_add(r, "ann", "g", "bob cat"), FAULT_TOO_MANY_MEMBERS);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.grow = MESH__SWITCH__SWITCH_ON;
    ASSERT_KIND(change_rules(r, "ann", "g", rules), SENT);
    ASSERT_KIND(subscribers_add(r, "ann", "g", "bob"), SENT);
    assert_int_equal(fixture_rows(r, "S"), 0);
    assert_int_equal(subscribers_add(r, "ann", "g", "cat")->sent->seq, 4);
    assert_int_equal(fixture_rows(r, "S"), MESH_GROUP_MAX);
    ASSERT_KIND(fixture_post_text(r, "cat", "g", "the group's rules still apply"), SENT);
    ASSERT_FAULT(subscribers_convert(r, "ann", "g", false), FAULT_TOO_MANY_MEMBERS);
    ASSERT_KIND(subscribers_leave(r, "bob", "g"), SENT);
    ASSERT_KIND(subscribers_convert(r, "ann", "g", false), SENT);
    const Mesh__MemberList *list = subscribers_members(r, "cat", "g", NULL, 1)->member_list;
    assert_true(!list->channel && list->member_count == MESH_GROUP_MAX);
    fixture_destroy(r);
}

TEST(a_growth_with_large_notices_adds_the_users_on_the_retry)
{
    harness *r = fixture_ready();
    char name[4 * 100 + 1] = "";
    for (size_t i = 0; i < 100; i++) {
        memcpy(name + 4 * i, "😀", 5);
    }
    const char *members = subscribers_numbered(r, 0, MESH_GROUP_MAX - 1);
    ASSERT_KIND(fixture_create(r, "ann", "g", "1", members, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_edit(r, "ann", "g", "2", MESH__EDIT_OP__EDIT_RENAME, name), SENT);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.grow = MESH__SWITCH__SWITCH_ON;
    ASSERT_KIND(change_rules(r, "ann", "g", rules), SENT);
    ASSERT_FAULT(fixture_edit(r, "ann", "g", "3", MESH__EDIT_OP__EDIT_ADD, "bob"), FAULT_BUSY);
    ASSERT_KIND(fixture_edit(r, "ann", "g", "3", MESH__EDIT_OP__EDIT_ADD, "bob"), SENT);
    assert_int_equal(subscribers_read(r, "g", 0, 0, "")->member_count, MESH_GROUP_MAX + 1);
    fixture_destroy(r);
}

/* Converting a channel back to a group scans its subscribers. The scan does not see rows that the current log entry
 * wrote, so it would miss cat, who is added in the same log entry. */
TEST(converting_back_is_retried_if_the_same_log_entry_added_a_subscriber)
{
    harness *r = fixture_ready();
    ASSERT_KIND(subscribers_create(r, "ann", "c", "bob"), SENT);
    Mesh__ChatEdit add = MESH__CHAT_EDIT__INIT;
    Mesh__ChatConvert back = MESH__CHAT_CONVERT__INIT;
    add.user = back.user = fixture_qualify(r, "ann");
    add.chat = back.chat = fixture_qualify(r, "c");
    add.client_msg_id = fixture_id(r);
    back.client_msg_id = fixture_id(r);
    add.op = MESH__EDIT_OP__EDIT_ADD;
    add.members = fixture_list(r, "cat", &add.n_members);
    MESH_MSG(adding, CHAT_EDIT, chat_edit, &add);
    MESH_MSG(converting, CHAT_CONVERT, chat_convert, &back);
    adding.key = converting.key = add.chat;
    uint32_t faults[2];
    subscribers_apply(r, (Mesh__Msg[]){ adding, converting }, 2, faults);
    assert_true(faults[0] == 0 && faults[1] == FAULT_BUSY);
    subscribers_apply(r, &converting, 1, faults);
    assert_true(faults[0] == 0 && fixture_rows(r, "p") == 3);
    fixture_destroy(r);
}
