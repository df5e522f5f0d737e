/* Tracks each replica's confirmed index: how far that replica is known to have stored the committed log (see
 * store_confirmed). Replicas exchange these indexes to detect a disk that was rolled back (store/replica/group.h).
 *
 * The list of indexes is saved in one row, with the key \0C. Its value is a Store__ConfirmedRow, which holds the Raft
 * ID and confirmed index of each member.
 *
 * The row is written at most once per STORE_CONFIRMED_SAVE_MS and may lag. An outdated index is still correct, because
 * confirming an index also confirms all lower ones. The row is local to this replica and is not part of a snapshot. A
 * replica that installs a snapshot writes the row to the new database itself. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store.pb-c.h"
#include "store/consensus/consensus_priv.h"

static const uint8_t row_key[2] = { 0, 'C' };

static store_confirmed *find(const store_consensus *cons, uint64_t raft_id)
{
    for (size_t i = 0; i < cons->n_confirmed; i++) {
        if (cons->confirmed[i].raft_id == raft_id) {
            return (store_confirmed *)(uintptr_t)&cons->confirmed[i];
        }
    }
    return NULL;
}

uint64_t store_consensus_confirmed(const store_consensus *cons, uint64_t raft_id)
{
    const store_confirmed *c = find(cons, raft_id);
    return c != NULL ? c->index : 0;
}

size_t store_consensus_confirmed_all(const store_consensus *cons, store_confirmed list[STORE_MEMBERS_MAX])
{
    memcpy(list, cons->confirmed, cons->n_confirmed * sizeof *list);
    return cons->n_confirmed;
}

uint64_t store_consensus_confirmed_version(const store_consensus *cons)
{
    return cons->confirmed_version;
}

bool store_consensus_lost_entries(const store_consensus *cons)
{
    return store_consensus_confirmed(cons, cons->raft.id) > store_consensus_last_index(cons);
}

/* Returns a new item in the list of confirmed indexes. First removes the items of replicas that are no longer
 * members. */
static store_confirmed *add(store_consensus *cons)
{
    size_t kept = 0;
    for (size_t i = 0; i < cons->n_confirmed; i++) {
        if (consensus_member(cons, cons->confirmed[i].raft_id) != NULL) {
            cons->confirmed[kept++] = cons->confirmed[i];
        }
    }
    /* There is room for one more item, because the replica being added is a member that is not listed yet. */
    assert(kept < STORE_MEMBERS_MAX);
    cons->n_confirmed = kept + 1;
    return &cons->confirmed[kept];
}

void store_consensus_learn(store_consensus *cons, uint64_t raft_id, uint64_t index)
{
    store_confirmed *c = find(cons, raft_id);
    if (consensus_member(cons, raft_id) == NULL || index <= (c != NULL ? c->index : 0)) {
        return;
    }
    c = c != NULL ? c : add(cons);
    *c = (store_confirmed){ raft_id, index };
    cons->confirmed_version++;
}

void store_consensus_update_confirmed(store_consensus *cons)
{
    if (!store_consensus_leader(cons) || cons->raft.configuration.n < 2) {
        return;
    }
    uint64_t commit = raft_commit_index(&cons->raft);
    for (unsigned i = 0; i < cons->raft.configuration.n; i++) {
        uint64_t id = cons->raft.configuration.servers[i].id;
        /* For the leader itself, use the last index that is on its own disk. The commit index can be higher, because
         * the followers alone can form the majority that commits an entry. */
        uint64_t index = id == cons->raft.id ? cons->raft.last_stored : store_consensus_match(cons, id);
        store_consensus_learn(cons, id, mesh_min(index, commit));
    }
}

/* ---- the stored list of confirmed indexes ---- */

void consensus_confirmed_put(const store_consensus *cons, store_kv_batch *batch)
{
    uint64_t ids[STORE_MEMBERS_MAX], indexes[STORE_MEMBERS_MAX];
    mesh_buf value = { 0 };
    Store__ConfirmedRow row = STORE__CONFIRMED_ROW__INIT;
    for (size_t i = 0; i < cons->n_confirmed; i++) {
        ids[i] = cons->confirmed[i].raft_id;
        indexes[i] = cons->confirmed[i].index;
    }
    row.raft_ids = ids;
    row.indexes = indexes;
    row.n_raft_ids = row.n_indexes = cons->n_confirmed;
    mesh_wire_pack(&row, &value);
    store_kv_batch_put(batch, (mesh_slice){ row_key, sizeof row_key }, mesh_buf_slice(&value));
    mesh_buf_fini(&value);
}

mesh_err consensus_confirmed_load(store_consensus *cons)
{
    mesh_buf value = { 0 };
    ProtobufCMessage *message;
    mesh_arena_reset(cons->arena);
    mesh_err err = store_kv_get(cons->kv, (mesh_slice){ row_key, sizeof row_key }, &value);
    if (err == MESH_OK) {
        err = mesh_wire_unpack(&store__confirmed_row__descriptor, mesh_buf_slice(&value), cons->arena, &message);
    }
    if (err == MESH_OK) {
        const Store__ConfirmedRow *row = (const Store__ConfirmedRow *)message;
        if (row->n_raft_ids != row->n_indexes || row->n_raft_ids > STORE_MEMBERS_MAX) {
            err = MESH_CORRUPT;
        }
        for (size_t i = 0; err == MESH_OK && i < row->n_raft_ids; i++) {
            bool good = row->raft_ids[i] != 0 && find(cons, row->raft_ids[i]) == NULL;
            err = good ? MESH_OK : MESH_CORRUPT;
            cons->confirmed[cons->n_confirmed++] = (store_confirmed){ row->raft_ids[i], row->indexes[i] };
        }
    }
    mesh_buf_fini(&value);
    return err == MESH_NOT_FOUND ? MESH_OK : err == MESH_MALFORMED ? MESH_CORRUPT : err;
}

mesh_ms consensus_confirmed_due(const store_consensus *cons)
{
    return cons->confirmed_version != cons->saved_confirmed_version ? cons->save_at : MESH_NEVER;
}

void consensus_confirmed_save(store_consensus *cons, mesh_time now)
{
    if (now.mono >= consensus_confirmed_due(cons)) {
        consensus_confirmed_put(cons, cons->batch);
        (void)store_kv_write(cons->kv, cons->batch, true);
        cons->saved_confirmed_version = cons->confirmed_version;
        cons->save_at = now.mono + STORE_CONFIRMED_SAVE_MS;
    }
}
