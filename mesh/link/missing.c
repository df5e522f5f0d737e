/* Formats missing links in the Prometheus text format. */
#include "mesh/link/missing.h"

#include <inttypes.h>

#include "mesh/num.h"

static void print_header(const mesh_missing *missing, const char *name, const char *help)
{
    mesh_buf_printf(missing->out, "# HELP parley_%s_%s %s\n# TYPE parley_%s_%s gauge\n", missing->kind, name, help,
                    missing->kind, name);
}

void mesh_missing_add(mesh_missing *missing, const char *peer, mesh_ms for_ms)
{
    if (missing->n == 0) {
        print_header(missing, "missing_seconds", "Time for which the node has been unable to connect to the peer.");
    }
    if (missing->n++ < MESH_MISSING_NAMED_MAX) {
        mesh_buf_printf(missing->out, "parley_%s_missing_seconds{node=\"%s\",peer=\"%s\"} %" PRId64 "\n", missing->kind,
                        missing->node, peer, mesh_later(for_ms, 0) / 1000);
    }
}

void mesh_missing_end(const mesh_missing *missing)
{
    print_header(missing, "missing_unnamed", "Missing connections beyond those that are listed by peer.");
    mesh_buf_printf(missing->out, "parley_%s_missing_unnamed{node=\"%s\"} %zu\n", missing->kind, missing->node,
                    missing->n - mesh_min(missing->n, MESH_MISSING_NAMED_MAX));
}
