/* JSON output of the operator commands, which build their values with jansson. */
#ifndef COMMAND_OPERATOR_JSON_H
#define COMMAND_OPERATOR_JSON_H

#include <jansson.h>

#include "mesh/base/buf.h"

/* Like json_stringn and json_string, but replace invalid UTF-8 with U+FFFD instead of failing. */
json_t *cmd_json_stringn(const uint8_t *bytes, size_t size);
json_t *cmd_json_string(const char *text);
void cmd_json_put(json_t **value_p, mesh_buf *out); /* appends the value as one line */

#endif
