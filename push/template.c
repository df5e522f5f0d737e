/* Expands the placeholders of notification templates. */
#include "push/template.h"

#include <jansson.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/text/json.h"
#include "mesh/text/utf8.h"

#define METADATA "metadata."

/* Appends a string, number or boolean member of the JSON text `object`. Its key is the n bytes at `key`. */
static void put_member(const char *object, const char *key, size_t n, mesh_buf *out)
{
    json_t *root = mesh_json_load(object, strlen(object), NULL);
    const json_t *value = json_object_getn(root, key, n);
    if (mesh_json_big_digits(value) != NULL) {
        mesh_buf_puts(out, mesh_json_big_digits(value));
    } else if (json_is_string(value)) {
        mesh_buf_puts(out, json_string_value(value));
    } else if (json_is_integer(value)) {
        mesh_buf_printf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    } else if (json_is_real(value)) {
        mesh_buf_printf(out, "%.15g", json_real_value(value));
    } else if (json_is_boolean(value)) {
        mesh_buf_puts(out, json_is_true(value) ? "true" : "false");
    }
    json_decref(root);
}

/* Appends the value of the placeholder whose name is the n bytes at `name`. */
static bool put_value(const char *name, size_t n, const push_template_values *values, mesh_buf *text)
{
    const struct {
        const char *name, *value;
    } known[] = {
        { "sender", values->sender }, { "chat", values->chat }, { "text", values->text }, { "count", values->count }
    };
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (strlen(known[i].name) == n && memcmp(known[i].name, name, n) == 0) {
            mesh_buf_puts(text, known[i].value);
            return true;
        }
    }
    size_t prefix = strlen(METADATA);
    if (n <= prefix || memcmp(name, METADATA, prefix) != 0) {
        return false;
    }
    put_member(values->metadata, name + prefix, n - prefix, text);
    return true;
}

static bool expand(const char *at, const push_template_values *values, mesh_buf *text)
{
    while (*at != '\0') {
        if (at[0] != '{' || at[1] == '{') {
            mesh_buf_put(text, at, 1);
            at += at[0] == '{' ? 2 : 1;
            continue;
        }
        const char *end = strchr(++at, '}');
        if (!end || !put_value(at, (size_t)(end - at), values, text)) {
            return false;
        }
        at = end + 1;
    }
    return true;
}

bool push_template_render(const char *pattern, const push_template_values *values, char *out, size_t size)
{
    mesh_buf text = { 0 };
    bool valid = expand(pattern, values, &text);
    size_t n = mesh_min(text.size, size - 1);
    for (size_t i = 0; i < n; i++) {
        out[i] = text.data[i] < ' ' || text.data[i] == 0x7f ? ' ' : (char)text.data[i];
    }
    out[n] = '\0';
    out[mesh_utf8_whole(out, n)] = '\0';
    mesh_buf_fini(&text);
    return valid;
}

bool push_template_is_valid(const char *pattern)
{
    static const push_template_values empty = { "", "", "", "", "" };
    char out[1];
    return push_template_render(pattern, &empty, out, sizeof out);
}
