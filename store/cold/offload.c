/* Builds, uploads and commits segments. */
#include "store/cold/offload.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "store/apply/cold/cold_block.h"
#include "store/cold/range.h"
#include "store/cold/segment.h"
#include "store/cold/sweep.h"

#define BLOCK_ROWS 16 /* what applying a block costs in addition to its entries */

typedef struct block {
    store_cold_range range;
    uint32_t offset, size;
    uint8_t key[STORE_COLD_KEY_SIZE];
} block;

typedef struct store_cold_offload {
    enum { BUILDING, WRITING, READING, DELIVERING, COMMITTING } phase;
    store_cold_finder finder;
    char name[STORE_COLD_NAME_MAX + 1];
    mesh_buf bytes;     /* the segment; empty while a job has it */
    mesh_buf blocks;    /* an array of `block` */
    size_t size;        /* of the segment */
    size_t logged;      /* bytes of `blocks` */
    uint64_t outbox_to; /* the last log index whose deliveries must be complete */
    mesh_ms outbox_deadline;
} store_cold_offload;

static void move_bytes(mesh_buf *to, mesh_buf *from)
{
    mesh_buf_fini(to);
    *to = *from;
    *from = (mesh_buf){ 0 };
}

static void add_block(store_cold_context *cx, store_cold_offload *o)
{
    block b = { .range = o->finder.range, .offset = (uint32_t)o->bytes.size };
    cx->conf->random(b.key, sizeof b.key);
    store_cold_block_seal(mesh_buf_slice(&cx->plain), b.key, &o->bytes);
    b.size = (uint32_t)o->bytes.size - b.offset;
    mesh_buf_put(&o->blocks, &b, sizeof b);
}

static void write_segment(store_cold_visit *v, store_cold_offload *o)
{
    store_cold_context *cx = v->cx;
    store_cold_segment_id id = { v->slot, store_fsm_era(cx->fsm, v->slot), (uint64_t)cx->now.wall,
                                 (uint32_t)mesh_rand_next(&cx->rand) };
    store_cold_segment_name(id, o->name);
    store_cold_job *job = store_cold_job_new(STORE_COLD_PUT, o->name);
    o->size = o->bytes.size;
    move_bytes(&job->data, &o->bytes);
    store_cold_visit_start(v, &job, STORE_COLD_MUST_REACH);
    o->outbox_to = 0;
    o->phase = WRITING;
}

/* Returns true if nothing is left that is worth a segment. */
static bool build(store_cold_visit *v, store_cold_offload *o)
{
    if (!o->finder.done && store_cold_range_find(v, &o->finder)) {
        add_block(v->cx, o);
    }
    bool full = o->bytes.size + STORE_COLD_SEALED_MAX > STORE_COLD_SEGMENT_MAX ||
                o->blocks.size == STORE_COLD_OFFLOAD_BLOCKS * sizeof(block);
    bool enough = o->bytes.size > 0 && (!v->task->daily || o->bytes.size >= v->cx->conf->segment_min_bytes);
    if (full || (o->finder.done && enough)) {
        write_segment(v, o);
        return false;
    }
    return o->finder.done;
}

static void read_back(store_cold_visit *v, store_cold_offload *o)
{
    store_cold_job *job = store_cold_job_new(STORE_COLD_GET, o->name);
    job->size = o->size;
    store_cold_sweep_add_object(v, o->name, o->size);
    store_cold_visit_start(v, &job, STORE_COLD_MUST_REACH);
    o->phase = READING;
}

/* Returns true if deliveries that came with the slot from another shard have not entered the outbox yet. */
static bool has_moved_deliveries(store_cold_visit *v)
{
    store_key prefix;
    store_key_slot_rows(&prefix, STORE_TABLE_MOVED_DELIVERY, v->slot);
    store_scan scan = store_scan_prefix(v->cx->fsm->kv, &prefix);
    store_scan_next(&scan);
    return !store_fsm_close_scan(v->cx->fsm, &scan);
}

static uint64_t oldest_undelivered(store_cold_context *cx)
{
    store_key key;
    store_key_outbox(&key, cx->outbox_from); /* skips the tombstones of the rows that were delivered earlier */
    store_scan scan = store_scan_numbered(cx->fsm->kv, &key);
    cx->outbox_from = store_scan_next(&scan) ? store_key_number(scan.key) : cx->fsm->applied + 1;
    store_fsm_close_scan(cx->fsm, &scan);
    return cx->outbox_from;
}

static void await_outbox(store_cold_visit *v, store_cold_offload *o)
{
    if (o->outbox_to == 0 && !has_moved_deliveries(v)) {
        o->outbox_to = v->cx->fsm->applied;
    }
    if (o->outbox_to != 0 && oldest_undelivered(v->cx) > o->outbox_to) {
        o->phase = COMMITTING;
    } else if (v->cx->now.mono >= o->outbox_deadline) {
        store_cold_visit_fail(v, "messages are still waiting for delivery; check `parley cluster status`");
    } else {
        v->rows = 0;
    }
}

static void log_block(store_cold_visit *v, store_cold_offload *o, block *b)
{
    uint8_t hash[STORE_COLD_HASH_SIZE];
    if (o->bytes.size != o->size ||
        !store_cold_block_open((mesh_slice){ o->bytes.data + b->offset, b->size }, b->key, &v->cx->plain)) {
        store_cold_visit_fail(v, "the cold store did not return a new segment as it was written");
        return;
    }
    store_cold_block_hash(mesh_buf_slice(&v->cx->plain), hash);
    Mesh__ColdOffload offload = MESH__COLD_OFFLOAD__INIT;
    offload.chat = b->range.chat;
    offload.first_seq = b->range.first;
    offload.last_seq = b->range.last;
    offload.head_seq = b->range.head_seq;
    offload.segment = o->name;
    offload.offset = b->offset;
    offload.size = b->size;
    offload.key = (ProtobufCBinaryData){ sizeof b->key, b->key };
    offload.hash = (ProtobufCBinaryData){ sizeof hash, hash };
    MESH_MSG(msg, COLD_OFFLOAD, cold_offload, &offload);
    msg.key = offload.chat;
    store_cold_context_log(v->cx, &msg);
    v->rows -= BLOCK_ROWS + (long)(b->range.last - b->range.first + v->cx->plain.size / 1024);
}

static void commit(store_cold_visit *v, store_cold_offload *o)
{
    for (block b; o->logged < o->blocks.size && v->rows > 0 && !v->failed; o->logged += sizeof b) {
        memcpy(&b, o->blocks.data + o->logged, sizeof b);
        log_block(v, o, &b);
    }
    if (o->logged == o->blocks.size) {
        o->logged = o->blocks.size = o->bytes.size = 0;
        o->phase = BUILDING;
    }
}

bool store_cold_offload_step(store_cold_visit *v)
{
    if (v->offload == NULL) {
        v->offload = mesh_alloc(sizeof *v->offload);
        v->offload->finder.arena = mesh_arena_new();
    }
    store_cold_offload *o = v->offload;
    switch (o->phase) {
    case BUILDING:
        return build(v, o);
    case WRITING:
        read_back(v, o);
        break;
    case READING:
        move_bytes(&o->bytes, &v->result->data);
        o->outbox_deadline = v->cx->now.mono + STORE_COLD_OFFLOAD_OUTBOX_MS;
        o->phase = DELIVERING;
        store_cold_visit_probe(v);
        break;
    case DELIVERING:
        await_outbox(v, o);
        break;
    case COMMITTING:
        commit(v, o);
        break;
    }
    return false;
}

void store_cold_offload_applied(store_cold_visit *v, const Mesh__ColdOffload *offload)
{
    if (v->offload != NULL && strcmp(offload->segment, v->offload->name) == 0) {
        const uint32_t entries = store_cold_block_entries(offload->first_seq, offload->last_seq);
        store_cold_visit_count(v, entries, offload->size);
        store_cold_sweep_add_block(v, offload->segment, offload->offset, offload->size, entries);
    }
}

void store_cold_offload_clear(store_cold_visit *v)
{
    if (v->offload != NULL) {
        mesh_arena_destroy(&v->offload->finder.arena);
        mesh_buf_fini(&v->offload->bytes);
        mesh_buf_fini(&v->offload->blocks);
        free(v->offload);
        v->offload = NULL;
    }
}
