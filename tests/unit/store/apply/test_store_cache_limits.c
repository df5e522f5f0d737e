/* Tests the size limits of the store's caches: beyond the limit, the least recently used item is evicted and later
 * reloaded as it was saved. */
#include "store/apply/fsm.h"
#include "store/apply/model/cache_limits.h"
#include "store/apply/model/chat.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/user.h"
#include "store/apply/prefetch.h"
#include "tests/fixtures/store/store.h"

/* An unsaved change is visible only while the object is cached, so the tests use it to detect eviction. */
#define CHANGED "changed in memory"
#define SAVED "as saved"

#define CACHE_CHATS 400
#define CACHE_USERS 1500
#define CACHE_ROWS (STORE_ROWS_HOT_PER_USER * CACHE_USERS)

typedef struct cache {
    harness *r;
    store_rows *rows;
    store_chats *chats;
    store_users *users;
    store_fsm *fsm;
    mesh_stats *stats;
} cache;

/* Creates the caches through a state machine rather than directly, because the state machine reads their limits from
 * the settings. */
static cache cache_new(void)
{
    cache c = { .r = fixture_ready(), .stats = store_metrics_new() };
    char why[256] = "";
    assert_int_equal(mesh_conf_set(c.r->conf, "store.cache_chats", "400"), MESH_OK);
    assert_int_equal(mesh_conf_set(c.r->conf, "store.cache_users", "1500"), MESH_OK);
    assert_int_equal(store_fsm_new(c.r->conf, 0, c.r->kv, c.stats, &c.fsm, why, sizeof why), MESH_OK);
    c.rows = store_rows_new(c.r->kv, mesh_conf_hash_key(c.r->conf), 0);
    c.chats = c.fsm->chats;
    c.users = c.fsm->users;
    return c;
}

static void cache_destroy(cache *c)
{
    store_rows_destroy(&c->rows);
    store_fsm_destroy(&c->fsm);
    mesh_stats_destroy(&c->stats);
    fixture_destroy(c->r);
}

static char *numbered(char id[32], const char *prefix, unsigned n)
{
    snprintf(id, 32, "default/%s%06u", prefix, n);
    return id;
}

/* ---- chats ---- */

static void add_chat(cache *c, unsigned n, unsigned members)
{
    char id[32], user[32];
    store_chat *chat = store_chats_add(c->chats, numbered(id, "c", n), MESH__CHAT_KIND__CHAT_GROUP,
                                       MESH__HISTORY_RULE__HISTORY_FROM_JOIN, SAVED, "default/ann", 17);
    for (unsigned i = 0; i < members; i++) {
        store_member *member;
        Mesh__Role role = i == 0 ? MESH__ROLE__ROLE_OWNER : MESH__ROLE__ROLE_MEMBER;
        assert_int_equal(store_chat_join(chat, numbered(user, "u", i), role, i + 1, &member), MESH_OK);
    }
    assert_int_equal(store_chats_get(c->chats, id, &chat), MESH_OK); /* a lookup updates the cache's member count */
}

static void save_chat(cache *c, unsigned n)
{
    char id[32];
    store_chat *chat;
    assert_int_equal(store_chats_get(c->chats, numbered(id, "c", n), &chat), MESH_OK);
    store_chat_save(chat, c->rows);
    for (size_t i = 0; i < chat->n_members; i++) {
        store_chat_save_member(chat, chat->members[i], c->rows);
    }
    assert_true(store_rows_commit(c->rows) > 0);
    store_chat_rename(chat, CHANGED);
}

/* Returns true if a lookup finds chat n in the cache or in the database. For a chat that was never saved, the result
 * shows whether the chat is still cached. */
static bool has_chat(cache *c, unsigned n)
{
    char id[32];
    store_chat *chat;
    mesh_err err = store_chats_get(c->chats, numbered(id, "c", n), &chat);
    assert_true(err == MESH_OK || err == MESH_NOT_FOUND);
    return err == MESH_OK;
}

static const char *chat_name(cache *c, unsigned n)
{
    char id[32];
    store_chat *chat;
    assert_int_equal(store_chats_get(c->chats, numbered(id, "c", n), &chat), MESH_OK);
    return chat->name;
}

static void assert_read_back(cache *c, unsigned n, unsigned members)
{
    char id[32], user[32];
    store_chat *chat;
    assert_int_equal(store_chats_get(c->chats, numbered(id, "c", n), &chat), MESH_OK);
    assert_string_equal(chat->name, SAVED);
    assert_string_equal(chat->creator, "default/ann");
    assert_int_equal(chat->history, MESH__HISTORY_RULE__HISTORY_FROM_JOIN);
    assert_int_equal(chat->created_ms, 17);
    assert_int_equal(chat->n_members, members);
    assert_int_equal(chat->member_count, members);
    for (unsigned i = 0; i < members; i++) {
        const store_member *member = store_chat_member(chat, numbered(user, "u", i));
        assert_non_null(member);
        assert_int_equal(member->role, i == 0 ? MESH__ROLE__ROLE_OWNER : MESH__ROLE__ROLE_MEMBER);
        assert_false(store_member_entitled(member, i));
        assert_true(store_member_entitled(member, i + 1));
    }
}

static void assert_limits(cache *c, uint64_t memory_mib, uint64_t users, uint64_t chats)
{
    store_cache_limits_set(c->fsm, memory_mib << 20);
    assert_int_equal(mesh_stats_get(c->stats, STORE_M_CACHED_USERS_LIMIT), users);
    assert_int_equal(mesh_stats_get(c->stats, STORE_M_CACHED_CHATS_LIMIT), chats);
}

TEST(only_a_setting_of_zero_follows_the_memory)
{
    cache c = cache_new();
    assert_limits(&c, 22528, CACHE_USERS, CACHE_CHATS);
    assert_int_equal(mesh_conf_set(c.r->conf, "store.cache_users", "0"), MESH_OK);
    assert_limits(&c, 22528, 1 << 20, CACHE_CHATS);
    assert_int_equal(mesh_conf_set(c.r->conf, "store.cache_chats", "0"), MESH_OK);
    assert_limits(&c, 352, 1 << 14, 1 << 14);
    assert_limits(&c, 1, STORE_CACHE_LIMITS_MIN, STORE_CACHE_LIMITS_MIN);
    assert_limits(&c, 1 << 20, STORE_CACHE_LIMITS_DERIVED_MAX, STORE_CACHE_LIMITS_DERIVED_MAX);
    cache_destroy(&c);
}

TEST(derived_chat_cache_holds_fewer_groups_than_direct_chats)
{
    cache c = cache_new();
    assert_int_equal(mesh_conf_set(c.r->conf, "store.cache_chats", "0"), MESH_OK);
    assert_limits(&c, 11, CACHE_USERS, 512);
    for (unsigned i = 0; i < 600; i++) {
        add_chat(&c, i, 2);
    }
    store_chats_evict(c.chats);
    assert_int_equal(mesh_table_size(store_chats_table(c.chats)), 512);
    for (unsigned i = 600; i < 800; i++) {
        add_chat(&c, i, 13); /* as large as three direct chats */
    }
    store_chats_evict(c.chats);
    assert_int_equal(mesh_table_size(store_chats_table(c.chats)), 512 / 3);
    cache_destroy(&c);
}

TEST(chat_cache_evicts_beyond_its_chat_limit)
{
    cache c = cache_new();
    for (unsigned i = 0; i < CACHE_CHATS; i++) {
        add_chat(&c, i, i < 2 ? 3 : 0);
    }
    save_chat(&c, 0);
    save_chat(&c, 1);
    store_chats_evict(c.chats);
    for (unsigned i = 0; i < CACHE_CHATS; i++) {
        assert_true(has_chat(&c, i));
    }
    assert_string_equal(chat_name(&c, 1), CHANGED);
    assert_string_equal(chat_name(&c, 0), CHANGED); /* chat 0 was just used, so chats 2 and 3 are now the oldest */
    add_chat(&c, CACHE_CHATS, 0);
    add_chat(&c, CACHE_CHATS + 1, 0);
    assert_true(has_chat(&c, 2)); /* chat 2 is still cached; this lookup makes 3 and 4 the oldest */
    store_chats_evict(c.chats);
    assert_true(has_chat(&c, 2));
    assert_false(has_chat(&c, 3));
    assert_false(has_chat(&c, 4));
    for (unsigned i = 5; i < CACHE_CHATS + 2; i++) {
        assert_true(has_chat(&c, i));
    }
    for (unsigned i = CACHE_CHATS + 2; i < CACHE_CHATS + 5; i++) { /* 1, 0 and 2 are the oldest by now */
        add_chat(&c, i, 0);
    }
    store_chats_evict(c.chats);
    assert_false(has_chat(&c, 2));
    assert_read_back(&c, 0, 3);
    assert_read_back(&c, 1, 3);
    cache_destroy(&c);
}

TEST(chat_cache_evicts_beyond_its_member_limit)
{
    enum { EACH = 1000, CHATS = CACHE_CHATS * STORE_CHATS_MEMBERS_EACH / EACH };
    cache c = cache_new();
    /* A chat's size in the cache is its number of members plus 2. These chats fill the cache exactly. */
    for (unsigned i = 0; i < CHATS; i++) {
        add_chat(&c, i, EACH - 2);
    }
    save_chat(&c, 0);
    assert_true(has_chat(&c, 0));
    store_chats_evict(c.chats);
    for (unsigned i = 0; i < CHATS; i++) {
        assert_true(has_chat(&c, i));
    }
    assert_string_equal(chat_name(&c, 0), CHANGED);
    add_chat(&c, CHATS, 0); /* exceeds the limit; chat 1 is the oldest */
    store_chats_evict(c.chats);
    assert_false(has_chat(&c, 1));
    for (unsigned i = 2; i < CHATS; i++) {
        assert_true(has_chat(&c, i));
    }
    assert_true(has_chat(&c, CHATS));
    add_chat(&c, CHATS + 1, EACH - 4); /* fits into the space that chat 1 freed, so nothing is evicted */
    store_chats_evict(c.chats);
    assert_string_equal(chat_name(&c, 0), CHANGED);
    for (unsigned i = 2; i <= CHATS + 1; i++) {
        assert_true(has_chat(&c, i));
    }
    add_chat(&c, CHATS + 2, 1); /* exceeds the limit; chat 0 is the oldest */
    store_chats_evict(c.chats);
    assert_read_back(&c, 0, EACH - 2);
    assert_true(has_chat(&c, 2));
    cache_destroy(&c);
}

/* ---- users ---- */

static store_user *get_user(cache *c, unsigned n)
{
    char id[32];
    store_user *user;
    assert_int_equal(store_users_get(c->users, numbered(id, "u", n), &user), MESH_OK);
    return user;
}

static void save_user(cache *c, unsigned n)
{
    store_user *user = get_user(c, n);
    store_key key;
    store_key_inbox(&key, user->slot, user->id, 41);
    store_rows_put(c->rows, &key, (mesh_slice){ (const uint8_t *)"x", 1 }, STORE_ROW_ONLY);
    user->head = 41;
    user->trimmed = 12;
    user->chats = 7;
    store_user_rename(user, SAVED);
    store_user_save(user, c->rows);
    assert_int_equal(store_users_load_devices(c->users, user), MESH_OK);
    store_device *device = store_user_add_device(user, "phone", c->rows);
    device->cursor = 33;
    device->generation = 2;
    device->used_ms = 99;
    store_user_save_device(user, device, c->rows);
    assert_true(store_rows_commit(c->rows) > 0);
    store_user_rename(user, CHANGED);
}

TEST(user_cache_evicts_beyond_its_limit)
{
    cache c = cache_new();
    save_user(&c, 0);
    for (unsigned i = 1; i < CACHE_USERS; i++) {
        store_user_rename(get_user(&c, i), CHANGED);
    }
    store_users_evict(c.users);
    for (unsigned i = 0; i < CACHE_USERS; i++) {
        assert_string_equal(get_user(&c, i)->name, CHANGED);
    }
    (void)get_user(&c, CACHE_USERS);
    (void)get_user(&c, CACHE_USERS + 1);
    store_users_evict(c.users); /* evicts 0 and 1 */
    for (unsigned i = 2; i < CACHE_USERS; i++) {
        assert_string_equal(get_user(&c, i)->name, CHANGED);
    }
    assert_string_equal(get_user(&c, 1)->name, ""); /* never saved, so it is empty like a new user */
    store_user *user = get_user(&c, 0);
    assert_string_equal(user->name, SAVED);
    assert_int_equal(user->head, 41);
    assert_int_equal(user->trimmed, 12);
    assert_int_equal(user->chats, 7);
    assert_int_equal(store_users_load_devices(c.users, user), MESH_OK);
    assert_int_equal(user->n_devices, 1);
    const store_device *device = store_user_device(user, "phone");
    assert_non_null(device);
    assert_int_equal(device->cursor, 33);
    assert_int_equal(device->generation, 2);
    assert_int_equal(device->used_ms, 99);
    cache_destroy(&c);
}

TEST(prefetch_accepts_invalid_messages_and_neither_loads_nor_reorders)
{
    cache c = cache_new();
    for (unsigned i = 0; i < STORE_PREFETCH_USERS; i++) {
        (void)get_user(&c, i);
    }
    add_chat(&c, 0, 20);
    add_chat(&c, 1, 100);
    const mesh_table *users = store_users_table(c.users), *chats = store_chats_table(c.chats);
    const void *oldest_user = mesh_table_oldest(users), *oldest_chat = mesh_table_oldest(chats);
    uint64_t work = store_fsm_work(c.fsm);

    char id[32], user[32];
    Mesh__Send send = MESH__SEND__INIT;
    Mesh__Read read = MESH__READ__INIT;
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    Mesh__Append append = MESH__APPEND__INIT;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Recipient to = MESH__RECIPIENT__INIT, *recipients[] = { &to };
    MESH_MSG(send_msg, SEND, send, &send);
    MESH_MSG(read_msg, READ, read, &read);
    MESH_MSG(ack_msg, INBOX_ACK, inbox_ack, &ack);
    MESH_MSG(append_msg, APPEND, append, &append);
    Mesh__Msg *messages[] = { &send_msg, &read_msg, &ack_msg, &append_msg, &send_msg };
    read.user = to.user = numbered(user, "u", 0);
    entry.chat = ack_msg.key = fixture_body(c.r, 2 * STORE_KEY_MAX);
    append.users = recipients;
    append.n_users = 1;
    for (unsigned chat = 3; chat-- > 0;) {
        send_msg.key = read_msg.key = numbered(id, "c", chat);
        append.entry = chat > 0 ? &entry : NULL;
        store_prefetch(c.fsm, messages, 5);
    }
    assert_int_equal(store_fsm_work(c.fsm), work);
    assert_int_equal(mesh_table_size(users), STORE_PREFETCH_USERS);
    assert_ptr_equal(mesh_table_oldest(users), oldest_user);
    assert_ptr_equal(mesh_table_oldest(chats), oldest_chat);
    cache_destroy(&c);
}

/* ---- rows ---- */

static void hot_key(store_key *key, unsigned n)
{
    char chat[32];
    store_key_user_chat(key, 7, "default/ann", numbered(chat, "c", n));
}

static void put_hot(store_rows *rows, unsigned n)
{
    store_key key;
    hot_key(&key, n);
    store_rows_put(rows, &key, (mesh_slice){ (const uint8_t *)"memory", 6 }, STORE_ROW_HOT);
}

/* Changes row n on disk, bypassing the cache. If a later read returns the new value, the row was not cached. */
static void change_disk(harness *r, unsigned n)
{
    store_key key;
    hot_key(&key, n);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ (const uint8_t *)"disk", 4 });
    (void)store_kv_write(r->kv, batch, false);
    store_kv_batch_destroy(&batch);
}

static bool is_hot(store_rows *rows, unsigned n, bool keep)
{
    store_key key;
    mesh_slice value;
    hot_key(&key, n);
    assert_int_equal(store_rows_get(rows, &key, keep, &value), MESH_OK);
    assert_true(value.size == 6 || value.size == 4);
    return value.size == 6;
}

TEST(row_cache_evicts_beyond_its_limit)
{
    cache c = cache_new();
    harness *r = c.r;
    store_fsm *fsm = c.fsm;
    for (unsigned i = 0; i < CACHE_ROWS; i++) {
        put_hot(fsm->rows, i);
        if (i % 1000 == 999) {
            assert_true(store_rows_commit(fsm->rows) > 0);
            (void)sim_disk_flush_all(r->disk);
        }
    }
    (void)store_rows_commit(fsm->rows);
    for (unsigned i = 0; i < 4; i++) {
        change_disk(r, i);
    }
    change_disk(r, CACHE_ROWS - 1);
    assert_true(is_hot(fsm->rows, CACHE_ROWS - 1, false));
    assert_true(is_hot(fsm->rows, 0, false)); /* row 0 was just used, so row 1 is now the oldest */
    put_hot(fsm->rows, CACHE_ROWS);
    /* Row 1 is still cached, because rows are evicted only when the log entry ends. Reading it makes row 2 the
     * oldest. */
    assert_true(is_hot(fsm->rows, 1, false));
    assert_true(store_rows_commit(fsm->rows) > 0);
    assert_false(is_hot(fsm->rows, 2, false)); /* 2 was evicted; this read does not cache it */
    assert_false(is_hot(fsm->rows, 2, true));  /* caches row 2; the cache is over its limit until the log entry ends */
    assert_true(is_hot(fsm->rows, 0, false));
    assert_true(is_hot(fsm->rows, 1, false));
    assert_true(is_hot(fsm->rows, 3, false));
    (void)store_rows_commit(fsm->rows);
    for (unsigned i = 0; i < 4; i++) {
        /* is_hot checks for the value that put_hot wrote. Row 2 is cached again, but with the different value from
         * disk, so is_hot returns false. */
        assert_int_equal(is_hot(fsm->rows, i, false), i != 2);
    }
    assert_true(is_hot(fsm->rows, CACHE_ROWS, false));
    cache_destroy(&c);
}
