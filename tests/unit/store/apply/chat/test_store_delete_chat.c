/* Tests chat_delete and the removal of message metadata, both on the chat's shard and in another shard's copies of the
 * messages. */
#include "store/apply/chat/delete_chat.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/core/core_state.h"
#include "store/recovery/restore_copies.h"
#include "tests/fixtures/store/cold_blocks.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/retention.h"
#include "tests/fixtures/store/subscribers.h"

static char metadata[] = "{\"a\":\"" CANARY "\"}";

static Mesh__Msg *delete_chat(harness *r, const char *by, const char *chat)
{
    Mesh__ChatDelete request = MESH__CHAT_DELETE__INIT;
    request.user = fixture_qualify(r, by);
    request.chat = fixture_qualify(r, chat);
    request.client_msg_id = fixture_id(r);
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &request);
    msg.key = request.chat;
    return fixture_call(r, &msg);
}

static void post_metadata(const cast *c)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = fixture_qualify(c->home, c->ann);
    send.chat = c->chat;
    send.client_msg_id = fixture_id(c->home);
    send.body = (ProtobufCBinaryData){ 1, (uint8_t *)mesh_arena_strdup(c->home->arena, "x") };
    send.metadata = metadata;
    cast_done(c, change_send_more(c->home, &send));
}

static size_t texts_in_inbox(const cast *c, const char *user)
{
    const Mesh__InboxPage *page = fixture_inbox(pair_of(c->p, fixture_qualify(c->home, user)), user, 0, 100);
    size_t n = 0;
    for (size_t i = 0; i < page->n_entries; i++) {
        n += page->entries[i]->entry->body.len > 0 ? 1 : 0;
    }
    return n;
}

TEST(metadata_leaves_all_copies_with_an_edit_or_a_deletion)
{
    cast c = cast_new(1, 1);
    post_metadata(&c);
    cast_done(&c, change_edit(c.home, c.ann, c.group, 2, "kept"));
    assert_string_equal(cast_inbox(&c, c.members[0], 2)->metadata, metadata);
    assert_int_equal(cast_rows_with(&c, CANARY), 2);
    Mesh__Change edit = change_of(c.home, c.ann, c.group, MESH__CHANGE_OP__CHANGE_EDIT, 2);
    edit.body = (ProtobufCBinaryData){ 1, (uint8_t *)mesh_arena_strdup(c.home->arena, "y") };
    edit.metadata = mesh_arena_strdup(c.home->arena, "{}");
    cast_done(&c, change_request(c.home, &edit));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    post_metadata(&c);
    cast_done(&c, change_do(c.home, c.ann, c.group, DELETE, 5));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(metadata_leaves_all_copies_when_its_author_is_erased)
{
    cast c = cast_new(1, 1);
    post_metadata(&c);
    assert_int_equal(cast_rows_with(&c, CANARY), 2);
    Mesh__Erase erase = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &erase);
    erase.user = msg.key = fixture_qualify(c.home, c.ann);
    ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
    pair_settle(c.p);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(metadata_leaves_all_copies_when_its_message_expires)
{
    cast c = cast_new(1, 1);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.keep_days = 1;
    cast_done(&c, change_rules(c.home, c.ann, c.group, rules));
    post_metadata(&c);
    assert_int_equal(cast_rows_with(&c, CANARY), 2);
    fixture_pass_days(c.home, 10);
    fixture_pass_days(c.there, 10);
    pair_settle(c.p);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(name_and_metadata_of_a_deleted_chat_leave_every_shard)
{
    cast c = cast_new(1, 1);
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.op = MESH__EDIT_OP__EDIT_RENAME;
    edit.user = fixture_qualify(c.home, c.ann);
    edit.chat = c.chat;
    edit.client_msg_id = fixture_id(c.home);
    edit.name = mesh_arena_strdup(c.home->arena, CANARY);
    edit.metadata = metadata;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    msg.key = c.chat;
    cast_done(&c, fixture_call(c.home, &msg));
    assert_true(change_count_rows_with(c.there, CANARY) > 0);
    cast_done(&c, delete_chat(c.home, c.ann, c.group));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(text_leaves_every_shard_even_if_only_a_former_member_is_there)
{
    for (unsigned removed = 0; removed < 2; removed++) {
        cast c = cast_new(1, 1);
        assert_int_equal(mesh_conf_set(c.home->conf, "cluster.recreate_chats", "off"), MESH_OK); /* it keeps 'd' rows */
        cast_post(&c, CANARY);
        post_metadata(&c);
        cast_done(&c, change_reply(c.home, c.ann, c.group, 2, CANARY));
        cast_done(&c, change_react(c.home, c.ann, c.group, 2, CANARY, false));
        if (removed) {
            cast_remove(&c, c.members[0]);
        }
        assert_true(change_count_rows_with(c.there, CANARY) > 0);
        cast_done(&c, delete_chat(c.home, c.ann, c.group));
        assert_int_equal(cast_rows_with(&c, CANARY), 0);
        assert_int_equal(texts_in_inbox(&c, c.members[0]), 0);
        assert_int_equal(cast_inbox(&c, c.members[0], 6)->chat_deleted, !removed);
        assert_int_equal(fixture_rows(c.home, "m"), 1);
        assert_int_equal(fixture_rows(c.home, "d") + fixture_rows(c.home, "r") + fixture_rows(c.home, "t"), 0);
        assert_int_equal(fixture_rows(c.home, "E") + fixture_rows(c.there, "E"), 0);
        pair_destroy(c.p);
    }
}

static void assert_departure(const cast *c, const char *user, uint64_t inbox_seq, Mesh__EntryKind kind)
{
    const Mesh__Entry *entry = cast_inbox(c, user, inbox_seq);
    assert_int_equal(entry->kind, kind);
    assert_false(entry->deleted);
    assert_string_equal(entry->name, "");
    assert_int_equal(entry->n_users, 1);
    assert_string_equal(entry->users[0], fixture_qualify(c->home, user));
}

TEST(former_member_of_a_deleted_chat_still_reads_only_their_own_departure)
{
    for (unsigned shard = 0; shard < 2; shard++) {
        cast c = cast_new(3, shard);
        cast_remove(&c, c.members[0]);
        cast_done(&c, fixture_edit(c.home, c.members[1], c.group, fixture_id(c.home), MESH__EDIT_OP__EDIT_LEAVE, ""));
        cast_remove(&c, c.members[2]);
        ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
        if (shard == 0) { /* the chat's own shard hides the entries before it deletes them */
            assert_departure(&c, c.members[0], 2, MESH__ENTRY_KIND__ENTRY_REMOVED);
        }
        pair_settle(c.p);
        assert_departure(&c, c.members[0], 2, MESH__ENTRY_KIND__ENTRY_REMOVED);
        assert_departure(&c, c.members[1], 3, MESH__ENTRY_KIND__ENTRY_LEFT);
        assert_departure(&c, c.members[2], 4, MESH__ENTRY_KIND__ENTRY_REMOVED);
        assert_true(cast_inbox(&c, c.members[2], 2)->deleted);
        assert_true(cast_inbox(&c, c.members[2], 3)->deleted);
        pair_move(c.p, fixture_qualify(c.home, c.members[0]), 1 - shard);
        pair_settle(c.p);
        assert_departure(&c, c.members[0], 2, MESH__ENTRY_KIND__ENTRY_REMOVED);
        pair_destroy(c.p);
    }
}

TEST(departure_stays_in_the_inbox_when_its_entry_expires)
{
    cast c = cast_new(2, 0);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.keep_days = 1;
    cast_done(&c, change_rules(c.home, c.ann, c.group, rules));
    cast_remove(&c, c.members[0]);
    cast_post(&c, "last");
    fixture_pass_days(c.home, 10);
    pair_settle(c.p);
    assert_departure(&c, c.members[0], 3, MESH__ENTRY_KIND__ENTRY_REMOVED);
    pair_destroy(c.p);
}

TEST(removal_of_another_user_stays_a_tombstone_while_it_is_the_last_row)
{
    cast c = cast_new(2, 0);
    cast_remove(&c, c.members[0]);
    Mesh__Entry entry = *cast_inbox(&c, c.members[1], 2);
    store_retention_rules_tombstone(&entry);
    assert_int_equal(store_inbox_row_restore_departure(c.home->core->fsm, c.home->arena,
                                                       fixture_qualify(c.home, c.members[1]),
                                                       MESH__ENTRY_KIND__ENTRY_REMOVED, &entry),
                     MESH_OK);
    assert_true(entry.deleted);
    pair_destroy(c.p);
}

/* Otherwise the shard that receives it in a slot move would share it with the other removed users. */
TEST(restored_departure_is_a_blank_row_even_after_an_erasure)
{
    cast c = cast_new(1, 0);
    cast_remove(&c, c.members[0]);
    char *user = fixture_qualify(c.home, c.members[0]);
    Mesh__Entry entry = *cast_inbox(&c, c.members[0], 2);
    entry.erased_users = &user;
    entry.n_erased_users = 1;
    store_retention_rules_tombstone(&entry);
    assert_int_equal(store_inbox_row_restore_departure(c.home->core->fsm, c.home->arena, user,
                                                       MESH__ENTRY_KIND__ENTRY_REMOVED, &entry),
                     MESH_OK);
    assert_false(entry.deleted);
    assert_true(store_inbox_row_is_blank(&entry));
    pair_destroy(c.p);
}

TEST(text_is_unreadable_before_its_rows_are_deleted)
{
    cast c = cast_new(1, 0);
    cast_post(&c, CANARY);
    c.p->deaf = true;
    ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
    assert_int_equal(cast_rows_with(&c, CANARY), 1);
    assert_int_equal(texts_in_inbox(&c, c.members[0]), 0);
    const Mesh__Page *page = fixture_history(c.home, c.members[0], c.group, (Mesh__History)MESH__HISTORY__INIT)->page;
    assert_string_equal(fixture_seqs(c.home, page), "3");
    assert_int_equal(fixture_post_text(c.home, c.ann, c.group, "late")->fault->code, FAULT_NOT_FOUND);
    pair_destroy(c.p);
}

TEST(deletion_continues_after_a_restart_and_a_slot_move)
{
    cast c = cast_new(1, 0);
    cast_post(&c, CANARY);
    ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
    pair_restart(c.p, 0);
    pair_move(c.p, c.chat, 1);
    pair_settle(c.p);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    assert_true(delete_chat(c.p->shards[1], c.ann, c.group)->sent->dup);
    pair_destroy(c.p);
}

static Mesh__Msg *recreate(const cast *c, bool channel)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    create.user = fixture_qualify(c->home, c->ann);
    create.chat = msg.key = c->chat;
    create.client_msg_id = fixture_id(c->home);
    char *member = fixture_qualify(c->home, c->members[0]);
    create.members = &member;
    create.n_members = 1;
    create.chosen_id = true;
    create.channel = channel;
    return fixture_call(c->home, &msg);
}

TEST(recreation_waits_for_the_cleanup_and_no_retry_or_recall_restores_cold_text)
{
    cast c = cast_new(1, 1);
    cast_done(&c, fixture_send(c.home, c.ann, c.chat, NULL, "old", CANARY));
    cast_post(&c, CANARY);
    cold_block block = cold_block_upload(c.home->core, c.home->arena, fixture_id(c.home), c.chat, 2, 2);
    cold_block_log_offload(c.home->core, block);
    fixture_run(c.home);
    assert_int_equal(fixture_rows(c.home, "C"), 1);
    ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
    assert_int_equal(recreate(&c, false)->fault->code, FAULT_BUSY);
    pair_settle(c.p);
    cast_done(&c, recreate(&c, false));
    pair_restart(c.p, 0);
    cold_block_log_recall(c.home->core, block);
    assert_int_equal(fixture_send(c.home, c.ann, c.chat, NULL, "old", CANARY)->fault->code, FAULT_CONFLICT);
    cast_post(&c, "new");
    assert_string_equal(cast_text_at(&c, c.members[0], 6), "new");
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(chat_deleted_at_level_9_starts_again_only_after_finalize)
{
    fixture_at_level(9);
    cast c = cast_new(1, 1);
    cast_done(&c, delete_chat(c.home, c.ann, c.group));
    assert_int_equal(fixture_rows(c.home, "d"), 0);
    assert_int_equal(recreate(&c, false)->fault->code, FAULT_CONFLICT);
    pair_raise_level(c.p, STORE_GROUP_LEVEL_V1);
    assert_int_equal(recreate(&c, false)->fault->code, FAULT_BUSY);
    pair_settle(c.p);
    cast_done(&c, recreate(&c, false));
    pair_destroy(c.p);
}

TEST(edge_that_missed_the_deletion_checks_its_viewers_again)
{
    cast c = cast_new(1, 1);
    cast_done(&c, delete_chat(c.home, c.ann, c.group));
    cast_done(&c, recreate(&c, true));
    assert_true(subscribers_read(c.home, c.group, 1, 0, c.ann)->recheck);
    pair_destroy(c.p);
}

TEST(chat_starts_again_more_often_than_a_member_can_rejoin)
{
    cast c = cast_new(1, 1);
    for (unsigned i = 0; i <= STORE_SPANS_MAX; i++) {
        cast_done(&c, delete_chat(c.home, c.ann, c.group));
        cast_done(&c, recreate(&c, false));
    }
    cast_done(&c, fixture_post_text(c.home, c.members[0], c.group, "still here"));
    pair_destroy(c.p);
}

static void step_both(const cast *c, mesh_ms ms)
{
    fixture_lease(c->home, FIXTURE_R1, 11, false);
    for (unsigned i = 0; i < 2; i++) {
        pair_step(c->p, i);
        fixture_sleep(c->p->shards[i], ms);
    }
}

TEST(text_stays_unreadable_when_a_half_deleted_chat_moves_to_the_shard_of_an_inbox)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY);
    cast_done(&c, subscribers_convert(c.home, c.ann, c.group, true));
    for (unsigned i = 0; i < 4; i++) { /* Add enough subscribers that deleting their rows takes several steps. */
        cast_done(&c, subscribers_add(c.home, c.ann, c.group, subscribers_numbered(c.home, i * 1000, 1000)));
    }
    assert_int_equal(texts_in_inbox(&c, c.members[0]), 1);
    ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
    for (unsigned i = 0; change_count_rows_with(c.there, CANARY) + fixture_rows(c.there, "E") > 0; i++) {
        assert_true(i < 100);
        step_both(&c, 250);
    }
    pair_begin_move(c.p, c.chat, 1);
    bool moved = false;
    for (unsigned i = 0; cast_rows_with(&c, CANARY) > 0; i++) {
        assert_true(i < 400);
        step_both(&c, 250);
        moved = moved || change_count_rows_with(c.there, CANARY) > 0;
        assert_int_equal(texts_in_inbox(&c, c.members[0]), 0);
    }
    assert_true(moved);
    pair_destroy(c.p);
}

TEST(restore_leaves_no_text_of_a_half_deleted_chat_in_the_copies)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY);
    ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
    store_kv_batch *repairs = store_kv_batch_new();
    restore_shard shards[2] = { { .kv = c.home->kv }, { .kv = c.there->kv, .extra = repairs } };
    assert_int_equal(restore_copies_repair(c.home->core->fsm->ring, shards, 1), MESH_OK);
    store_kv_write(c.there->kv, repairs, false);
    store_kv_batch_destroy(&repairs);
    assert_int_equal(change_count_rows_with(c.there, CANARY), 0);
    pair_destroy(c.p);
}

TEST(channel_is_deleted_in_bounded_steps_and_its_subscribers_are_notified)
{
    enum { BATCHES = 2, SUBSCRIBERS = BATCHES * 1000 };
    cast c = cast_new(1, 1);
    store_chat *chat;
    cast_done(&c, subscribers_convert(c.home, c.ann, c.group, true));
    for (unsigned i = 0; i < BATCHES; i++) {
        cast_done(&c, subscribers_add(c.home, c.ann, c.group, subscribers_numbered(c.home, i * 1000, 1000)));
    }
    cast_post(&c, CANARY);
    assert_int_equal(delete_chat(c.home, c.members[0], c.group)->fault->code, FAULT_DENIED);
    ASSERT_KIND(delete_chat(c.home, c.ann, c.group), SENT);
    assert_int_equal(fixture_rows(c.home, "S"), SUBSCRIBERS + 1);
    assert_int_equal(subscribers_members(c.home, c.members[0], c.group, NULL, 1)->fault->code, FAULT_NOT_FOUND);
    pair_settle(c.p);
    assert_int_equal(fixture_rows(c.home, "S") + fixture_rows(c.home, "W") + fixture_rows(c.home, "N"), 0);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    assert_int_equal(store_chats_get(c.home->core->fsm->chats, c.chat, &chat), MESH_OK);
    assert_true(chat->purge_steps > SUBSCRIBERS / STORE_DELETE_CHAT_ROWS);
    const Mesh__InboxPage *page = fixture_inbox(c.there, c.members[0], 0, 100);
    const Mesh__ChannelNotice *notice = page->entries[page->n_entries - 1]->entry->channel_notice;
    assert_true(notice->chat_deleted && notice->role == MESH__ROLE__ROLE_NONE);
    pair_destroy(c.p);
}
