/* Finds the scope fields that a request has without a value. */
#include "edge/codec/json_scope.h"

#include <string.h>

#include "mesh/text/json.h"

/* A blank `field` is harmless if the request sets `instead`, which then decides its scope. */
static const struct {
    const char *type, *field, *instead;
} scopes[] = {
    { "user.revoke", "device", "jti" }, { "user.revoke", "jti", "device" }, { "account.logout", "device", "all" },
    { "search", "chat", NULL },         { "threads", "chat", NULL },
};

static bool is_blank(const json_t *object, const char *field)
{
    const json_t *value = json_object_get(object, field);
    return json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0);
}

static bool is_set(const json_t *object, const char *field)
{
    const json_t *value = field != NULL ? json_object_get(object, field) : NULL;
    return json_is_true(value) || json_string_length(value) > 0;
}

static bool has_blank_author(const json_t *messages)
{
    for (size_t i = 0; i < json_array_size(messages); i++) {
        if (is_blank(json_array_get(messages, i), "as")) {
            return true;
        }
    }
    return false;
}

const char *edge_json_scope_find_blank(const char *type, const json_t *request, bool reads_tenant)
{
    if (is_blank(request, "as")) {
        return "as";
    }
    if (reads_tenant && is_blank(request, "tenant")) {
        return "tenant";
    }
    if (strcmp(type, "chat.import") == 0 && has_blank_author(json_object_get(request, "messages"))) {
        return "messages[].as";
    }
    for (size_t i = 0; i < sizeof scopes / sizeof *scopes; i++) {
        if (strcmp(type, scopes[i].type) == 0 && is_blank(request, scopes[i].field) &&
            !is_set(request, scopes[i].instead)) {
            return scopes[i].field;
        }
    }
    return NULL;
}
