/* Finds the values that nodes below feature level 6 (mesh/version.h) would reject or drop:
 * - a user ID that is longer than 64 bytes or has a character outside [A-Za-z0-9_.:-]
 * - a content type of more than 64 bytes
 * - an attachment name of more than 255 bytes
 * - a reaction of more than 32 bytes
 *
 * Until all nodes support level 6 (mesh_ring_level), the edge rejects a request with such a value, and the store
 * does not write one to the Raft log. */
#ifndef MESH_WIDE_VALUES_H
#define MESH_WIDE_VALUES_H

#include "mesh/wire.h"

typedef struct mesh_wide_value {
    const char *field; /* name of the field */
    size_t size;       /* of the value, in bytes */
    size_t max;        /* the most bytes that older nodes accept in this field */
} mesh_wide_value;

/* Searches a message and its submessages for a value from the list above. Returns true and fills *found if there is
 * one. `qualified` says whether the message's IDs include the tenant. Values that are invalid at every feature level
 * are not reported, because the usual validation rejects them. */
bool mesh_wide_values_find(const void *message, bool qualified, mesh_wide_value *found);

#endif
