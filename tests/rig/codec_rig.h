/* tests/rig/codec_rig.h: Client frames as JSON and protobuf, there and back. */
#ifndef TESTS_RIG_CODEC_RIG_H
#define TESTS_RIG_CODEC_RIG_H

/* The client frames in both codecs: every message type there and back, and everything that must be refused. */
#include "edge/codec/codec.h"
#include "edge/codec/json.h"
#include "mesh/fault.h"
#include "mesh/rand.h"
#include "tests/rig/rig.h"

extern mesh_arena *codec_rig_arena;
int codec_rig_setup(void **state);
int codec_rig_teardown(void **state);
ProtobufCMessage *codec_rig_random_message(mesh_rand *r, const ProtobufCMessageDescriptor *desc);
char *codec_rig_random_string(mesh_rand *r);
void codec_rig_random_value(mesh_rand *r, const ProtobufCFieldDescriptor *field, void *at);
/* A Request or Event with this member of its oneof. */
ProtobufCMessage *codec_rig_random_frame(mesh_rand *r, const ProtobufCMessageDescriptor *desc, unsigned body);
void codec_rig_encode(edge_codec_kind kind, const ProtobufCMessage *m, mesh_buf *out);

#endif
