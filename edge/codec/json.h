/* edge/codec/json.h: structs of client.pb-c.h to and from JSON, by their descriptors. Private to the codec. */
#ifndef EDGE_JSON_H
#define EDGE_JSON_H

#include <stdbool.h>

#include "client.pb-c.h"
#include "mesh/wire.h"

#define EDGE_JSON_DEPTH 32
#define EDGE_JSON_ELEMENTS 8192 /* commas, brackets and braces of one frame: bounds what parsing allocates */
#define EDGE_JSON_CALL_ID 1
#define EDGE_JSON_INT_MAX ((UINT64_C(1) << 53) - 1)

typedef struct edge_json_error {
    uint32_t fault; /* mesh/fault.h */
    char *detail;   /* names the field; size bytes */
    size_t size;
} edge_json_error;

/* Whom a request acts for, if an API key made it: its fields as and as_name. NULL: it has none. */
typedef struct edge_json_as {
    const char *user, *name;
} edge_json_as;

/* One line to a message of type desc (Request or Event: `id` and a oneof `body`), borrowed from arena. *id_p is set
 * whenever it could be read, else 0. as: may be NULL. Errors: MESH_MALFORMED, error is filled in. */
MESH_MUST mesh_err edge_json_parse(mesh_slice line, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                                   ProtobufCMessage **message_p, uint64_t *id_p, edge_json_as *as,
                                   edge_json_error *error);

/* The frame of an HTTP request to /v1/<type>, borrowed from arena; its id is EDGE_JSON_CALL_ID. get: the fields stand
 * in query, as text; else body is an object with them, and may be empty. as: may be NULL. Errors: as above. */
MESH_MUST mesh_err edge_json_call(mesh_slice type, bool get, mesh_slice query, mesh_slice body, mesh_arena *arena,
                                  Client__Request **request_p, edge_json_as *as, edge_json_error *error);

/* The id of the chat or the user that a request is about; "": it names neither. Borrowed from request. */
const char *edge_json_about(const Client__Request *request);
/* Is this text of a request empty because the client says so, and not because it is absent? */
bool edge_json_names_empty(const char *text);

/* The member of Request.body or Event.body that JSON calls type: "chat.create" is chat_create. NULL: none. */
const ProtobufCFieldDescriptor *edge_json_find_body(const ProtobufCMessageDescriptor *desc, const char *type);

/* Append the OpenAPI 3.1 document of /v1, the AsyncAPI 3.0 document of /v1/ws. */
void edge_openapi(mesh_buf *out);
void edge_asyncapi(mesh_buf *out);

/* Append {"type":T,"id":N,...} and no line end. message is a Request or Event whose body is set. */
void edge_json_print(const ProtobufCMessage *message, mesh_buf *out);
/* Append `,"name":value` for each field of message that is not at its default. */
void edge_json_print_fields(const ProtobufCMessage *message, mesh_buf *out);
void edge_json_print_uint(uint64_t v, mesh_buf *out);
void edge_json_print_string(const char *s, mesh_buf *out); /* quoted */

/* How many bytes the prefix of an enum's value names has: "ENTRY_KIND_" of EntryKind. */
size_t edge_json_enum_prefix(const ProtobufCEnumDescriptor *desc);

#endif
