/* Collects the names of the fields and query parameters of an HTTP request that the server does not use. */
#ifndef EDGE_JSON_IGNORED_H
#define EDGE_JSON_IGNORED_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>

#define EDGE_JSON_IGNORED_MAX 16  /* names that are listed; further ones are only counted */
#define EDGE_JSON_IGNORED_NAME 96 /* bytes of a listed name; a longer one is truncated */

struct json_t;

typedef struct edge_json_ignored {
    /* If true, an ignored field causes the request to be rejected. The caller sets the default, and the request's field
     * `strict` overrides it. */
    bool strict;
    size_t count; /* all ignored fields, including those that are not listed; the caller sets it to 0 */
    char names[EDGE_JSON_IGNORED_MAX][EDGE_JSON_IGNORED_NAME + 1]; /* valid UTF-8, such as "attachments[0].url" */
} edge_json_ignored;

/* Records the name `prefix` + `name`. Invalid UTF-8 in `name` becomes U+FFFD. */
void edge_json_ignored_add(edge_json_ignored *ignored, const char *prefix, const char *name);
/* Reads `strict` from a request's JSON object, and records each field at any depth that `desc` does not define. Returns
 * false if `strict` is not a boolean. */
bool edge_json_ignored_find(edge_json_ignored *ignored, struct json_t *request, const ProtobufCMessageDescriptor *desc);

#endif
