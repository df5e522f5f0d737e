/* Counts log lines per second, and per user and kind. */
#include "edge/session/log_limit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"
#include "mesh/os/log.h"

#define KEY_SIZE (32 + MESH_QID_MAX + 1)

typedef struct period {
    mesh_ms ends_at;
    uint64_t omitted;
    char key[KEY_SIZE]; /* the kind, a space and the user */
} period;

struct edge_log_limit {
    mesh_table *periods; /* by key, oldest first */
    mesh_ms second_ends_at;
    uint64_t lines; /* in this second, including those over the limit */
};

edge_log_limit *edge_log_limit_new(const mesh_hash_key *key)
{
    edge_log_limit *limit = mesh_alloc(sizeof *limit);
    limit->periods = mesh_table_new(key);
    return limit;
}

void edge_log_limit_destroy(edge_log_limit **limit_p)
{
    edge_log_limit *limit = *limit_p;
    edge_log_limit_turn(limit, MESH_NEVER);
    mesh_table_destroy(&limit->periods);
    free(limit);
    *limit_p = NULL;
}

void edge_log_limit_turn(edge_log_limit *limit, mesh_ms now)
{
    if (limit->second_ends_at <= now) {
        if (limit->lines > EDGE_LOG_LIMIT_PER_SECOND) {
            mesh_log(MESH_INFO, "request_log_limited", "omitted=%" PRIu64, limit->lines - EDGE_LOG_LIMIT_PER_SECOND);
        }
        limit->lines = 0;
    }
    const period *p;
    while ((p = mesh_table_first(limit->periods)) != NULL && p->ends_at <= now) {
        if (p->omitted > 0) {
            const int kind_size = (int)strcspn(p->key, " ");
            mesh_log(MESH_INFO, "request_log_limited", "user=%s kind=%.*s omitted=%" PRIu64, p->key + kind_size + 1,
                     kind_size, p->key, p->omitted);
        }
        free(mesh_table_take(limit->periods));
    }
}

bool edge_log_limit_take(edge_log_limit *limit, const char *user, const char *kind, mesh_ms now)
{
    if (!mesh_log_wants(MESH_INFO)) {
        return false;
    }
    edge_log_limit_turn(limit, now);
    char key[KEY_SIZE];
    (void)snprintf(key, sizeof key, "%s %s", kind, user);
    period *p = mesh_table_get(limit->periods, mesh_table_str(key));
    if (p != NULL) {
        p->omitted++;
        return false;
    }
    if (limit->lines == 0) {
        limit->second_ends_at = now + 1000;
    }
    if (++limit->lines > EDGE_LOG_LIMIT_PER_SECOND) {
        return false;
    }
    p = mesh_alloc(sizeof *p);
    p->ends_at = now + EDGE_LOG_LIMIT_USER_MS;
    memcpy(p->key, key, strlen(key) + 1);
    mesh_table_put(limit->periods, mesh_table_str(p->key), p);
    return true;
}
