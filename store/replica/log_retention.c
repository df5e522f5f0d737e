/* A lagging replica asks the other stores to keep their log entries after some index. Such a request is called a
 * hold. This module sends this replica's hold and tracks those of the other stores. store/core/snapshot.c uses them to
 * limit log compaction. */
#include "store/replica/log_retention.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/replica/transfer.h"

typedef struct hold { /* another store's request that this store keep its Raft log entries */
    uint64_t index;   /* the requester needs the entries after this index; 0 if it needs none */
    /* The requester has saved the entries up to `tail` itself. If this store cannot keep all entries after `index`, it
     * keeps only those after `tail`. */
    uint64_t tail;
    mesh_ms until;
} hold;

struct store_log_retention {
    const mesh_conf *conf;
    mesh_peer self;
    size_t n;
    mesh_peer peers[MESH_REPLICAS_MAX]; /* all stores of the shard, including this one */
    hold holds[MESH_REPLICAS_MAX];      /* parallel to peers */
    /* The next three fields describe this replica's last request to the other stores to keep their logs. */
    uint64_t sent_index; /* the Raft log index in the request; 0 if none was sent or it was withdrawn */
    bool sent_copies;
    mesh_ms next_send_at;
};

store_log_retention *store_log_retention_new(const mesh_conf *conf, mesh_peer self)
{
    store_log_retention *retain = mesh_alloc(sizeof *retain);
    retain->conf = conf;
    retain->self = self;
    store_log_retention_nodes_added(retain);
    return retain;
}

void store_log_retention_nodes_added(store_log_retention *retain)
{
    retain->n = mesh_conf_stores(retain->conf, mesh_conf_node(retain->conf, retain->self)->shard, retain->peers);
}

void store_log_retention_destroy(store_log_retention **retain_p)
{
    free(*retain_p);
    *retain_p = NULL;
}

mesh_ms store_log_retention_send(store_log_retention *retain, uint64_t index, uint64_t tail, bool copies,
                                 const uint64_t *up, mesh_time now, mesh_out *out)
{
    bool changed = (index == 0) != (retain->sent_index == 0) || (index != 0 && copies != retain->sent_copies);
    if (changed || (index != 0 && now.mono >= retain->next_send_at)) {
        Mesh__StateHold body = MESH__STATE_HOLD__INIT;
        body.shard = mesh_conf_node(retain->conf, retain->self)->shard;
        body.index = index;
        body.tail = index != 0 ? tail : 0;
        MESH_MSG(msg, STATE_HOLD, state_hold, &body);
        for (size_t i = 0; i < retain->n; i++) {
            if (retain->peers[i] != retain->self && up[retain->peers[i]] != 0) {
                mesh_out_put(out, retain->peers[i], &msg);
            }
        }
        retain->sent_index = index;
        retain->sent_copies = copies;
        retain->next_send_at = now.mono + STORE_LOG_RETENTION_SEND_MS;
    }
    return index != 0 && retain->n > 1 ? retain->next_send_at : MESH_NEVER;
}

mesh_err store_log_retention_receive(store_log_retention *retain, mesh_peer peer, const Mesh__StateHold *msg,
                                     uint64_t first, mesh_time now)
{
    uint64_t tail = mesh_max(msg->index, msg->tail);
    if (!store_transfer_is_replica(retain->conf, retain->self, peer) || tail >= STORE_LOG_RETENTION_NONE ||
        msg->shard != mesh_conf_node(retain->conf, retain->self)->shard) {
        return MESH_MALFORMED;
    }
    for (size_t i = 0; i < retain->n; i++) {
        if (retain->peers[i] == peer && (msg->index == 0 || tail >= first)) {
            retain->holds[i] = (hold){ msg->index, tail, now.mono + STORE_TRANSFER_GRACE_MS };
        }
    }
    return MESH_OK;
}

bool store_log_retention_fits(uint64_t bytes, uint64_t entries, uint64_t limit)
{
    return bytes <= limit && entries <= STORE_LOG_RETENTION_ENTRIES;
}

size_t store_log_retention_holds(const store_log_retention *retain, uint64_t first, mesh_time now,
                                 store_log_hold holds[MESH_REPLICAS_MAX])
{
    size_t n = 0;
    for (size_t i = 0; i < retain->n; i++) {
        const hold *asked = &retain->holds[i];
        if (asked->index != 0 && now.mono < asked->until && asked->tail >= first) {
            holds[n++] = (store_log_hold){ asked->index >= first ? asked->index : asked->tail, asked->tail };
        }
    }
    return n;
}
