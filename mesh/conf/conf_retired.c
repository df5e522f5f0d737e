/* The settings that no longer exist. A config is stored data, also in backups, so it may still have them: in the file,
 * in its `tenant` and `plan` sections, or as variables. They have no effect, and never make it invalid. */
#include <string.h>

#include "mesh/conf/conf_priv.h"
#include "mesh/conf/notes.h"
#include "mesh/text/utf8.h"

const mesh_retired mesh_conf_retired[] = {
    { "edge.auto_admin_port", "off",
      "an edge opens an admin port only if its node has `admin`, where 0 selects a random port" },
    { "edge.strict_fields", "on", "an HTTP request with an unknown field is rejected, unless it has \"strict\":false" },
    { "edge.token_require_app_claim", "on",
      "only a token with the claim app = true may act as the user of an API key, so add that claim to the tokens "
      "of that user" },
    { "media.s3_clean", NULL, NULL },
    { "store.blocks_everywhere", "on", "a block always holds in groups and channels too" },
    { "store.guests_inherit_last", "on", "a guest inherits a group only if no other member can" },
    { NULL, NULL, NULL },
};

const mesh_retired *mesh_conf_retired_find(const char *name)
{
    for (const mesh_retired *retired = mesh_conf_retired; name != NULL && retired->name != NULL; retired++) {
        if (strcmp(retired->name, name) == 0) {
            return retired;
        }
    }
    return NULL;
}

void mesh_conf_retired_note(mesh_conf *conf, const mesh_retired *retired, const char *where, const char *value)
{
    if (retired->safe_value == NULL || strcmp(value, retired->safe_value) == 0) {
        return;
    }
    char text[512];
    mesh_utf8_format(text, sizeof text, "this setting is retired, and has no effect: %s. Remove it", retired->step);
    mesh_notes_add(conf, MESH_NOTE_RETIRED, where, text);
}
