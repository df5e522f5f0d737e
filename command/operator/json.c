/* Converts text to JSON strings, and JSON values to text. */
#include "command/operator/json.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/text/utf8.h"

json_t *cmd_json_stringn(const uint8_t *bytes, size_t size)
{
    uint8_t *valid = mesh_alloc(MESH_UTF8_REPAIRED_MAX(size) + 1);
    json_t *string = json_stringn((const char *)valid, mesh_utf8_repair(bytes, size, size, valid));
    free(valid);
    return string;
}

json_t *cmd_json_string(const char *text)
{
    return cmd_json_stringn((const uint8_t *)text, strlen(text));
}

void cmd_json_put(json_t **value_p, mesh_buf *out)
{
    char *text = json_dumps(*value_p, JSON_COMPACT);
    assert(text != NULL);
    mesh_buf_puts(out, text);
    mesh_buf_puts(out, "\n");
    free(text);
    json_decref(*value_p);
    *value_p = NULL;
}
