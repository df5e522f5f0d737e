/* Monitors Raft safety invariants during the whole simulation.
 *
 * Election safety: a shard has at most one leader per term. This is checked against the term in each message that only
 * a leader sends.
 *
 * One history: a store with other data than its shard (disaster.c) never leads while a router sends it requests.
 *
 * State machine safety: this is checked whenever a replica's applied index advances. The entries up to that index are
 * committed, so each must equal the entry of the first replica that applied it, even after restarts, snapshots and
 * membership changes. Applying is deterministic, so the digest of all non-Raft rows must also equal the digest that the
 * first replica had at the same index. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store.pb-c.h"
#include "store/core/core_state.h"
#include "store/kv/key.h"

typedef struct leadership {
    uint64_t term, raft_id; /* raft_id is 0 until it is known */
    const sim_node *leader;
} leadership;

/* For one log index: the hash of the Raft entry and the digest of the rows, taken from the first replica that applied
 * the entry. Both are 0 until a replica has applied it. */
typedef struct seen {
    uint64_t entry, digest;
    const sim_node *entry_by, *digest_by;
} seen;

typedef struct shard_record {
    leadership *leaderships;
    size_t n_leaderships, leaderships_cap;
    seen *seen; /* hashes of applied entries and rows, by log index */
    size_t n_seen;
} shard_record;

struct sim_invariants {
    shard_record *shards;
    uint64_t *looked; /* by node: the last log index that was checked */
    mesh_arena *arena;
    /* A difference between replicas was reported. Later differences follow from the first, so they are not reported. */
    bool complained;
};

void sim_invariants_init(sim *s)
{
    s->invariants = mesh_alloc(sizeof *s->invariants);
    s->invariants->shards = mesh_alloc(s->conf.shards * sizeof *s->invariants->shards);
    s->invariants->looked = mesh_alloc(s->n_nodes * sizeof *s->invariants->looked);
    s->invariants->arena = mesh_arena_new();
}

void sim_invariants_reset(sim *s)
{
    for (uint32_t i = 0; i < s->conf.shards; i++) {
        free(s->invariants->shards[i].leaderships);
        free(s->invariants->shards[i].seen);
        s->invariants->shards[i] = (shard_record){ 0 };
    }
}

void sim_invariants_fini(sim *s)
{
    sim_invariants_reset(s);
    mesh_arena_destroy(&s->invariants->arena);
    free(s->invariants->shards);
    free(s->invariants->looked);
    free(s->invariants);
}

/* ---- leaders ---- */

static void claim(sim *s, const sim_node *leader, uint64_t term, uint64_t raft_id)
{
    shard_record *j = &s->invariants->shards[leader->shard];
    for (size_t i = j->n_leaderships; i-- > 0;) {
        leadership *r = &j->leaderships[i];
        if (r->term != term) {
            continue;
        }
        if (r->leader != leader || (r->raft_id && raft_id && r->raft_id != raft_id)) {
            sim_violation(s, "shard %u has two leaders in term %" PRIu64 ": %s and %s", leader->shard, term,
                          r->leader->name, leader->name);
        }
        r->raft_id = r->raft_id ? r->raft_id : raft_id;
        return;
    }
    if (j->n_leaderships == j->leaderships_cap) {
        j->leaderships_cap = j->leaderships_cap ? j->leaderships_cap * 2 : 16;
        j->leaderships = mesh_realloc(j->leaderships, j->leaderships_cap * sizeof *j->leaderships);
    }
    j->leaderships[j->n_leaderships++] = (leadership){ term, raft_id, leader };
}

void sim_invariants_message(sim_node *to, mesh_peer from, const Mesh__Msg *msg)
{
    sim *s = to->s;
    const sim_node *by = &s->nodes[from];
    if (to->stranger && by->role == MESH_ROUTER && msg->body_case != MESH__MSG__BODY_GENERATIONS && to->store &&
        to->store->ready && !store_generation_in_doubt(to->store)) {
        sim_violation(s, "shard %u has a second leader: %s serves %s with other data", to->shard, to->name, by->name);
    }
    if (by->stranger) {
        return;
    }
    if (msg->body_case == MESH__MSG__BODY_LEADING && by->role == MESH_STORE) {
        claim(s, by, msg->leading->term, 0);
    } else if (msg->body_case == MESH__MSG__BODY_RAFT &&
               (msg->raft->kind == MESH__RAFT_KIND__RAFT_APPEND || msg->raft->kind == MESH__RAFT_KIND__RAFT_INSTALL ||
                msg->raft->kind == MESH__RAFT_KIND__RAFT_ELECT_NOW)) {
        claim(s, by, msg->raft->term, msg->raft->from);
    }
}

/* ---- applied entries ---- */

static seen *seen_at(shard_record *j, uint64_t index)
{
    if (index >= j->n_seen) {
        size_t n = j->n_seen ? j->n_seen : 256;
        while (n <= index) {
            n *= 2;
        }
        j->seen = mesh_realloc(j->seen, n * sizeof *j->seen);
        memset(j->seen + j->n_seen, 0, (n - j->n_seen) * sizeof *j->seen);
        j->n_seen = n;
    }
    return &j->seen[index];
}

static void log_key(uint64_t index, uint8_t key[10])
{
    key[0] = 0;
    key[1] = 'L';
    for (int i = 0; i < 8; i++) {
        key[2 + i] = (uint8_t)(index >> (56 - 8 * i));
    }
}

/* Checks that this store's committed entry at `index` equals the entry that was first seen at that index on any
 * replica. Entries that were already trimmed are skipped. */
static void check_entry(sim_node *n, uint64_t index)
{
    uint8_t key[10];
    log_key(index, key);
    uint64_t hash = sim_disk_row_hash(n->disk, (mesh_slice){ key, sizeof key });
    seen *was = seen_at(&n->s->invariants->shards[n->shard], index);
    if (hash && was->entry && was->entry != hash && !n->s->invariants->complained) {
        n->s->invariants->complained = true;
        sim_violation(n->s, "committed entry %" PRIu64 " of shard %u differs between %s and %s", index, n->shard,
                      n->name, was->entry_by->name);
    }
    if (hash && !was->entry) {
        was->entry = hash;
        was->entry_by = n;
    }
}

static void check_rows(sim_node *n, uint64_t index)
{
    uint64_t digest = sim_disk_digest(n->disk);
    sim_mix(n->s, index, digest); /* so that equal hashes of two builds show that they write the same rows */
    seen *was = seen_at(&n->s->invariants->shards[n->shard], index);
    if (was->digest && was->digest != digest && !n->s->invariants->complained && !n->s->has_planted_rows) {
        n->s->invariants->complained = true;
        sim_violation(n->s, "%s has different rows than %s after applying entry %" PRIu64 " of shard %u", n->name,
                      was->digest_by->name, index, n->shard);
    }
    if (!was->digest) {
        was->digest = digest;
        was->digest_by = n;
    }
}

static void check_tables(sim_node *n)
{
    uint8_t letter = sim_disk_undeclared_table(n->disk);
    if (letter && !n->s->invariants->complained) {
        n->s->invariants->complained = true;
        sim_violation(n->s, "%s wrote to table '%c', which store/kv/tables.h does not declare", n->name, letter);
    }
}

static void applied(void *arg, mesh_slice value)
{
    sim_node *n = arg;
    struct sim_invariants *invariants = n->s->invariants;
    ProtobufCMessage *row;
    if (n->stranger) {
        return;
    }
    mesh_arena_reset(invariants->arena);
    mesh_err err = mesh_wire_unpack(&store__applied_row__descriptor, value, invariants->arena, &row);
    assert(!err);
    uint64_t index = ((const Store__AppliedRow *)row)->index;
    uint64_t from = invariants->looked[n->self] < index ? invariants->looked[n->self] + 1 : index;
    for (uint64_t i = from; i <= index; i++) {
        check_entry(n, i);
    }
    invariants->looked[n->self] = index;
    check_rows(n, index);
    check_tables(n);
}

void sim_invariants_watch_disk(sim_node *n)
{
    store_key key;
    store_key_applied(&key);
    n->s->invariants->looked[n->self] = 0;
    sim_disk_watch(n->disk, store_key_slice(&key), applied, n);
}
