/* Tests reactions, pins, group avatars, replies, mentions, forwarding, and the roles and permissions of a group. */
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"

#define PIN MESH__CHANGE_OP__CHANGE_PIN

static harness *group(const char *members)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", members, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "hello"), SENT);
    return r;
}

TEST(reactions_are_counted_and_bounded)
{
    harness *r = group("bob cat");
    ASSERT_KIND(change_react(r, "ann", "g", 2, "+1", false), SENT);
    ASSERT_KIND(change_react(r, "bob", "g", 2, "+1", false), SENT);
    ASSERT_KIND(change_react(r, "bob", "g", 2, "\xf0\x9f\x98\x80", false), SENT);
    Mesh__Msg *again = change_react(r, "bob", "g", 2, "+1", false);
    assert_true(again->sent->dup);
    Mesh__Entry *seen = change_fetch(r, "ann", "g", 2);
    assert_int_equal(seen->n_reactions, 2);
    assert_string_equal(seen->reactions[0]->reaction, "+1");
    assert_int_equal(seen->reactions[0]->count, 2);
    assert_true(seen->reactions[0]->mine);
    assert_false(seen->reactions[1]->mine);
    ASSERT_KIND(change_react(r, "bob", "g", 2, "c", false), SENT);
    /* exceeds the limit of three reactions per user */
    ASSERT_FAULT(change_react(r, "bob", "g", 2, "d", false), FAULT_INVALID);
    ASSERT_KIND(change_react(r, "bob", "g", 2, "c", true), SENT);
    ASSERT_KIND(change_react(r, "bob", "g", 2, "+1", true), SENT);
    ASSERT_KIND(change_react(r, "ann", "g", 2, "+1", true), SENT);
    seen = change_fetch(r, "bob", "g", 2);
    assert_int_equal(seen->n_reactions, 1);
    assert_true(seen->reactions[0]->mine);
    ASSERT_FAULT(change_react(r, "bob", "g", 2, "", false), FAULT_INVALID);
    ASSERT_FAULT(change_react(r, "bob", "g", 2, "a\tb", false), FAULT_INVALID);
    char overlong[MESH_NAME_BYTES(MESH_REACTION_MAX) + 2] = "";
    memset(overlong, 'x', sizeof overlong - 1);
    ASSERT_FAULT(change_react(r, "bob", "g", 2, overlong, false), FAULT_MALFORMED);
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, 2), SENT);
    assert_int_equal(change_fetch(r, "bob", "g", 2)->n_reactions, 0);
    assert_int_equal(fixture_rows(r, "r"), 0);
    ASSERT_FAULT(change_react(r, "bob", "g", 2, "+1", false), FAULT_NOT_FOUND);
}

#define HEART "\xe2\x9d\xa4"
#define EMOJI_HEART HEART "\xef\xb8\x8f"

static void assert_one_reaction(harness *r, const char *user, uint32_t count, bool mine)
{
    const Mesh__Entry *seen = change_fetch(r, user, "g", 2);
    assert_int_equal(seen->n_reactions, 1);
    assert_string_equal(seen->reactions[0]->reaction, EMOJI_HEART);
    assert_int_equal(seen->reactions[0]->count, count);
    assert_int_equal(seen->reactions[0]->mine, mine);
}

TEST(spellings_of_an_emoji_become_one_reaction_with_the_level)
{
    fixture_at_level(STORE_GROUP_LEVEL_APPS);
    harness *r = group("bob cat");
    ASSERT_KIND(change_react(r, "ann", "g", 2, EMOJI_HEART, false), SENT);
    ASSERT_KIND(change_react(r, "bob", "g", 2, HEART, false), SENT);
    assert_int_equal(change_fetch(r, "bob", "g", 2)->n_reactions, 2);
    fixture_raise_level(r, STORE_GROUP_LEVEL_REFERENCES);
    assert_one_reaction(r, "bob", 2, true);
    uint64_t seq = change_react(r, "cat", "g", 2, HEART, false)->sent->seq;
    assert_string_equal(change_fetch(r, "ann", "g", seq)->reaction, EMOJI_HEART);
    assert_true(change_react(r, "cat", "g", 2, EMOJI_HEART, false)->sent->dup);
    assert_one_reaction(r, "cat", 3, true);
    ASSERT_KIND(change_react(r, "ann", "g", 2, HEART, true), SENT);
    ASSERT_KIND(change_react(r, "bob", "g", 2, EMOJI_HEART, true), SENT);
    assert_one_reaction(r, "bob", 1, false);
}

#define NFC "\xc3\xa9"
#define NFD "e\xcc\x81"

/* Sends a reaction that the client wrote in decomposed Unicode form (NFD). Like an edge, sends both the normalized and
 * the original form. */
static Mesh__Msg *react_in_nfd(harness *r, const char *user, bool off)
{
    Mesh__Change change = change_of(r, user, "g", MESH__CHANGE_OP__CHANGE_REACT, 2);
    change.reaction = mesh_arena_strdup(r->arena, NFC);
    change.reaction_as_sent = mesh_arena_strdup(r->arena, NFD);
    change.off = off;
    return change_request(r, &change);
}

TEST(reaction_that_was_stored_without_normalization_can_be_removed)
{
    harness *r = group("bob cat");
    ASSERT_KIND(change_react(r, "ann", "g", 2, NFD, false), SENT);
    ASSERT_KIND(react_in_nfd(r, "cat", false), SENT);
    assert_int_equal(change_fetch(r, "bob", "g", 2)->n_reactions, 1);
    ASSERT_KIND(change_react(r, "bob", "g", 2, NFC, false), SENT);
    ASSERT_KIND(react_in_nfd(r, "ann", true), SENT);
    ASSERT_KIND(react_in_nfd(r, "cat", true), SENT);
    ASSERT_KIND(react_in_nfd(r, "bob", true), SENT);
    assert_int_equal(change_fetch(r, "bob", "g", 2)->n_reactions, 0);
}

TEST(distinct_reactions_per_message_are_limited)
{
    harness *r = group("b0 b1 b2 b3 b4 b5 b6");
    for (unsigned i = 0; i <= STORE_REACTIONS_MAX; i++) {
        char user[3] = { 'b', (char)('0' + i / 3), '\0' };
        char reaction[2] = { (char)('a' + i), '\0' };
        Mesh__Msg *answer = change_react(r, user, "g", 2, reaction, false);
        if (i < STORE_REACTIONS_MAX) {
            ASSERT_KIND(answer, SENT);
        } else {
            ASSERT_FAULT(answer, FAULT_INVALID);
        }
    }
    assert_int_equal(change_fetch(r, "ann", "g", 2)->n_reactions, STORE_REACTIONS_MAX);
}

static Mesh__Summary *summary(harness *r, const char *user)
{
    Mesh__HeadAsk *ask = mesh_arena_alloc(r->arena, sizeof *ask);
    Mesh__Heads heads = MESH__HEADS__INIT;
    mesh__head_ask__init(ask);
    ask->chat = fixture_qualify(r, "g");
    heads.user = fixture_qualify(r, user);
    heads.n_chats = 1;
    heads.chats = &ask;
    MESH_MSG(msg, HEADS, heads, &heads);
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, CHAT_LIST);
    return answer->chat_list->chats[0];
}

TEST(pinned_messages_are_in_the_summary)
{
    harness *r = group("bob");
    ASSERT_FAULT(change_do(r, "bob", "g", PIN, 2), FAULT_DENIED);
    for (uint64_t i = 0; i <= STORE_PINNED_MAX; i++) {
        ASSERT_KIND(fixture_post_text(r, "ann", "g", "more"), SENT);
    }
    for (uint64_t i = 0; i < STORE_PINNED_MAX; i++) {
        ASSERT_KIND(change_do(r, "ann", "g", PIN, 2 + i), SENT);
    }
    ASSERT_FAULT(change_do(r, "ann", "g", PIN, 2 + STORE_PINNED_MAX), FAULT_INVALID);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    assert_int_equal(summary(r, "bob")->n_pinned, STORE_PINNED_MAX);
    Mesh__Change off = change_of(r, "ann", "g", PIN, 2);
    off.off = true;
    ASSERT_KIND(change_request(r, &off), SENT);
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, 3), SENT);
    assert_int_equal(summary(r, "bob")->n_pinned, STORE_PINNED_MAX - 2);
    assert_int_equal(summary(r, "bob")->pinned[0], 4);
}

TEST(group_shows_its_latest_avatar)
{
    harness *r = group("bob");
    assert_null(summary(r, "bob")->picture);
    ASSERT_FAULT(change_avatar(r, "bob", "g", "parley:1"), FAULT_DENIED);
    ASSERT_FAULT(change_avatar(r, "ann", "g", ""), FAULT_INVALID);
    ASSERT_KIND(change_avatar(r, "ann", "g", "parley:1"), SENT);
    Mesh__Msg *answer = change_avatar(r, "ann", "g", "parley:2");
    ASSERT_KIND(answer, SENT);
    uint64_t seq = answer->sent->seq;
    assert_string_equal(change_fetch(r, "bob", "g", seq)->attachments[0]->ref, "parley:2");
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    assert_int_equal(summary(r, "bob")->picture->seq, seq);
    assert_string_equal(summary(r, "bob")->picture->ref, "parley:2");
    ASSERT_KIND(change_avatar(r, "ann", "g", NULL), SENT);
    assert_null(summary(r, "bob")->picture);
    assert_true(change_fetch(r, "bob", "g", seq + 1)->off);
    ASSERT_KIND(change_avatar(r, "ann", "g", NULL), SENT); /* no avatar to remove, so no entry */
    assert_int_equal(summary(r, "bob")->last->seq, seq + 1);
}

static const char *picture_ref(harness *r, const char *user)
{
    const Mesh__Picture *picture = summary(r, user)->picture;
    return picture != NULL ? picture->ref : "";
}

TEST(group_avatar_can_be_deleted)
{
    harness *r = group("bob");
    uint64_t old = change_avatar(r, "ann", "g", "parley:old")->sent->seq;
    uint64_t now = change_avatar(r, "ann", "g", "parley:now")->sent->seq;
    ASSERT_FAULT(change_do(r, "bob", "g", MESH__CHANGE_OP__CHANGE_DELETE, old), FAULT_DENIED);
    ASSERT_FAULT(change_do(r, "ann", "g", PIN, old), FAULT_NOT_FOUND); /* not a message */
    ASSERT_FAULT(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, 1), FAULT_NOT_FOUND);
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, old), SENT);
    assert_int_equal(change_count_rows_with(r, "parley:old"), 0);
    assert_true(change_fetch(r, "bob", "g", old)->deleted);
    assert_string_equal(picture_ref(r, "bob"), "parley:now");
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, now), SENT);
    assert_int_equal(change_count_rows_with(r, "parley:now"), 0);
    assert_string_equal(picture_ref(r, "bob"), "");
    const Mesh__Entry *told = change_fetch(r, "bob", "g", now + 2);
    assert_true(told->kind == MESH__ENTRY_KIND__ENTRY_RENAMED && told->off);
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, now), SENT); /* already deleted */
}

static const char *thread_page(harness *r, const char *user, uint64_t thread, Mesh__History ask)
{
    ask.thread = thread;
    Mesh__Msg *answer = fixture_history(r, user, "g", ask);
    ASSERT_KIND(answer, PAGE);
    return fixture_seqs(r, answer->page);
}

TEST(replies_form_a_thread)
{
    harness *r = group("bob");
    ASSERT_KIND(change_reply(r, "bob", "g", 2, "one"), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "something else"), SENT);
    ASSERT_KIND(change_reply(r, "ann", "g", 3, "two"), SENT); /* a reply to a reply is in the same thread */
    ASSERT_KIND(change_reply(r, "ann", "g", 4, "another thread"), SENT);
    ASSERT_KIND(change_reply(r, "bob", "g", 2, "three"), SENT);
    assert_int_equal(change_fetch(r, "bob", "g", 2)->replies, 3);
    assert_int_equal(change_fetch(r, "bob", "g", 5)->thread, 2);
    assert_int_equal(change_fetch(r, "bob", "g", 5)->quote->seq, 3);
    assert_string_equal(thread_page(r, "bob", 2, (Mesh__History)MESH__HISTORY__INIT), "2 3 5 7");
    Mesh__History ask = MESH__HISTORY__INIT;
    ask.limit = 2;
    assert_string_equal(thread_page(r, "bob", 2, ask), "5 7");
    ask.before = 5;
    assert_string_equal(thread_page(r, "bob", 2, ask), "2 3");
    ask.before = 0;
    ask.after = 3;
    assert_string_equal(thread_page(r, "bob", 2, ask), "5 7");
    ask.after = 0;
    ask.from_start = true;
    assert_string_equal(thread_page(r, "bob", 2, ask), "2 3");
    assert_string_equal(thread_page(r, "bob", 4, ask), "4 6");
    assert_string_equal(thread_page(r, "bob", 7, ask), "7");
    ASSERT_FAULT(change_reply(r, "bob", "g", 99, "to nothing"), FAULT_NOT_FOUND);
}

TEST(quote_reflects_edits_and_deletion)
{
    harness *r = group("bob");
    ASSERT_KIND(change_reply(r, "bob", "g", 2, "one"), SENT);
    const Mesh__Quote *quote = change_fetch(r, "bob", "g", 3)->quote;
    assert_string_equal(quote->sender, fixture_qualify(r, "ann"));
    assert_int_equal(quote->body.len, 5);
    ASSERT_KIND(change_edit(r, "ann", "g", 2, fixture_body(r, 1000)), SENT);
    assert_int_equal(change_fetch(r, "bob", "g", 3)->quote->body.len, 200);
    ASSERT_KIND(change_do(r, "ann", "g", MESH__CHANGE_OP__CHANGE_DELETE, 2), SENT);
    quote = change_fetch(r, "bob", "g", 3)->quote;
    assert_int_equal(quote->body.len, 0);
    assert_true(quote->deleted);
}

TEST(only_members_are_mentioned)
{
    harness *r = group("bob cat");
    Mesh__Send send = fixture_send_body(r, "bob", fixture_qualify(r, "g"), NULL, "m1", "you two and eve");
    send.mentions = fixture_list(r, "ann cat eve", &send.n_mentions);
    ASSERT_KIND(change_send_more(r, &send), SENT);
    const Mesh__Entry *seen = change_fetch(r, "cat", "g", 3);
    assert_int_equal(seen->n_mentions, 2);
    assert_string_equal(seen->mentions[1], fixture_qualify(r, "cat"));
    send.client_msg_id = fixture_id(r);
    send.mention_all = true;
    ASSERT_FAULT(change_send_more(r, &send), FAULT_DENIED);
    send.user = fixture_qualify(r, "ann");
    ASSERT_KIND(change_send_more(r, &send), SENT);
    assert_true(change_fetch(r, "cat", "g", 4)->mention_all);
}

TEST(forwarded_message_keeps_its_author)
{
    harness *r = group("bob");
    Mesh__Forwarded from = MESH__FORWARDED__INIT;
    Mesh__Send send = fixture_send_body(r, "bob", fixture_qualify(r, "g"), NULL, "f1", "not mine");
    from.chat = fixture_qualify(r, "secret");
    from.seq = 7;
    from.sender = fixture_qualify(r, "eve");
    send.forwarded = &from;
    ASSERT_KIND(change_send_more(r, &send), SENT);
    const Mesh__Entry *seen = change_fetch(r, "ann", "g", 3);
    assert_string_equal(seen->forwarded->sender, fixture_qualify(r, "eve"));
    assert_string_equal(seen->forwarded->chat, "");
    ASSERT_FAULT(change_edit(r, "bob", "g", 3, "words of eve"), FAULT_DENIED);
    /* An empty sender means that the router could not find the original message. A retry must still be acknowledged as
     * a duplicate, but a new forward must fail. */
    send = fixture_send_body(r, "bob", fixture_qualify(r, "g"), NULL, "f1", "");
    from.sender = fixture_send_body(r, "bob", "", NULL, "", "").peer;
    send.forwarded = &from;
    Mesh__Msg *again = change_send_more(r, &send);
    ASSERT_KIND(again, SENT);
    assert_true(again->sent->dup);
    send.client_msg_id = fixture_id(r);
    ASSERT_FAULT(change_send_more(r, &send), FAULT_NOT_FOUND);
}

TEST(owner_assigns_roles)
{
    harness *r = group("bob cat");
    ASSERT_FAULT(change_role(r, "bob", "g", "bob", MESH__ROLE__ROLE_ADMIN), FAULT_DENIED);
    ASSERT_FAULT(change_role(r, "ann", "g", "eve", MESH__ROLE__ROLE_ADMIN), FAULT_NOT_FOUND);
    ASSERT_KIND(change_role(r, "ann", "g", "bob", MESH__ROLE__ROLE_ADMIN), SENT);
    assert_int_equal(change_fetch(r, "cat", "g", 3)->role, MESH__ROLE__ROLE_ADMIN);
    ASSERT_KIND(fixture_edit(r, "bob", "g", "e1", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    ASSERT_FAULT(change_role(r, "bob", "g", "cat", MESH__ROLE__ROLE_ADMIN), FAULT_DENIED);
    ASSERT_KIND(change_role(r, "ann", "g", "cat", MESH__ROLE__ROLE_ADMIN), SENT);
    ASSERT_FAULT(fixture_edit(r, "bob", "g", "e2", MESH__EDIT_OP__EDIT_REMOVE, "cat"), FAULT_DENIED);
    ASSERT_KIND(change_role(r, "cat", "g", "cat", MESH__ROLE__ROLE_MEMBER), SENT); /* cat gives up the admin role */
    ASSERT_FAULT(change_role(r, "ann", "g", "ann", MESH__ROLE__ROLE_MEMBER), FAULT_DENIED);
    ASSERT_KIND(change_role(r, "ann", "g", "bob", MESH__ROLE__ROLE_OWNER), SENT);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    assert_int_equal(summary(r, "bob")->role, MESH__ROLE__ROLE_OWNER);
    assert_int_equal(summary(r, "ann")->role, MESH__ROLE__ROLE_ADMIN);
    assert_int_equal(summary(r, "cat")->role, MESH__ROLE__ROLE_MEMBER);
}

TEST(group_rules_set_the_permissions)
{
    harness *r = group("bob cat");
    Mesh__Rules rules = MESH__RULES__INIT;
    ASSERT_FAULT(fixture_edit(r, "bob", "g", "e1", MESH__EDIT_OP__EDIT_ADD, "dan"), FAULT_DENIED);
    ASSERT_FAULT(change_rules(r, "bob", "g", rules), FAULT_DENIED);
    rules.add = MESH__ROLE__ROLE_MEMBER;
    rules.post = MESH__ROLE__ROLE_ADMIN;
    ASSERT_KIND(change_rules(r, "ann", "g", rules), SENT);
    /* the rename rule is unchanged */
    assert_int_equal(change_fetch(r, "bob", "g", 3)->rules->rename, MESH__ROLE__ROLE_ADMIN);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    ASSERT_KIND(fixture_edit(r, "bob", "g", "e2", MESH__EDIT_OP__EDIT_ADD, "dan"), SENT);
    ASSERT_FAULT(fixture_edit(r, "bob", "g", "e3", MESH__EDIT_OP__EDIT_RENAME, "ours"), FAULT_DENIED);
    ASSERT_FAULT(fixture_post_text(r, "bob", "g", "may I?"), FAULT_DENIED);
    ASSERT_KIND(fixture_post_text(r, "ann", "g", "no"), SENT);
    /* An admin cannot restrict a permission to the owner, or change a permission that is already restricted to the
     * owner. */
    ASSERT_KIND(change_role(r, "ann", "g", "bob", MESH__ROLE__ROLE_ADMIN), SENT);
    rules = (Mesh__Rules)MESH__RULES__INIT;
    rules.rename = MESH__ROLE__ROLE_OWNER;
    ASSERT_FAULT(change_rules(r, "bob", "g", rules), FAULT_DENIED);
    ASSERT_KIND(change_rules(r, "ann", "g", rules), SENT);
    rules.rename = MESH__ROLE__ROLE_MEMBER;
    ASSERT_FAULT(change_rules(r, "bob", "g", rules), FAULT_DENIED);
    rules = (Mesh__Rules)MESH__RULES__INIT;
    rules.post = MESH__ROLE__ROLE_MEMBER;
    ASSERT_KIND(change_rules(r, "bob", "g", rules), SENT);
    ASSERT_KIND(fixture_post_text(r, "cat", "g", "thanks"), SENT);
}
