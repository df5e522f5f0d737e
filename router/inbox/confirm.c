/* Batches the Delivered responses with which the router confirms deliveries to each store. */
#include "router/inbox/confirm.h"

#include "mesh/base/alloc.h"

typedef struct router_confirmations {
    size_t n;
    size_t bytes; /* total size of the deliveries whose confirmations are waiting */
    mesh_ms due;
    struct {
        uint64_t item;
        uint32_t parcel;
    } waiting[ROUTER_CONFIRM_MAX];
} router_confirmations;

router_confirmations *router_confirm_new(const mesh_conf *conf)
{
    return mesh_alloc(mesh_conf_peers(conf) * sizeof(router_confirmations));
}

void router_confirm_down(router_core *core, mesh_peer store)
{
    core->confirmations[store].n = core->confirmations[store].bytes = 0;
}

static void flush(const mesh_turn *turn, router_core *core, mesh_peer store)
{
    router_confirmations *c = &core->confirmations[store];
    for (size_t i = 0; i < c->n; i++) {
        Mesh__Delivered delivered = MESH__DELIVERED__INIT;
        delivered.item = c->waiting[i].item;
        delivered.parcel = c->waiting[i].parcel;
        MESH_MSG(msg, DELIVERED, delivered, &delivered);
        msg.epoch = mesh_ring_epoch(core->ring);
        mesh_out_put(turn->out, store, &msg);
    }
    c->n = c->bytes = 0;
}

void router_confirm_put(const mesh_turn *turn, router_core *core, mesh_peer store, const Mesh__Deliver *deliver,
                        size_t size)
{
    router_confirmations *c = &core->confirmations[store];
    if (c->n == 0) {
        c->due = turn->now.mono + ROUTER_CONFIRM_DELAY_MS;
    }
    c->waiting[c->n].item = deliver->item;
    c->waiting[c->n].parcel = deliver->parcel;
    c->n++;
    c->bytes += size;
    if (c->n == ROUTER_CONFIRM_MAX || c->bytes >= ROUTER_CONFIRM_BYTES) {
        flush(turn, core, store);
    }
}

mesh_ms router_confirm_turn(const mesh_turn *turn, router_core *core)
{
    mesh_ms next = MESH_NEVER;
    size_t n = mesh_conf_nodes(core->conf);
    for (mesh_peer store = 0; store < n; store++) {
        const router_confirmations *c = &core->confirmations[store];
        if (c->n == 0) {
            continue;
        }
        if (c->due <= turn->now.mono || core->leaving || mesh_out_has(turn->out, store)) {
            flush(turn, core, store);
        } else {
            next = mesh_earlier(next, c->due);
        }
    }
    return next;
}
