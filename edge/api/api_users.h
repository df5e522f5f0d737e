/* edge/uplink_user.h: what only the app's backend may do with people: make them known, void their tokens, and erase
 * them. To export them: edge/export.h. An API key needs a right for each (edge/api_rights.h). */
#ifndef EDGE_UPLINK_USER_H
#define EDGE_UPLINK_USER_H

#include "edge/session.h"

/* Between the revocation of somebody's tokens and the erasing: what they had just sent is stored by then. */
#define EDGE_ERASE_QUIET_MS 2000

void edge_uplink_user_set(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                          const Client__UserSet *set);
void edge_uplink_user_revoke(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__UserRevoke *revoke);
/* First the user's tokens are voided, which closes their sessions. */
void edge_uplink_user_erase(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                            const Client__UserErase *erase);
void edge_uplink_user_revoked(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__UserErase *erase);
void edge_uplink_user_due(const mesh_turn *turn, edge_core *core, edge_session *s); /* s->web->erase_at has come */
void edge_uplink_user_erased(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                             const Client__UserErased *erased);

#endif
