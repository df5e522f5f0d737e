/* Says which feature level (mesh/version.h) a message between nodes needs.
 *
 * Until an upgrade is finalized, a shard's leader may run the previous release. That leader would copy a field that it
 * does not know into the log unchecked. Only the upgraded replicas would apply the field, and the rows would diverge.
 * The sender must therefore hold such a message back. An edge checks each client request against the ring's level
 * before it sends it, and a leader checks each request against its shard's level before it logs it.
 *
 * A *rule* gives the level of one field. A new kind of message is a field of Msg. The rules are in level_table.c. */
#ifndef MESH_LEVEL_H
#define MESH_LEVEL_H

#include <stdbool.h>

#include "mesh.pb-c.h"

typedef struct mesh_level_rule {
    const ProtobufCMessageDescriptor *message; /* at any depth of a Msg, but not inside a `bytes` field */
    const char *field;
    uint32_t level; /* needed if the field is set */
    /* Names the rule in errors. If `welcome.features` has this name, it is listed only from `level` on. */
    const char *feature;
    int first_value; /* for the new values of an enum: a lower value needs no level */
} mesh_level_rule;

extern const mesh_level_rule mesh_level_table[]; /* ends with a NULL message */

/* Returns a rule by which msg needs more than `level`, or NULL. Reads msg only if the table has a rule above `level`.
 */
const mesh_level_rule *mesh_level_unmet(const Mesh__Msg *msg, uint32_t level);
/* Returns false if a rule of this name needs more than `level`. Other senders call it before they set a field. */
bool mesh_level_allows(const char *feature, uint32_t level);

#define MESH_LEVEL_ERROR "%s: is available once the operator completes the upgrade with `parley cluster finalize`"

#endif
