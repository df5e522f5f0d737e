/* edge/openapi/json_schema.h: messages of client.proto as JSON Schema (2020-12), for the documents that the edge
 * serves. Private to edge/json_*.c. */
#ifndef EDGE_JSON_SCHEMA_H
#define EDGE_JSON_SCHEMA_H

#include "edge/codec/json.h"

#define EDGE_JSON_SCHEMAS_MAX 200

typedef struct edge_json_schemas { /* messages that were referred to; zeroed: none */
    const ProtobufCMessageDescriptor *all[EDGE_JSON_SCHEMAS_MAX];
    size_t n;
} edge_json_schemas;

/* Append {"$ref":"#/components/schemas/Name"}. */
void edge_json_schema_refer(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, mesh_buf *out);
/* Append the schema of this field of message `of`. */
void edge_json_schema_put_field(edge_json_schemas *to, const ProtobufCMessageDescriptor *of,
                                const ProtobufCFieldDescriptor *field, mesh_buf *out);
/* Append "Name":{...} for each message that was referred to, here too. */
void edge_json_schema_put_all(edge_json_schemas *to, mesh_buf *out);
/* Append the frame's type that a member of Request.body or Event.body stands for: chat_create is "chat.create". */
void edge_json_schema_put_type(const char *member, mesh_buf *out);

/* ---- field constraints (openapi_descriptions.c) ---- */

/* How much this field of message `of` may have: characters, elements, or as a number; 0: it is not said. */
uint32_t edge_json_limit_of(const ProtobufCMessageDescriptor *of, const char *field);
bool edge_json_is_id(const char *field); /* are texts of this name ids? */

/* Append "webhooks":{...}, with a comma: what hooks send to the app's backend (openapi_webhooks.c). */
void edge_openapi_webhooks(edge_json_schemas *to, mesh_buf *out);

#endif
