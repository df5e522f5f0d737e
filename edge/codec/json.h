/* Converts the structs of client.pb-c.h to and from JSON, using their protobuf descriptors. Internal to the codec. */
#ifndef EDGE_JSON_H
#define EDGE_JSON_H

#include <stdbool.h>

#include "client.pb-c.h"
#include "edge/codec/json_ignored.h"
#include "mesh/wire/wire.h"

#define EDGE_JSON_DEPTH 32
/* Nesting limit of metadata. It is lower than EDGE_JSON_DEPTH because metadata is itself nested inside a frame. */
#define EDGE_JSON_METADATA_DEPTH 16
/* Maximum number of commas and opening brackets in a frame. This approximates the number of JSON values, and so
 * bounds the parser's memory. The largest `chat.import` request has about 18,000. */
#define EDGE_JSON_ELEMENTS 32768
#define EDGE_JSON_CALL_ID 1
#define EDGE_JSON_INT_MAX ((UINT64_C(1) << 53) - 1)

typedef struct edge_json_error {
    uint32_t fault; /* a code from mesh/wire/fault.h */
    char *detail;   /* caller's buffer of `size` bytes for the error message, which names the invalid field */
    size_t size;
} edge_json_error;

/* The user that an API key request acts as, from the fields `as`, `as_name` and `tenant`. Each is NULL if absent. */
typedef struct edge_json_as {
    const char *user, *name, *tenant;
    bool moderated, app_user; /* the fields of these names */
    /* The caller sets this if the request has a credential. Otherwise `tenant` is an ordinary field, which only some
     * request types have. */
    bool reads_tenant;
} edge_json_as;

/* Parses one line into a message allocated in arena. `desc` is the descriptor of Request or Event, both of which
 * consist of an `id` and a oneof `body`. Sets *id_p even on an error; it is 0 if the ID is unreadable. `as` receives
 * the fields `as` and `as_name`, and may be NULL. If the line is invalid, returns MESH_MALFORMED and fills in
 * `error`. */
mesh_err edge_json_parse(mesh_slice line, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                         ProtobufCMessage **message_p, uint64_t *id_p, edge_json_as *as, edge_json_error *error);

/* The fast path of edge_json_parse. Returns NULL unless the line is a valid frame in the usual form. Such a frame has
 * at most 8 KiB and only known fields, and `type` comes first or right after `id`. It contains no metadata, whitespace,
 * \u escape, null, empty array or empty object. */
ProtobufCMessage *edge_json_quick(mesh_slice line, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                                  uint64_t *id_p);
/* These two functions parse a JSON string as a fixed64 or an enum value. They return false if the string is invalid. */
bool edge_json_fixed64(const char *s, uint64_t *out);
bool edge_json_enum(const char *s, const ProtobufCEnumDescriptor *desc, int *out);
size_t edge_json_item_size(const ProtobufCFieldDescriptor *field); /* bytes per item of a repeated field */

/* Like edge_json_parse, but for an HTTP request of the given type. `fields` is a JSON object with the request's fields,
 * and must not include `type` or `id`. Adds the unknown fields to `ignored`. Unless `as` is NULL, also applies
 * edge_json_scope_find_blank. */
mesh_err edge_json_parse_fields(const char *type, mesh_slice fields, mesh_arena *arena, Client__Request **request_p,
                                edge_json_as *as, edge_json_ignored *ignored, edge_json_error *error);

/* Converts an HTTP request to /v1/<type> into a Request allocated in arena, with the ID EDGE_JSON_CALL_ID. If `get`
 * is true, the fields come from the query string. Otherwise they come from `body`, which is a JSON object or empty.
 * The parameter `as` and the errors work as in edge_json_parse_fields. Adds unknown fields and unused query parameters
 * to `ignored`. */
mesh_err edge_json_http_parse(mesh_slice type, bool get, mesh_slice query, mesh_slice body, mesh_arena *arena,
                              Client__Request **request_p, edge_json_as *as, edge_json_ignored *ignored,
                              edge_json_error *error);
/* Returns the decoded value of the first query parameter with this name, allocated in arena. Returns NULL if there is
 * none, or if it has an invalid escape. */
const char *edge_json_http_parameter(mesh_slice query, const char *name, mesh_arena *arena);

/* Returns the ID of the chat or user that a request targets, or "" if there is none. Borrowed from the request. */
const char *edge_json_target_id(const Client__Request *request);
/* Returns true if the client explicitly set this string field to "", rather than omitting it. */
bool edge_json_is_explicit_empty(const char *text);

/* Returns true if this protobuf string field holds JSON text. In a JSON frame, such a field appears as an object, not
 * as a string. */
bool edge_json_is_object_field(const ProtobufCFieldDescriptor *field);
/* Rewrites a JSON object with sorted keys and without whitespace, into arena. Returns NULL if `text` is not an object,
 * or is nested deeper than EDGE_JSON_METADATA_DEPTH. */
char *edge_json_canonical_object(const char *text, mesh_arena *arena);

/* Returns the member of Request.body or Event.body for a JSON type name ("chat.create" is chat_create), or NULL. */
const ProtobufCFieldDescriptor *edge_json_find_body(const ProtobufCMessageDescriptor *desc, const char *type);

/* Append the OpenAPI 3.1 document for /v1 and the AsyncAPI 3.0 document for /v1/ws, respectively. */
void edge_openapi(mesh_buf *out);
void edge_asyncapi(mesh_buf *out);
/* Like edge_openapi, but a webhook event is one object type, not a union, for languages without unions. */
void edge_openapi_flat(mesh_buf *out);

/* Appends {"type":T,"id":N,...} without a newline. `message` is a Request or Event whose body is set. */
void edge_json_print(const ProtobufCMessage *message, mesh_buf *out);
/* Appends `,"name":value` for each field that does not have its default value. */
void edge_json_print_fields(const ProtobufCMessage *message, mesh_buf *out);
/* Appends `,"ignored_fields":[...]`, and `,"ignored_more":N` if the list is incomplete. ignored->count must not be
 * 0. */
void edge_json_print_ignored(const edge_json_ignored *ignored, mesh_buf *out);
void edge_json_print_uint(uint64_t v, mesh_buf *out);
/* Appends the quoted JSON name of `value`, which the enum must define. */
void edge_json_print_enum(const ProtobufCEnumDescriptor *desc, int value, mesh_buf *out);
void edge_json_print_string(const char *s, mesh_buf *out); /* appends s, quoted and escaped */

/* Returns the length of the common prefix of an enum's value names, such as "ENTRY_KIND_" for EntryKind. */
size_t edge_json_enum_prefix(const ProtobufCEnumDescriptor *desc);

#endif
