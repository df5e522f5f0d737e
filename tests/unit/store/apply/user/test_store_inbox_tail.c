/* Tests that an ack writes the same rows whether it uses the cache of the newest inbox rows (the inbox tail) or reads
 * the inbox. */
#include "tests/fixtures/store/state.h"

#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/inbox/inbox_tail.h"
#include "store/core/core_state.h"

#define STEPS 600

typedef struct replica {
    harness *r;
    bool cached;
    mesh_rand rand;
    uint64_t seqs[2]; /* last seq of each chat */
    uint64_t head, acked;
} replica;

/* Creates a store whose shard owns all slots up to and including bob's slot. */
static replica begin(bool cached, uint64_t seed)
{
    harness *r = fixture_new();
    mesh_slot slot = mesh_id_slot(mesh_conf_hash_key(r->conf), fixture_qualify(r, "bob"));
    store_core_destroy(&r->core);
    fixture_assign_remote_slots(r, (mesh_slot)(slot + 1));
    fixture_open_core(r);
    r->core->fsm->sharded = true;
    r->epoch = 2;
    fixture_with_router(r);
    fixture_hello(r, "bob", "phone", 0, UINT64_MAX);
    return (replica){ .r = r, .cached = cached, .rand = { seed } };
}

static uint64_t below(replica *p, uint64_t n)
{
    return mesh_rand_below(&p->rand, n);
}

/* Returns the ID of a chat on another shard. A receipt for such a chat becomes an outbox row, so every receipt is
 * visible in the stored data. */
static char *remote_chat(harness *r, size_t which)
{
    char name[16];
    for (unsigned n = 0;; n++) {
        assert_true(n < 1000);
        snprintf(name, sizeof name, "g:%zu-%u", which, n);
        char *chat = fixture_qualify(r, name);
        if (!store_fsm_owns_id(r->core->fsm, chat)) {
            return chat;
        }
    }
}

static void post_append(replica *p, size_t chat, const char *sender, Mesh__EntryKind kind)
{
    Mesh__Entry entry = fixture_entry(p->r, remote_chat(p->r, chat), ++p->seqs[chat], sender, "x");
    entry.kind = kind;
    Mesh__Recipient bob = MESH__RECIPIENT__INIT, *users[] = { &bob };
    bob.user = fixture_qualify(p->r, "bob");
    bob.prev = entry.seq - 1;
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = &entry;
    append.users = users;
    append.n_users = 1;
    MESH_MSG(msg, APPEND, append, &append);
    fixture_post(p->r, FIXTURE_R1, &msg);
    p->head++;
}

/* Acks bob's inbox up to `upto`. The ack shares a log entry with the appends posted since the last fixture_run. */
static void ack(replica *p, uint64_t upto)
{
    p->r->core->fsm->inbox_rewrites += p->cached ? 0 : 1;
    ASSERT_KIND(fixture_ack_delivered(p->r, "bob", "phone", upto), DONE);
    p->acked = upto;
}

static void drop_inbox(replica *p)
{
    store_fsm *fsm = p->r->core->fsm;
    store_user *bob;
    fixture_run(p->r);
    assert_int_equal(store_users_get(fsm->users, fixture_qualify(p->r, "bob"), &bob), MESH_OK);
    assert_true(store_inbox_drop(fsm, bob, 1000));
    store_rows_commit(fsm->rows);
}

static void step(replica *p)
{
    uint64_t what = below(p, 100);
    if (what < 60) {
        size_t chat = below(p, 10) == 0;
        const char *sender = below(p, 3) == 0 ? "bob" : "ann";
        post_append(p, chat, sender, below(p, 4) == 0 ? MESH__ENTRY_KIND__ENTRY_RENAMED : MESH__ENTRY_KIND__ENTRY_TEXT);
    } else if (what < 65) {
        drop_inbox(p);
    } else {
        ack(p, below(p, 2) == 0 ? p->head : p->acked + below(p, p->head - p->acked + 1));
    }
    if (below(p, 4) != 0) {
        fixture_run(p->r);
    }
    fixture_clear_seen(p->r);
}

TEST(random_acks_write_the_same_rows_with_and_without_the_tail)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        uint64_t digests[STEPS] = { 0 };
        for (int cached = 0; cached < 2; cached++) {
            replica p = begin(cached, seed);
            for (size_t i = 0; i < STEPS; i++) {
                step(&p);
                digests[i] = cached ? digests[i] : sim_disk_digest(p.r->disk);
                assert_int_equal(sim_disk_digest(p.r->disk), digests[i]);
            }
            assert_true(fixture_rows(p.r, "o") > STEPS / 20);
            fixture_destroy(p.r);
        }
    }
}

TEST(acks_older_than_the_tail_write_the_same_rows)
{
    uint64_t digests[2];
    for (int cached = 0; cached < 2; cached++) {
        replica p = begin(cached, 1);
        for (size_t i = 0; i < STORE_INBOX_TAIL_ROWS + 8; i++) {
            post_append(&p, 0, i < 8 ? "ann" : "bob", MESH__ENTRY_KIND__ENTRY_TEXT);
        }
        fixture_run(p.r);
        ack(&p, 8);
        assert_int_equal(fixture_rows(p.r, "o"), 1);
        digests[cached] = sim_disk_digest(p.r->disk);
        fixture_destroy(p.r);
    }
    assert_int_equal(digests[0], digests[1]);
}

TEST(ack_of_recent_entries_reads_no_inbox_rows)
{
    unsigned reads[2];
    for (int cached = 0; cached < 2; cached++) {
        replica p = begin(cached, 1);
        for (size_t i = 0; i < 5; i++) {
            post_append(&p, 0, "ann", MESH__ENTRY_KIND__ENTRY_TEXT);
        }
        fixture_run(p.r);
        unsigned before = sim_disk_reads(p.r->disk);
        ack(&p, p.head);
        reads[cached] = sim_disk_reads(p.r->disk) - before;
        fixture_destroy(p.r);
    }
    assert_int_equal(reads[0] - reads[1], 5);
}
