/* edge/uplink_presence.h: requests about who may know whether the user is there: contacts, audience, status. */
#ifndef EDGE_UPLINK_PRESENCE_H
#define EDGE_UPLINK_PRESENCE_H

#include "edge/session.h"

void edge_uplink_contact_add(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__ContactAdd *add);
void edge_uplink_contact_remove(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                const Client__ContactRemove *remove);
void edge_uplink_contacts(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__Contacts *contacts);
void edge_uplink_audience(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__Audience *audience);
void edge_uplink_status(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                        const Client__Status *status);

#endif
