/* Parses and prints JSON with integers beyond jansson's signed 64 bits. In the parsed tree, such an integer is a string
 * of a NUL and its digits. No other string can contain a NUL. */
#ifndef MESH_JSON_H
#define MESH_JSON_H

#include <jansson.h>
#include <stdbool.h>

#include "mesh/base/buf.h"

json_t *mesh_json_load(const char *text, size_t n, json_error_t *error); /* like json_loadb; rejects duplicate keys */
json_t *mesh_json_load_string(const char *quoted);       /* parses one JSON string; NULL if `quoted` is none */
char *mesh_json_dump(const json_t *value, size_t flags); /* like json_dumps */
const char *mesh_json_big_digits(const json_t *value);   /* NULL unless the value is such an integer */
/* Copies JSON text, and puts each such integer between `opening` and a quote. */
void mesh_json_quote_big(const char *text, size_t n, const char *opening, mesh_buf *out);
/* Returns true if the JSON object `text` has each key of the JSON object `part`, with an equal value. An empty string
 * counts as an empty object. */
bool mesh_json_contains(const char *text, const char *part);

#endif
