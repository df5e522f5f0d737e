/* What is known of each router before the first hint comes. */
#include "edge/source.h"

#include "edge/state.h"
#include "mesh/alloc.h"

edge_source *edge_source_new(const mesh_conf *conf)
{
    return mesh_alloc(mesh_conf_nodes(conf) * sizeof(edge_source));
}

void edge_source_begin(edge_core *core, mesh_time now)
{
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        core->sources[i].heard_at = core->sources[i].frame_at = now.mono;
    }
}
