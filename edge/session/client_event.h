/* edge/session/client_event.h: structs of the mesh as the client sees them: ids without their tenant. All is borrowed
 * from the arena and from the struct it was made of. */
#ifndef EDGE_CLIENT_EVENT_H
#define EDGE_CLIENT_EVENT_H

#include "client.pb-c.h"
#include "edge/session/session.h"
#include "mesh/fault.h"
#include "mesh/wire.h"

/* In which form a session gets an entry. A client without the feature `edits` gets the first form of all: messages as
 * they are now, without the fields that came with the feature, and of a change only that there is an entry. So does
 * everybody when another member has deleted a message for themselves alone. */
bool edge_client_event_has_forms(const Mesh__Entry *entry); /* false: both are the same */
edge_form edge_client_event_form(const edge_session *s, const Mesh__Entry *entry);
void edge_client_event_message(mesh_arena *arena, const Mesh__Entry *entry, edge_form form, Client__Message *out);
Client__Summary **edge_client_event_summaries(mesh_arena *arena, const edge_session *s, Mesh__Summary *const *chats,
                                              size_t n);
Client__Contact *edge_client_event_contact(mesh_arena *arena, const Mesh__Contact *from);
/* Items above `after`: into all lists and values of out, which is initialised. */
void edge_client_event_state(mesh_arena *arena, unsigned features, Mesh__StateItem *const *items, size_t n,
                             uint64_t after, Client__StateChanges *out);
Client__CardShown edge_client_event_card(const Mesh__Card *from);
char *edge_client_event_bare(const char *qid);

Client__Sent edge_client_event_sent(const Mesh__Sent *sent); /* borrows from it */
/* The error of a request, or of its message number `place`, from 1. why: "": the fault says it all. */
void edge_client_event_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, mesh_fault fault,
                              const char *why, size_t place);

#endif
