/* Fuzzes the edge core with client requests, router messages and the responses of a store. The input is split into
 * chunks (see fuzz_chunk), each a selector byte and data. The selector's low three bits are one of the steps below, and
 * its other bits are the number N. */
#include "tests/fuzz/alter.h"
#include "tests/fuzz/cluster.h"
#include "tests/fuzz/fuzz.h"

enum {
    ROUTER,   /* the data is a message from the router */
    JSON,     /* frames from the JSON client */
    PROTOBUF, /* frames from the protobuf client */
    OPEN,     /* opens new sessions for both clients; the data is a name for fuzz_cluster_credential */
    BACKEND,  /* a request for fuzz_cluster_post */
    ALTER,    /* after N more responses, changes the next one with fuzz_alter */
    REPLACE,  /* the same, but the data is a message that takes the place of the response */
    WAIT      /* N seconds pass */
};

static struct {
    fuzz_cluster *cluster;
    edge_session_id clients[2]; /* sessions of the JSON client and the protobuf client */
    unsigned change, skip;      /* the pending ALTER or REPLACE, and its N */
    mesh_slice change_data;
} edge;

static Mesh__Msg *decode(mesh_slice *bytes, mesh_arena *arena)
{
    ProtobufCMessage *msg = NULL;
    if (mesh_wire_unpack(&mesh__msg__descriptor, *bytes, arena, &msg) == MESH_OK) {
        fuzz_grow((Mesh__Msg *)msg, bytes, arena);
    }
    return (Mesh__Msg *)msg;
}

static void change_response(Mesh__Msg *msg, mesh_arena *arena)
{
    if (msg->corr == 0 || edge.skip-- > 0) {
        return;
    }
    edge.cluster->intercept = NULL;
    if (edge.change == ALTER) {
        fuzz_alter(&msg->done->base, edge.change_data, arena); /* all bodies share one union */
        return;
    }
    Mesh__Msg *other = decode(&edge.change_data, arena);
    if (other != NULL) {
        other->corr = msg->corr;
        *msg = *other;
    }
}

static void write_clients(const fuzz_cluster *c)
{
    edge_session_id id;
    while (edge_core_next_ready(c->edge, &id)) {
        uint16_t code = 0;
        const char *reason = NULL;
        size_t n = edge_core_pending(c->edge, id, &code, &reason).size;
        if (n > 0) {
            edge_core_wrote(c->edge, id, n, c->now, c->out);
        }
        if (code != 0) {
            edge_core_closed(c->edge, id, c->now, c->out);
            for (int i = 0; i < 2; i++) {
                edge.clients[i] = edge.clients[i] == id ? 0 : edge.clients[i];
            }
        } else if (n == 0) {
            break;
        }
    }
}

static void step(fuzz_cluster *c, unsigned kind, unsigned n, mesh_slice bytes, mesh_arena *arena)
{
    const Mesh__Msg *msg = kind == ROUTER ? decode(&bytes, arena) : NULL;
    if (msg != NULL) {
        edge_core_prefetch(c->edge, &msg, 1);
        edge_core_message(c->edge, c->router, msg, bytes, c->now, c->out);
    } else if ((kind == JSON || kind == PROTOBUF) && edge.clients[kind - JSON] != 0) {
        edge_core_input(c->edge, edge.clients[kind - JSON], bytes, c->now, c->out);
    } else if (kind == OPEN) {
        const char *token = fuzz_cluster_credential(bytes);
        (void)!edge_core_open(c->edge, EDGE_JSON, token, c->now, &edge.clients[0]);
        (void)!edge_core_open(c->edge, EDGE_PROTOBUF, token, c->now, &edge.clients[1]);
    } else if (kind == BACKEND) {
        (void)fuzz_cluster_post(bytes);
    } else if (kind == ALTER || kind == REPLACE) {
        edge.change = kind;
        edge.skip = n;
        edge.change_data = bytes;
        c->intercept = change_response;
        return;
    }
    fuzz_cluster_run(kind == WAIT ? (mesh_ms)n * 1000 : 20);
    write_clients(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_arena *arena = mesh_arena_new();
    edge.cluster = fuzz_cluster_start();
    edge.clients[0] = edge.clients[1] = 0;
    mesh_slice rest = { data, size }, chunk;
    while (fuzz_chunk(&rest, &chunk)) {
        if (chunk.size > 0) {
            mesh_slice bytes = { chunk.data + 1, chunk.size - 1 };
            step(edge.cluster, chunk.data[0] % 8u, chunk.data[0] / 8u, bytes, arena);
            mesh_arena_reset(arena);
        }
    }
    fuzz_cluster_stop();
    mesh_arena_destroy(&arena);
    return 0;
}
