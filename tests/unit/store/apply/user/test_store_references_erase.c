/* Tests that an erased user is removed from the copies of messages that other shards keep. */
#include "store/apply/slot_rows.h"
#include "store/apply/user/erasure/erase.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/presence.h"

TEST(name_of_an_erased_user_without_messages_leaves_the_copies)
{
    for (unsigned removed = 0; removed < 2; removed++) {
        cast c = cast_new(1, 1);
        const char *eve = pair_name_on_shard(c.p, "eve", 0);
        fixture_connect(c.home, eve);
        ASSERT_KIND(fixture_rename(c.home, eve, NAME), DONE);
        cast_post(&c, "hello");
        cast_done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, eve));
        Mesh__Change react = change_of(c.home, eve, c.group, MESH__CHANGE_OP__CHANGE_REACT, 2);
        react.user_name = mesh_arena_strdup(c.home->arena, NAME);
        react.reaction = mesh_arena_strdup(c.home->arena, "+1");
        cast_done(&c, change_request(c.home, &react));
        if (removed) {
            cast_remove(&c, c.members[0]);
            cast_remove(&c, eve);
        }
        assert_int_equal(change_count_rows_with(c.there, NAME), 2);
        Mesh__Erase ask = MESH__ERASE__INIT;
        ask.user = fixture_qualify(c.home, eve);
        MESH_MSG(msg, ERASE, erase, &ask);
        msg.key = ask.user;
        ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
        pair_settle(c.p);
        assert_int_equal(cast_rows_with(&c, NAME), 0);
        assert_int_equal(fixture_rows(c.there, "E"), 0);
        pair_destroy(c.p);
    }
}

static bool announces_erasure(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_DELIVER && msg->deliver->entry->n_erased_users > 0;
}

/* Returns true if the chat's shard has sent the user's erasure since position `from` of its messages. */
static bool was_announced(const cast *c, size_t from, const char *user)
{
    for (size_t i = from; i < c->home->n_seen; i++) {
        const Mesh__Msg *msg = c->home->seen[i].msg;
        for (size_t k = 0; announces_erasure(msg) && k < msg->deliver->entry->n_erased_users; k++) {
            if (strcmp(msg->deliver->entry->erased_users[k], user) == 0) {
                return true;
            }
        }
    }
    return false;
}

static size_t count_listed(const cast *c, uint64_t seq)
{
    store_key key;
    store_fsm *fsm = c->home->core->fsm;
    store_key_entry(&key, mesh_id_slot(fsm->hash_key, c->chat), c->chat, seq);
    const Mesh__Entry *entry = store_row_load(fsm, &key, &mesh__entry__descriptor, c->home->arena);
    return entry->n_erased_users;
}

/* Users who were removed together share the entry that announces their erasure, like all imported authors of a chat. */
TEST(full_list_of_erased_users_starts_again_once_it_is_delivered)
{
    enum { USERS = STORE_ERASE_ANNOUNCED + 10 };
    static char *users[USERS], names[USERS * 16];
    cast c = cast_new(1, 1);
    for (size_t i = 0, at = 0; i < USERS; i++) {
        char like[16];
        snprintf(like, sizeof like, "e%zu.", i);
        const char *name = pair_name_on_shard(c.p, like, 0);
        at += (size_t)snprintf(names + at, sizeof names - at, "%s%s", i > 0 ? " " : "", name);
        users[i] = fixture_qualify(c.home, name);
    }
    cast_done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, names));
    cast_remove(&c, names);
    for (size_t i = 0; i < USERS; i++) {
        Mesh__Erase ask = MESH__ERASE__INIT;
        ask.user = users[i];
        MESH_MSG(msg, ERASE, erase, &ask);
        msg.key = ask.user;
        (void)fixture_post(c.home, FIXTURE_R1, &msg);
    }
    for (unsigned round = 0; round < 60; round++) { /* the router loses the announcements */
        fixture_run(c.home);
        for (const size_t end = c.home->n_seen; c.p->seen[0] < end; c.p->seen[0]++) {
            const Mesh__Msg *msg = c.home->seen[c.p->seen[0]].msg;
            if (msg->body_case == MESH__MSG__BODY_DELIVER && !announces_erasure(msg)) {
                pair_route(c.p, 0, msg);
            }
        }
    }
    assert_int_equal(count_listed(&c, 3), STORE_ERASE_ANNOUNCED);

    const size_t lost = c.p->seen[0];
    fixture_sleep(c.home, STORE_RESEND_MS);
    pair_settle(c.p);
    assert_int_equal(count_listed(&c, 3), USERS - STORE_ERASE_ANNOUNCED);
    for (size_t i = 0; i < USERS; i++) {
        assert_true(was_announced(&c, lost, users[i]));
    }
    pair_destroy(c.p);
}

/* A shard deletes its copy of a message once no inbox references the copy, but the bytes can remain in a database file.
 * An erasure must therefore purge the files even if no current copy has the user's name. */
TEST(erased_user_starts_a_purge_even_if_no_copy_has_the_name)
{
    cast c = cast_new(1, 1);
    Mesh__Entry entry = *cast_inbox(&c, c.members[0], 1);
    char *eve = fixture_qualify(c.home, "eve");
    uint64_t before = c.there->core->fsm->purge_index;
    entry.n_erased_users = 1;
    entry.erased_users = &eve;
    assert_int_equal(far_append(c.there, entry, c.members[0]), MESH__APPEND_STATE__APPEND_DUP);
    pair_settle(c.p);
    assert_true(c.there->core->fsm->purge_index > before);
    pair_destroy(c.p);
}

TEST(inbox_that_moves_before_the_names_are_removed_carries_none)
{
    cast c = cast_new(1, 1);
    Mesh__Entry entry = fixture_entry(c.there, c.chat, 2, "eve", "hello");
    entry.sender_name = mesh_arena_strdup(c.there->arena, NAME);
    far_append(c.there, entry, c.members[0]);
    entry.n_erased_users = 1;
    entry.erased_users = &entry.sender;
    far_append(c.there, entry, c.members[0]);
    assert_int_equal(change_count_rows_with(c.there, NAME), 1);
    mesh_buf rows = { 0 };
    bool last;
    mesh_slot slot = mesh_ring_slot(c.there->core->fsm->ring, fixture_qualify(c.there, c.members[0]));
    assert_int_equal(store_slot_part(c.there->core->fsm, c.there->arena, slot, (mesh_slice){ 0 }, &rows, &last),
                     MESH_OK);
    assert_non_null(memmem(rows.data, rows.size, "hello", strlen("hello")));
    assert_null(memmem(rows.data, rows.size, NAME, strlen(NAME)));
    mesh_buf_fini(&rows);
    pair_destroy(c.p);
}

TEST(erased_user_leaves_the_mentions_of_copies_for_good)
{
    cast c = cast_new(1, 1);
    const char *eve = pair_name_on_shard(c.p, "eve", 0);
    fixture_connect(c.home, eve);
    cast_done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, eve));
    char *mentions[] = { fixture_qualify(c.home, eve), fixture_qualify(c.home, c.members[0]) };
    Mesh__Send send = fixture_send_body(c.home, c.ann, c.chat, NULL, fixture_id(c.home), "hello");
    send.mentions = mentions;
    send.n_mentions = 2;
    cast_done(&c, change_send_more(c.home, &send));
    const Mesh__Entry late = *cast_inbox(&c, c.members[0], 3);
    assert_int_equal(late.n_mentions, 2);
    Mesh__Erase ask = MESH__ERASE__INIT;
    ask.user = mentions[0];
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user;
    ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
    pair_settle(c.p);
    assert_int_equal(cast_inbox(&c, c.members[0], 3)->n_mentions, 1);
    assert_int_equal(far_append(c.there, late, c.members[0]), MESH__APPEND_STATE__APPEND_DUP);
    assert_int_equal(cast_inbox(&c, c.members[0], 3)->n_mentions, 1);
    assert_string_equal(cast_inbox(&c, c.members[0], 3)->mentions[0], mentions[1]);
    pair_destroy(c.p);
}

/* The sender of a message is erased while the chat moves to another shard. At the end of the move, the old shard copies
 * the messages that its inboxes reference, from chat rows that still have the sender's name. The copies must not keep
 * that name. */
TEST(erasure_during_a_move_of_the_chat_reaches_the_copies_left_behind)
{
    cast c = cast_new(1, 0);
    Mesh__Send send = fixture_send_body(c.home, c.ann, c.chat, NULL, fixture_id(c.home), "hello");
    send.user_name = mesh_arena_strdup(c.home->arena, NAME);
    cast_done(&c, change_send_more(c.home, &send));
    pair_begin_move(c.p, c.chat, 1);
    Mesh__Entry entry = fixture_entry(c.home, c.chat, 3, c.members[0], "bye");
    entry.n_erased_users = 1;
    entry.erased_users = &send.user;
    assert_int_equal(far_append(c.home, entry, c.members[0]), MESH__APPEND_STATE__APPEND_DONE);
    fixture_sleep(c.home, 300);
    pair_end_move(c.p, c.chat, c.home);
    pair_settle(c.p);
    assert_string_equal(cast_inbox(&c, c.members[0], 2)->sender_name, "");
    assert_int_equal(fixture_rows(c.home, "E"), 0);
    pair_destroy(c.p);
}
