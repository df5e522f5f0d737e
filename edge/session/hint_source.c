/* Initializes the state that tracks each router's stream of presence, typing and read count updates. */
#include "edge/session/hint_source.h"

#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"

edge_hint_source *edge_hint_source_new(const mesh_conf *conf)
{
    return mesh_alloc(mesh_conf_capacity(conf) * sizeof(edge_hint_source));
}

void edge_hint_source_begin(edge_core *core, mesh_time now)
{
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        core->hint_sources[i].checked_at = core->hint_sources[i].frame_at = now.mono;
    }
}
