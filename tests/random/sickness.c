/* Checks that a healthy majority makes progress. The other faults end before anything is checked, so they cannot show
 * that one sick store stops its shard. */
#include "tests/random/plan.h"

#include <stdio.h>

#define SICK_MS 14000
#define DISK_PAUSE_MS 5000
#define LINK_PAUSE_MS 9000 /* a link must first time out */
#define SEND_EVERY_MS 300

static void sicken_disk(plan *p, const char *store)
{
    const store_kv_io io = (store_kv_io)plan_pick(p, STORE_KV_IOS);
    if (io == STORE_KV_IO_READ) {
        const unsigned iops = plan_pick(p, 2) ? 0 : 10 + plan_pick(p, 90);
        sim_disk_speed_at(p->s, store, (sim_disk_speed){ .read_us = 1000, .iops = iops, .evict_one_in = iops });
        sim_disk_evict_at(p->s, store);
        if (iops > 0) {
            return;
        }
    }
    sim_disk_delay_at(p->s, store, io, plan_pick(p, 2) ? SICK_MS : 50 + plan_pick(p, 2000), SICK_MS);
}

/* A delay of 0 makes the link hang. */
static void sicken_link(plan *p, const char *from, const char *to, mesh_ms delay)
{
    if (delay > 0) {
        sim_link_delay(p->s, from, to, delay);
    } else {
        sim_cut_one(p->s, from, to);
    }
}

/* Affects the store's links to the routers, to the other stores, or both, in one direction or both. */
static void sicken_links(plan *p, const char *store)
{
    enum { ROUTERS = 1, STORES = 2, INBOUND = 1, OUTBOUND = 2 };
    const unsigned peers = 1 + plan_pick(p, 3);
    const unsigned directions = 1 + plan_pick(p, 3);
    const mesh_ms delay = plan_pick(p, 2) ? 0 : 1 + plan_pick(p, 250);
    for (unsigned i = 0; i < p->routers + sim_stores(p->s); i++) {
        const bool is_router = i < p->routers;
        char peer[32];
        snprintf(peer, sizeof peer, is_router ? "router%u" : "store%u", is_router ? i + 1 : i - p->routers + 1);
        if ((peers & (is_router ? ROUTERS : STORES)) == 0) {
            continue;
        }
        if (directions & INBOUND) {
            sicken_link(p, peer, store, delay);
        }
        if (directions & OUTBOUND) {
            sicken_link(p, store, peer, delay);
        }
    }
}

static const sim_op *send_within(plan *p, sim_client *sender, mesh_ms limit)
{
    const sim_op *op = sim_send(sender, "nurse", "still there");
    if (!SIM_WAIT(p->s, limit, op->state == OP_DONE)) {
        sim_violation(p->s, "with a healthy majority, a send has not succeeded in %lld ms; last error %u",
                      (long long)limit, op->code);
    }
    return op;
}

/* Picks a store of the chat's shard, and usually its leader. */
static void pick_store(plan *p, const char *chat, char store[32])
{
    char qid[128];
    snprintf(qid, sizeof qid, "default/%s", chat);
    const uint32_t shard = sim_shard(p->s, qid);
    const char *leader = sim_leader(p->s, shard);
    if (leader != NULL && plan_pick(p, 3) > 0) {
        snprintf(store, 32, "%s", leader);
    } else {
        snprintf(store, 32, "store%u", shard * p->replicas + 1 + plan_pick(p, p->replicas));
    }
}

void plan_sickness(plan *p)
{
    char store[32];
    sim_moderation_silent(p->s, 0);
    sim_client *sender = sim_client_new(p->s, "patient", "phone");
    sim_hello(sender, NULL);
    sim_hello(sim_client_new(p->s, "nurse", "phone"), NULL);
    const sim_op *first = send_within(p, sender, DISK_PAUSE_MS);
    if (*sim_violations(p->s) != '\0') {
        return;
    }
    pick_store(p, sim_sent(first)->chat, store);
    const bool is_disk = plan_pick(p, 3) > 0;
    (is_disk ? sicken_disk : sicken_links)(p, store);
    for (mesh_ms end = sim_now(p->s) + SICK_MS; sim_now(p->s) < end; sim_run(p->s, SEND_EVERY_MS)) {
        (void)send_within(p, sender, is_disk ? DISK_PAUSE_MS : LINK_PAUSE_MS);
    }
    sim_disk_speed_at(p->s, store, (sim_disk_speed){ 0 }); /* only the clients of a disk-bound run expect `busy` */
    p->sickened++;
    sim_settle(p->s);
}
