/* Helpers shared by the fuzz targets. There is one target per decoder. Each decodes its input and then uses the result,
 * so that the sanitizers detect a wrong length or a missing NUL. The inputs are in tests/fuzz/corpus/. */
#ifndef TESTS_FUZZ_H
#define TESTS_FUZZ_H

#include <stddef.h>
#include <stdint.h>

#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/wire/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerInitialize(int *argc, char ***argv);

/* Encodes a decoded message, decodes it and encodes it again. Aborts if the two encodings differ. */
void fuzz_round_trip(const ProtobufCMessage *message, mesh_arena *arena);
/* Writes `bytes` to an in-memory file and returns its path. The contents are valid until the next call. */
const char *fuzz_file(mesh_slice bytes);
/* Returns a shared config with two edges, a router, the stores of two shards and an operator. */
const mesh_conf *fuzz_conf_nodes(void);
enum { FUZZ_EDGE, FUZZ_EDGE_2, FUZZ_ROUTER, FUZZ_STORE, FUZZ_STORE_2, FUZZ_OPERATOR, FUZZ_NODES };
/* Expands a short input into a large message (up to a megabyte) and updates *packed to match. There are two rules:
 *   - If a body starts with 0xfe and a 16-bit number N, the rest of the body is repeated to fill 16 * N bytes.
 *   - If a new group's only member is "*", the group gets the maximum number of members, with IDs of maximum length. */
void fuzz_grow(Mesh__Msg *msg, mesh_slice *packed, mesh_arena *arena);
/* Returns a private in-memory directory. It is removed with its files at exit. */
const char *fuzz_dir(void);
/* Consumes all outgoing frames of a core and decodes them as their receiver would. */
void fuzz_drain(mesh_out *out, mesh_arena *arena);
/* Like fuzz_drain, and passes each message to `receive`. Returns true if there was one. */
typedef void fuzz_receive(void *arg, mesh_peer to, Mesh__Msg *msg, mesh_slice packed);
bool fuzz_drain_to(mesh_out *out, mesh_arena *arena, fuzz_receive *receive, void *arg);
/* Reads the next chunk (a u16le length, then that many bytes). The last chunk may be truncated. Returns false at the
 * end of the input. */
int fuzz_chunk(mesh_slice *rest, mesh_slice *chunk);
/* Returns the bytes before the first separator, or all of them, and moves *rest past it. */
mesh_slice fuzz_split(mesh_slice *rest, char separator);
mesh_slice fuzz_slice(const char *text);
char *fuzz_string(mesh_slice bytes, mesh_arena *arena); /* a copy that ends with a NUL */
void fuzz_must(mesh_err err);                           /* aborts unless it is MESH_OK */
void fuzz_print_problem(void *arg, const char *what);   /* a mesh_conf_problem */

#endif
