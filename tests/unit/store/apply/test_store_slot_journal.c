/* Tests slots that are copied to another shard while they are served. */
#include "store/apply/slot_journal.h"
#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "store/kv/kv_rows.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/presence.h"

#define FILLER_BYTES 60000

static store_slot *slot_on(harness *r, const char *qid)
{
    return &r->core->fsm->slots[mesh_id_slot(r->core->fsm->hash_key, qid)];
}

/* Starts to move the slot to shard 1, and sends all the slot's current rows there. The old shard does not get the
 * response to the last batch of rows, so it keeps serving the slot. */
static void copy_rows(const cast *c, const char *qid)
{
    pair_begin_copy(c->p, qid, 1);
    Mesh__Msg part = MESH__MSG__INIT;
    for (; c->p->seen[0] < c->home->n_seen; c->p->seen[0]++) {
        const Mesh__Msg *msg = c->home->seen[c->p->seen[0]].msg;
        part = msg->body_case == MESH__MSG__BODY_SLOT_ROWS ? *msg : part;
    }
    ASSERT_KIND(fixture_call(c->p->shards[1], &part), SLOT_TAKEN);
    assert_true(store_slot_is_copying(slot_on(c->home, qid)));
}

static void finish(const cast *c, const char *qid)
{
    pair_end_move(c->p, qid, c->home);
    pair_settle(c->p);
    assert_int_equal(fixture_rows(c->home, "~"), 0);
    assert_false(slot_on(c->p->shards[1], qid)->stale_copies);
}

static void post_fillers(const cast *c, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        ASSERT_KIND(fixture_post_text(c->home, c->ann, c->group, fixture_body(c->home, FILLER_BYTES)), SENT);
    }
}

/* Moves a slot and returns the number of parts (batches of rows) that the old shard sends while the slot is paused. The
 * slot starts with `fillers` large messages. During the first `bursts` parts, the slot is written faster than it is
 * copied. */
static unsigned parts_in_pause(unsigned fillers, unsigned bursts)
{
    cast c = cast_new(1, 0);
    unsigned parts = 0;
    post_fillers(&c, fillers);
    pair_begin_copy(c.p, c.chat, 1);
    for (unsigned step = 0; slot_on(c.p->shards[1], c.chat)->state != STORE_SLOT_HELD; step++) {
        assert_true(step < 200);
        if (store_slot_is_copying(slot_on(c.home, c.chat))) {
            ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, "meanwhile"), SENT);
            post_fillers(&c, step < bursts ? 4 : 0);
        } else {
            parts++;
        }
        pair_step(c.p, 0);
        fixture_run(c.home);
    }
    finish(&c, c.chat);
    pair_destroy(c.p);
    return parts;
}

TEST(pause_is_one_part_for_a_slot_of_any_size)
{
    assert_int_equal(parts_in_pause(0, 0), 1);
    assert_int_equal(parts_in_pause(20, 0), 1);
}

TEST(slot_is_not_paused_until_the_copy_has_caught_up_with_a_burst)
{
    assert_int_equal(parts_in_pause(4, 5), 1);
}

TEST(changes_during_the_copy_survive_restarts_of_both_shards)
{
    cast c = cast_new(1, 0);
    cast_post(&c, CANARY);
    copy_rows(&c, c.chat);
    assert_int_equal(change_count_rows_with(c.p->shards[1], CANARY), 1);
    ASSERT_KIND(fixture_post_text(c.home, c.ann, c.group, "before the restart"), SENT);
    pair_restart(c.p, 0);
    pair_restart(c.p, 1);
    ASSERT_KIND(change_edit(c.home, c.ann, c.group, 2, "after the restart"), SENT);
    finish(&c, c.chat);
    harness *there = c.p->shards[1];
    assert_string_equal(change_text(there, change_fetch(there, c.ann, c.group, 2)), "after the restart");
    assert_string_equal(change_text(there, change_fetch(there, c.ann, c.group, 3)), "before the restart");
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

/* The test simulates a salvage from older data. It deletes a row without recording that in the slot's journal, and
 * changes the shard's era (the ID of its inbox history). */
TEST(copy_starts_again_if_the_old_shard_gets_a_new_era)
{
    cast c = cast_new(1, 0);
    store_fsm *fsm = c.home->core->fsm;
    store_key key;
    store_kv_batch *batch = store_kv_batch_new();
    store_key_reply(&key, mesh_id_slot(fsm->hash_key, c.chat), c.chat, 1, 9);
    store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ NULL, 0 });
    (void)store_kv_write(fsm->kv, batch, false);
    cast_post(&c, CANARY);
    copy_rows(&c, c.chat);
    harness *there = c.p->shards[1];
    assert_int_equal(fixture_rows(there, "t"), 1);
    store_kv_batch_delete(batch, store_key_slice(&key));
    (void)store_kv_write(fsm->kv, batch, false);
    store_kv_batch_destroy(&batch);
    fsm->era++;
    finish(&c, c.chat);
    assert_int_equal(fixture_rows(there, "t"), 0);
    assert_string_equal(change_text(there, change_fetch(there, c.ann, c.group, 2)), CANARY);
    pair_destroy(c.p);
}

TEST(new_shard_serves_its_copy_while_the_arrived_row_is_outdated)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY);
    copy_rows(&c, c.chat);
    ASSERT_KIND(change_edit(c.home, c.ann, c.group, 2, "new"), SENT);
    pair_step(c.p, 0);
    assert_int_equal(slot_on(c.there, c.chat)->state, STORE_SLOT_ARRIVING);
    assert_string_equal(cast_text_at(&c, c.members[0], 2), "new");
    finish(&c, c.chat);
    cast_done(&c, change_edit(c.there, c.ann, c.group, 2, "newest"));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(copies_on_the_new_shard_are_removed_after_the_chat_has_arrived)
{
    cast c = cast_new(1, 1);
    cast_post(&c, CANARY);
    pair_move(c.p, c.chat, 1);
    pair_settle(c.p);
    assert_int_equal(change_count_rows_with(c.there, CANARY), 1);
    pair_destroy(c.p);
}

TEST(inbox_rows_that_are_deleted_during_the_copy_release_their_copies)
{
    cast c = cast_new(1, 0);
    const char *user = fixture_qualify(c.home, c.members[0]);
    cast_post(&c, CANARY);
    copy_rows(&c, user);
    assert_int_equal(change_count_rows_with(c.p->shards[1], CANARY), 1);
    Mesh__Erase erase = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &erase);
    erase.user = msg.key = fixture_qualify(c.home, c.members[0]);
    ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
    finish(&c, user);
    assert_int_equal(change_count_rows_with(c.p->shards[1], CANARY), 0);
    pair_destroy(c.p);
}

/* A former member's inbox is being copied to another shard when a message is deleted or its sender is erased. The text
 * or name must also disappear from the copied inbox, even though neither action writes to the former member's slot. */
TEST(copied_inbox_of_a_former_member_loses_deleted_text_and_erased_names)
{
    for (int erases = 0; erases < 2; erases++) {
        cast c = cast_new(1, 0);
        const char *user = fixture_qualify(c.home, c.members[0]), *secret = erases ? NAME : CANARY;
        Mesh__Send send = fixture_send_body(c.home, c.ann, c.chat, NULL, fixture_id(c.home), CANARY);
        send.user_name = mesh_arena_strdup(c.home->arena, NAME);
        cast_done(&c, change_send_more(c.home, &send));
        cast_remove(&c, c.members[0]);
        copy_rows(&c, user);
        assert_true(change_count_rows_with(c.p->shards[1], secret) > 0);
        Mesh__Erase erase = MESH__ERASE__INIT;
        MESH_MSG(msg, ERASE, erase, &erase);
        erase.user = msg.key = send.user;
        if (erases) {
            ASSERT_KIND(fixture_call(c.home, &msg), ERASE_TOLD);
        } else {
            ASSERT_KIND(change_do(c.home, c.ann, c.group, DELETE, 2), SENT);
        }
        finish(&c, user);
        assert_int_equal(cast_rows_with(&c, secret), 0);
        pair_destroy(c.p);
    }
}

/* A chat's messages expire while a member's inbox is being copied to another shard. The retention scan has not reached
 * the inboxes yet. The expired text must still disappear from the copy. */
static void check_expiry_reaches_copied_inbox(cast c, bool is_last)
{
    const char *user = fixture_qualify(c.home, c.members[0]);
    cast_post(&c, CANARY);
    if (!is_last) {
        cast_post(&c, "the last entry");
    }
    copy_rows(&c, user);
    assert_int_equal(change_count_rows_with(c.p->shards[1], CANARY), 1);
    c.home->now.wall += 3LL * 24 * 3600 * 1000;
    Mesh__Expire expire = MESH__EXPIRE__INIT;
    MESH_MSG(msg, EXPIRE, expire, &expire);
    expire.id = msg.key = c.chat;
    expire.keep_days = 1;
    store_leader_log(c.home->core, &msg);
    fixture_run(c.home);
    assert_int_equal(change_count_rows_with(c.home, CANARY), 0);
    /* Confirm the delivery that announces the expiry, while the old shard still serves the inbox. */
    for (; c.p->seen[0] < c.home->n_seen; c.p->seen[0]++) {
        const Mesh__Msg *sent = c.home->seen[c.p->seen[0]].msg;
        if (sent->body_case == MESH__MSG__BODY_DELIVER) {
            pair_route(c.p, 0, sent);
        }
    }
    fixture_run(c.home);
    assert_true(store_slot_is_copying(slot_on(c.home, user)));
    finish(&c, user);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(copied_inbox_loses_expired_text)
{
    check_expiry_reaches_copied_inbox(cast_new(1, 0), false);
}

TEST(copied_inbox_loses_the_expired_text_of_the_last_entry_of_a_chat)
{
    check_expiry_reaches_copied_inbox(cast_new(1, 0), true);
}

TEST(expiry_reaches_the_first_slot_that_leaves_a_single_shard)
{
    check_expiry_reaches_copied_inbox(cast_new_grown(1), false);
}

/* A member's inbox moves to the chat's shard while the chat is being deleted. The first batch of inbox rows arrives
 * after that shard has deleted all of the chat's entries, and so brings a deleted message back. */
TEST(inbox_that_moves_to_the_shard_of_a_deleted_chat_loses_its_text)
{
    cast c = cast_new(1, 1);
    const char *user = fixture_qualify(c.home, c.members[0]);
    cast_post(&c, CANARY);
    pair_begin_copy(c.p, user, 0);
    Mesh__ChatDelete request = MESH__CHAT_DELETE__INIT;
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &request);
    request.user = fixture_qualify(c.home, c.ann);
    request.chat = msg.key = c.chat;
    request.client_msg_id = fixture_id(c.home);
    ASSERT_KIND(fixture_call(c.home, &msg), SENT);
    for (unsigned step = 0; change_count_rows_with(c.home, CANARY) > 0; step++) {
        assert_true(step < 20);
        pair_step(c.p, 0);
        fixture_sleep(c.home, 250);
    }
    pair_end_move(c.p, user, c.there);
    pair_settle(c.p);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

TEST(copied_inbox_loses_text_that_is_deleted_on_a_third_shard)
{
    cast c = cast_new(1, 0);
    const char *user = fixture_qualify(c.home, c.members[0]);
    far_append(c.home, far_text(c.home, 1, CANARY), c.members[0]);
    copy_rows(&c, user);
    assert_int_equal(change_count_rows_with(c.p->shards[1], CANARY), 1);
    far_update(c.home, far_change(c.home, DELETED, 2, 1, ""), c.members[0], 1);
    finish(&c, user);
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    pair_destroy(c.p);
}

/* After a move, the old shard deletes the slot's rows in several steps. The test inserts a row in the key range that is
 * already deleted. Only a scan that started again from the beginning would find that row. */
TEST(deletion_of_a_moved_slot_continues_at_its_last_key)
{
    cast c = cast_new(1, 0);
    store_fsm *fsm = c.home->core->fsm;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, c.chat);
    store_key key;
    store_kv_batch *batch = store_kv_batch_new();
    for (uint64_t seq = 1; seq <= 3 * STORE_SLOT_GONE_ROWS; seq++) {
        store_key_reply(&key, slot, c.chat, 1, seq);
        store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ NULL, 0 });
    }
    (void)store_kv_write(fsm->kv, batch, false);
    pair_begin_copy(c.p, c.chat, 1);
    while (slot_on(c.p->shards[1], c.chat)->state != STORE_SLOT_HELD) {
        pair_step(c.p, 0);
        fixture_run(c.home);
    }
    Mesh__MapSet set = MESH__MAP_SET__INIT;
    set.slot = slot;
    set.shard = 1;
    set.move = 1;
    MESH_MSG(msg, MAP_SET, map_set, &set);
    (void)fixture_post(c.home, FIXTURE_R1, &msg);
    for (unsigned turn = 0; fsm->slots[slot].after.size == 0; turn++) {
        assert_true(turn < 100);
        fixture_turn(c.home);
        assert_int_equal(store_kv_wait(fsm->kv, store_kv_write(fsm->kv, batch, true)), MESH_OK);
    }
    store_key_reply(&key, slot, c.chat, 1, 0);
    store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ NULL, 0 });
    (void)store_kv_write(fsm->kv, batch, false);
    store_kv_batch_destroy(&batch);
    fixture_run(c.home);
    assert_int_equal(fsm->slots[slot].state, STORE_SLOT_GONE);
    assert_int_equal(fixture_rows(c.home, "t"), 1);
    pair_destroy(c.p);
}

TEST(changes_to_other_slots_and_malformed_changes_are_invalid)
{
    static const struct {
        const char *key;
        bool valid;
    } cases[] = { { "\1m\1\1a", true },  { "\2m\1\1a", true },  { "\1m\1\2a", false },
                  { "\2~\1\1a", false }, { "\5m\1\1a", false }, { "\1", false } };
    store_key upto;
    store_key_journal(&upto, 0x101, 1, 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
        mesh_buf changes = { 0 };
        store_kv_rows_put(&changes, (mesh_slice){ (const uint8_t *)cases[i].key, strlen(cases[i].key) },
                          (mesh_slice){ NULL, 0 });
        part.slot = 0x101;
        part.changes = (ProtobufCBinaryData){ changes.size, changes.data };
        assert_false(store_slot_journal_is_valid(&part));
        part.upto = (ProtobufCBinaryData){ upto.size, upto.data };
        assert_int_equal(store_slot_journal_is_valid(&part), cases[i].valid);
        part.changes.len--;
        assert_false(store_slot_journal_is_valid(&part));
        mesh_buf_fini(&changes);
    }
}
