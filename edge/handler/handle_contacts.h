/* edge/handler/handle_contacts.h: requests about who may know whether the user is there: contacts, audience, status. */
#ifndef EDGE_HANDLE_CONTACTS_H
#define EDGE_HANDLE_CONTACTS_H

#include "edge/session/session.h"

void edge_handle_contact_add(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ContactAdd *add);
void edge_handle_contact_remove(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                const Client__ContactRemove *remove);
void edge_handle_contacts(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__Contacts *contacts);
void edge_handle_audience(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__Audience *audience);
void edge_handle_status(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                        const Client__Status *status);

#endif
