/* Fuzzes the router core with messages from an edge and from the stores of two shards. Each chunk is a selector byte
 * and a message. The low two bits select the sender: 1 the store of shard 0, 3 the store of shard 1, otherwise the
 * edge. With bit 2, the message is the response to the router's latest request, whose ID a fuzzer cannot guess. */
#include "router/core/core.h"
#include "tests/fuzz/fuzz.h"

typedef struct request {
    mesh_peer store;
    uint64_t corr;
} request;

static void note_request(void *latest, mesh_peer to, Mesh__Msg *msg, mesh_slice packed)
{
    (void)packed;
    if (to >= FUZZ_STORE && msg->corr != 0 && msg->body_case != MESH__MSG__BODY_LEASE) {
        *(request *)latest = (request){ to, msg->corr };
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static mesh_arena *arena;
    if (arena == NULL) {
        arena = mesh_arena_new();
    }
    router_core_conf conf = { .conf = fuzz_conf_nodes(), .self = FUZZ_ROUTER, .boot = 7 };
    mesh_time now = { 1000, 1700000000000 };
    mesh_out *out = mesh_out_new(mesh_conf_nodes(conf.conf));
    router_core *core = router_core_new(&conf, now);
    router_core_up(core, FUZZ_STORE, 3, now, out);
    router_core_up(core, FUZZ_STORE_2, 4, now, out);
    router_core_up(core, FUZZ_EDGE, 5, now, out);
    request latest = { FUZZ_STORE, 0 };
    mesh_slice rest = { data, size }, packed;
    while (fuzz_chunk(&rest, &packed)) {
        if (packed.size == 0) {
            continue;
        }
        static const mesh_peer speakers[] = { FUZZ_EDGE, FUZZ_STORE, FUZZ_EDGE, FUZZ_STORE_2 };
        bool responds = (packed.data[0] & 4) != 0;
        mesh_peer from = responds ? latest.store : speakers[packed.data[0] & 3];
        ProtobufCMessage *msg;
        packed.data++;
        packed.size--;
        mesh_arena_reset(arena);
        now.mono += 20;
        now.wall += 20;
        if (mesh_wire_unpack(&mesh__msg__descriptor, packed, arena, &msg) == MESH_OK) {
            if (responds) {
                ((Mesh__Msg *)msg)->corr = latest.corr;
            }
            fuzz_grow((Mesh__Msg *)msg, &packed, arena);
            const Mesh__Msg *decoded = (const Mesh__Msg *)msg;
            router_core_prefetch(core, &decoded, 1);
            router_core_message(core, from, decoded, packed, now, out);
        }
        (void)router_core_turn(core, now, out);
        (void)router_core_hints(core, now, out);
        (void)fuzz_drain_to(out, arena, note_request, &latest);
    }
    (void)router_core_stats(core);
    router_core_down(core, FUZZ_EDGE, now, out);
    router_core_down(core, FUZZ_STORE, now, out);
    router_core_destroy(&core);
    mesh_out_destroy(&out);
    return 0;
}
