/* Tests inbox rows as references: a shard keeps one copy of a message, and old text never comes back. */
#include "mesh/version.h"
#include "store/apply/model/metrics.h"
#include "store/apply/slot_rows.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/inbox_sweep.h"
#include "store/core_state.h"
#include "store/recovery/restore_copies.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/presence.h"
#include "tests/fixtures/store/two_shards.h"

#define CANARY "the quick brown canary"
#define NAME "Annabella"
#define DELETE MESH__CHANGE_OP__CHANGE_DELETE
#define EDITED MESH__ENTRY_KIND__ENTRY_EDITED
#define DELETED MESH__ENTRY_KIND__ENTRY_DELETED

/* A group and its owner ann are on shard 0. The other members are on one shard, and have offline devices. */
typedef struct cast {
    pair *p;
    harness *home, *there;
    const char *ann, *group, *members[100];
    char *chat;
} cast;

/* An attach raises the shard's level to the highest one, so lower it again. */
static void attach(harness *r, const char *user, uint32_t level)
{
    fixture_hello(r, user, "phone", 0, UINT64_MAX);
    r->core->fsm->level = level;
}

static void raise_cluster_level(pair *p)
{
    harness *r = p->shards[0];
    for (mesh_peer router = FIXTURE_R1; router <= FIXTURE_R2; router++) {
        Mesh__Lease lease = MESH__LEASE__INIT;
        lease.router = mesh_arena_strdup(r->arena, mesh_conf_node(r->conf, router)->name);
        lease.boot = 11;
        lease.leaving = router == FIXTURE_R2;
        lease.level = STORE_GROUP_LEVEL;
        MESH_MSG(msg, LEASE, lease, &lease);
        fixture_inject(r, router, &msg);
    }
    fixture_run(r);
    assert_int_equal(mesh_ring_level(r->core->fsm->ring), STORE_GROUP_LEVEL);
    pair_restart(p, 1); /* forwards the ring */
    p->shards[0]->epoch = p->shards[1]->epoch = mesh_ring_epoch(r->core->fsm->ring);
}

static cast cast_at(uint32_t level, unsigned n, unsigned shard)
{
    cast c = { .p = pair_new() };
    char names[1024] = "";
    c.home = c.p->shards[0];
    c.there = c.p->shards[shard];
    c.p->shards[1]->ids = 100000; /* request IDs must stay unique when a chat moves */
    if (level >= STORE_GROUP_LEVEL_REFERENCES) {
        raise_cluster_level(c.p);
    }
    c.ann = pair_name_on_shard(c.p, "ann", 0);
    c.group = pair_name_on_shard(c.p, "g", 0);
    c.chat = fixture_qualify(c.home, c.group);
    attach(c.home, c.ann, level);
    for (unsigned i = 0; i < n; i++) {
        char like[16];
        snprintf(like, sizeof like, "u%u.", i);
        c.members[i] = pair_name_on_shard(c.p, like, shard);
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", i > 0 ? " " : "", c.members[i]);
        attach(c.there, c.members[i], level);
    }
    ASSERT_KIND(fixture_create(c.home, c.ann, c.group, "c", names, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    pair_settle(c.p);
    return c;
}

static cast cast_new(unsigned n, unsigned shard)
{
    return cast_at(STORE_GROUP_LEVEL, n, shard);
}

static void done(const cast *c, const Mesh__Msg *answer)
{
    ASSERT_KIND(answer, SENT);
    pair_settle(c->p);
}

static void post(const cast *c, const char *text)
{
    done(c, fixture_post_text(pair_of(c->p, c->chat), c->ann, c->group, text));
}

static void remove_member(const cast *c, const char *user)
{
    done(c, fixture_edit(c->home, c->ann, c->group, fixture_id(c->home), MESH__EDIT_OP__EDIT_REMOVE, user));
}

static const Mesh__Entry *entry_at(harness *r, const char *user, uint64_t inbox_seq)
{
    const Mesh__InboxPage *page = fixture_inbox(r, user, inbox_seq - 1, 1);
    assert_int_equal(page->n_entries, 1);
    return page->entries[0]->entry;
}

static const Mesh__Entry *inbox(const cast *c, const char *user, uint64_t inbox_seq)
{
    return entry_at(pair_of(c->p, fixture_qualify(c->home, user)), user, inbox_seq);
}

static const char *text_at(const cast *c, const char *user, uint64_t inbox_seq)
{
    return change_text(c->home, inbox(c, user, inbox_seq));
}

static size_t rows_with(const cast *c, const char *text)
{
    return change_count_rows_with(c->p->shards[0], text) + change_count_rows_with(c->p->shards[1], text);
}

/* Builds a change to message `of` in the chat "far", which the fixture's store does not have. */
static Mesh__Entry far_change(harness *r, Mesh__EntryKind kind, uint64_t seq, uint64_t of, const char *text)
{
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), seq, "ann", text);
    entry.kind = kind;
    entry.ref_seq = of;
    entry.edited_seq = entry.edited_ms = kind == EDITED ? seq : 0;
    return entry;
}

static Mesh__AppendState append(harness *r, Mesh__Entry entry, const char *user)
{
    const Mesh__Msg *answer = fixture_append(r, &entry, entry.seq - 1, user);
    ASSERT_KIND(answer, APPENDED);
    return answer->appended->results[0]->state;
}

static Mesh__Entry far_text(harness *r, uint64_t seq, const char *text)
{
    return fixture_entry(r, fixture_qualify(r, "far"), seq, "ann", text);
}

static harness *with_bob_and_cat(void)
{
    harness *r = fixture_ready();
    attach(r, "bob", STORE_GROUP_LEVEL);
    attach(r, "cat", STORE_GROUP_LEVEL);
    return r;
}

/* ---- late and repeated deliveries ---- */

TEST(edit_from_a_stalled_router_does_not_win)
{
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        harness *r = with_bob_and_cat();
        append(r, far_text(r, 1, "first"), "bob");
        append(r, far_change(r, EDITED, 2, 1, CANARY), "bob");
        append(r, far_change(r, deletes ? DELETED : EDITED, 3, 1, deletes ? "" : "last"), "bob");
        assert_int_equal(append(r, far_change(r, EDITED, 2, 1, CANARY), "bob"), MESH__APPEND_STATE__APPEND_DUP);
        assert_int_equal(append(r, far_text(r, 1, CANARY), "cat"), MESH__APPEND_STATE__APPEND_DONE);
        assert_int_equal(change_count_rows_with(r, CANARY), 0);
        assert_string_equal(change_text(r, entry_at(r, "bob", 1)), deletes ? "" : "last");
        assert_string_equal(change_text(r, entry_at(r, "bob", 2)), deletes ? "" : "last");
        assert_int_equal(entry_at(r, "cat", 1)->deleted, deletes);
        assert_int_equal(entry_at(r, "cat", 1)->body.len, 0); /* the edits have not reached cat */
        fixture_destroy(r);
    }
}

TEST(append_that_finds_a_gap_changes_no_copy)
{
    harness *r = with_bob_and_cat();
    append(r, far_text(r, 1, "first"), "bob");
    assert_int_equal(append(r, far_change(r, EDITED, 3, 1, CANARY), "bob"), MESH__APPEND_STATE__APPEND_GAP);
    assert_string_equal(change_text(r, entry_at(r, "bob", 1)), "first");
}

TEST(whole_message_completes_the_copy_made_from_a_quote)
{
    harness *r = with_bob_and_cat();
    Mesh__Entry whole = far_text(r, 1, fixture_body(r, 3000)), reply = far_text(r, 2, "yes");
    Mesh__Quote quote = MESH__QUOTE__INIT;
    quote.seq = 1;
    quote.sender = whole.sender;
    quote.body = (ProtobufCBinaryData){ 200, whole.body.data };
    reply.quote = &quote;
    ASSERT_KIND(fixture_append(r, &reply, 0, "bob"), APPENDED);
    assert_int_equal(entry_at(r, "bob", 1)->quote->body.len, 200);
    append(r, whole, "cat");
    append(r, reply, "cat");
    assert_int_equal(entry_at(r, "cat", 1)->body.len, 3000);
    assert_int_equal(entry_at(r, "bob", 1)->quote->body.len, 200);
}

TEST(seq_reused_after_a_salvage_replaces_the_copy)
{
    harness *r = with_bob_and_cat();
    Mesh__Entry lost = far_text(r, 1, CANARY), reused = far_text(r, 1, "new");
    reused.id = lost.id + 1;
    append(r, lost, "bob");
    append(r, reused, "cat");
    append(r, lost, "bob");
    assert_string_equal(change_text(r, entry_at(r, "cat", 1)), "new");
    assert_int_equal(entry_at(r, "bob", 1)->body.len, 0); /* bob's row is for another message */
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
}

/* 70 inboxes with 1,000 later rows each are more than a search of 65,536 rows can cover. */
TEST(deletion_reaches_every_inbox_however_many_entries_follow)
{
    harness *r = fixture_ready();
    char users[512] = "", user[8];
    for (unsigned i = 0; i < 70; i++) {
        snprintf(user, sizeof user, "u%u", i);
        snprintf(users + strlen(users), sizeof users - strlen(users), "%s%s", i > 0 ? " " : "", user);
        attach(r, user, STORE_GROUP_LEVEL);
    }
    for (uint64_t seq = 1; seq <= 1000; seq++) {
        Mesh__Entry entry =
            seq == 1 ? far_text(r, 1, CANARY) : far_change(r, MESH__ENTRY_KIND__ENTRY_REACTED, seq, 1, "");
        entry.ts_ms = FIXTURE_WALL;
        append(r, entry, users);
    }
    assert_int_equal(change_count_rows_with(r, CANARY), 1);
    append(r, far_change(r, DELETED, 1001, 1, ""), users);
    assert_true(entry_at(r, "u69", 1)->deleted);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
}

/* ---- reference counts ---- */

TEST(copy_goes_with_the_last_row_that_references_it)
{
    cast c = cast_new(2, 1);
    post(&c, fixture_body(c.home, 3000));
    done(&c, change_reply(c.home, c.ann, c.group, 2, CANARY));
    for (unsigned seq = 4; seq <= 130; seq++) {
        ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, "more"), SENT);
    }
    pair_settle(c.p);
    ASSERT_KIND(fixture_ack(c.there, c.members[0], "phone", 130), DONE);
    assert_int_equal(fixture_rows(c.there, "X"), 130);
    assert_int_equal(inbox(&c, c.members[1], 2)->body.len, 3000);
    ASSERT_KIND(fixture_ack(c.there, c.members[1], "phone", 130), DONE);
    assert_int_equal(fixture_rows(c.there, "X"), 1); /* for the head rows */
    assert_int_equal(fixture_rows(c.there, "Y"), 0);
    pair_destroy(c.p);
}

/* The append at inbox_seq 128 trims 127 expired rows from each inbox. All inboxes reference the same copies. */
TEST(log_entry_that_trims_many_inboxes_writes_each_copy_once)
{
    enum { USERS = 20, ENTRIES = 128, TEXT_BYTES = 900 };
    harness *r = fixture_ready();
    char users[256] = "", user[8];
    for (unsigned i = 0; i <= USERS; i++) {
        snprintf(user, sizeof user, "u%u", i);
        attach(r, user, STORE_GROUP_LEVEL);
        if (i < USERS) {
            snprintf(users + strlen(users), sizeof users - strlen(users), "%s%s", i > 0 ? " " : "", user);
        }
    }
    uint64_t before = 0;
    for (uint64_t seq = 1; seq <= ENTRIES; seq++) {
        Mesh__Entry entry = far_text(r, seq, fixture_body(r, TEXT_BYTES));
        entry.ts_ms = 1;
        if (seq < ENTRIES) {
            append(r, entry, user); /* this inbox is not trimmed, so the copies stay */
        }
        before = store_kv_counted(r->kv).row_bytes;
        append(r, entry, users);
    }
    assert_int_equal(fixture_rows(r, "i"), USERS + ENTRIES - 1);
    assert_in_range(store_kv_counted(r->kv).row_bytes - before, 0, 3 * ENTRIES * TEXT_BYTES);
    assert_int_equal(entry_at(r, user, 1)->body.len, TEXT_BYTES);
}

TEST(cluster_with_one_shard_writes_no_copies)
{
    harness *r = with_bob_and_cat();
    fixture_send_direct(r, "bob", "cat", CANARY);
    assert_int_equal(change_count_rows_with(r, CANARY), 1);
    assert_int_equal(fixture_rows(r, "X"), 0);
    assert_string_equal(change_text(r, entry_at(r, "cat", 1)), CANARY);
}

/* ---- slot moves ---- */

TEST(deletion_is_final_after_member_and_group_meet_on_one_shard)
{
    for (unsigned group_moves = 0; group_moves < 2; group_moves++) {
        cast c = cast_new(8, 1);
        post(&c, CANARY);
        pair_move(c.p, group_moves ? c.chat : fixture_qualify(c.home, c.members[0]), group_moves);
        assert_int_equal(rows_with(&c, CANARY), 2); /* the original, and one copy for the other shard */
        assert_string_equal(text_at(&c, c.members[0], 2), CANARY);
        assert_string_equal(text_at(&c, c.ann, 2), CANARY);
        done(&c, change_do(pair_of(c.p, c.chat), c.ann, c.group, DELETE, 2));
        assert_true(inbox(&c, c.members[0], 2)->deleted);
        assert_int_equal(rows_with(&c, CANARY), 0);
        pair_destroy(c.p);
    }
}

TEST(shard_keeps_no_copy_after_the_chat_and_its_members_have_left)
{
    cast c = cast_new(8, 1);
    post(&c, CANARY);
    pair_move(c.p, c.chat, 1);
    pair_move(c.p, fixture_qualify(c.home, c.ann), 1);
    assert_int_equal(fixture_rows(c.home, "X") + fixture_rows(c.home, "x"), 0);
    assert_int_equal(rows_with(&c, CANARY), 1);
    assert_string_equal(text_at(&c, c.ann, 2), CANARY);
    pair_destroy(c.p);
}

/* The retention scan has reached the chat, but not yet the inboxes. */
TEST(entry_that_expired_before_its_chat_moved_is_not_reported_as_missing)
{
    cast c = cast_new(1, 0);
    post(&c, CANARY);
    post(&c, "the last entry stays");
    c.home->now.wall += 3LL * 24 * 3600 * 1000;
    Mesh__Expire expire = MESH__EXPIRE__INIT;
    expire.id = c.chat;
    expire.keep_days = 1;
    MESH_MSG(msg, EXPIRE, expire, &expire);
    msg.key = c.chat;
    store_leader_log(c.home->core, &msg);
    fixture_turn(c.home);
    pair_settle(c.p);
    assert_int_equal(rows_with(&c, CANARY), 0);
    pair_move(c.p, c.chat, 1);
    assert_true(inbox(&c, c.ann, 2)->deleted);
    pair_move(c.p, fixture_qualify(c.home, c.members[0]), 1);
    assert_true(inbox(&c, c.members[0], 2)->deleted);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(mesh_stats_get(c.p->shards[i]->core->fsm->stats, STORE_M_ABSENT), 0);
    }
    pair_destroy(c.p);
}

/* The rows are written as on a cluster with one shard, so they are not counted when the move starts. */
TEST(inbox_from_before_the_second_shard_survives_a_move_of_the_chat)
{
    cast c = cast_new(1, 0);
    c.home->core->fsm->sweep.counting = false;
    size_t copies = fixture_rows(c.home, "X");
    for (unsigned i = 0; i < STORE_INBOX_SWEEP_ROWS; i++) {
        ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, CANARY), SENT);
    }
    pair_settle(c.p);
    assert_int_equal(fixture_rows(c.home, "X"), copies);
    pair_move(c.p, c.chat, 1);
    pair_settle(c.p);
    assert_false(store_inbox_sweep_pending(c.home->core->fsm));
    assert_string_equal(text_at(&c, c.members[0], STORE_INBOX_SWEEP_ROWS + 1), CANARY);
    pair_move(c.p, fixture_qualify(c.home, c.ann), 1);
    assert_string_equal(text_at(&c, c.members[0], 2), CANARY);
    pair_move(c.p, fixture_qualify(c.home, c.members[0]), 1);
    assert_int_equal(fixture_rows(c.home, "X") + fixture_rows(c.home, "x"), 0);
    pair_destroy(c.p);
}

/* ---- former members ---- */

TEST(changes_reach_the_copy_of_a_former_member_without_an_inbox_row)
{
    cast c = cast_new(1, 1);
    post(&c, CANARY);
    remove_member(&c, c.members[0]);
    done(&c, change_edit(c.home, c.ann, c.group, 2, "after you left"));
    assert_int_equal(rows_with(&c, CANARY), 0);
    assert_string_equal(text_at(&c, c.members[0], 2), "");
    assert_true(change_fetch(c.home, c.members[0], c.group, 2)->withheld);
    done(&c, change_do(c.home, c.ann, c.group, DELETE, 2));
    assert_int_equal(rows_with(&c, "after you left"), 0);
    assert_true(inbox(&c, c.members[0], 2)->deleted);
    assert_int_equal(fixture_inbox(c.there, c.members[0], 0, 10)->head, 3);
    pair_destroy(c.p);
}

static Mesh__AppendState update(harness *r, Mesh__Entry entry, const char *user, uint64_t span_end)
{
    Mesh__Recipient to = MESH__RECIPIENT__INIT, *users = &to;
    Mesh__Append ask = MESH__APPEND__INIT;
    to.user = fixture_qualify(r, user);
    to.prev = entry.seq;
    to.update_only = true;
    to.span_end = span_end;
    ask.entry = &entry;
    ask.n_users = 1;
    ask.users = &users;
    MESH_MSG(msg, APPEND, append, &ask);
    msg.key = to.user;
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, APPENDED);
    return answer->appended->results[0]->state;
}

TEST(update_for_a_former_member_waits_for_the_original)
{
    harness *r = with_bob_and_cat();
    assert_int_equal(update(r, far_change(r, DELETED, 5, 1, ""), "bob", 1), MESH__APPEND_STATE__APPEND_GAP);
    append(r, far_text(r, 1, CANARY), "bob");
    assert_int_equal(update(r, far_change(r, DELETED, 5, 1, ""), "bob", 1), MESH__APPEND_STATE__APPEND_DUP);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_int_equal(fixture_rows(r, "X"), 1);
}

TEST(more_former_members_than_one_append_allows_are_updated_in_pages)
{
    cast c = cast_new(1, 1);
    post(&c, CANARY);
    remove_member(&c, c.members[0]);
    store_chat *chat;
    assert_int_equal(store_chats_get(c.home->core->fsm->chats, c.chat, &chat), MESH_OK);
    for (unsigned i = 0; i < MESH_GROUP_MAX + 10; i++) { /* their IDs sort before that of the real member */
        char like[16];
        store_member *member;
        snprintf(like, sizeof like, "b%u.", i);
        const char *user = pair_name_on_shard(c.p, like, 1);
        assert_int_equal(store_chat_join(chat, fixture_qualify(c.home, user), MESH__ROLE__ROLE_MEMBER, 3, &member),
                         MESH_OK);
        store_chat_part(chat, member, 3);
        Mesh__Entry last = *inbox(&c, c.members[0], 3);
        ASSERT_KIND(fixture_append(c.there, &last, 0, user), APPENDED);
    }
    unsigned before = c.p->deliveries;
    done(&c, change_do(c.home, c.ann, c.group, DELETE, 2));
    assert_int_equal(c.p->deliveries - before, 3); /* one for ann, and two pages */
    assert_int_equal(rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

/* ---- erasure ---- */

TEST(name_of_an_erased_user_without_messages_leaves_the_copies)
{
    for (unsigned removed = 0; removed < 2; removed++) {
        cast c = cast_new(1, 1);
        const char *eve = pair_name_on_shard(c.p, "eve", 0);
        attach(c.home, eve, STORE_GROUP_LEVEL);
        ASSERT_KIND(fixture_rename(c.home, eve, NAME), DONE);
        post(&c, "hello");
        done(&c, fixture_edit(c.home, c.ann, c.group, "in", MESH__EDIT_OP__EDIT_ADD, eve));
        Mesh__Change react = change_of(c.home, eve, c.group, MESH__CHANGE_OP__CHANGE_REACT, 2);
        react.user_name = mesh_arena_strdup(c.home->arena, NAME);
        react.reaction = mesh_arena_strdup(c.home->arena, "+1");
        done(&c, change_request(c.home, &react));
        if (removed) {
            remove_member(&c, c.members[0]);
            remove_member(&c, eve);
        }
        assert_int_equal(change_count_rows_with(c.there, NAME), 2);
        Mesh__Erase ask = MESH__ERASE__INIT;
        ask.user = fixture_qualify(c.home, eve);
        MESH_MSG(msg, ERASE, erase, &ask);
        msg.key = ask.user;
        ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
        pair_settle(c.p);
        assert_int_equal(rows_with(&c, NAME), 0);
        assert_int_equal(fixture_rows(c.there, "E"), 0);
        pair_destroy(c.p);
    }
}

/* A copy with the name may have been deleted with its last reference, and still be in a file. */
TEST(erased_user_starts_a_purge_even_if_no_copy_has_the_name)
{
    cast c = cast_new(1, 1);
    Mesh__Entry entry = *inbox(&c, c.members[0], 1);
    char *eve = fixture_qualify(c.home, "eve");
    uint64_t before = c.there->core->fsm->purge_index;
    entry.n_erased_users = 1;
    entry.erased_users = &eve;
    assert_int_equal(append(c.there, entry, c.members[0]), MESH__APPEND_STATE__APPEND_DUP);
    pair_settle(c.p);
    assert_true(c.there->core->fsm->purge_index > before);
    pair_destroy(c.p);
}

TEST(inbox_that_moves_before_the_names_are_removed_carries_none)
{
    cast c = cast_new(1, 1);
    Mesh__Entry entry = fixture_entry(c.there, c.chat, 2, "eve", "hello");
    entry.sender_name = mesh_arena_strdup(c.there->arena, NAME);
    append(c.there, entry, c.members[0]);
    entry.n_erased_users = 1;
    entry.erased_users = &entry.sender;
    append(c.there, entry, c.members[0]);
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

/* ---- restore ---- */

/* The rows of the chat are set back to before the edit and the last message, as in an earlier backup. */
TEST(restore_resets_copies_that_are_ahead_of_their_chat)
{
    cast c = cast_new(1, 1);
    post(&c, "first");
    store_kv_batch *backup = store_kv_batch_new();
    store_key key;
    mesh_buf value = { 0 };
    const mesh_ring *ring = c.home->core->fsm->ring;
    store_key_entry(&key, mesh_ring_slot(ring, c.chat), c.chat, 2);
    assert_int_equal(store_kv_get(c.home->kv, store_key_slice(&key), &value), MESH_OK);
    store_kv_batch_put(backup, store_key_slice(&key), mesh_buf_slice(&value));
    store_key_entry(&key, mesh_ring_slot(ring, c.chat), c.chat, 4);
    store_kv_batch_delete(backup, store_key_slice(&key));
    done(&c, change_edit(c.home, c.ann, c.group, 2, CANARY));
    post(&c, CANARY);
    store_kv_write(c.home->kv, backup, false);

    restore_shard shards[2] = { { .kv = c.home->kv }, { .kv = c.there->kv, .extra = backup } };
    assert_int_equal(restore_copies_repair(ring, shards, 1), MESH_OK);
    store_kv_write(c.there->kv, backup, false);
    assert_int_equal(rows_with(&c, CANARY), 0);
    assert_string_equal(text_at(&c, c.members[0], 2), "first");
    store_kv_batch_destroy(&backup);
    mesh_buf_fini(&value);
    pair_destroy(c.p);
}

/* ---- the conversion of legacy rows ---- */

TEST(conversion_resumes_after_a_restart_and_leaves_one_copy)
{
    cast c = cast_at(STORE_GROUP_LEVEL_APPS, 10, 1);
    post(&c, fixture_body(c.home, 3000));
    for (unsigned i = 0; i < 120; i++) {
        ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, i == 0 ? CANARY : "more"), SENT);
    }
    pair_settle(c.p);
    assert_int_equal(change_count_rows_with(c.there, CANARY), 10);
    assert_int_equal(fixture_rows(c.there, "x"), 1);
    attach(c.there, c.members[0], STORE_GROUP_LEVEL);
    attach(c.there, c.members[0], STORE_GROUP_LEVEL); /* this log entry runs the first step */
    pair_restart(c.p, 1);
    assert_true(store_fsm_has_legacy_inboxes(c.there->core->fsm) && c.there->core->fsm->sweep.next.size > 0);
    fixture_sleep(c.there, 1000);
    assert_false(store_inbox_sweep_pending(c.there->core->fsm));
    assert_int_equal(change_count_rows_with(c.there, CANARY), 1);
    assert_int_equal(fixture_rows(c.there, "x"), 0);
    assert_int_equal(fixture_rows(c.there, "X"), 122);
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(inbox(&c, c.members[i], 2)->body.len, 3000);
        assert_string_equal(text_at(&c, c.members[i], 3), CANARY);
    }
    pair_destroy(c.p);
}

/* Rows from before STORE_GROUP_LEVEL_CONVERSATION have no links, so the legacy search does not find them. */
TEST(conversion_applies_deletions_that_the_legacy_search_missed)
{
    harness *r = fixture_ready();
    attach(r, "bob", STORE_GROUP_LEVEL_SPARSE);
    append(r, far_text(r, 1, CANARY), "bob");
    append(r, far_text(r, 2, "second"), "bob");
    r->core->fsm->level = STORE_GROUP_LEVEL_APPS;
    append(r, far_change(r, DELETED, 3, 1, ""), "bob");
    assert_int_equal(change_count_rows_with(r, CANARY), 1);
    attach(r, "cat", STORE_GROUP_LEVEL);
    fixture_sleep(r, 300);
    assert_int_equal(change_count_rows_with(r, CANARY), 0);
    assert_true(entry_at(r, "bob", 1)->deleted);
}

/* Below level 6, an erasure removes the names from the last row of the user's inbox, whichever entry it is. */
TEST(conversion_does_not_spread_the_blank_row_of_an_erased_user)
{
    harness *r = fixture_ready();
    Mesh__Entry entry = far_change(r, MESH__ENTRY_KIND__ENTRY_RENAMED, 1, 0, "");
    entry.name = mesh_arena_strdup(r->arena, "Hikers");
    entry.sender_name = mesh_arena_strdup(r->arena, NAME);
    attach(r, "bob", STORE_GROUP_LEVEL_APPS);
    attach(r, "cat", STORE_GROUP_LEVEL_APPS);
    append(r, entry, "bob cat");
    Mesh__Erase ask = MESH__ERASE__INIT;
    ask.user = fixture_qualify(r, "bob");
    MESH_MSG(msg, ERASE, erase, &ask);
    msg.key = ask.user;
    ASSERT_KIND(fixture_call(r, &msg), ERASE_TOLD);
    store_user *bob;
    assert_int_equal(store_users_get(r->core->fsm->users, ask.user, &bob), MESH_OK);
    assert_true(store_inbox_drop(r->core->fsm, bob, 1)); /* the last step of the erasure */
    attach(r, "zed", STORE_GROUP_LEVEL);
    fixture_sleep(r, 300);
    assert_false(store_inbox_sweep_pending(r->core->fsm));
    assert_string_equal(entry_at(r, "cat", 1)->sender_name, NAME);
    assert_string_equal(entry_at(r, "cat", 1)->name, "Hikers");
}

TEST(unconverted_rows_do_not_serve_outdated_text)
{
    harness *r = fixture_ready();
    attach(r, "bob", STORE_GROUP_LEVEL_APPS);
    attach(r, "zed", STORE_GROUP_LEVEL_APPS);
    for (uint64_t seq = 1; seq <= 2 * STORE_INBOX_SWEEP_ROWS; seq++) { /* these rows delay the conversion of zed's */
        Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "other"), seq, "ann", "filler");
        entry.ts_ms = FIXTURE_WALL;
        append(r, entry, "bob zed");
    }
    append(r, far_text(r, 1, CANARY), "zed");
    append(r, far_text(r, 2, CANARY), "zed");
    attach(r, "cat", STORE_GROUP_LEVEL);
    append(r, far_change(r, EDITED, 3, 1, "edited"), "zed");
    update(r, far_change(r, DELETED, 9, 2, ""), "zed", 3);
    for (size_t legacy = 2;; legacy = 0) {
        assert_int_equal(change_count_rows_with(r, CANARY), legacy);
        assert_string_equal(change_text(r, entry_at(r, "zed", 2 * STORE_INBOX_SWEEP_ROWS + 1)), "edited");
        assert_true(entry_at(r, "zed", 2 * STORE_INBOX_SWEEP_ROWS + 2)->deleted);
        if (legacy == 0) {
            break;
        }
        fixture_sleep(r, 2000);
    }
    assert_int_equal(fixture_rows(r, "X"),
                     2 * STORE_INBOX_SWEEP_ROWS + 2); /* none for the deleted message or its deletion */
}

/* ---- cost ---- */

typedef struct cost {
    size_t rows, bytes;
} cost;

/* Sums the inbox rows and the copies of both shards. */
static cost stored(const cast *c)
{
    cost sum = { 0 };
    for (unsigned shard = 0; shard < 2; shard++) {
        for (const char *table = "ixXY"; *table != '\0'; table++) {
            store_kv_iter *it = store_kv_iter_new(c->p->shards[shard]->kv, (mesh_slice){ (const uint8_t *)table, 1 });
            for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
                sum.rows++;
                sum.bytes += store_kv_iter_key(it).size + store_kv_iter_value(it).size;
            }
            store_kv_iter_destroy(&it);
        }
    }
    return sum;
}

static cost cost_of_message(uint32_t level, unsigned others, unsigned shard)
{
    cast c = cast_at(level, others, shard);
    const char *text = fixture_body(c.home, 100);
    const char *peer = c.members[0];
    while (others == 1 && pair_of(c.p, fixture_direct(c.home, c.ann, peer)) != c.home) {
        peer = pair_name_on_shard(c.p, peer, shard);
        attach(c.there, peer, level);
    }
    cost before = stored(&c);
    if (others == 1) {
        fixture_send_direct(c.home, c.ann, peer, text);
        pair_settle(c.p);
    } else {
        post(&c, text);
    }
    cost after = stored(&c);
    after = (cost){ after.rows - before.rows, after.bytes - before.bytes };
    print_message("level %u, %u members, the others on shard %u: %zu rows, %zu bytes\n", level, others + 1, shard,
                  after.rows, after.bytes);
    pair_destroy(c.p);
    return after;
}

TEST(message_costs_one_more_row_per_receiving_shard)
{
    for (unsigned others = 1; others < 100; others += 98) {
        for (unsigned shard = 0; shard < 2; shard++) {
            cost legacy = cost_of_message(STORE_GROUP_LEVEL_APPS, others, shard);
            cost now = cost_of_message(STORE_GROUP_LEVEL, others, shard);
            assert_int_equal(now.rows, legacy.rows + 1 + shard);
            assert_true(others == 1 || now.bytes < legacy.bytes);
        }
    }
}
