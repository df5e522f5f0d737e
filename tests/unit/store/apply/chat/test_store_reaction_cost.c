/* Measures what a group stores when every member reacts to one message while all devices are offline. The environment
 * variable MEMBERS sets the size of the group. docs/reference/limits.md quotes the results. */
#include <stdlib.h>

#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/two_shards.h"

#define INBOX_ROW_BYTES_MAX 110

typedef struct cost {
    uint64_t rows, bytes;
} cost;

/* Returns the number and size of the rows in these tables on both shards, including their keys. */
static cost stored(pair *p, const char *tables)
{
    cost sum = { 0, 0 };
    for (size_t i = 0; i < 2 * strlen(tables); i++) {
        store_kv_iter *it = store_kv_iter_new(p->shards[i % 2]->kv, (mesh_slice){ (const uint8_t *)tables + i / 2, 1 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            sum.rows++;
            sum.bytes += store_kv_iter_key(it).size + store_kv_iter_value(it).size;
        }
        assert_int_equal(store_kv_iter_status(it), MESH_OK);
        store_kv_iter_destroy(&it);
    }
    return sum;
}

/* Returns the writes to both disks, including the log and rows that were overwritten later. */
static cost written(const pair *p)
{
    store_kv_counts a = store_kv_counted(p->shards[0]->kv), b = store_kv_counted(p->shards[1]->kv);
    return (cost){ a.rows + b.rows, a.row_bytes + b.row_bytes };
}

static cost report(const char *what, cost before, cost after)
{
    cost added = { after.rows - before.rows, after.bytes - before.bytes };
    print_message("%s: %llu rows, %llu bytes\n", what, (unsigned long long)added.rows, (unsigned long long)added.bytes);
    return added;
}

/* Completes all pending deliveries on both shards, and frees the messages that the fixture recorded. */
static void settle(pair *p)
{
    pair_settle(p);
    for (unsigned i = 0; i < 2; i++) {
        fixture_clear_seen(p->shards[i]);
        mesh_arena_reset(p->shards[i]->arena);
        p->seen[i] = 0;
    }
}

TEST(each_reaction_adds_one_small_row_per_member)
{
    const char *setting = getenv("MEMBERS");
    unsigned n = setting != NULL ? (unsigned)strtoul(setting, NULL, 10) : 20;
    pair *p = pair_new();
    harness *home = pair_of(p, fixture_qualify(p->shards[0], "g"));
    char user[16];
    mesh_buf others = { 0 };
    for (unsigned i = 0; i < n; i++) {
        snprintf(user, sizeof user, "user%04u", i);
        /* a user without a device gets no inbox rows */
        ASSERT_KIND(fixture_hello(pair_of(p, fixture_qualify(home, user)), user, "phone", 0, 0), ATTACHED);
        mesh_buf_printf(&others, "%s ", i > 0 ? user : "");
    }
    mesh_buf_put(&others, "", 1);
    ASSERT_KIND(fixture_create(home, "user0000", "g", "c", (char *)others.data, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    mesh_buf_fini(&others);
    ASSERT_KIND(fixture_post_text(home, "user0000", "g", "hello"), SENT);
    settle(p);

    static const char other_tables[] = "XYcdhklmnpruv";
    cost inboxes = stored(p, "i"), rest = stored(p, other_tables), writes = written(p);
    for (unsigned i = 0; i < n; i++) {
        snprintf(user, sizeof user, "user%04u", i);
        ASSERT_KIND(change_react(home, user, "g", 2, "\xf0\x9f\x91\x8d", false), SENT);
        settle(p);
    }
    inboxes = report("inboxes", inboxes, stored(p, "i"));
    rest = report("other tables", rest, stored(p, other_tables));
    report("written", writes, written(p));
    assert_int_equal(inboxes.rows, n * n);
    assert_in_range(inboxes.bytes, 1, inboxes.rows * INBOX_ROW_BYTES_MAX);
    assert_in_range(rest.rows, n, 6 * n);
    pair_destroy(p);
}
