/* Protobuf encoding and framing: the only wrapper around protobuf-c.
 *
 * The generated structs (mesh.pb-c.h, client.pb-c.h, store.pb-c.h) are plain data and are used everywhere, but only
 * this module packs and unpacks them.
 *
 * protobuf-c is unsafe on untrusted input: it recurses without limit, can allocate 50 times the input size, and accepts
 * NUL and invalid UTF-8 in strings. It is also slow, because it visits every field that a message can have.
 * mesh/wire/wire_unpack.c therefore parses and validates messages, and mesh/wire/wire_pack.c packs them with generated
 * code. A new message or field needs no change to either.
 *
 * Unpacking reads the bytes once, guided by the descriptor, and applies the rules of "Input validation" in
 * proto/README.md while it fills the structs in an arena. Unknown fields are kept, and packing writes them again.
 *
 * For packing, proto/pack.awk generates a size function and a pack function for each message, in
 * build/MODE/proto/SCHEMA.pack.c. They test each field directly, and select the member of a oneof with a switch. Each
 * schema registers its functions before main, and the codec finds them by descriptor.
 *
 * Danger: the bytes must be identical to those of protobuf-c, because stored deduplication hashes are computed over
 * them, and a retried request must match its hash. Fields are in the order of their numbers, default values are
 * omitted, and unknown fields come last. tests/unit/mesh/test_mesh_wire_differential.c and tests/fuzz/fuzz_codec.c
 * check that the codec and tests/fixtures/mesh/wire_reference.c produce the same bytes and reject the same input.
 *
 * Fields may be uint32, uint64, fixed64, bool, string, bytes, enums or messages, and may be repeated. The members of a
 * oneof must be messages. Any other field fails the build. To support another type, add it to proto/pack.awk,
 * mesh/wire/wire_unpack.c and the differential test.
 *
 * Source: protobuf encoding, https://protobuf.dev/programming-guides/encoding/ */
#ifndef MESH_WIRE_H
#define MESH_WIRE_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/arena.h"
#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define MESH_WIRE_DEPTH 8                /* maximum nesting depth */
#define MESH_WIRE_ELEMENTS 8192          /* total submessages, repeated elements and unknown fields per message */
#define MESH_FRAME_SOFT_MAX (256 * 1024) /* a frame that reaches this size gets no more messages */
#define MESH_MSG_MAX (1024 * 1024)       /* maximum size of a packed Msg */
#define MESH_FRAME_MAX (4 * 1024 * 1024) /* a larger frame is malformed */

/* Unpacks one message of type desc. *out_p is valid until the arena is reset. Input that no encoder would produce, such
 * as a duplicate singular field or two members of a oneof, is rejected. Errors: MESH_MALFORMED; *out_p is then
 * unchanged. */
mesh_err mesh_wire_unpack(const ProtobufCMessageDescriptor *desc, mesh_slice bytes, mesh_arena *arena,
                          ProtobufCMessage **out_p);
/* Like mesh_wire_unpack, but without the limit of MESH_WIRE_ELEMENTS. Use it only for stored rows: that limit protects
 * a node from its peers, and a store must be able to read every row that it has written. */
mesh_err mesh_wire_unpack_stored(const ProtobufCMessageDescriptor *desc, mesh_slice bytes, mesh_arena *arena,
                                 ProtobufCMessage **out_p);
/* For bytes that mesh_wire_unpack has rejected: returns the duplicate singular field or the second member of a oneof,
 * or NULL if the cause is a different one. */
const ProtobufCFieldDescriptor *mesh_wire_find_duplicate(const ProtobufCMessageDescriptor *desc, mesh_slice bytes,
                                                         mesh_arena *arena);
/* Packs a message of any generated type and appends it to out. */
void mesh_wire_pack(const void *message, mesh_buf *out);
size_t mesh_wire_size(const void *message);
/* Returns the number of elements in a message, counted as mesh_wire_unpack counts them against MESH_WIRE_ELEMENTS. */
size_t mesh_wire_elements(const void *message);
/* Returns true if packing the message would write the field. */
bool mesh_wire_has_field(const void *message, const ProtobufCFieldDescriptor *field);

void mesh_wire_pack_to(const void *message, uint8_t *to, size_t size); /* size must be mesh_wire_size(message) */

/* ---- frames: u8 MESH_FRAME_VERSION, then a u32le length and a Msg for each message ----
 *
 * These functions append a message, which must not exceed MESH_MSG_MAX, to a frame. They write the version byte if the
 * frame is empty. */
void mesh_frame_put(mesh_buf *frame, const Mesh__Msg *msg);
void mesh_frame_put_packed(mesh_buf *frame, mesh_slice packed_msg);
void mesh_frame_put_sized(mesh_buf *frame, const Mesh__Msg *msg, size_t size); /* size must be mesh_wire_size(msg) */
/* Appends the packed Msg in `kept`, which must lack the fields corr, ttl_ms and term. Writes those three fields in
 * front of it. */
void mesh_frame_put_kept(mesh_buf *frame, uint64_t corr, uint32_t ttl_ms, uint64_t term, mesh_slice kept);
#define MESH_FRAME_KEPT_HEAD 26 /* maximum encoded size of corr (9 bytes), ttl_ms (6) and term (11) */

typedef struct mesh_frame_reader {
    mesh_slice rest;
} mesh_frame_reader;
/* Starts reading the messages of a frame. Errors: MESH_MALFORMED if the frame is empty or too large; MESH_UNSUPPORTED
 * if its version is not MESH_FRAME_VERSION. */
mesh_err mesh_frame_open(mesh_frame_reader *r, mesh_slice frame);
/* Unpacks the next message. *msg_p borrows from arena. If packed_p is not NULL, it receives the message's raw bytes,
 * borrowed from the frame. Errors: MESH_AGAIN at the end of the frame; MESH_MALFORMED. */
mesh_err mesh_frame_next(mesh_frame_reader *r, mesh_arena *arena, Mesh__Msg **msg_p, mesh_slice *packed_p);

/* Skips the next message without unpacking or validating it. Stores the message's kind in *kind_p. The kind is the
 * field number of the `body` member that is set, or 0 if none is set. Errors: as for mesh_frame_next. */
mesh_err mesh_frame_next_kind(mesh_frame_reader *r, unsigned *kind_p);

/* Returns the name of a Msg's kind for logging, such as "send" or "attach", or "none" if it has no body. */
const char *mesh_msg_kind_name(const Mesh__Msg *msg);
/* Returns the string field `name` of a Msg's body, or "" if the body has no such field. */
const char *mesh_msg_body_text(const Mesh__Msg *msg, const char *name);
/* Declares a Mesh__Msg variable `name` with a body, as in MESH_MSG(msg, SEND, send, &send). KIND and field name the
 * oneof member; value points to its struct, which is borrowed. Set corr, ttl_ms, epoch and key afterwards. */
#define MESH_MSG(name, KIND, field, value)                                                                             \
    Mesh__Msg name = MESH__MSG__INIT;                                                                                  \
    name.body_case = MESH__MSG__BODY_##KIND;                                                                           \
    name.field = (value)

#endif
