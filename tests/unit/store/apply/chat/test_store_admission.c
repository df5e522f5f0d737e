/* Tests invite links, joining, bans, mutes, slow mode and the channel post rate. */
#include "mesh/msg/invite.h"
#include "mesh/version.h"
#include "store/apply/access/bans.h"
#include "store/apply/admission/invites.h"
#include "store/apply/message_types.h"
#include "store/apply/user/erasure/erase.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/state.h"
#include "tests/fixtures/store/store.h"
#include "tests/fixtures/store/subscribers.h"

/* Creates the chat "g", which ann owns and of which bob and cat are members. */
static harness *with_chat(bool channel)
{
    harness *r = fixture_ready();
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    create.user = fixture_qualify(r, "ann");
    create.chat = msg.key = fixture_qualify(r, "g");
    create.client_msg_id = fixture_id(r);
    create.members = fixture_list(r, "bob cat", &create.n_members);
    create.channel = channel;
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    return r;
}

static void edit_more(harness *r, Mesh__ChatEdit edit)
{
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    edit.user = fixture_qualify(r, "ann");
    edit.chat = msg.key = fixture_qualify(r, "g");
    edit.client_msg_id = fixture_id(r);
    ASSERT_KIND(fixture_call(r, &msg), SENT);
}

static void set_rules(harness *r, Mesh__Access access, uint32_t slow_s)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    Mesh__Rules rules = MESH__RULES__INIT;
    store_chat *chat;
    assert_int_equal(store_chats_get(r->core->fsm->chats, "default/g", &chat), MESH_OK);
    rules.post = MESH__ROLE__ROLE_MEMBER;
    rules.join = access;
    rules.read = chat->channel ? access : MESH__ACCESS__ACCESS_NONE;
    rules.slow_s = slow_s;
    edit.op = MESH__EDIT_OP__EDIT_RULES;
    edit.rules = &rules;
    edit_more(r, edit);
}

static void set_role(harness *r, const char *user, Mesh__Role role)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.op = MESH__EDIT_OP__EDIT_ROLE;
    edit.members = fixture_list(r, user, &edit.n_members);
    edit.role = role;
    edit_more(r, edit);
}

/* Returns the hash of the invite link with this number, or an empty hash if `link` is 0. */
static ProtobufCBinaryData hash_of(harness *r, uint8_t link)
{
    return (ProtobufCBinaryData){ link > 0 ? MESH_INVITE_HASH : 0,
                                  memset(mesh_arena_alloc(r->arena, MESH_INVITE_HASH), link, MESH_INVITE_HASH) };
}

static Mesh__Msg *set_invite(harness *r, const char *user, uint8_t link, uint32_t uses, mesh_ms lasts, bool off)
{
    Mesh__InviteSet set = MESH__INVITE_SET__INIT;
    Mesh__Invite invite = MESH__INVITE__INIT;
    MESH_MSG(msg, INVITE_SET, invite_set, &set);
    invite.hash = hash_of(r, link);
    invite.hash.len = off ? MESH_INVITE_ID : invite.hash.len;
    invite.uses = uses;
    invite.until_ms = lasts > 0 ? (uint64_t)(r->now.wall + lasts) : 0;
    set.user = fixture_qualify(r, user);
    set.chat = msg.key = fixture_qualify(r, "g");
    set.invite = &invite;
    set.off = off;
    return fixture_call(r, &msg);
}

/* Joins the chat, with `id` as the request's client_msg_id. If `id` is NULL, only previews the chat without joining. */
static Mesh__Msg *join_as(harness *r, const char *user, uint8_t link, char *id)
{
    Mesh__ChatJoin ask = MESH__CHAT_JOIN__INIT;
    MESH_MSG(msg, CHAT_JOIN, chat_join, &ask);
    msg.body_case = id != NULL ? msg.body_case : MESH__MSG__BODY_CHAT_PEEK;
    ask.user = fixture_qualify(r, user);
    ask.chat = msg.key = fixture_qualify(r, "g");
    ask.client_msg_id = id != NULL ? id : ask.client_msg_id;
    ask.invite_hash = hash_of(r, link);
    return fixture_call(r, &msg);
}

static Mesh__Msg *join(harness *r, const char *user, uint8_t link)
{
    return join_as(r, user, link, fixture_id(r));
}

enum { MUTE = 1, OFF = 2, DELETE = 4 };

static Mesh__Msg *ban_as(harness *r, const char *by, const char *user, mesh_ms lasts, unsigned flags, char *id)
{
    Mesh__BanSet set = MESH__BAN_SET__INIT;
    Mesh__Ban row = MESH__BAN__INIT;
    MESH_MSG(msg, BAN_SET, ban_set, &set);
    row.user = fixture_qualify(r, user);
    row.until_ms = lasts > 0 ? (uint64_t)(r->now.wall + lasts) : 0;
    row.mute = (flags & MUTE) != 0;
    set.user = fixture_qualify(r, by);
    set.chat = msg.key = fixture_qualify(r, "g");
    set.client_msg_id = id;
    set.ban = &row;
    set.off = (flags & OFF) != 0;
    set.delete_messages = (flags & DELETE) != 0;
    return fixture_call(r, &msg);
}

static Mesh__Msg *ban(harness *r, const char *by, const char *user, mesh_ms lasts, unsigned flags)
{
    return ban_as(r, by, user, lasts, flags, fixture_id(r));
}

static const Mesh__BanList *list_bans(harness *r, const char *after, uint32_t limit)
{
    Mesh__Bans ask = MESH__BANS__INIT;
    MESH_MSG(msg, BANS, bans, &ask);
    ask.user = fixture_qualify(r, "ann");
    ask.chat = msg.key = fixture_qualify(r, "g");
    ask.after = after != NULL ? fixture_qualify(r, after) : ask.after;
    ask.limit = limit;
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, BAN_LIST);
    return answer->ban_list;
}

static Mesh__Msg *post(harness *r, const char *user)
{
    return fixture_post_text(r, user, "g", "text");
}

static Mesh__Msg *history(harness *r, const char *user)
{
    return fixture_history(r, user, "g", (Mesh__History)MESH__HISTORY__INIT);
}

static void evict_chat(harness *r)
{
    store_chats_evict_slot(r->core->fsm->chats, mesh_id_slot(r->core->fsm->hash_key, "default/g"));
}

#define EACH_KIND(r)                                                                                                   \
    for (int kind_ = 0; kind_ < 2 && ((r) = with_chat(kind_ == 1)) != NULL; fixture_destroy(r), kind_++)

TEST(link_admits_users_until_it_is_used_up_expires_or_is_revoked)
{
    harness *r;
    EACH_KIND(r)
    {
        ASSERT_FAULT(join(r, "dan", 0), FAULT_NOT_FOUND);
        ASSERT_KIND(set_invite(r, "ann", 1, 2, 0, false), INVITE_LIST);
        ASSERT_KIND(set_invite(r, "ann", 2, 0, 1000, false), INVITE_LIST);
        ASSERT_KIND(set_invite(r, "ann", 3, 0, 0, false), INVITE_LIST);
        ASSERT_FAULT(join(r, "dan", 4), FAULT_NOT_FOUND);
        const Mesh__Summary *seen = join_as(r, "dan", 1, NULL)->chat_list->chats[0];
        assert_int_equal(seen->member_count, 3);
        assert_null(seen->last);
        assert_int_equal(join(r, "dan", 1)->chat_list->chats[0]->role, MESH__ROLE__ROLE_MEMBER);
        ASSERT_KIND(join(r, "dan", 1), CHAT_LIST); /* joining again as a member does not count as a use of the link */
        ASSERT_KIND(join(r, "eve", 1), CHAT_LIST);
        ASSERT_KIND(history(r, "eve"), PAGE);
        ASSERT_FAULT(join(r, "fay", 1), FAULT_NOT_FOUND);
        ASSERT_KIND(join_as(r, "fay", 2, NULL), CHAT_LIST);
        fixture_sleep(r, 1000);
        ASSERT_FAULT(join(r, "fay", 2), FAULT_NOT_FOUND);
        ASSERT_KIND(set_invite(r, "ann", 3, 0, 0, true), INVITE_LIST);
        ASSERT_FAULT(join_as(r, "fay", 3, NULL), FAULT_NOT_FOUND);
        assert_int_equal(fixture_rows(r, "I"), 0);
    }
}

TEST(links_need_an_admin_and_end_with_the_role_of_their_creator)
{
    harness *r;
    EACH_KIND(r)
    {
        ASSERT_FAULT(set_invite(r, "bob", 1, 0, 0, false), FAULT_DENIED);
        ASSERT_FAULT(set_invite(r, "dan", 1, 0, 0, false), FAULT_NOT_FOUND);
        set_role(r, "bob", MESH__ROLE__ROLE_ADMIN);
        ASSERT_KIND(set_invite(r, "bob", 1, 0, 0, false), INVITE_LIST);
        ASSERT_KIND(join(r, "dan", 1), CHAT_LIST);
        set_role(r, "bob", MESH__ROLE__ROLE_MEMBER);
        ASSERT_FAULT(join(r, "eve", 1), FAULT_NOT_FOUND);
    }
}

TEST(neither_a_mute_nor_its_end_lifts_a_ban)
{
    harness *r;
    EACH_KIND(r)
    {
        ASSERT_KIND(ban(r, "ann", "bob", 1000, 0), SENT);
        ASSERT_FAULT(ban(r, "ann", "bob", 0, MUTE), FAULT_CONFLICT);
        ASSERT_FAULT(ban(r, "ann", "bob", 0, MUTE | OFF), FAULT_CONFLICT);
        assert_false(list_bans(r, NULL, 0)->bans[0]->mute);
        fixture_sleep(r, 1000);
        ASSERT_KIND(ban(r, "ann", "bob", 0, MUTE), SENT);
        ASSERT_KIND(ban(r, "ann", "bob", 0, MUTE | OFF), SENT);
        assert_int_equal(list_bans(r, NULL, 0)->n_bans, 0);
    }
}

TEST(number_of_usable_links_is_limited)
{
    harness *r = with_chat(false);
    for (uint8_t i = 1; i <= STORE_INVITES_MAX; i++) {
        ASSERT_KIND(set_invite(r, "ann", i, i == 1 ? 1 : 0, 0, false), INVITE_LIST);
    }
    ASSERT_KIND(set_invite(r, "ann", STORE_INVITES_MAX, 0, 0, false), INVITE_LIST); /* a retry */
    ASSERT_FAULT(set_invite(r, "ann", 200, 0, 0, false), FAULT_INVALID);
    ASSERT_KIND(join(r, "dan", 1), CHAT_LIST);
    ASSERT_KIND(set_invite(r, "ann", 200, 0, 0, false), INVITE_LIST);
    fixture_destroy(r);
}

TEST(late_retries_neither_rejoin_nor_ban_again)
{
    harness *r;
    EACH_KIND(r)
    {
        char *join_id = fixture_id(r), *ban_id = fixture_id(r);
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        ASSERT_KIND(join_as(r, "dan", 0, join_id), CHAT_LIST);
        ASSERT_KIND(ban_as(r, "ann", "dan", 0, 0, ban_id), SENT);
        ASSERT_KIND(ban(r, "ann", "dan", 0, OFF), SENT);
        assert_true(ban_as(r, "ann", "dan", 0, 0, ban_id)->sent->dup);
        ASSERT_FAULT(join_as(r, "dan", 0, join_id), FAULT_CONFLICT);
        ASSERT_KIND(join(r, "dan", 0), CHAT_LIST);
    }
}

TEST(banned_user_cannot_return_until_the_ban_ends)
{
    harness *r;
    EACH_KIND(r)
    {
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        ASSERT_KIND(set_invite(r, "ann", 1, 1, 0, false), INVITE_LIST);
        ASSERT_KIND(ban(r, "ann", "bob", 1000, 0), SENT);
        evict_chat(r);
        uint64_t later = post(r, "ann")->sent->seq;
        Mesh__Msg *page = history(r, "bob");
        assert_true(page->body_case == MESH__MSG__BODY_FAULT || page->page->last_seq < later);
        ASSERT_FAULT(post(r, "bob"), FAULT_DENIED);
        ASSERT_FAULT(join(r, "bob", 0), FAULT_DENIED);
        ASSERT_FAULT(join(r, "bob", 1), FAULT_DENIED);
        ASSERT_FAULT(fixture_edit(r, "ann", "g", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, "bob dan"), FAULT_DENIED);
        fixture_sleep(r, 1000);
        ASSERT_KIND(join(r, "bob", 1), CHAT_LIST);
        ASSERT_KIND(post(r, "bob"), SENT);
    }
}

static void edit_members(harness *r, const char *by, Mesh__EditOp op, const char *users)
{
    ASSERT_KIND(fixture_edit(r, by, "g", fixture_id(r), op, users), SENT);
}

TEST(link_does_not_admit_a_user_who_was_removed_after_its_creation)
{
    harness *r;
    EACH_KIND(r)
    {
        ASSERT_KIND(set_invite(r, "ann", 1, 0, 0, false), INVITE_LIST);
        edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "bob dan");
        edit_members(r, "cat", MESH__EDIT_OP__EDIT_LEAVE, "");
        evict_chat(r);
        ASSERT_FAULT(join(r, "bob", 1), FAULT_NOT_FOUND);
        ASSERT_KIND(join(r, "cat", 1), CHAT_LIST);
        ASSERT_KIND(join(r, "dan", 1), CHAT_LIST); /* he was not in the chat, and so was not removed */

        ASSERT_KIND(set_invite(r, "ann", 2, 0, 0, false), INVITE_LIST);
        ASSERT_KIND(join(r, "bob", 2), CHAT_LIST);
        edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "bob");
        ASSERT_FAULT(join(r, "bob", 2), FAULT_NOT_FOUND);
        edit_members(r, "ann", MESH__EDIT_OP__EDIT_ADD, "bob");
        edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "bob");
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        ASSERT_KIND(join(r, "bob", 1), CHAT_LIST);
    }
}

TEST(old_link_stays_void_after_a_ban_has_ended)
{
    harness *r;
    EACH_KIND(r)
    {
        ASSERT_KIND(set_invite(r, "ann", 1, 0, 0, false), INVITE_LIST);
        ASSERT_KIND(ban(r, "ann", "bob", 1000, 0), SENT);
        ASSERT_KIND(ban(r, "ann", "cat", 0, 0), SENT);
        ASSERT_FAULT(join(r, "cat", 1), FAULT_DENIED);
        ASSERT_KIND(ban(r, "ann", "cat", 0, OFF), SENT);
        fixture_sleep(r, 1000);
        ASSERT_FAULT(join(r, "bob", 1), FAULT_NOT_FOUND);
        ASSERT_FAULT(join(r, "cat", 1), FAULT_NOT_FOUND);
    }
}

TEST(removal_voids_a_link_only_after_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    harness *r = with_chat(false);
    ASSERT_KIND(set_invite(r, "ann", 1, 0, 0, false), INVITE_LIST);
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "bob");
    assert_int_equal(fixture_rows(r, "="), 0);
    ASSERT_KIND(join(r, "bob", 1), CHAT_LIST);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "bob");
    ASSERT_FAULT(join(r, "bob", 1), FAULT_NOT_FOUND);
    fixture_destroy(r);
}

/* Returns a chat of the previous release that has link 1. bob was removed from it, and cat has left. */
static harness *with_earlier_removal(bool channel)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    harness *r = with_chat(channel);
    ASSERT_KIND(set_invite(r, "ann", 1, 0, 0, false), INVITE_LIST);
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "bob");
    edit_members(r, "cat", MESH__EDIT_OP__EDIT_LEAVE, "");
    return r;
}

TEST(removal_before_finalize_voids_only_the_links_from_before_finalize)
{
    harness *r = with_earlier_removal(false);
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_ADD, "dan");
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_REMOVE, "dan");
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_ADD, "dan");
    edit_members(r, "dan", MESH__EDIT_OP__EDIT_LEAVE, "");
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    evict_chat(r);
    ASSERT_FAULT(join_as(r, "bob", 1, NULL), FAULT_NOT_FOUND);
    ASSERT_FAULT(join(r, "bob", 1), FAULT_NOT_FOUND);
    ASSERT_KIND(join(r, "cat", 1), CHAT_LIST);
    ASSERT_KIND(join(r, "dan", 1), CHAT_LIST);
    ASSERT_KIND(set_invite(r, "ann", 2, 0, 0, false), INVITE_LIST);
    ASSERT_KIND(join(r, "bob", 2), CHAT_LIST);
    fixture_destroy(r);
}

TEST(ban_before_finalize_voids_the_links_of_a_subscriber_after_it_has_ended)
{
    harness *r = with_earlier_removal(true);
    edit_members(r, "ann", MESH__EDIT_OP__EDIT_ADD, "dan eve fay");
    ASSERT_KIND(ban(r, "ann", "dan", 1000, 0), SENT);
    ASSERT_KIND(ban(r, "ann", "eve", 0, 0), SENT);
    ASSERT_KIND(ban(r, "ann", "fay", 1000, MUTE), SENT);
    edit_members(r, "fay", MESH__EDIT_OP__EDIT_LEAVE, "");
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    ASSERT_KIND(set_invite(r, "ann", 2, 0, 0, false), INVITE_LIST);
    ASSERT_KIND(ban(r, "ann", "eve", 0, OFF), SENT);
    fixture_sleep(r, 1000);
    ASSERT_FAULT(join(r, "dan", 1), FAULT_NOT_FOUND);
    ASSERT_KIND(ban(r, "ann", "dan", 1000, MUTE), SENT); /* replaces the row that shows the removal */
    fixture_sleep(r, 1000);
    ASSERT_FAULT(join(r, "dan", 1), FAULT_NOT_FOUND);
    ASSERT_FAULT(join(r, "eve", 1), FAULT_NOT_FOUND);
    ASSERT_KIND(join(r, "cat", 1), CHAT_LIST);
    ASSERT_KIND(join(r, "fay", 1), CHAT_LIST);
    ASSERT_KIND(join(r, "dan", 2), CHAT_LIST);
    ASSERT_KIND(join(r, "eve", 2), CHAT_LIST);
    fixture_destroy(r);
}

TEST(earlier_link_admits_a_former_member_whose_departure_has_expired)
{
    harness *r = with_earlier_removal(false);
    ASSERT_KIND(post(r, "ann"), SENT);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    fixture_keep_days(r, "1");
    fixture_pass_days(r, 3);
    assert_int_equal(fixture_rows(r, "m"), 1);
    ASSERT_KIND(join(r, "cat", 1), CHAT_LIST);
    fixture_destroy(r);
}

TEST(only_a_higher_role_may_ban)
{
    harness *r;
    EACH_KIND(r)
    {
        ASSERT_FAULT(ban(r, "bob", "cat", 0, 0), FAULT_DENIED);
        set_role(r, "bob", MESH__ROLE__ROLE_ADMIN);
        set_role(r, "cat", MESH__ROLE__ROLE_ADMIN);
        ASSERT_FAULT(ban(r, "bob", "cat", 0, MUTE), FAULT_DENIED);
        ASSERT_FAULT(ban(r, "bob", "ann", 0, MUTE), FAULT_DENIED);
        ASSERT_FAULT(ban(r, "ann", "ann", 0, 0), FAULT_DENIED);
        ASSERT_KIND(ban(r, "ann", "bob", 0, MUTE), SENT);
        ASSERT_FAULT(ban(r, "bob", "bob", 0, OFF), FAULT_DENIED);
    }
}

TEST(muted_user_reads_but_cannot_write_even_after_rejoining)
{
    harness *r;
    EACH_KIND(r)
    {
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        Mesh__Change change = MESH__CHANGE__INIT;
        MESH_MSG(msg, CHANGE, change, &change);
        change.seq = post(r, "bob")->sent->seq;
        change.user = fixture_qualify(r, "bob");
        change.chat = msg.key = fixture_qualify(r, "g");
        change.client_msg_id = change.reaction = fixture_id(r);
        change.op = MESH__CHANGE_OP__CHANGE_REACT;
        ASSERT_KIND(ban(r, "ann", "bob", 0, MUTE), SENT);
        ASSERT_FAULT(fixture_call(r, &msg), FAULT_DENIED);
        ASSERT_KIND(fixture_edit(r, "bob", "g", fixture_id(r), MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
        ASSERT_KIND(join(r, "bob", 0), CHAT_LIST);
        assert_string_equal(post(r, "bob")->fault->detail, FAULT_DETAIL_MUTED);
        ASSERT_KIND(history(r, "bob"), PAGE);
        ASSERT_KIND(ban(r, "ann", "bob", 0, OFF), SENT);
        ASSERT_KIND(post(r, "bob"), SENT);
        ASSERT_KIND(fixture_call(r, &msg), SENT);
    }
}

TEST(ranks_and_mutes_restrict_an_admin)
{
    harness *r;
    EACH_KIND(r)
    {
        char *id = fixture_id(r);
        uint64_t seq = post(r, "ann")->sent->seq;
        set_role(r, "bob", MESH__ROLE__ROLE_ADMIN);
        ASSERT_KIND(ban(r, "bob", "cat", 0, MUTE), SENT);
        ASSERT_KIND(ban(r, "ann", "cat", 1000, MUTE), SENT);
        ASSERT_FAULT(ban(r, "bob", "cat", 0, OFF), FAULT_DENIED);
        ASSERT_FAULT(ban(r, "bob", "cat", 1, MUTE), FAULT_DENIED);
        ASSERT_FAULT(ban(r, "eve", "cat", 0, OFF), FAULT_NOT_FOUND);
        fixture_sleep(r, 1000);
        ASSERT_KIND(ban(r, "bob", "cat", 0, MUTE), SENT);

        ASSERT_KIND(set_invite(r, "bob", 1, 0, 0, false), INVITE_LIST);
        ASSERT_KIND(fixture_edit(r, "bob", "g", id, MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
        ASSERT_KIND(ban(r, "ann", "bob", 0, MUTE), SENT);
        ASSERT_KIND(fixture_edit(r, "bob", "g", id, MESH__EDIT_OP__EDIT_ADD, "dan"), SENT); /* a retry */
        ASSERT_FAULT(fixture_edit(r, "bob", "g", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, "eve"), FAULT_DENIED);
        ASSERT_FAULT(change_do(r, "bob", "g", MESH__CHANGE_OP__CHANGE_PIN, seq), FAULT_DENIED);
        ASSERT_FAULT(set_invite(r, "bob", 2, 0, 0, false), FAULT_DENIED);
        ASSERT_FAULT(join_as(r, "eve", 1, NULL), FAULT_NOT_FOUND);
        ASSERT_FAULT(join(r, "eve", 1), FAULT_NOT_FOUND);
    }
}

TEST(mute_reaches_the_state_feed_of_a_member_only_after_finalize)
{
    for (uint32_t level = 9; level <= 10; level++) {
        fixture_at_level(level);
        harness *r = with_chat(true);
        static const char *const users[] = { "bob", "stranger" };
        for (size_t i = 0; i < 2; i++) {
            ASSERT_KIND(fixture_hello(r, users[i], "phone", 0, UINT64_MAX), ATTACHED);
            ASSERT_KIND(ban(r, "ann", users[i], 0, MUTE), SENT);
            assert_int_equal(fixture_chat_state(r, users[i], "default/g")->restriction != NULL, level == 10 && i == 0);
        }
        fixture_destroy(r);
    }
}

TEST(ban_keeps_its_rank_when_its_author_is_demoted)
{
    harness *r = with_chat(false);
    ASSERT_KIND(ban(r, "ann", "cat", 0, 0), SENT);
    set_role(r, "bob", MESH__ROLE__ROLE_OWNER);
    ASSERT_FAULT(ban(r, "ann", "cat", 0, OFF), FAULT_DENIED);
    ASSERT_KIND(ban(r, "bob", "cat", 0, OFF), SENT);
    fixture_destroy(r);
}

TEST(links_stay_dead_when_their_creator_regains_the_permission)
{
    harness *r;
    EACH_KIND(r)
    {
        set_role(r, "bob", MESH__ROLE__ROLE_ADMIN);
        ASSERT_KIND(set_invite(r, "ann", 1, 0, 0, false), INVITE_LIST);
        ASSERT_KIND(set_invite(r, "bob", 2, 0, 0, false), INVITE_LIST);
        set_role(r, "bob", MESH__ROLE__ROLE_MEMBER);
        set_role(r, "bob", MESH__ROLE__ROLE_ADMIN);
        ASSERT_FAULT(join(r, "eve", 2), FAULT_NOT_FOUND);
        ASSERT_KIND(set_invite(r, "bob", 3, 0, 0, false), INVITE_LIST);
        ASSERT_KIND(ban(r, "ann", "bob", 1000, MUTE), SENT);
        fixture_sleep(r, 1000);
        ASSERT_FAULT(join(r, "eve", 3), FAULT_NOT_FOUND);
        ASSERT_KIND(join(r, "eve", 1), CHAT_LIST);
    }
}

TEST(ban_list_is_paginated_and_a_full_table_drops_ended_bans)
{
    harness *r = with_chat(false);
    store_chat *chat;
    ban(r, "ann", "dan", 0, 0);
    ban(r, "ann", "eve", 1000, 0);
    ban(r, "ann", "fay", 0, MUTE);
    assert_true(list_bans(r, NULL, 2)->has_more);
    assert_string_equal(list_bans(r, "eve", 2)->bans[0]->user, "default/fay");
    assert_int_equal(store_chats_get(r->core->fsm->chats, "default/g", &chat), MESH_OK);
    chat->n_bans = STORE_BANS_MAX;
    ASSERT_FAULT(ban(r, "ann", "bob", 0, 0), FAULT_INVALID);
    ASSERT_KIND(post(r, "bob"), SENT);
    ASSERT_KIND(ban(r, "ann", "fay", 0, 0), SENT);
    fixture_sleep(r, 1000);
    assert_int_equal(list_bans(r, NULL, 0)->n_bans, 2);
    ASSERT_KIND(ban(r, "ann", "bob", 0, 0), SENT);
    assert_int_equal(fixture_rows(r, "B"), 3);
    fixture_destroy(r);
}

/* Acts as the router for all deliveries that the store has sent, and for any further deliveries that they trigger. */
static void relay_all(harness *r)
{
    for (size_t i = 0; i < r->n_seen; i++) {
        if (r->seen[i].msg->body_case == MESH__MSG__BODY_DELIVER) {
            fixture_relay(r, r->seen[i].to, r->seen[i].msg->deliver, false);
            fixture_run(r);
        }
    }
}

static bool is_deleted(harness *r, uint64_t seq)
{
    Mesh__History ask = MESH__HISTORY__INIT;
    ask.before = seq + 1;
    ask.limit = 1;
    return fixture_history(r, "ann", "g", ask)->page->entries[0]->deleted;
}

TEST(ban_deletes_only_the_users_messages_in_several_steps)
{
    harness *r;
    EACH_KIND(r)
    {
        uint64_t seqs[2 * STORE_ERASE_TEXTS + 1];
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        set_role(r, "bob", MESH__ROLE__ROLE_ADMIN); /* exempt from the post rate */
        uint64_t other = post(r, "cat")->sent->seq;
        /* A ban finds the messages to delete through the user's deduplication rows. Removing a non-member adds no
         * entry, so the row for this request of bob's points to the chat's last entry, which is cat's message. Banning
         * bob must not delete cat's message. */
        ASSERT_KIND(fixture_edit(r, "bob", "g", fixture_id(r), MESH__EDIT_OP__EDIT_REMOVE, "zoe"), SENT);
        for (size_t i = 0; i < sizeof seqs / sizeof *seqs; i++) {
            seqs[i] = post(r, "bob")->sent->seq;
        }
        ASSERT_KIND(ban(r, "ann", "bob", 0, DELETE), SENT);
        relay_all(r);
        for (size_t i = 0; i < sizeof seqs / sizeof *seqs; i++) {
            assert_true(is_deleted(r, seqs[i]));
        }
        assert_false(is_deleted(r, other));
    }
}

TEST(repeated_ban_deletes_a_silent_message_sent_after_the_first)
{
    harness *r;
    EACH_KIND(r)
    {
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        ASSERT_KIND(post(r, "cat"), SENT);
        ASSERT_KIND(ban(r, "ann", "bob", 5000, MUTE | DELETE), SENT);
        relay_all(r);
        r->now.wall += 6000;
        Mesh__Send send = MESH__SEND__INIT;
        MESH_MSG(msg, SEND_MORE, send_more, &send);
        send.user = fixture_qualify(r, "bob");
        send.chat = msg.key = fixture_qualify(r, "g");
        send.client_msg_id = fixture_id(r);
        send.body = (ProtobufCBinaryData){ 4, (uint8_t *)mesh_arena_strdup(r->arena, "psst") };
        send.silent = true;
        Mesh__Msg *answer = fixture_call(r, &msg);
        ASSERT_KIND(answer, SENT);
        uint64_t seq = answer->sent->seq;
        ASSERT_KIND(ban(r, "ann", "bob", 0, MUTE | DELETE), SENT);
        relay_all(r);
        assert_true(is_deleted(r, seq));
    }
}

TEST(guest_cannot_join_an_open_chat_and_needs_the_new_level)
{
    harness *r;
    EACH_KIND(r)
    {
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
        Mesh__ChatJoin ask = MESH__CHAT_JOIN__INIT;
        MESH_MSG(msg, CHAT_JOIN, chat_join, &ask);
        ask.user = fixture_qualify(r, "gil");
        ask.chat = msg.key = fixture_qualify(r, "g");
        ask.client_msg_id = fixture_id(r);
        msg.guest = true;
        assert_int_equal(store_message_type_level(&msg), STORE_GROUP_LEVEL_V1_3);
        ASSERT_FAULT(fixture_call(r, &msg), FAULT_NOT_FOUND);
        ASSERT_KIND(join(r, "gil", 0), CHAT_LIST);
    }
}

TEST(slow_mode_delays_members_but_not_retries_or_admins)
{
    harness *r;
    EACH_KIND(r)
    {
        set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 2);
        ASSERT_KIND(fixture_send(r, "bob", fixture_qualify(r, "g"), NULL, "first", "text"), SENT);
        evict_chat(r);
        fixture_sleep(r, 500);
        Mesh__Msg *early = post(r, "bob");
        ASSERT_FAULT(early, FAULT_RATE_LIMITED);
        assert_in_range(early->fault->after_ms, 1400, 1500);
        assert_true(fixture_send(r, "bob", fixture_qualify(r, "g"), NULL, "first", "text")->sent->dup);
        ASSERT_KIND(fixture_edit(r, "bob", "g", fixture_id(r), MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
        ASSERT_KIND(join(r, "bob", 0), CHAT_LIST);
        ASSERT_FAULT(post(r, "bob"), FAULT_RATE_LIMITED);
        assert_int_equal(fixture_rows(r, "P"), 0);
        ASSERT_KIND(post(r, "cat"), SENT);
        ASSERT_KIND(post(r, "ann"), SENT);
        ASSERT_KIND(post(r, "ann"), SENT);
        fixture_sleep(r, 1500);
        ASSERT_KIND(post(r, "bob"), SENT);
    }
}

TEST(open_room_is_watched_without_a_row_and_joined_by_posting)
{
    harness *r = with_chat(true);
    ASSERT_FAULT(post(r, "dan"), FAULT_NOT_FOUND);
    set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 0);
    ASSERT_KIND(history(r, "dan"), PAGE);
    assert_non_null(join_as(r, "dan", 0, NULL)->chat_list->chats[0]->last);
    assert_int_equal(fixture_rows(r, "S"), 2);
    ASSERT_KIND(post(r, "dan"), SENT);
    assert_int_equal(fixture_rows(r, "S"), 3);
    size_t removals = fixture_rows(r, "R");
    ASSERT_KIND(ban(r, "ann", "eve", 0, 0), SENT);
    assert_int_equal(fixture_rows(r, "R"), removals + 1);
    ASSERT_FAULT(history(r, "eve"), FAULT_NOT_FOUND);
    ASSERT_FAULT(post(r, "eve"), FAULT_DENIED);
    assert_int_equal(fixture_rows(r, "S"), 3);
    fixture_destroy(r);
}

TEST(rejected_first_post_to_an_open_room_does_not_subscribe)
{
    harness *r = with_chat(true);
    set_rules(r, MESH__ACCESS__ACCESS_ANYONE, 60);
    ASSERT_FAULT(change_reply(r, "dan", "g", 99, "no such message"), FAULT_NOT_FOUND);
    assert_int_equal(fixture_rows(r, "S"), 2);
    uint64_t seq = post(r, "bob")->sent->seq;
    ASSERT_KIND(subscribers_leave(r, "bob", "g"), SENT);
    ASSERT_FAULT(post(r, "bob"), FAULT_RATE_LIMITED);
    assert_int_equal(fixture_rows(r, "S"), 1);
    ASSERT_KIND(change_reply(r, "dan", "g", seq, "valid"), SENT);
    assert_int_equal(fixture_rows(r, "S"), 2);
    fixture_destroy(r);
}

TEST(channel_post_rate_limits_subscribers_together)
{
    harness *r = with_chat(true);
    set_rules(r, MESH__ACCESS__ACCESS_MEMBERS, 0);
    const char *chat = fixture_qualify(r, "g"), *id = fixture_id(r);
    ASSERT_KIND(fixture_send(r, "bob", chat, NULL, id, "text"), SENT);
    for (int64_t i = 1; i < mesh_conf_int(r->conf, "store.channel_posts"); i++) {
        ASSERT_KIND(post(r, "bob"), SENT);
    }
    ASSERT_FAULT(post(r, "cat"), FAULT_RATE_LIMITED);
    ASSERT_KIND(fixture_send(r, "bob", chat, NULL, id, "text"), SENT); /* the retry of a stored post */
    ASSERT_FAULT(post(r, "dan"), FAULT_NOT_FOUND);
    ASSERT_KIND(post(r, "ann"), SENT);
    fixture_sleep(r, 100);
    ASSERT_KIND(post(r, "cat"), SENT);
    fixture_destroy(r);
}
