/* Generates JSON Schema (2020-12) for the messages of client.proto. Private to edge/openapi/. */
#ifndef EDGE_JSON_SCHEMA_H
#define EDGE_JSON_SCHEMA_H

#include "edge/codec/json.h"

#define EDGE_JSON_SCHEMAS_MAX 256
#define EDGE_JSON_SCHEMA_DEFAULTS                                                                                      \
    "An omitted field has its default value: 0, false, an empty string, an empty list, or the first value of an enum."

typedef struct edge_json_schemas { /* the messages referenced so far; zero-initialize it */
    const ProtobufCMessageDescriptor *all[EDGE_JSON_SCHEMAS_MAX];
    size_t n;
} edge_json_schemas;

/* Appends {"$ref":"#/components/schemas/Name"}, and records the message in `to`. */
void edge_json_schema_refer(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, mesh_buf *out);
/* Appends the schema of a field of message `of`. */
void edge_json_schema_put_field(edge_json_schemas *to, const ProtobufCMessageDescriptor *of,
                                const ProtobufCFieldDescriptor *field, mesh_buf *out);
/* Appends `"description":"...",` for a field of message `of`, or for the message if `field` is "". Appends nothing if
 * there is no description. */
void edge_json_schema_put_description(const ProtobufCMessageDescriptor *of, const char *field, mesh_buf *out);
/* Appends the space-separated `names` as JSON strings: `a b` becomes "a","b". Skips an entry that lists alternatives,
 * such as `chat|to`. */
void edge_json_schema_put_names(const char *names, mesh_buf *out);
/* Appends "Name":{...}, the schema, for each message recorded in `to`. If a schema refers to another message, appends
 * that message's schema too. */
void edge_json_schema_put_all(edge_json_schemas *to, mesh_buf *out);
/* Appends the wire name of a member of Request.body or Event.body: chat_create becomes "chat.create". */
void edge_json_schema_put_type(const char *member, mesh_buf *out);

/* ---- descriptions and field constraints (openapi_descriptions.c) ---- */

/* Returns the comment in client.proto for a field of message `of`, or for the message if `field` is "". Returns NULL if
 * there is none. */
const char *edge_json_schema_description(const ProtobufCMessageDescriptor *of, const char *field);
/* Returns the OpenAPI tag of a request type (a Client__Request__BodyCase). The tag is the heading under which the
 * request table lists that type. Returns NULL if the table has no row for it. */
const char *edge_json_schema_tag(uint32_t request);
/* Returns the space-separated names of the fields that are required wherever message `of` appears. The required
 * fields of requests are in the request table instead (edge/auth/request_types.h). */
const char *edge_json_schema_required(const ProtobufCMessageDescriptor *of);
/* Returns the maximum length, item count or value of a field of message `of`, or 0 if none is specified. */
uint32_t edge_json_schema_limit(const ProtobufCMessageDescriptor *of, const char *field);
bool edge_json_schema_is_user(const char *field); /* whether string fields with this name are user IDs */
bool edge_json_schema_is_id(const char *field);   /* whether string fields with this name are other IDs */

/* Appends the "webhooks" section of the OpenAPI document and a trailing comma (openapi_webhooks.c). If `flat`, events
 * are not a union. */
void edge_openapi_webhooks(edge_json_schemas *to, bool flat, mesh_buf *out);

#endif
