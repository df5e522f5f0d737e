/* Changes one field of a decoded message. Changing its encoded bytes would mostly make it undecodable. */
#ifndef TESTS_FUZZ_ALTER_H
#define TESTS_FUZZ_ALTER_H

#include "mesh/wire/wire.h"

/* Each byte of `path` selects a field or a list element, until it reaches a number or a string, which gets the
 * remaining bytes as its value. If the path ends at a submessage, it is removed. If it ends at a list element, the list
 * ends before it. New values are allocated in `arena` or borrowed from `path`. */
void fuzz_alter(ProtobufCMessage *message, mesh_slice path, mesh_arena *arena);

#endif
