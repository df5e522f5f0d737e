/* mesh/wire.h: the one door to protobuf-c.
 *
 * The generated structs (mesh.pb-c.h, client.pb-c.h, store.pb-c.h) are plain data and are used everywhere. Only this
 * file packs and unpacks them.
 *
 * The danger: on bytes from outside, protobuf-c recurses without limit, allocates 50 times what it reads, and accepts
 * NUL and broken UTF-8 in strings. So mesh_wire_unpack first walks the bytes against the descriptor and checks depth,
 * number of elements, UTF-8, NUL and enum values. Only then it lets the library unpack them into an arena.
 *
 * Source: protobuf encoding, https://protobuf.dev/programming-guides/encoding/ */
#ifndef MESH_WIRE_H
#define MESH_WIRE_H

#include <protobuf-c/protobuf-c.h>

#include "mesh.pb-c.h"
#include "mesh/arena.h"
#include "mesh/buf.h"
#include "mesh/err.h"

#define MESH_WIRE_DEPTH 8                /* nested messages */
#define MESH_WIRE_ELEMENTS 8192          /* submessages, repeated elements and unknown fields of one message together */
#define MESH_FRAME_SOFT_MAX (256 * 1024) /* a frame that has reached this size gets no more messages */
#define MESH_MSG_MAX (1024 * 1024)       /* one packed Msg */
#define MESH_FRAME_MAX (4 * 1024 * 1024) /* a larger frame is malformed */

/* Unpack one message of type desc. *out_p borrows from arena until its reset. What no encoder writes is malformed: a
 * single field that comes twice, or two members of a oneof. Errors: MESH_MALFORMED; *out_p is unchanged. */
MESH_MUST mesh_err mesh_wire_unpack(const ProtobufCMessageDescriptor *desc, mesh_slice bytes, mesh_arena *arena,
                                    ProtobufCMessage **out_p);
/* Append the packed message (of any generated type) to out. */
void mesh_wire_pack(const void *message, mesh_buf *out);
size_t mesh_wire_size(const void *message);
/* The number of elements inside a message, as mesh_wire_unpack counts them against MESH_WIRE_ELEMENTS. */
size_t mesh_wire_elements(const void *message);
void mesh_wire_pack_to(const void *message, uint8_t *to, size_t size); /* size: what mesh_wire_size returned */

/* ---- frames: u8 MESH_FRAME_VERSION, then per message u32le length and a Msg ----
 * No message that is put may be larger than MESH_MSG_MAX. */
void mesh_frame_put(mesh_buf *frame, const Mesh__Msg *msg);         /* append; an empty frame gets its version first */
void mesh_frame_put_packed(mesh_buf *frame, mesh_slice packed_msg); /* the same for a packed Msg */
void mesh_frame_put_sized(mesh_buf *frame, const Mesh__Msg *msg, size_t size); /* size: what mesh_wire_size returned */
/* The same for a Msg that was packed without corr, ttl_ms and term: these three are put before it. */
void mesh_frame_put_kept(mesh_buf *frame, uint64_t corr, uint32_t ttl_ms, uint64_t term, mesh_slice kept);
#define MESH_FRAME_KEPT_HEAD 26 /* bytes: corr has 9 with its tag, ttl_ms at most 6, term at most 11 */

typedef struct mesh_frame_reader {
    mesh_slice rest;
} mesh_frame_reader;
/* Errors: MESH_MALFORMED too large or empty; MESH_UNSUPPORTED another version. */
MESH_MUST mesh_err mesh_frame_open(mesh_frame_reader *r, mesh_slice frame);
/* The next message. *msg_p borrows from arena; *packed_p (packed_p may be NULL) is the same message as it came, and
 * borrows from the frame. Errors: MESH_AGAIN the frame has no more; MESH_MALFORMED. */
MESH_MUST mesh_err mesh_frame_next(mesh_frame_reader *r, mesh_arena *arena, Mesh__Msg **msg_p, mesh_slice *packed_p);

/* Skip the next message, and say of which kind it is: the number of its member of `body`, 0: none. Nothing is unpacked
 * or checked. Errors: as mesh_frame_next. */
MESH_MUST mesh_err mesh_frame_next_kind(mesh_frame_reader *r, unsigned *kind_p);

/* The name of a Msg's kind, for log lines: "send", "attach" ...; "none": it has no body. */
const char *mesh_msg_kind_name(const Mesh__Msg *msg);
/* Declare a Mesh__Msg variable `name` with a body: MESH_MSG(msg, SEND, send, &send). KIND and field name the member of
 * the oneof; value points to its struct, which is borrowed. Set corr, ttl_ms, epoch and key afterwards. */
#define MESH_MSG(name, KIND, field, value)                                                                             \
    Mesh__Msg name = MESH__MSG__INIT;                                                                                  \
    name.body_case = MESH__MSG__BODY_##KIND;                                                                           \
    name.field = (value)

#endif
