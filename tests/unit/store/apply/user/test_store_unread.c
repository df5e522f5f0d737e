/* Tests that the chat list and a connected client compute the same unread counts and mentions as a model of the rules
 * in docs/reference/derived-state.md. */
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "store/apply/user/unread/unread.h"
#include "tests/fixtures/store/blocks.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/two_shards.h"

static uint64_t seq_of(const Mesh__Msg *answer)
{
    ASSERT_KIND(answer, SENT);
    return answer->sent->seq;
}

static uint64_t say(harness *r, const char *user, const char *chat, const char *mentioned)
{
    Mesh__Send send = fixture_send_body(r, user, chat, NULL, fixture_id(r), "hello");
    send.mentions = fixture_list(r, mentioned, &send.n_mentions);
    return seq_of(change_send_more(r, &send));
}

static uint64_t edit(harness *r, const char *chat, uint64_t seq, const char *mentioned)
{
    Mesh__Change change = change_of(r, "ann", chat, MESH__CHANGE_OP__CHANGE_EDIT, seq);
    change.body = (ProtobufCBinaryData){ 1, (uint8_t *)(uintptr_t) "x" };
    change.mentions = fixture_list(r, mentioned, &change.n_mentions);
    return seq_of(change_request(r, &change));
}

/* Checks bob's unread and mention counts, both in his chat list and as his client would compute them from the chat
 * state. `own` is the number of messages in the chat up to his own last message. */
static void expect(harness *r, const char *chat, uint64_t own, uint64_t unread, uint32_t mentions)
{
    const Mesh__Summary *summary = fixture_summary(r, "bob", chat);
    const Mesh__ChatState *state = fixture_chat_state(r, "bob", chat);
    assert_int_equal(summary->unread, unread);
    assert_int_equal(summary->mentions, mentions);
    assert_int_equal(summary->last->count - mesh_max(state->read_count, own), unread);
    assert_int_equal(state->mentions, mentions);
}

static harness *with_group(const char *users, const char **chat_p)
{
    harness *r = fixture_with_users(users, NULL);
    ASSERT_KIND(fixture_create(r, "ann", "room", fixture_id(r), "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    *chat_p = fixture_qualify(r, "room");
    return r;
}

/* Sends a `read` request as an edge does when read receipts are disabled (the setting edge.receipts = 0). */
static Mesh__Msg *read_without_receipts(harness *r, const char *user, const char *chat, uint64_t seq)
{
    Mesh__Read read = MESH__READ__INIT;
    read.user = fixture_qualify(r, user);
    read.chat = mesh_arena_strdup(r->arena, chat);
    read.seq = seq;
    MESH_MSG(msg, READ, read, &read);
    msg.key = read.chat;
    return fixture_call(r, &msg);
}

/* ---- random operations ---- */

#define STEPS 60

typedef struct model {
    struct {
        bool text, own, deleted, hidden, mentions;
    } entries[2 * STEPS + 2];
    uint64_t head, position, count, own_count;
    bool away;
} model;

static void step(harness *r, const char *chat, model *m, mesh_rand *rand)
{
    uint64_t op = mesh_rand_next(rand) % 16, seq = m->head - mesh_rand_next(rand) % mesh_min(m->head, 8);
    bool coin = mesh_rand_next(rand) % 2 == 0;
    bool exists = m->entries[seq].text && !m->entries[seq].deleted;
    if (op < 6 || (op == 6 && !m->away)) {
        m->head = say(r, op == 6 ? "bob" : "ann", chat, coin ? "bob" : "");
        m->entries[m->head].text = true;
        m->entries[m->head].own = op == 6;
        m->entries[m->head].mentions = coin;
        m->count++;
        m->position = op == 6 ? m->head : m->position;
        m->own_count = op == 6 ? m->count : m->own_count;
    } else if (m->away) {
        m->position = m->head = seq_of(fixture_edit(r, "ann", "room", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, "bob"));
        m->away = false;
    } else if (op == 7) {
        ASSERT_KIND(coin ? fixture_read(r, "bob", chat, seq) : read_without_receipts(r, "bob", chat, seq), DONE);
        m->position = mesh_max(m->position, seq);
    } else if (op == 8) {
        m->head = seq_of(coin ? fixture_edit(r, "ann", "room", fixture_id(r), MESH__EDIT_OP__EDIT_REMOVE, "bob")
                              : fixture_edit(r, "bob", "room", fixture_id(r), MESH__EDIT_OP__EDIT_LEAVE, ""));
        m->away = true;
    } else if (exists && op <= 11) {
        const char *author = m->entries[seq].own ? "bob" : "ann";
        m->head = seq_of(change_do(r, author, chat, MESH__CHANGE_OP__CHANGE_DELETE, seq));
        m->entries[seq].deleted = true;
    } else if (exists && op == 12) {
        m->head = seq_of(change_do(r, "bob", chat, MESH__CHANGE_OP__CHANGE_HIDE, seq));
        m->entries[seq].hidden = true;
    } else if (exists && op == 13 && !m->entries[seq].hidden) {
        m->head = seq_of(change_react(r, "bob", chat, seq, "+", false));
    } else if (exists && !m->entries[seq].own) {
        m->head = edit(r, chat, seq, coin ? "bob" : "");
        m->entries[seq].mentions = coin;
    }
}

TEST(random_operations_match_the_model)
{
    for (uint64_t seed = 1; seed <= 12; seed++) {
        const char *chat;
        harness *r = with_group("ann bob", &chat);
        model m = { .head = 1 };
        mesh_rand rand = { seed };
        for (unsigned i = 0; i < STEPS; i++) {
            uint32_t unread = 0, mentions = 0;
            step(r, chat, &m, &rand);
            for (uint64_t seq = m.position + 1; seq <= m.head && !m.away; seq++) {
                bool counts = m.entries[seq].text && !m.entries[seq].deleted && !m.entries[seq].hidden;
                unread += counts ? 1 : 0;
                mentions += counts && m.entries[seq].mentions ? 1 : 0;
            }
            expect(r, chat, m.own_count, unread, mentions);
            fixture_clear_seen(r);
        }
        fixture_destroy(r);
    }
}

/* ---- single rules ---- */

TEST(more_deletions_than_the_row_remembers_are_all_subtracted)
{
    const char *chat;
    harness *r = with_group("ann bob", &chat);
    const uint64_t n = STORE_UNREAD_DELETED_MAX + 10;
    uint64_t first = say(r, "ann", chat, "");
    for (uint64_t i = 0; i < n; i++) {
        seq_of(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_DELETE, say(r, "ann", chat, "")));
    }
    uint64_t last = say(r, "ann", chat, "");
    expect(r, chat, 0, 2, 0);
    ASSERT_KIND(fixture_read(r, "bob", chat, first), DONE);
    expect(r, chat, 0, 1, 0);
    ASSERT_KIND(fixture_read(r, "bob", chat, last - 1), DONE);
    expect(r, chat, 0, 1, 0);
    fixture_destroy(r);
}

/* The index of deleted messages has one bottom-level row per 256 messages. This many messages span three such rows. */
#define SPAM 600

/* Mixes three actions that race between two shards: deleting for everyone, deleting for one user (`for_me`), and
 * marking part of the chat as read. Some of the updates between the shards arrive twice. */
TEST(a_spam_cleanup_is_exact_after_every_partial_read)
{
    for (uint64_t seed = 1; seed <= 2; seed++) {
        pair *p = pair_new();
        const char *chat = "default/room";
        harness *chats = pair_of(p, chat);
        unsigned other = chats == p->shards[0] ? 1 : 0;
        harness *bobs = p->shards[other];
        const char *bob = pair_name_on_shard(p, "bob", other);
        bool gone[SPAM + 2] = { false };
        uint64_t position = 1;
        mesh_rand rand = { seed };
        fixture_hello(bobs, bob, "phone", 0, UINT64_MAX);
        ASSERT_KIND(fixture_create(chats, "ann", "room", fixture_id(chats), bob, MESH__HISTORY_RULE__HISTORY_ALL),
                    SENT);
        for (unsigned i = 0; i < SPAM; i++) {
            say(chats, "ann", chat, "");
        }
        for (unsigned round = 0; round < 20; round++) {
            for (unsigned i = 0; i < 40; i++) {
                uint64_t op = mesh_rand_next(&rand) % 16, seq = 2 + mesh_rand_next(&rand) % SPAM;
                if (op == 0 && round >= 6) {
                    position += seq % 16;
                    ASSERT_KIND(fixture_read(chats, bob, chat, position), DONE);
                    continue;
                }
                seq_of(op % 2 == 0 ? change_do(chats, bob, chat, MESH__CHANGE_OP__CHANGE_HIDE, seq)
                                   : change_do(chats, "ann", chat, MESH__CHANGE_OP__CHANGE_DELETE, seq));
                gone[seq] = true;
            }
            p->lost = round % 3;
            pair_settle(p);
            uint64_t unread = 0;
            for (uint64_t seq = position + 1; seq < SPAM + 2; seq++) {
                unread += gone[seq] ? 0 : 1;
            }
            assert_int_equal(SPAM - fixture_chat_state(bobs, bob, chat)->read_count, unread);
        }
        pair_destroy(p);
    }
}

TEST(without_receipts_a_read_reaches_only_the_readers_devices)
{
    const char *chat;
    harness *r = with_group("ann bob", &chat);
    uint64_t first = say(r, "ann", chat, "bob"), second = say(r, "ann", chat, "");
    say(r, "ann", chat, "bob");
    ASSERT_KIND(read_without_receipts(r, "bob", chat, first), DONE);
    seq_of(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_DELETE, second));
    expect(r, chat, 0, 1, 1);
    assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 0);
    fixture_destroy(r);
}

TEST(leaving_or_blocking_clears_a_direct_chat_without_a_read_receipt)
{
    for (int blocks = 0; blocks <= 1; blocks++) {
        harness *r = fixture_with_users("ann bob", NULL);
        const char *chat = fixture_send_direct(r, "ann", "bob", "one")->chat;
        say(r, "ann", chat, "bob");
        expect(r, chat, 0, 2, 1);
        if (blocks) {
            fixture_block(r, "bob", "ann", true);
            expect(r, chat, 0, 0, 0);
            fixture_block(r, "bob", "ann", false);
        } else {
            fixture_edit(r, "bob", chat, fixture_id(r), MESH__EDIT_OP__EDIT_LEAVE, "");
        }
        expect(r, chat, 0, 0, 0);
        assert_int_equal(fixture_chat_state(r, "bob", chat)->read_seq, 0);
        assert_int_equal(fixture_chat_state(r, "ann", chat)->others_read_seq, 0);
        fixture_destroy(r);
    }
}

TEST(user_who_never_connected_has_exact_counts)
{
    const char *chat;
    harness *r = with_group("ann", &chat);
    uint64_t read = say(r, "ann", chat, "bob"), deleted = say(r, "ann", chat, "bob");
    say(r, "ann", chat, "bob");
    ASSERT_KIND(fixture_read(r, "bob", chat, read), DONE);
    seq_of(change_do(r, "ann", chat, MESH__CHANGE_OP__CHANGE_DELETE, deleted));
    assert_int_equal(fixture_summary(r, "bob", chat)->unread, 1);
    assert_int_equal(fixture_summary(r, "bob", chat)->mentions, 1);
    fixture_destroy(r);
}
