/* Tests channels at the store: subscribers, posts, roles, the member list, channel_read, and the cost of a post. */
#include "store/apply/channel/roster.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/state.h"
#include "tests/fixtures/store/subscribers.h"

#define ADMIN MESH__ROLE__ROLE_ADMIN
#define MEMBER MESH__ROLE__ROLE_MEMBER

static void set_post_rule(harness *r, Mesh__Role role)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.post = role;
    ASSERT_KIND(change_rules(r, "ann", "c", rules), SENT);
}

static Mesh__Msg *set_read_rule(harness *r, const char *by, const char *chat, Mesh__Access access)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.read = access;
    return change_rules(r, by, chat, rules);
}

/* ann owns the channel "c". Entry 2 is her post. */
static harness *channel_with(const char *subscribers)
{
    harness *r = fixture_ready();
    Mesh__Msg *answer = subscribers_create(r, "ann", "c", subscribers);
    ASSERT_KIND(answer, SENT);
    assert_int_equal(fixture_post_text(r, "ann", "c", "news")->sent->seq, 2);
    return r;
}

static void add_numbered(harness *r, unsigned n)
{
    for (unsigned first = 0; first < n; first += 1000) {
        fixture_clear_seen(r);
        ASSERT_KIND(subscribers_add(r, "ann", "c", subscribers_numbered(r, first, n - first < 1000 ? n - first : 1000)),
                    SENT);
    }
}

static Mesh__Msg *history(harness *r, const char *user)
{
    return fixture_history(r, user, fixture_qualify(r, "c"), (Mesh__History)MESH__HISTORY__INIT);
}

/* Formats users without their tenant: "bob cat". */
static const char *names(harness *r, char *const *users, size_t n)
{
    size_t size = n * (MESH_QID_MAX + 1) + 1;
    char *text = mesh_arena_alloc(r->arena, size);
    for (size_t i = 0; i < n; i++) {
        snprintf(text + strlen(text), size - strlen(text), "%s%s", i > 0 ? " " : "", strchr(users[i], '/') + 1);
    }
    return text;
}

static const char *listed(harness *r, const Mesh__MemberList *list)
{
    char *users[STORE_PAGE_ROWS];
    for (size_t i = 0; i < list->n_members; i++) {
        users[i] = list->members[i]->user;
    }
    return names(r, users, list->n_members);
}

TEST(only_current_subscribers_read_and_they_read_from_the_beginning)
{
    harness *r = channel_with("bob");
    ASSERT_FAULT(history(r, "cat"), FAULT_NOT_FOUND);
    ASSERT_FAULT(subscribers_add(r, "bob", "c", "cat"), FAULT_DENIED);
    const Mesh__Sent *added = subscribers_add(r, "ann", "c", "bob cat")->sent;
    assert_true(added->seq == 2 && !added->dup);
    assert_true(subscribers_add(r, "ann", "c", "cat")->sent->dup);
    assert_string_equal(fixture_seqs(r, history(r, "cat")->page), "1 2");
    ASSERT_FAULT(subscribers_remove(r, "bob", "c", "cat"), FAULT_DENIED);
    ASSERT_KIND(subscribers_remove(r, "ann", "c", "cat"), SENT);
    ASSERT_KIND(subscribers_leave(r, "bob", "c"), SENT);
    ASSERT_FAULT(history(r, "cat"), FAULT_NOT_FOUND);
    ASSERT_FAULT(history(r, "bob"), FAULT_NOT_FOUND);
    assert_string_equal(fixture_seqs(r, history(r, "ann")->page), "1 2");
    assert_int_equal(fixture_rows(r, "S"), 0);
    fixture_destroy(r);
}

TEST(subscribers_post_reply_edit_and_delete_without_becoming_members)
{
    harness *r = channel_with("bob cat");
    ASSERT_FAULT(fixture_post_text(r, "bob", "c", "early"), FAULT_DENIED);
    set_post_rule(r, MEMBER);
    ASSERT_FAULT(fixture_post_text(r, "eve", "c", "stranger"), FAULT_NOT_FOUND);
    assert_int_equal(change_reply(r, "bob", "c", 2, "reply")->sent->seq, 4);
    ASSERT_KIND(change_edit(r, "bob", "c", 4, "edited"), SENT);
    assert_string_equal(change_text(r, change_fetch(r, "cat", "c", 4)), "edited");
    assert_int_equal(change_fetch(r, "cat", "c", 2)->replies, 1);
    ASSERT_FAULT(change_do(r, "cat", "c", MESH__CHANGE_OP__CHANGE_DELETE, 4), FAULT_DENIED);
    ASSERT_FAULT(change_do(r, "cat", "c", MESH__CHANGE_OP__CHANGE_HIDE, 4), FAULT_DENIED);
    ASSERT_FAULT(change_do(r, "cat", "c", MESH__CHANGE_OP__CHANGE_PIN, 4), FAULT_DENIED);
    ASSERT_KIND(change_do(r, "ann", "c", MESH__CHANGE_OP__CHANGE_PIN, 4), SENT);
    ASSERT_KIND(change_do(r, "bob", "c", MESH__CHANGE_OP__CHANGE_DELETE, 4), SENT);
    assert_true(change_fetch(r, "cat", "c", 4)->deleted);
    assert_int_equal(fixture_rows(r, "p"), 1);
    fixture_destroy(r);
}

TEST(a_post_keeps_its_files_and_the_mentions_of_subscribers)
{
    harness *r = channel_with("bob");
    Mesh__Attachment file = MESH__ATTACHMENT__INIT;
    file.ref = mesh_arena_strdup(r->arena, "https://files.example/a.png");
    file.content_type = mesh_arena_strdup(r->arena, "image/png");
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "c"), NULL, "m", "look");
    send.mentions = fixture_list(r, "bob eve", &send.n_mentions);
    send.attachments = (Mesh__Attachment *[]){ &file };
    send.n_attachments = 1;
    ASSERT_KIND(change_send_more(r, &send), SENT);
    const Mesh__Entry *post = change_fetch(r, "bob", "c", 3);
    assert_string_equal(names(r, post->mentions, post->n_mentions), "bob");
    assert_string_equal(post->attachments[0]->ref, file.ref);
    fixture_destroy(r);
}

TEST(reactions_are_counted_but_are_not_entries)
{
    harness *r = channel_with("bob cat");
    const Mesh__Sent *sent = change_react(r, "bob", "c", 2, "+", false)->sent;
    assert_true(sent->seq == 2 && !sent->dup);
    ASSERT_KIND(change_react(r, "ann", "c", 2, "+", false), SENT);
    assert_true(change_fetch(r, "bob", "c", 2)->reactions[0]->mine);
    assert_false(change_fetch(r, "cat", "c", 2)->reactions[0]->mine);
    const Mesh__ChannelPage *page = subscribers_read(r, "c", 2, 0, "");
    assert_true(page->last_seq == 2 && page->n_reactions == 1 && page->reactions[0]->seq == 2);
    assert_int_equal(page->reactions[0]->reactions[0]->count, 2);
    assert_false(page->reactions[0]->reactions[0]->mine);
    fixture_destroy(r);
}

TEST(the_member_list_merges_staff_and_subscribers_in_pages)
{
    harness *r = channel_with("abe bob cat dan");
    assert_int_equal(mesh_conf_set(r->conf, "cluster.list_subscribers", "on"), MESH_OK);
    ASSERT_KIND(change_role(r, "ann", "c", "cat", ADMIN), SENT);
    const Mesh__MemberList *list = subscribers_members(r, "bob", "c", NULL, 3)->member_list;
    assert_string_equal(listed(r, list), "abe ann bob");
    assert_true(list->has_more && list->channel && list->silent && list->member_count == 5);
    assert_int_equal(list->members[0]->read_seq, 0); /* subscribers send no read receipts */
    list = subscribers_members(r, "ann", "c", "bob", 2)->member_list;
    assert_string_equal(listed(r, list), "cat dan");
    assert_true(!list->has_more && list->members[0]->role == ADMIN && list->members[1]->role == MEMBER);
    ASSERT_KIND(change_role(r, "cat", "c", "cat", MEMBER), SENT);
    assert_string_equal(listed(r, subscribers_members(r, "cat", "c", NULL, 0)->member_list), "abe ann bob cat dan");
    ASSERT_FAULT(subscribers_members(r, "eve", "c", NULL, 0), FAULT_NOT_FOUND);
    fixture_destroy(r);
}

TEST(the_staff_is_limited)
{
    harness *r = channel_with("");
    add_numbered(r, STORE_STAFF_MAX);
    for (unsigned i = 0; i < STORE_STAFF_MAX; i++) {
        char user[8];
        snprintf(user, sizeof user, "u%05u", i);
        const Mesh__Msg *answer = change_role(r, "ann", "c", user, ADMIN);
        if (i < STORE_STAFF_MAX - 1) {
            ASSERT_KIND(answer, SENT);
        } else {
            ASSERT_FAULT(answer, FAULT_TOO_MANY_MEMBERS);
            assert_string_equal(answer->fault->detail, FAULT_DETAIL_STAFF);
        }
    }
    fixture_destroy(r);
}

TEST(a_bot_joins_the_staff_and_gets_posts_in_its_inbox)
{
    harness *r = channel_with("");
    fixture_hello(r, "bot", "server", 0, UINT64_MAX);
    Mesh__Begin begin = MESH__BEGIN__INIT;
    begin.apps = fixture_list(r, "bot", &begin.n_apps);
    begin.apps_known = true;
    Mesh__ChatEdit add = MESH__CHAT_EDIT__INIT;
    add.user = fixture_qualify(r, "ann");
    add.chat = fixture_qualify(r, "c");
    add.client_msg_id = fixture_id(r);
    add.op = MESH__EDIT_OP__EDIT_ADD;
    add.members = fixture_list(r, "bob bot", &add.n_members);
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &add);
    msg.key = add.chat;
    msg.begin = &begin;
    assert_int_equal(fixture_call(r, &msg)->sent->seq, 3);
    ASSERT_KIND(fixture_post_text(r, "ann", "c", "for the bot"), SENT);
    const Mesh__InboxPage *inbox = fixture_inbox(r, "bot", 0, 10);
    assert_true(inbox->n_entries == 2 && inbox->entries[0]->entry->channel);
    assert_string_equal(change_text(r, inbox->entries[1]->entry), "for the bot");
    assert_int_equal(fixture_rows(r, "S"), 1);
    fixture_destroy(r);
}

TEST(the_owner_cannot_leave_the_subscribers_without_staff)
{
    harness *r = channel_with("bob cat");
    const Mesh__Msg *answer = subscribers_leave(r, "ann", "c");
    ASSERT_FAULT(answer, FAULT_DENIED);
    assert_string_equal(answer->fault->detail, FAULT_DETAIL_OWNER);
    ASSERT_FAULT(change_role(r, "bob", "c", "bob", ADMIN), FAULT_DENIED);
    ASSERT_KIND(change_role(r, "ann", "c", "bob", MESH__ROLE__ROLE_OWNER), SENT);
    ASSERT_KIND(subscribers_leave(r, "ann", "c"), SENT);
    const Mesh__MemberList *list = subscribers_members(r, "cat", "c", NULL, 0)->member_list;
    assert_string_equal(listed(r, list), "bob cat");
    assert_int_equal(list->members[0]->role, MESH__ROLE__ROLE_OWNER);
    fixture_destroy(r);
}

/* ---- channel_read ---- */

TEST(channel_read_returns_removals_together_with_later_entries)
{
    harness *r = channel_with("bob cat dan fay");
    ASSERT_KIND(change_role(r, "ann", "c", "dan", ADMIN), SENT);
    ASSERT_KIND(subscribers_remove(r, "ann", "c", "bob dan fay"), SENT);
    ASSERT_KIND(subscribers_add(r, "ann", "c", "fay"), SENT);
    ASSERT_KIND(fixture_post_text(r, "ann", "c", "later"), SENT);
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    const Mesh__ChannelPage *page = subscribers_read(r, "c", 3, 0, "ann bob cat dan eve fay");
    assert_true(page->channel && !page->recheck && page->removals == 3 && page->member_count == 3);
    assert_string_equal(names(r, page->removed, page->n_removed), "bob dan");
    assert_string_equal(names(r, page->denied, page->n_denied), "bob dan eve");
    assert_true(page->n_entries == 2 && page->entries[0]->seq == 4 && page->last_seq == 5);
    assert_string_equal(change_text(r, page->entries[1]), "later");
    page = subscribers_read(r, "c", UINT64_MAX, 3, "");
    assert_true(page->n_entries == 0 && page->n_removed == 0 && !page->recheck);
    assert_true(subscribers_read(r, "c", 5, UINT64_MAX, "")->recheck);
    fixture_destroy(r);
}

TEST(channel_read_reveals_nothing_about_a_group)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", "g", "id", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    const Mesh__ChannelPage *page = subscribers_read(r, "g", 0, 0, "");
    assert_true(!page->channel && page->n_entries == 0 && page->last_seq == 0);
    assert_false(subscribers_read(r, "missing", 0, 0, "")->channel);
    ASSERT_FAULT(set_read_rule(r, "ann", "g", MESH__ACCESS__ACCESS_ANYONE), FAULT_INVALID);
    fixture_destroy(r);
}

TEST(the_removal_log_is_bounded_and_reports_an_overflow)
{
    harness *r = channel_with("bob");
    add_numbered(r, STORE_REMOVALS_MAX);
    ASSERT_KIND(subscribers_leave(r, "bob", "c"), SENT);
    ASSERT_KIND(subscribers_remove(r, "ann", "c", subscribers_numbered(r, 0, STORE_REMOVALS_MAX)), SENT);
    assert_int_equal(fixture_rows(r, "R"), STORE_REMOVALS_MAX);
    assert_true(subscribers_read(r, "c", 2, 0, "")->recheck);
    const Mesh__ChannelPage *page = subscribers_read(r, "c", 2, 1, "");
    assert_true(!page->recheck && page->n_removed == STORE_REMOVALS_MAX);
    fixture_destroy(r);
}

TEST(anyone_reads_an_open_channel_until_the_owner_closes_it)
{
    harness *r = channel_with("bob");
    ASSERT_KIND(change_role(r, "ann", "c", "bob", ADMIN), SENT);
    ASSERT_FAULT(set_read_rule(r, "bob", "c", MESH__ACCESS__ACCESS_ANYONE), FAULT_DENIED);
    ASSERT_KIND(set_read_rule(r, "ann", "c", MESH__ACCESS__ACCESS_ANYONE), SENT);
    assert_string_equal(fixture_seqs(r, history(r, "eve")->page), "1 2 3 4");
    ASSERT_FAULT(change_react(r, "eve", "c", 2, "+", false), FAULT_NOT_FOUND);
    assert_int_equal(subscribers_read(r, "c", 4, 0, "eve")->n_denied, 0);
    ASSERT_KIND(set_read_rule(r, "ann", "c", MESH__ACCESS__ACCESS_MEMBERS), SENT);
    const Mesh__ChannelPage *page = subscribers_read(r, "c", 4, 0, "eve");
    assert_true(page->recheck && page->n_denied == 1);
    ASSERT_FAULT(history(r, "eve"), FAULT_NOT_FOUND);
    fixture_destroy(r);
}

/* ---- cost ---- */

#define TABLES 128

/* For each table, the number of rows and a sum of their hashes. */
typedef struct census {
    size_t rows[TABLES];
    uint64_t hash[TABLES];
} census;

static census take_census(harness *r)
{
    census c = { 0 };
    store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ NULL, 0 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        mesh_slice key = store_kv_iter_key(it);
        c.rows[key.data[0] % TABLES]++;
        c.hash[key.data[0] % TABLES] += sim_disk_row_hash(r->disk, key);
    }
    store_kv_iter_destroy(&it);
    return c;
}

/* Applies one post and describes its cost in `text`: the number of disk reads, and the number of new rows in each table
 * that changed. */
static void describe_post(unsigned subscribers, mesh_buf *text)
{
    harness *r = channel_with("");
    add_numbered(r, subscribers);
    assert_int_equal(fixture_rows(r, "S"), subscribers);
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "c"), NULL, "measured", "hello");
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    uint32_t fault;
    census before = take_census(r);
    unsigned reads = sim_disk_reads(r->disk);
    subscribers_apply(r, &msg, 1, &fault);
    assert_int_equal(fault, 0);
    mesh_buf_printf(text, "reads=%u", sim_disk_reads(r->disk) - reads);
    census after = take_census(r);
    for (int table = 1; table < TABLES; table++) {
        if (before.hash[table] != after.hash[table]) {
            mesh_buf_printf(text, " %c+%zu", table, after.rows[table] - before.rows[table]);
        }
    }
    mesh_buf_put(text, "", 1);
    fixture_destroy(r);
}

TEST(a_post_writes_the_same_rows_with_10_and_10000_subscribers)
{
    mesh_buf small = { 0 }, large = { 0 };
    describe_post(10, &small);
    describe_post(10000, &large);
    assert_string_equal((char *)small.data, (char *)large.data);
    assert_non_null(strstr((char *)large.data, " m+1"));
    assert_null(strstr((char *)large.data, " S"));
    mesh_buf_fini(&small);
    mesh_buf_fini(&large);
}

/* The test corrupts one subscriber's row on purpose. A request that scanned all subscribers would read that row and
 * cause a store error. */
TEST(no_request_loads_all_subscribers)
{
    harness *r = channel_with("");
    assert_int_equal(mesh_conf_set(r->conf, "cluster.list_subscribers", "on"), MESH_OK);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.post = MEMBER;
    /* Notify only on mentions. Otherwise a post would read the row of every subscriber who is queued for a
     * notification. */
    rules.notify = MESH__NOTIFY__NOTIFY_MENTIONS;
    ASSERT_KIND(change_rules(r, "ann", "c", rules), SENT);
    add_numbered(r, 1000);
    store_key key;
    const char *chat = fixture_qualify(r, "c");
    store_key_subscriber(&key, mesh_id_slot(r->core->fsm->hash_key, chat), chat, fixture_qualify(r, "u00500"));
    sim_disk_flush_all(r->disk);
    sim_disk_flip_row(r->disk, store_key_slice(&key));
    store_chats_evict_slot(r->core->fsm->chats, mesh_id_slot(r->core->fsm->hash_key, chat));
    ASSERT_KIND(fixture_post_text(r, "ann", "c", "by the owner"), SENT);
    ASSERT_KIND(change_reply(r, "u00001", "c", 2, "by a subscriber"), SENT);
    ASSERT_KIND(change_react(r, "u00002", "c", 2, "+", false), SENT);
    ASSERT_KIND(change_edit(r, "ann", "c", 2, "edited"), SENT);
    ASSERT_KIND(change_do(r, "ann", "c", MESH__CHANGE_OP__CHANGE_DELETE, 2), SENT);
    ASSERT_KIND(change_role(r, "ann", "c", "u00003", ADMIN), SENT);
    ASSERT_KIND(subscribers_add(r, "ann", "c", "bob cat"), SENT);
    ASSERT_KIND(subscribers_remove(r, "ann", "c", "u00004"), SENT);
    ASSERT_KIND(subscribers_leave(r, "u00005", "c"), SENT);
    ASSERT_KIND(history(r, "u00999"), PAGE);
    assert_int_equal(subscribers_members(r, "bob", "c", NULL, 0)->member_list->n_members, STORE_PAGE_ROWS);
    assert_int_equal(subscribers_read(r, "c", 0, 0, "u00998")->member_count, 1001);
    ASSERT_FAULT(subscribers_convert(r, "ann", "c", false), FAULT_TOO_MANY_MEMBERS);
    assert_int_equal(r->core->fsm->error, MESH_OK);
    mesh_buf value = { 0 };
    assert_int_equal(store_kv_get(r->kv, store_key_slice(&key), &value), MESH_CORRUPT);
    mesh_buf_fini(&value);
    fixture_destroy(r);
}
