/* Tests the guest mark, its copies in chats, and the policy `guests_inherit_last`. */
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/subscribers.h"
#include "tests/fixtures/store/two_shards.h"

static Mesh__Msg attach_request(harness *r, Mesh__Attach *attach, const char *user, bool is_guest)
{
    mesh__attach__init(attach);
    MESH_MSG(msg, ATTACH, attach, attach);
    msg.key = attach->user = fixture_qualify(r, user);
    msg.guest = is_guest;
    attach->device = fixture_id(r);
    attach->session = r->ids;
    attach->fresh = true;
    return msg;
}

static void login(harness *r, const char *user, bool is_guest)
{
    Mesh__Attach attach;
    Mesh__Msg msg = attach_request(r, &attach, user, is_guest);
    ASSERT_KIND(fixture_call(r, &msg), ATTACHED);
}

/* Returns the user's item in the member list. */
static const Mesh__Member *listed(harness *r, const char *group, const char *user)
{
    const Mesh__MemberList *list = fixture_member_list(r, user, fixture_qualify(r, group));
    size_t i = 0;
    while (strcmp(mesh_qid_bare(list->members[i]->user), user) != 0) {
        assert_true(++i < list->n_members);
    }
    return list->members[i];
}

static void create(harness *r, const char *owner, const char *group, const char *members)
{
    ASSERT_KIND(fixture_create(r, owner, group, fixture_id(r), members, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
}

static void leave(harness *r, const char *group, const char *user)
{
    ASSERT_KIND(fixture_edit(r, user, group, fixture_id(r), MESH__EDIT_OP__EDIT_LEAVE, ""), SENT);
}

TEST(mark_follows_the_latest_login_across_shards_and_restarts)
{
    pair *p = pair_new();
    harness *chats = p->shards[0], *users = p->shards[1];
    const char *gil = pair_name_on_shard(p, "gil", 1);
    const char *early = pair_name_on_shard(p, "early", 0), *late = pair_name_on_shard(p, "late", 0);
    create(chats, "ann", early, gil);
    pair_settle(p);
    login(users, gil, true);
    pair_settle(p);
    pair_restart(p, 1);
    create(chats, "ann", late, gil);
    pair_settle(p);
    pair_restart(p, 0);
    assert_true(listed(chats, early, gil)->guest);
    assert_true(listed(chats, late, gil)->guest);
    assert_false(listed(chats, late, "ann")->guest);

    p->lost = 2;
    login(users, gil, false);
    login(users, gil, true);
    login(users, gil, false);
    pair_settle(p);
    assert_false(listed(chats, early, gil)->guest);
    pair_destroy(p);
}

TEST(older_session_that_attaches_again_keeps_the_mark)
{
    harness *r = fixture_ready();
    create(r, "ann", "g", "gil");
    Mesh__Attach attach;
    Mesh__Msg msg = attach_request(r, &attach, "gil", false);
    attach.generation = fixture_call(r, &msg)->attached->generation;
    login(r, "gil", true);
    attach.fresh = false;
    ASSERT_KIND(fixture_call(r, &msg), ATTACHED);
    assert_true(listed(r, "g", "gil")->guest);
    fixture_destroy(r);
}

TEST(mark_waits_for_finalize)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_3);
    harness *r = fixture_ready();
    create(r, "ann", "g", "gil");
    login(r, "gil", true);
    assert_false(listed(r, "g", "gil")->guest);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V1_4);
    login(r, "gil", true);
    assert_true(listed(r, "g", "gil")->guest);
    fixture_destroy(r);
}

/* Sends what `user.set` does, or without `by_backend`, what a guest's first HTTP request does. */
static void set_mark(harness *r, const char *user, Mesh__Switch to, bool by_backend)
{
    Mesh__Card card = MESH__CARD__INIT;
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    MESH_MSG(msg, USER_ADD, user_add, &add);
    msg.key = add.user = fixture_qualify(r, user);
    add.card = by_backend ? &card : NULL;
    add.guest = to;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

/* Logs in with full rights, and returns true if the edge must restrict the session. */
static bool is_login_restricted(harness *r, const char *user)
{
    Mesh__Attach attach;
    Mesh__Msg msg = attach_request(r, &attach, user, false);
    return fixture_call(r, &msg)->attached->guest_by_backend;
}

TEST(only_the_backend_removes_its_mark)
{
    pair *p = pair_new();
    harness *r = p->shards[0];
    const char *gil = pair_name_on_shard(p, "gil", 0), *group = pair_name_on_shard(p, "g", 0);
    create(r, "ann", group, gil);
    set_mark(r, gil, MESH__SWITCH__SWITCH_ON, false);
    assert_false(is_login_restricted(r, gil));

    login(r, gil, true);
    set_mark(r, gil, MESH__SWITCH__SWITCH_ON, true);
    pair_restart(p, 0);
    assert_true(is_login_restricted(r, gil));
    pair_settle(p);
    assert_true(listed(r, group, gil)->guest);

    set_mark(r, gil, MESH__SWITCH__SWITCH_OFF, true);
    login(r, gil, true);
    assert_false(is_login_restricted(r, gil));
    pair_destroy(p);
}

TEST(backends_mark_before_finalize_counts_as_set_by_a_token)
{
    fixture_at_level(STORE_GROUP_LEVEL_V2);
    harness *r = fixture_ready();
    create(r, "ann", "g", "gil");
    set_mark(r, "gil", MESH__SWITCH__SWITCH_ON, true);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2_1);
    assert_false(is_login_restricted(r, "gil"));
    assert_false(listed(r, "g", "gil")->guest);
    fixture_destroy(r);
}

TEST(guest_inherits_if_no_other_member_can)
{
    harness *r = fixture_ready();
    login(r, "gil", true);
    create(r, "ann", "g", "gil zoe");
    leave(r, "g", "ann");
    assert_int_equal(listed(r, "g", "zoe")->role, MESH__ROLE__ROLE_OWNER);
    leave(r, "g", "zoe");
    assert_int_equal(listed(r, "g", "gil")->role, MESH__ROLE__ROLE_OWNER);
    fixture_destroy(r);
}

TEST(entry_of_an_earlier_leader_without_the_policy_lets_a_guest_inherit)
{
    harness *r = fixture_ready();
    login(r, "gil", true);
    create(r, "ann", "g", "gil zoe");
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    msg.key = edit.chat = fixture_qualify(r, "g");
    edit.user = fixture_qualify(r, "ann");
    edit.client_msg_id = fixture_id(r);
    edit.op = MESH__EDIT_OP__EDIT_LEAVE;
    uint32_t fault = 0;
    subscribers_apply(r, &msg, 1, &fault);
    assert_int_equal(fault, 0);
    assert_int_equal(listed(r, "g", "gil")->role, MESH__ROLE__ROLE_OWNER);
    fixture_destroy(r);
}

TEST(erasure_carries_the_policy_to_the_shard_of_the_chat)
{
    pair *p = pair_new();
    harness *chats = p->shards[0], *users = p->shards[1];
    const char *ann = pair_name_on_shard(p, "ann", 1), *group = pair_name_on_shard(p, "g", 0);
    login(pair_of(p, "default/gil"), "gil", true);
    create(chats, ann, group, "gil zoe");
    pair_settle(p);

    Mesh__Erase erase = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &erase);
    msg.key = erase.user = fixture_qualify(users, ann);
    ASSERT_KIND(fixture_call(users, &msg), ERASE_TOLD);
    pair_restart(p, 1);
    pair_settle(p);
    assert_int_equal(listed(chats, group, "zoe")->role, MESH__ROLE__ROLE_OWNER);
    pair_destroy(p);
}
