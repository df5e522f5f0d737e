/* edge/upstream/multi_step.h: client requests that take more than one question to the mesh, one after the other. The
 * client's request stays with each question. It and the answer say what comes next, so a step needs no state of its
 * own, and the answer may come from another router than the one before. */
#ifndef EDGE_MULTI_STEP_H
#define EDGE_MULTI_STEP_H

#include "edge/upstream/pending.h"

/* Ask the mesh as edge_upstream does. edge/core/response.c knows what the answer leads to. */
void edge_multi_step_ask(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                         const Client__Request *request, Mesh__Msg *msg, const char *key, Mesh__Msg__BodyCase answer);
/* The same for a further question of a request that was paid. False: the mesh has no room for it; nothing was said. */
bool edge_multi_step_ask_more(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                              const Client__Request *request, Mesh__Msg *msg, const char *key,
                              Mesh__Msg__BodyCase answer);

#endif
