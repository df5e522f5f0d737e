/* Converts libraft's outgoing messages to Mesh__Raft messages and passes them to the send callback.
 *
 * libraft produces one AppendEntries for all pending entries. This file splits it into self-contained messages of up
 * to STORE_APPEND_SOFT_MAX bytes. An entry that changes the group's membership (RAFT_CHANGE) must come first in its
 * message. Otherwise libraft on the receiver computes the wrong log index for that entry.
 *
 * Entries beyond STORE_APPEND_BURST bytes are not sent. The resulting gap makes the receiver reject the next
 * AppendEntries, and libraft then resends the missing entries. */
#include <string.h>

#include "store/consensus/consensus_priv.h"

static void send_one(const store_consensus *cons, const struct raft_message *m, const Mesh__Raft *msg)
{
    cons->send(cons->arg, m->server_id, m->server_address, msg);
}

/* Fills msg with up to n entries that follow msg->index. Returns their number and sets *bytes_p to their payload
 * size. */
static size_t put_entries(store_consensus *cons, Mesh__Raft *msg, uint64_t n, size_t *bytes_p)
{
    mesh_buf row = { 0 };
    size_t bytes = 0, k = 0;
    mesh_arena_reset(cons->arena);
    msg->entries = mesh_arena_alloc(cons->arena, STORE_APPEND_ENTRIES * sizeof *msg->entries);
    while (k < n && k < STORE_APPEND_ENTRIES) {
        consensus_entry entry;
        if (consensus_entry_get(cons, msg->index + 1 + k, &row, &entry) != MESH_OK) {
            /* The entry cannot be read, for example because compaction has deleted it. Send the entries collected so
             * far, which may be none. The follower's response tells libraft how many arrived. */
            break;
        }
        if (k > 0 && (entry.type == RAFT_CHANGE || bytes + entry.payload.size > STORE_APPEND_SOFT_MAX)) {
            break;
        }
        Mesh__RaftEntry *e = mesh_arena_alloc(cons->arena, sizeof *e);
        mesh__raft_entry__init(e);
        e->term = entry.term;
        e->type = entry.type;
        e->payload.len = entry.payload.size;
        e->payload.data = (uint8_t *)(uintptr_t)entry.payload.data;
        if (row.size > 0) {
            e->payload.data = mesh_arena_alloc_uninit(cons->arena, entry.payload.size + 1);
            memcpy(e->payload.data, entry.payload.data, entry.payload.size);
            mesh_buf_clear(&row);
        }
        msg->entries[k++] = e;
        bytes += entry.payload.size;
    }
    mesh_buf_fini(&row);
    msg->n_entries = k;
    *bytes_p = bytes;
    return k;
}

static void send_append(store_consensus *cons, const struct raft_message *m, Mesh__Raft *msg)
{
    const struct raft_append_entries *a = &m->append_entries;
    uint64_t left = a->n_entries;
    size_t burst = 0, bytes = 0;
    msg->kind = MESH__RAFT_KIND__RAFT_APPEND;
    msg->term = a->term;
    msg->index = a->prev_log_index;
    msg->index_term = a->prev_log_term;
    msg->commit = a->leader_commit;
    do {
        size_t k = left > 0 ? put_entries(cons, msg, left, &bytes) : 0;
        send_one(cons, m, msg);
        if (k == 0) {
            return;
        }
        msg->index += k;
        msg->index_term = msg->entries[k - 1]->term;
        left -= k;
        burst += bytes;
    } while (left > 0 && burst < STORE_APPEND_BURST);
}

static void send_install(store_consensus *cons, const struct raft_message *m, Mesh__Raft *msg)
{
    const struct raft_install_snapshot *i = &m->install_snapshot;
    if (i->last_index != cons->snapshot.index) {
        /* Skip this outdated offer. A newer snapshot is being written, and libraft offers that one once it is
         * durable. */
        return;
    }
    msg->kind = MESH__RAFT_KIND__RAFT_INSTALL;
    msg->term = i->term;
    msg->index = i->last_index;
    msg->index_term = i->last_term;
    msg->conf_index = cons->snapshot.conf_index;
    msg->conf.data = cons->snapshot.conf.data;
    msg->conf.len = cons->snapshot.conf.size;
    send_one(cons, m, msg);
}

static void send_vote(store_consensus *cons, const struct raft_message *m, Mesh__Raft *msg)
{
    const struct raft_request_vote *v = &m->request_vote;
    msg->kind = MESH__RAFT_KIND__RAFT_VOTE;
    msg->term = v->term;
    msg->index = v->last_log_index;
    msg->index_term = v->last_log_term;
    msg->pre_vote = v->pre_vote;
    msg->disrupt = v->disrupt_leader;
    send_one(cons, m, msg);
}

/* Returns the term to put in a RequestVote response. For a pre-vote, libraft echoes the term that the candidate
 * requested. If this replica refuses the pre-vote and is in a later term, it reports its own term instead. Without
 * that, a candidate might keep requesting an outdated term, even if it is the only replica that can be elected. */
static uint64_t voted_term(const store_consensus *cons, const struct raft_request_vote_result *v)
{
    uint64_t term = raft_current_term(&cons->raft);
    return v->pre_vote && !v->vote_granted && v->term < term ? term : v->term;
}

static void send_message(store_consensus *cons, const struct raft_message *m)
{
    Mesh__Raft msg = MESH__RAFT__INIT;
    msg.shard = cons->shard;
    msg.from = cons->raft.id;
    msg.to = m->server_id;
    msg.from_address = cons->raft.address;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        send_vote(cons, m, &msg);
        return;
    case RAFT_APPEND_ENTRIES:
        send_append(cons, m, &msg);
        return;
    case RAFT_INSTALL_SNAPSHOT:
        send_install(cons, m, &msg);
        return;
    case RAFT_REQUEST_VOTE_RESULT:
        msg.kind = MESH__RAFT_KIND__RAFT_VOTED;
        msg.term = voted_term(cons, &m->request_vote_result);
        msg.granted = m->request_vote_result.vote_granted;
        msg.pre_vote = m->request_vote_result.pre_vote;
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        msg.kind = MESH__RAFT_KIND__RAFT_APPENDED;
        msg.term = m->append_entries_result.term;
        msg.index = m->append_entries_result.last_log_index;
        msg.rejected = m->append_entries_result.rejected;
        break;
    case RAFT_TIMEOUT_NOW:
        msg.kind = MESH__RAFT_KIND__RAFT_ELECT_NOW;
        msg.term = m->timeout_now.term;
        msg.index = m->timeout_now.last_log_index;
        msg.index_term = m->timeout_now.last_log_term;
        break;
    }
    send_one(cons, m, &msg);
}

void consensus_send_messages(store_consensus *cons)
{
    for (unsigned i = 0; cons->send != NULL && i < cons->update.messages.n; i++) {
        send_message(cons, &cons->update.messages.batch[i]);
    }
}
