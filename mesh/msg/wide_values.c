/* Finds strings in a client request or node message that an older node would reject or drop, such as long user IDs. The
 * limits were raised in feature level 6 (mesh/version.h). */
#include "mesh/msg/wide_values.h"

#include <string.h>

#include "mesh/id.h"
#include "mesh/msg/content_check.h"

#define OLD_CONTENT_TYPE_MAX 64
#define OLD_ATTACHMENT_NAME_MAX 255
#define OLD_REACTION_MAX 32

typedef struct search {
    bool qualified;
    mesh_wide_value *found;
} search;

static bool holds_user(const char *type, const char *field)
{
    static const char *const fields[] = { "user",   "users", "to",     "as",     "members", "mentions",
                                          "except", "peer",  "person", "sender", "by",      "watchers" };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (strcmp(fields[i], field) == 0) {
            return true;
        }
    }
    /* The pagination cursor `after` can also hold a user ID, except in a UserExport, where the cursor is opaque. */
    return strcmp(field, "after") == 0 && strcmp(type, "UserExport") != 0;
}

static bool is_wide(void *arg, const char *type, const char *field, const char *value)
{
    const search *s = arg;
    mesh_wide_value is = { .field = field, .size = strlen(value) };
    bool wide = false;
    if (strcmp(field, "content_type") == 0) {
        is.max = OLD_CONTENT_TYPE_MAX;
        wide = is.size > is.max && mesh_content_type(value);
    } else if (strcmp(field, "reaction") == 0) {
        is.max = OLD_REACTION_MAX;
        wide = is.size > is.max && mesh_content_reaction(value);
    } else if (strcmp(field, "name") == 0 && strcmp(type, "Attachment") == 0) {
        is.max = OLD_ATTACHMENT_NAME_MAX;
        wide = is.size > is.max && mesh_content_name(value, MESH_ATTACHMENT_NAME);
    } else if (holds_user(type, field)) {
        const char *id = s->qualified ? mesh_qid_bare(value) : value;
        is = (mesh_wide_value){ field, strlen(id), MESH_ID_MAX };
        wide = !mesh_id_valid(id) && mesh_id_user_valid(id);
    }
    if (wide) {
        *s->found = is;
    }
    return wide;
}

bool mesh_wide_values_find(const void *message, bool qualified, mesh_wide_value *found)
{
    search s = { qualified, found };
    return mesh_wire_find_string(message, is_wide, &s);
}
