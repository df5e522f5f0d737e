/* Tests that the chats of a deleted account get a new owner. */
#include "store/leader/retention_scan.h"
#include "tests/fixtures/store/subscribers.h"
#include "tests/fixtures/store/two_shards.h"

#define OWNER MESH__ROLE__ROLE_OWNER
#define ADMIN MESH__ROLE__ROLE_ADMIN

static void add_user(harness *r, const char *user, const char *password, Mesh__Switch guest)
{
    Mesh__UserAdd add = MESH__USER_ADD__INIT;
    MESH_MSG(msg, USER_PUT, user_put, &add);
    msg.key = add.user = fixture_qualify(r, user);
    add.password = (char *)password;
    add.guest = guest;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
}

static void delete_account(pair *p, const char *user)
{
    harness *r = pair_of(p, fixture_qualify(p->shards[0], user));
    add_user(r, user, "hash", MESH__SWITCH__SWITCH_NONE);
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    msg.key = revoke.user = fixture_qualify(r, user);
    revoke.was = (char *)"hash";
    revoke.gone = true;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    pair_settle(p);
}

static void log_in_with_a_new_token(harness *r, const char *user)
{
    fixture_sleep(r, 10);
    Mesh__Token token = MESH__TOKEN__INIT;
    token.issued_ms = (uint64_t)r->now.wall;
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.token = &token;
    attach.fresh = true;
    ASSERT_KIND(fixture_attach(r, &attach, user, "phone"), ATTACHED);
}

/* The group is on shard 0. */
static const char *create(pair *p, const char *like, const char *owner, const char *members)
{
    harness *r = p->shards[0];
    const char *group = pair_name_on_shard(p, like, 0);
    ASSERT_KIND(fixture_create(r, owner, group, fixture_id(r), members, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    pair_settle(p);
    return group;
}

static void edit(pair *p, const char *by, const char *group, Mesh__EditOp op, const char *users)
{
    ASSERT_KIND(fixture_edit(p->shards[0], by, group, fixture_id(p->shards[0]), op, users), SENT);
    pair_settle(p);
}

static Mesh__Role role_of(pair *p, const char *group, const char *user)
{
    const Mesh__MemberList *list = subscribers_members(p->shards[0], user, group, NULL, 10)->member_list;
    size_t i = 0;
    while (strcmp(mesh_qid_bare(list->members[i]->user), user) != 0) {
        assert_true(++i < list->n_members);
    }
    return list->members[i]->role;
}

TEST(heir_is_neither_deleted_nor_a_guest_and_an_entry_announces_it)
{
    for (unsigned shard = 0; shard < 2; shard++) {
        pair *p = pair_new();
        const char *ann = pair_name_on_shard(p, "ann", shard);
        add_user(pair_of(p, "default/gil"), "gil", "", MESH__SWITCH__SWITCH_ON);
        const char *group = create(p, "g", ann, "bob gil zoe");
        delete_account(p, "bob");
        pair_restart(p, 0);
        delete_account(p, ann);
        assert_int_equal(role_of(p, group, "zoe"), OWNER);
        assert_int_equal(role_of(p, group, ann), ADMIN);

        harness *r = p->shards[0];
        const Mesh__Page *page =
            fixture_history(r, "zoe", fixture_qualify(r, group), (Mesh__History)MESH__HISTORY__INIT)->page;
        assert_int_equal(page->n_entries, 2);
        assert_int_equal(page->entries[1]->role, OWNER);
        assert_string_equal(page->entries[1]->users[0], "default/zoe");

        edit(p, "zoe", group, MESH__EDIT_OP__EDIT_LEAVE, "");
        assert_int_equal(role_of(p, group, "gil"), OWNER);
        pair_destroy(p);
    }
}

TEST(owner_without_an_heir_stays_until_a_member_returns)
{
    pair *p = pair_new();
    const char *group = create(p, "g", "ann", "bob");
    delete_account(p, "bob");
    delete_account(p, "ann");
    assert_int_equal(role_of(p, group, "ann"), OWNER);
    log_in_with_a_new_token(pair_of(p, "default/bob"), "bob");
    pair_settle(p);
    assert_int_equal(role_of(p, group, "bob"), OWNER);

    add_user(pair_of(p, "default/ann"), "ann", "", MESH__SWITCH__SWITCH_NONE);
    pair_settle(p);
    assert_int_equal(role_of(p, group, "ann"), ADMIN);
    const char *later = create(p, "later", "ann", "bob");
    assert_int_equal(role_of(p, later, "ann"), OWNER);
    pair_destroy(p);
}

TEST(newcomer_inherits_from_a_deleted_owner)
{
    pair *p = pair_new();
    const char *group = create(p, "g", "ann", "");
    delete_account(p, "ann");
    edit(p, "ann", group, MESH__EDIT_OP__EDIT_ADD, "zoe");
    assert_int_equal(role_of(p, group, "zoe"), OWNER);
    pair_destroy(p);
}

TEST(mark_reaches_a_chat_that_adds_the_deleted_account_later)
{
    pair *p = pair_new();
    delete_account(p, "bob");
    const char *group = create(p, "g", "ann", "bob zoe");
    edit(p, "ann", group, MESH__EDIT_OP__EDIT_LEAVE, "");
    assert_int_equal(role_of(p, group, "zoe"), OWNER);
    pair_destroy(p);
}

TEST(more_groups_than_one_log_entry_can_change_get_a_new_owner)
{
    enum { GROUPS = STORE_ENTRY_EXTRA_ITEMS + 5 };
    pair *p = pair_new();
    const char *groups[GROUPS];
    for (unsigned i = 0; i < GROUPS; i++) {
        char like[16];
        snprintf(like, sizeof like, "g%u.", i);
        groups[i] = create(p, like, "ann", "zoe");
    }
    p->lost = 2;
    delete_account(p, "ann");
    for (unsigned i = 0; i < GROUPS; i++) {
        assert_int_equal(role_of(p, groups[i], "zoe"), OWNER);
    }
    pair_destroy(p);
}

TEST(deletion_before_finalize_keeps_the_owner)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    pair *p = pair_new();
    const char *group = create(p, "g", "ann", "zoe");
    delete_account(p, "ann");
    assert_int_equal(role_of(p, group, "ann"), OWNER);
    pair_destroy(p);
}

TEST(retention_scan_marks_an_earlier_deletion_unless_the_account_is_active_again)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    pair *p = pair_new();
    const char *ann = pair_name_on_shard(p, "ann", 1), *bob = pair_name_on_shard(p, "bob", 1);
    const char *of_ann = create(p, "a", ann, "zoe"), *of_bob = create(p, "b", bob, "zoe");
    delete_account(p, ann);
    delete_account(p, bob);
    log_in_with_a_new_token(p->shards[1], bob);
    pair_raise_level(p, STORE_GROUP_LEVEL_V2_1);
    fixture_sleep(p->shards[1], STORE_RETENTION_SCAN_FIRST_MS + 1000);
    pair_settle(p);
    assert_int_equal(role_of(p, of_ann, "zoe"), OWNER);
    assert_int_equal(role_of(p, of_bob, bob), OWNER);
    pair_destroy(p);
}
