/* Requests the chunks of a snapshot one by one. While a full part waits, it repeats the request for the latest chunk,
 * which keeps the store's session open. */
#include "store/archive/base_copy.h"

#include <sodium.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/text/utf8.h"
#include "mesh/wire/fault.h"
#include "store/replica/transfer.h"

#define REPEAT_MS 1000
#define TRIES 10 /* unanswered requests after which the copy fails */

struct store_base_copy {
    store_base_copy_conf conf;
    uint64_t session, chunks; /* `chunks` have been received */
    bool complete;            /* the last one too */
    unsigned tries;
    mesh_ms due;
    uint8_t chain[STORE_TRANSFER_SUM], digest[STORE_TRANSFER_SUM];
    crypto_generichash_state *hash; /* of all rows */
    mesh_buf rows;
    Store__ArchiveBase manifest;
    char failure[128];
};

store_base_copy *store_base_copy_new(const store_base_copy_conf *conf)
{
    store_base_copy *copy = mesh_alloc(sizeof *copy);
    copy->conf = *conf;
    copy->hash = aligned_alloc(_Alignof(crypto_generichash_state), sizeof *copy->hash);
    if (copy->hash == NULL) {
        abort();
    }
    (void)crypto_generichash_init(copy->hash, NULL, 0, sizeof copy->digest);
    store__archive_base__init(&copy->manifest);
    copy->manifest.digest = (ProtobufCBinaryData){ sizeof copy->digest, copy->digest };
    return copy;
}

static void end_session(store_base_copy *copy, mesh_out *out)
{
    if (copy->session != 0 && out != NULL) {
        Mesh__StateDone done = MESH__STATE_DONE__INIT;
        done.session = copy->session;
        MESH_MSG(msg, STATE_DONE, state_done, &done);
        mesh_out_put(out, copy->conf.store, &msg);
        copy->session = 0;
    }
}

void store_base_copy_destroy(store_base_copy **copy_p, mesh_out *out)
{
    store_base_copy *copy = *copy_p;
    if (copy != NULL) {
        end_session(copy, out);
        mesh_buf_fini(&copy->rows);
        free(copy->hash);
        free(copy);
        *copy_p = NULL;
    }
}

static bool is_full(const store_base_copy *copy)
{
    return copy->rows.size >= copy->conf.part_bytes;
}

static bool is_sum(ProtobufCBinaryData bytes, const uint8_t sum[STORE_TRANSFER_SUM])
{
    return bytes.len == STORE_TRANSFER_SUM && memcmp(bytes.data, sum, STORE_TRANSFER_SUM) == 0;
}

static void take_chunk(store_base_copy *copy, const Mesh__StateChunk *chunk)
{
    uint8_t sum[STORE_TRANSFER_SUM];
    store_transfer_sum(chunk, sum);
    store_transfer_chain(copy->chain, sum);
    if (!is_sum(chunk->sum, sum) || (chunk->last && !is_sum(chunk->digest, copy->chain)) ||
        chunk->index < copy->conf.wanted) {
        mesh_utf8_format(copy->failure, sizeof copy->failure, "the store sent an invalid snapshot");
        return;
    }
    copy->session = chunk->session;
    copy->chunks++;
    copy->complete = chunk->last;
    copy->manifest.index = chunk->index;
    copy->manifest.bytes += chunk->rows.len;
    mesh_buf_put(&copy->rows, chunk->rows.data, chunk->rows.len);
    copy->due = is_full(copy) ? copy->due : 0;
    (void)crypto_generichash_update(copy->hash, chunk->rows.data, chunk->rows.len);
    if (chunk->last) {
        (void)crypto_generichash_final(copy->hash, copy->digest, sizeof copy->digest);
    }
}

void store_base_copy_message(store_base_copy *copy, mesh_peer from, const Mesh__Msg *msg)
{
    if (from != copy->conf.store || msg->corr != copy->conf.corr || copy->complete || copy->failure[0] != '\0') {
        return;
    }
    copy->tries = 0;
    if (msg->body_case == MESH__MSG__BODY_FAULT) {
        mesh_utf8_format(copy->failure, sizeof copy->failure, "the store responded with %s: %s",
                         mesh_fault_get(msg->fault->code)->name, msg->fault->detail);
    } else if (msg->body_case == MESH__MSG__BODY_STATE_CHUNK && msg->state_chunk->chunk == copy->chunks + 1) {
        take_chunk(copy, msg->state_chunk);
    }
}

mesh_ms store_base_copy_turn(store_base_copy *copy, mesh_time now, mesh_out *out)
{
    if (copy->complete) {
        end_session(copy, out);
        return MESH_NEVER;
    }
    if (now.mono < copy->due || copy->failure[0] != '\0') {
        return copy->due;
    }
    if (copy->tries++ == TRIES) {
        mesh_utf8_format(copy->failure, sizeof copy->failure, "the store does not respond");
        return now.mono;
    }
    Mesh__StateAsk ask = MESH__STATE_ASK__INIT;
    ask.cluster = (char *)(uintptr_t)copy->conf.cluster;
    ask.shard = copy->conf.run.shard;
    ask.session = copy->session;
    ask.era = copy->conf.era;
    ask.wanted = copy->conf.wanted;
    ask.chunk = copy->chunks + !is_full(copy);
    ask.archive = true;
    MESH_MSG(msg, STATE_ASK, state_ask, &ask);
    msg.corr = copy->conf.corr;
    mesh_out_put(out, copy->conf.store, &msg);
    return copy->due = now.mono + REPEAT_MS;
}

const char *store_base_copy_failure(const store_base_copy *copy)
{
    return copy->failure[0] != '\0' ? copy->failure : NULL;
}

store_archive_object *store_base_copy_take(store_base_copy *copy)
{
    if (copy->rows.size == 0 || !(is_full(copy) || copy->complete)) {
        return NULL;
    }
    store_archive_object *part = store_archive_object_new(
        store_archive_object_part(copy->conf.run, ++copy->manifest.parts), NULL, mesh_buf_slice(&copy->rows));
    mesh_buf_clear(&copy->rows);
    copy->due = 0;
    return part;
}

const Store__ArchiveBase *store_base_copy_manifest(const store_base_copy *copy)
{
    return copy->complete && copy->rows.size == 0 ? &copy->manifest : NULL;
}

uint64_t store_base_copy_index(const store_base_copy *copy)
{
    return copy->manifest.index;
}
