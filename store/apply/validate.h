/* store/apply/validate.h: checks the messages of routers before they go into the log or read rows, and those of the log
 * before they are applied. Everything in them comes from outside. */
#ifndef STORE_VALIDATE_H
#define STORE_VALIDATE_H

#include <stdbool.h>

#include "mesh/fault.h"
#include "mesh/wire.h"

typedef enum store_kind {
    STORE_KIND_UNKNOWN,
    STORE_KIND_WRITE, /* goes through the log */
    STORE_KIND_READ,  /* answered from the rows, when it is certain that this replica leads */
    STORE_KIND_OTHER, /* lease, delivered, ring */
    STORE_KIND_ANSWER /* to a request that this store sent to another shard (store/slot_move.h) */
} store_kind;

store_kind store_validate_kind(const Mesh__Msg *msg);
/* Are the ids valid and of one tenant, and strings and lists within their bounds? */
bool store_validate_fields(const Mesh__Msg *msg);
/* May this be committed, by the limits that the edge has too (mesh/msg/content_check.h)? FAULT_NONE: yes. Entries that
 * are in the log already are not judged by it. */
mesh_fault store_validate_content(const Mesh__Msg *msg);

#endif
