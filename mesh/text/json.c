/* Carries large integers through jansson as marked strings. */
#include "mesh/text/json.h"

#include <string.h>

static const char MARK[] = "\"\\u0000";

/* Returns the size of the JSON string or number at the start of `text`. Returns 1 if `text` starts with anything
 * else. */
static size_t element_size(const char *text, size_t n)
{
    size_t i = 1;
    if (text[0] == '"') {
        while (i < n && text[i] != '"') {
            i += text[i] == '\\' ? 2 : 1;
        }
        return i < n ? i + 1 : n;
    }
    bool number = text[0] == '-' || (text[0] >= '0' && text[0] <= '9');
    while (number && i < n && text[i] != '\0' && strchr("0123456789+-.eE", text[i]) != NULL) {
        i++;
    }
    return i;
}

void mesh_json_quote_big(const char *text, size_t n, const char *opening, mesh_buf *out)
{
    for (size_t i = 0, size; i < n; i += size) {
        size = element_size(text + i, n - i);
        json_error_t error;
        bool number = size >= 19 && text[i] != '"' && memchr(text + i, 'e', size) == NULL &&
                      memchr(text + i, 'E', size) == NULL && memchr(text + i, '.', size) == NULL;
        json_t *value = number ? json_loadb(text + i, size, JSON_DECODE_ANY, &error) : NULL;
        bool big = number && value == NULL && json_error_code(&error) == json_error_numeric_overflow;
        json_decref(value);
        mesh_buf_puts(out, big ? opening : "");
        mesh_buf_put(out, text + i, size);
        mesh_buf_put(out, "\"", big ? 1 : 0);
    }
}

json_t *mesh_json_load(const char *text, size_t n, json_error_t *error)
{
    json_t *root = json_loadb(text, n, JSON_REJECT_DUPLICATES, error);
    /* This pass succeeds if large integers are the only obstacle. In particular, the text has no NUL of its own. */
    json_t *rounded =
        root == NULL ? json_loadb(text, n, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, error) : NULL;
    if (rounded != NULL) {
        mesh_buf marked = { 0 };
        json_decref(rounded);
        mesh_json_quote_big(text, n, MARK, &marked);
        root = json_loadb((const char *)marked.data, marked.size, JSON_ALLOW_NUL, error);
        mesh_buf_fini(&marked);
    }
    return root;
}

char *mesh_json_dump(const json_t *value, size_t flags)
{
    char *text = json_dumps(value, flags), *to = text;
    if (text == NULL || strstr(text, MARK) == NULL) {
        return text;
    }
    for (size_t i = 0, n = strlen(text), size; i < n; i += size) {
        size = element_size(text + i, n - i);
        size_t mark = strncmp(text + i, MARK, sizeof MARK - 1) == 0 ? sizeof MARK - 1 : 0;
        size_t kept = mark > 0 ? size - mark - 1 : size;
        memmove(to, text + i + mark, kept);
        to += kept;
    }
    *to = '\0';
    return text;
}

const char *mesh_json_big_digits(const json_t *value)
{
    return json_string_length(value) > 0 && json_string_value(value)[0] == '\0' ? json_string_value(value) + 1 : NULL;
}

json_t *mesh_json_load_string(const char *quoted)
{
    return quoted[0] == '"' ? json_loads(quoted, JSON_DECODE_ANY, NULL) : NULL;
}

/* Unlike json_equal, treats 1 and 1.0 as equal, because a JavaScript client cannot tell them apart. */
static bool is_equal(const json_t *a, const json_t *b)
{
    bool mixed = json_is_number(a) && json_is_number(b) && json_typeof(a) != json_typeof(b);
    return mixed ? json_number_value(a) == json_number_value(b) : json_equal(a, b);
}

bool mesh_json_contains(const char *text, const char *part)
{
    json_t *wanted = mesh_json_load(part, strlen(part), NULL);
    json_t *object = wanted != NULL ? mesh_json_load(text, strlen(text), NULL) : NULL;
    void *at = json_object_iter(wanted);
    while (at != NULL && is_equal(json_object_get(object, json_object_iter_key(at)), json_object_iter_value(at))) {
        at = json_object_iter_next(wanted, at);
    }
    bool contains = at == NULL;
    json_decref(object);
    json_decref(wanted);
    return contains;
}
