/* Setup and teardown helpers for simulation tests. scenario_end heals all faults and runs the checker, so each test
 * also verifies that no message was lost, duplicated or reordered. */
#ifndef TESTS_SCENARIO_H
#define TESTS_SCENARIO_H

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"
#include "tests/fixtures/test.h"
#include "tests/simulator/sim.h"

/* Fails the test unless `cond` becomes true within `ms` of simulated time. */
#define WITHIN(s, ms, cond) assert_true(SIM_WAIT(s, ms, cond))

static inline sim *scenario_new(unsigned edges, unsigned routers, uint64_t seed)
{
    return sim_new((sim_conf){ .edges = edges, .routers = routers, .seed = seed });
}

/* Connects a new device to `edge` and waits until it is live. */
static inline sim_client *scenario_connect(sim *s, const char *user, const char *device, const char *edge)
{
    sim_client *c = sim_client_new(s, user, device);
    sim_hello(c, edge);
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static inline void scenario_end(sim **s_p)
{
    sim_settle(*s_p);
    sim_check(*s_p);
    assert_string_equal(sim_violations(*s_p), "");
    sim_destroy(s_p);
}

static inline unsigned long long scenario_metric(const mesh_stats *stats, const char *node, const char *name)
{
    mesh_buf text = { 0 };
    char want[96];
    snprintf(want, sizeof want, "\n%s{", name);
    mesh_stats_print(stats, node, &text);
    *mesh_buf_grow(&text, 1) = 0;
    const char *at = strstr((const char *)text.data, want);
    assert_non_null(at);
    unsigned long long value = strtoull(strchr(at, ' '), NULL, 10);
    mesh_buf_fini(&text);
    return value;
}

/* Returns an edge metric by its full name. */
static inline unsigned long long scenario_edge_metric(sim *s, const char *edge, const char *name)
{
    return scenario_metric(edge_core_stats(sim_edge(s, edge)), edge, name);
}

/* Returns a store metric by its full name, or 0 while the store is down or replacing its database. */
static inline unsigned long long scenario_store_metric(sim *s, const char *store, const char *name)
{
    store_core *core = sim_store_at(s, store);
    return core != NULL ? scenario_metric(store_core_stats(core), store, name) : 0;
}

/* Waits until the shard has a leader and copies its name. */
static inline void scenario_leader(sim *s, uint32_t shard, char name[32])
{
    WITHIN(s, 5000, sim_leader(s, shard));
    snprintf(name, 32, "%s", sim_leader(s, shard));
}

/* Waits for the operation to succeed and returns its ack. */
static inline const Client__Sent *scenario_acked(sim *s, sim_op *op, mesh_ms ms)
{
    WITHIN(s, ms, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_DONE);
    assert_non_null(sim_sent(op));
    return sim_sent(op);
}

/* Creates groups until one is stored on `shard`, and returns its ID. The other groups stay empty. */
static inline const char *scenario_group_at(sim *s, sim_client *owner, const char *members, uint32_t shard)
{
    for (int i = 0; i < 100; i++) {
        const char *chat = scenario_acked(s, sim_create(owner, "a group", members, false), 1000)->chat;
        char qid[100];
        snprintf(qid, sizeof qid, "default/%s", chat);
        if (sim_shard(s, qid) == shard) {
            return chat;
        }
    }
    fail_msg("no group is stored by shard %u", shard);
    return NULL;
}

#endif
