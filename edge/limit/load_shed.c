/* Counts the open requests of each shard, for edge/upstream/pending.c, and what was answered in this and in the last
 * EDGE_LOAD_SHED_MS. */
#include "edge/limit/load_shed.h"

#include <assert.h>
#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/num.h"

typedef struct shard {
    size_t open;
    size_t served; /* since `since` */
    /* In the EDGE_LOAD_SHED_MS before. It falls by half at most, so that a shard whose leader was replaced is not taken
     * for a slow one. */
    size_t served_before;
    mesh_ms since;
    mesh_ms heard_at; /* when it last served a request, or got one while it had none */
    bool slow;        /* what it served last had waited in a queue */
} shard;

struct edge_load_shed {
    size_t n;
    shard shards[];
};

edge_load_shed *edge_load_shed_new(size_t shards)
{
    size_t n = mesh_max(shards, 1);
    edge_load_shed *window = mesh_alloc(sizeof *window + n * sizeof *window->shards);
    window->n = n;
    return window;
}

void edge_load_shed_destroy(edge_load_shed **window_p)
{
    free(*window_p);
    *window_p = NULL;
}

/* A shard that the config does not have counts as the last one. */
static shard *find(edge_load_shed *window, uint32_t number)
{
    return &window->shards[mesh_min(number, window->n - 1)];
}

static shard *get(edge_load_shed *window, uint32_t number, mesh_ms now)
{
    shard *s = find(window, number);
    mesh_ms passed = (now - s->since) / EDGE_LOAD_SHED_MS;
    if (passed > 0) {
        s->served_before = mesh_max(s->served, s->served_before / 2) >> mesh_earlier(passed - 1, 31);
        s->served = 0;
        s->since = now;
    }
    return s;
}

bool edge_load_shed_open(edge_load_shed *window, uint32_t number, mesh_ms now)
{
    shard *s = get(window, number, now);
    s->heard_at = s->open == 0 ? now : s->heard_at;
    bool slow = s->slow || now - s->heard_at > EDGE_LOAD_SHED_SLOW;
    if (slow && s->open >= mesh_max(mesh_max(s->served, s->served_before), EDGE_LOAD_SHED_MIN)) {
        return false;
    }
    s->open++;
    return true;
}

void edge_load_shed_add(edge_load_shed *window, uint32_t number, mesh_ms now)
{
    shard *s = get(window, number, now);
    s->heard_at = s->open == 0 ? now : s->heard_at;
    s->open++;
}

void edge_load_shed_served(edge_load_shed *window, uint32_t number, mesh_ms asked, mesh_ms now)
{
    shard *s = get(window, number, now);
    s->served++;
    s->heard_at = now;
    s->slow = now - asked > EDGE_LOAD_SHED_SLOW;
}

void edge_load_shed_close(edge_load_shed *window, uint32_t number)
{
    shard *s = find(window, number);
    assert(s->open > 0);
    s->open--;
}
