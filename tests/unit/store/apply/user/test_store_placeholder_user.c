/* Tests placeholder users, who have never connected. The store keeps only one small row per chat for such a user. After
 * registering, the user must still see all of those chats. */
#include "store/apply/model/placeholder_user.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

#include "mesh/base/rand.h"
#include "mesh/version.h"

/* Creates a store in which only ann has connected. */
static harness *ready(void)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, UINT64_MAX), ATTACHED);
    assert_int_equal(r->core->fsm->level, STORE_GROUP_LEVEL);
    return r;
}

static Mesh__UserChatPage *chats_of(harness *r, const char *user)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = fixture_qualify(r, user);
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    return fixture_call(r, &msg)->user_chat_page;
}

TEST(group_of_unregistered_users_writes_few_rows)
{
    enum { STRANGERS = 999, TEXTS = 20 };
    harness *r = ready();
    mesh_buf names = { 0 };
    for (unsigned i = 0; i < STRANGERS; i++) {
        mesh_buf_printf(&names, "%su%03u", i == 0 ? "" : " ", i);
    }
    mesh_buf_put(&names, "", 1);
    ASSERT_KIND(fixture_create(r, "ann", "g", "c", (char *)names.data, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    mesh_buf_fini(&names);
    for (unsigned i = 0; i < TEXTS; i++) {
        ASSERT_KIND(fixture_post_text(r, "ann", "g", "is anybody there?"), SENT);
    }
    assert_int_equal(fixture_rows(r, "i"), 1 + TEXTS); /* only ann's inbox */
    assert_int_equal(fixture_rows(r, "h"), 1);
    assert_int_equal(fixture_rows(r, "u"), 1 + STRANGERS);
    fixture_destroy(r);
}

TEST(user_who_registers_later_finds_all_chats)
{
    for (int again = 0; again < 2; again++) {
        harness *r = ready();
        fixture_create(r, "ann", "g", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
        fixture_post_text(r, "ann", "g", "one");
        fixture_send_direct(r, "ann", "bob", "two");
        fixture_post_text(r, "ann", "g", "three");
        if (again) {
            fixture_close(r);
            fixture_open(r);
            fixture_with_router(r);
        }
        const Mesh__Attached *attached = fixture_hello(r, "bob", "phone", 0, UINT64_MAX)->attached;
        assert_true(attached->resync);
        assert_int_equal(attached->head, 4);
        uint64_t era = attached->era;
        const Mesh__UserChatPage *page = chats_of(r, "bob");
        assert_int_equal(page->n_chats, 2);
        assert_string_equal(page->chats[0]->chat, "default/g");
        assert_int_equal(page->chats[0]->inbox_seq, 4);
        assert_int_equal(page->chats[1]->inbox_seq, 3);
        const Mesh__Msg *history = fixture_history(r, "bob", "g", (Mesh__History)MESH__HISTORY__INIT);
        assert_string_equal(fixture_seqs(r, history->page), "1 2 3");
        fixture_post_text(r, "ann", "g", "four"); /* the inbox continues from its previous head */
        const Mesh__InboxPage *inbox = fixture_inbox(r, "bob", 4, 10);
        assert_int_equal(inbox->n_entries, 1);
        assert_int_equal(inbox->entries[0]->inbox_seq, 5);
        assert_int_equal(inbox->entries[0]->entry->seq, 4);
        assert_true(fixture_inbox(r, "bob", 3, 10)->trimmed);
        attached = fixture_hello(r, "bob", "tablet", era, 0)->attached;
        /* the new device must resync, so that it does not silently miss entries */
        assert_true(attached->resync && attached->head == 5);
        fixture_destroy(r);
    }
}

TEST(placeholders_are_not_used_below_their_feature_level)
{
    fixture_at_level(0);
    harness *r = fixture_ready();
    assert_int_equal(r->core->fsm->level, 0);
    fixture_send_direct(r, "ann", "bob", "one");
    assert_int_equal(fixture_rows(r, "i"), 2);
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    ASSERT_KIND(fixture_hello(r, "ann", "phone", 0, UINT64_MAX), ATTACHED);
    fixture_send_direct(r, "ann", "bob", "two"); /* bob keeps his existing inbox */
    assert_int_equal(fixture_rows(r, "i"), 4);
    fixture_send_direct(r, "ann", "cat", "one");
    assert_int_equal(fixture_rows(r, "i"), 5);
    assert_int_equal(fixture_inbox(r, "bob", 0, 10)->n_entries, 2);
    fixture_destroy(r);
}

/* Hashes all user rows, without timestamps. */
static uint64_t hash_user_rows(harness *r)
{
    uint64_t hash = 1469598103934665603u;
    for (const char *table = "uhi"; *table != '\0'; table++) {
        store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ (const uint8_t *)table, 1 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            mesh_slice parts[2] = { store_kv_iter_key(it), store_kv_iter_value(it) };
            for (int p = 0; p < (*table == 'i' ? 1 : 2); p++) {
                for (size_t i = 0; i < parts[p].size; i++) {
                    hash = (hash ^ parts[p].data[i]) * 1099511628211u;
                }
            }
        }
        store_kv_iter_destroy(&it);
    }
    return hash;
}

/* Runs random requests and stores the hash of the rows after step i in hashes[i]. With `forgetful`, all users are
 * evicted from the cache after each step. */
static void run_scenario(bool forgetful, uint64_t *hashes, unsigned steps)
{
    static const char *const users[] = { "ann", "bob", "cat", "dan", "eve", "fay" };
    harness *r = ready();
    mesh_rand rand = { .state = 11 };
    for (unsigned i = 0; i < steps; i++) {
        const char *user = users[mesh_rand_below(&rand, 6)];
        const char *other = users[mesh_rand_below(&rand, 6)];
        unsigned what = (unsigned)mesh_rand_below(&rand, 40);
        char group[16];
        snprintf(group, sizeof group, "g%u", (unsigned)mesh_rand_below(&rand, 5));
        if (what == 0) {
            fixture_hello(r, user, "phone", 0, UINT64_MAX);
        } else if (what < 4) {
            fixture_create(r, user, group, "c", other, MESH__HISTORY_RULE__HISTORY_ALL);
        } else if (what < 20) {
            fixture_post_text(r, user, group, "hi");
        } else if (what < 38) {
            fixture_send_direct(r, user, other, "hi");
        } else {
            fixture_edit(r, user, group, fixture_id(r), MESH__EDIT_OP__EDIT_ADD, other);
        }
        fixture_clear_seen(r);
        for (size_t u = 0; forgetful && u < sizeof users / sizeof *users; u++) {
            store_users_evict_slot(r->core->fsm->users,
                                   mesh_id_slot(r->core->fsm->hash_key, fixture_qualify(r, users[u])));
        }
        hashes[i] = hash_user_rows(r);
    }
    fixture_destroy(r);
}

/* One replica caches all users, and the other reloads them each time. Both must write the same rows. */
TEST(rows_do_not_depend_on_the_user_cache)
{
    enum { STEPS = 400 };
    uint64_t one[STEPS], other[STEPS];
    run_scenario(false, one, STEPS);
    run_scenario(true, other, STEPS);
    assert_memory_equal(one, other, sizeof one);
}

/* A long entry from a chat on another shard is appended to many inboxes on this shard. */
TEST(long_entry_is_stored_once_for_all_inboxes)
{
    enum { USERS = 100, SIZE = 100000 };
    harness *r = ready();
    mesh_buf names = { 0 };
    for (unsigned i = 0; i < USERS; i++) {
        char name[8];
        snprintf(name, sizeof name, "u%03u", i);
        ASSERT_KIND(fixture_hello(r, name, "phone", 0, UINT64_MAX), ATTACHED);
        mesh_buf_printf(&names, "%s%s", i == 0 ? "" : " ", name);
    }
    mesh_buf_put(&names, "", 1);
    char *text = mesh_alloc(SIZE + 1);
    memset(text, 'x', SIZE);
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, "far"), 1, "ann", text);
    uint64_t before = store_kv_counted(r->kv).row_bytes;
    ASSERT_KIND(fixture_append(r, &entry, 0, (char *)names.data), APPENDED);
    uint64_t bytes = store_kv_counted(r->kv).row_bytes - before;
    assert_true(bytes < 3 * SIZE); /* once in the log and once as a shared row */
    const Mesh__InboxPage *inbox = fixture_inbox(r, "u042", 0, 10);
    assert_int_equal(inbox->n_entries, 1);
    assert_int_equal(inbox->entries[0]->entry->body.len, SIZE);
    assert_string_equal(inbox->entries[0]->entry->chat, "default/far");
    mesh_buf_fini(&names);
    free(text);
    fixture_destroy(r);
}
