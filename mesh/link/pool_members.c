/* Formats the states of the edge pool's members in the Prometheus text format. */
#include "mesh/link/pool_members.h"

#include <inttypes.h>

void mesh_pool_members_print(const mesh_pool_members *members, const mesh_conf *conf, const char *node, mesh_ms now,
                             mesh_buf *out)
{
    static const char *const states[] = {
        [MESH_POOL_CONNECTED] = "connected", [MESH_POOL_DRAINED] = "drained", [MESH_POOL_VANISHED] = "vanished"
    };
    const char *header = "# HELP parley_pool_member_start_time_seconds Unix time at which the latest process of an "
                         "edge pool's member started, by state: connected, drained, or vanished (for 10 minutes). "
                         "Routers report all states, and edges only the last.\n"
                         "# TYPE parley_pool_member_start_time_seconds gauge\n";
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_pool_member *m = &members->by_peer[i];
        bool expired = m->state == MESH_POOL_VANISHED && now - m->since >= MESH_POOL_VANISHED_MS;
        if (m->state == MESH_POOL_UNKNOWN || expired) {
            continue;
        }
        mesh_buf_puts(out, header);
        header = "";
        mesh_buf_printf(out,
                        "parley_pool_member_start_time_seconds{node=\"%s\",member=\"%s\",state=\"%s\"} %" PRIu64 "\n",
                        node, mesh_conf_node(conf, (mesh_peer)i)->name, states[m->state], m->started_ms / 1000);
    }
}
