/* store/replica/fetch.h: the receiving side of a copy: the rows of another replica of the shard, fetched chunk by chunk
 * into a database beside the live one (<path>/incoming, store/kv/kv.h). The giving side is store/replica/transfer.h.
 *
 * One chunk is requested at a time. It is checked and put on disk, together with a note of how far the copy is; then
 * the next one is requested. So a receiver that restarts continues from its note, if the giver still has the session.
 *
 * What goes wrong:
 *   no answer -> the same request again after STORE_FETCH_ASK_MS; after STORE_FETCH_TRIES requests, another peer
 *   the peer refuses, or its rows are older than what is wanted -> another peer
 *   the peer does not know the session, because it restarted -> from the first chunk, with the same peer
 *   a checksum, the digest or the rows are wrong -> counted; from the first chunk, with another peer
 *   no peer gave anything -> a rest of STORE_FETCH_REST_MS, then from the first chunk
 *   this disk fails or is full -> the fetch ends, and store_fetch_state has the error. Nothing else ends it early. */
#ifndef STORE_FETCH_H
#define STORE_FETCH_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "store/kv/kv.h"

#define STORE_FETCH_ASK_MS 2000
#define STORE_FETCH_TRIES 5
#define STORE_FETCH_REST_MS 1000
#define STORE_FETCH_PEERS 16

typedef struct store_fetch store_fetch;

typedef struct store_fetch_conf {
    const mesh_conf *conf;    /* borrowed for the object's life */
    mesh_peer self;           /* a store of the shard, or an operator */
    const char *path;         /* of the live database; copied */
    store_kv_options options; /* of the incoming database */
    uint64_t seed;            /* of correlation ids: another one in each process */
} store_fetch_conf;

typedef struct store_fetch_counts {
    uint64_t chunks, bytes; /* put on disk; bytes: of their rows */
    uint64_t rows_bad;      /* chunks that were wrong */
    uint64_t asks;          /* requests sent */
    uint64_t begun;         /* times from the first chunk */
    uint64_t resumed;       /* 1: continued from the note of an earlier process */
} store_fetch_counts;

/* Begin a copy, or continue the one that an earlier process left; if that cannot be continued, it is deleted.
 * peers[0..n): whom to request it from, best first (1 to STORE_FETCH_PEERS; copied). wanted (> 0): the lowest log index
 * that the rows may stand for. Never fails: see store_fetch_state. */
store_fetch *store_fetch_new(const store_fetch_conf *conf, const mesh_peer *peers, size_t n, uint64_t wanted,
                             mesh_time now);
/* This peer came up: it joins the list, if it is not there yet and there is room. */
void store_fetch_offer(store_fetch *fetch, mesh_peer peer);
/* The chunks on disk stay, for the next store_fetch_new. If there will be none: store_kv_incoming_discard. */
void store_fetch_destroy(store_fetch **fetch_p);

/* Is msg for store_fetch_message? That is a StateChunk, or a Fault that answers the open request. */
bool store_fetch_takes(const store_fetch *fetch, const Mesh__Msg *msg);
/* One such message from peer; late and doubled ones are ignored. Waits until the chunk is synced to disk. */
void store_fetch_message(store_fetch *fetch, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out);
/* What is due by time. Returns the next deadline, MESH_NEVER once the fetch has ended. */
mesh_ms store_fetch_turn(store_fetch *fetch, mesh_time now, mesh_out *out);

/* MESH_AGAIN: the copy is under way. MESH_OK: all rows are on disk and checked; call store_fetch_finish.
 * MESH_NO_SPACE, MESH_IO, MESH_CORRUPT: this disk failed. Destroy the fetch, discard the copy, and begin again when the
 * disk works. */
mesh_err store_fetch_state(const store_fetch *fetch);
uint64_t store_fetch_index(const store_fetch *fetch); /* the log index the rows stand for; 0 before the first chunk */
/* After MESH_OK, once: add extra (the rows that consensus needs; cleared for reuse) and mark the copy as complete. Only
 * destroy may follow. Then close the live database, store_kv_switch, and open it again. Danger: what is written to the
 * live database from here on is not in the new one. Errors: as store_kv_incoming_finish. */
MESH_MUST mesh_err store_fetch_finish(store_fetch *fetch, store_kv_batch *extra);
store_fetch_counts store_fetch_counted(const store_fetch *fetch);

#endif
