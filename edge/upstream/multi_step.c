/* Requests that take several questions: edge/uplink_*.c and edge/handler/handle_media.c ask them here, and
 * edge/core/response.c brings the answers. */
#include "edge/upstream/multi_step.h"

#include <assert.h>

#include "edge/upstream/upstream.h"

void edge_multi_step_ask(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                         const Client__Request *request, Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer)
{
    edge_request *r = edge_upstream(turn, core, s, id, msg, key, answer);
    if (r != NULL) {
        mesh_wire_pack(request, &r->request);
    }
}

bool edge_multi_step_ask_more(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__Request *request, Mesh__Msg *msg, const char *key,
                              Mesh__Msg__BodyCase answer)
{
    mesh_fault refused;
    edge_request *r = edge_pending_ask(turn, core, s, id, msg, key, answer, &refused);
    if (r != NULL) {
        mesh_wire_pack(request, &r->request);
    }
    return r != NULL;
}
