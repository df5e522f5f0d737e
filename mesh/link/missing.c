/* Formats missing links in the Prometheus text format. */
#include "mesh/link/missing.h"

#include <inttypes.h>

#include "mesh/base/num.h"

void mesh_missing_add(mesh_missing *missing, const char *peer, mesh_ms for_ms)
{
    if (missing->n == 0) {
        mesh_buf_printf(missing->out,
                        "# HELP parley_%s_missing_seconds How long this node has been unable to connect to the peer, "
                        "which may be stopped. Only the connecting end reports it, and only while it is missing.\n"
                        "# TYPE parley_%s_missing_seconds gauge\n",
                        missing->kind, missing->kind);
    }
    if (missing->n++ < MESH_MISSING_NAMED_MAX) {
        mesh_buf_printf(missing->out, "parley_%s_missing_seconds{node=\"%s\",peer=\"%s\"} %" PRId64 "\n", missing->kind,
                        missing->node, peer, mesh_later(for_ms, 0) / 1000);
    }
}

void mesh_missing_end(const mesh_missing *missing)
{
    mesh_buf_printf(missing->out,
                    "# HELP parley_%s_missing_unnamed Missing connections beyond the 64 that are listed by peer.\n"
                    "# TYPE parley_%s_missing_unnamed gauge\n",
                    missing->kind, missing->kind);
    mesh_buf_printf(missing->out, "parley_%s_missing_unnamed{node=\"%s\"} %zu\n", missing->kind, missing->node,
                    missing->n - mesh_min(missing->n, MESH_MISSING_NAMED_MAX));
}
