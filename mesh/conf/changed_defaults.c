/* The rows of the changelog's table "Changed defaults" that a config can show, in the same order. */
#include "mesh/conf/changed_defaults.h"

#include <string.h>
#include <unistd.h>

#include "mesh/conf/conf_priv.h"
#include "mesh/text/utf8.h"
#include "mesh/version.h"

/* ---- conditions on a row's own setting ---- */

static bool is_absent(const mesh_conf *conf, const char *name)
{
    const mesh_retired *retired = mesh_conf_retired_find(name);
    return retired != NULL ? mesh_conf_retired_value(conf, retired) == NULL : !mesh_conf_is_explicit(conf, name);
}

static bool is_set(const mesh_conf *conf, const char *name)
{
    return mesh_conf_str(conf, name)[0] != '\0';
}

static bool is_nonzero(const mesh_conf *conf, const char *name)
{
    return mesh_conf_int(conf, name) != 0;
}

static bool is_dotted(const mesh_conf *conf, const char *name)
{
    return strchr(mesh_conf_str(conf, name), '.') != NULL;
}

static bool names_existing_default_key(const mesh_conf *conf, const char *name)
{
    const char *path = mesh_conf_str(conf, name), *slash = strrchr(path, '/');
    return strcmp(slash != NULL ? slash + 1 : path, "token.previous.key") == 0 && access(path, F_OK) == 0;
}

/* ---- conditions on the rest of the config ---- */

static bool has_provider(const mesh_conf *conf)
{
    return is_set(conf, "edge.token_jwks_file") || is_set(conf, "edge.token_jwks_url");
}

static bool has_sign_up(const mesh_conf *conf)
{
    return strcmp(mesh_conf_str(conf, "cluster.accounts"), "on") == 0;
}

static bool has_moderation(const mesh_conf *conf)
{
    return mesh_conf_moderation_hook(conf) != NULL;
}

static bool moderates_other_content(const mesh_conf *conf)
{
    const mesh_hook_conf *hook = mesh_conf_moderation_hook(conf);
    return hook != NULL && (hook->before_chats != 0 || hook->before_profiles != 0 || hook->before_custom_events != 0);
}

static bool has_bucket(const mesh_conf *conf)
{
    return is_set(conf, "media.s3_url");
}

static bool had_s3_clean(const mesh_conf *conf)
{
    const char *value = mesh_conf_retired_value(conf, mesh_conf_retired_find("media.s3_clean"));
    return value != NULL && strcmp(value, "1") == 0;
}

static bool has_cleaned_bucket(const mesh_conf *conf)
{
    return has_bucket(conf) && had_s3_clean(conf);
}

static bool has_uncleaned_bucket(const mesh_conf *conf)
{
    return has_bucket(conf) && !had_s3_clean(conf);
}

static bool has_edge_without_admin(const mesh_conf *conf)
{
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        if (node->role == MESH_EDGE && node->admin[0] == '\0') {
            return true;
        }
    }
    return false;
}

/* ---- the table ---- */

#define RETENTION_WAITS "a shorter period now waits three days. Check it before finalize, which applies it"

/* A row applies if both of its conditions hold. NULL always holds. */
static const struct change {
    const char *name;
    bool (*setting)(const mesh_conf *conf, const char *name);
    bool (*context)(const mesh_conf *conf);
    const char *text;
} changes[] = {
    { "edge.token_audience", is_absent, has_provider,
      "the provider's tokens now need the audience parley. Set your audience, or *" },
    { "edge.token_require_app_claim", is_absent, NULL,
      "always on. Add \"app\": true to the tokens of an API key's user" },
    { "cluster.users", is_absent, has_sign_up,
      "now known, because cluster.accounts is on. Call user.set before you name a new user" },
    { "cluster.accounts", is_nonzero, NULL,
      "a marked guest's login now has only guest rights. For full rights, remove the mark with user.set" },
    { "edge.token_rights_claim", is_dotted, has_provider,
      "now also read as a path. Check who has read_only or parley-guest there" },
    { "before_chats, before_profiles, before_custom_events", NULL, moderates_other_content,
      "now 1. Make the moderation webhook accept calls without body, and new kinds, or set 0" },
    { "before_default", NULL, has_moderation,
      "a truncated 2xx response and an incomplete upload now fail. Send Content-Length: 0 with an empty 200, and "
      "finish an upload before you attach it" },
    { "media.s3_write_once", is_absent, has_bucket,
      "now 1. Allow If-None-Match in the bucket's CORS rule, and send it from your own upload code. For Backblaze B2, "
      "set 0" },
    { "edge.strict_fields", is_absent, NULL, "always on. Remove unknown fields from HTTP requests" },
    { "edge.stream_messages", is_absent, NULL, "now backend. To stream with a user's token, set anyone" },
    { "edge.reactions", is_absent, NULL, "now emoji. For custom emoji, set any" },
    { "media.s3_clean", NULL, has_uncleaned_bucket,
      "retired, and new files are always cleaned up. Give the edges network access, s3:ListBucket and "
      "s3:DeleteObject" },
    { "media.s3_clean", NULL, has_cleaned_bucket, "retired. Keep it until finalize, because a rollback needs it" },
    { "media.keep_days", is_nonzero, has_uncleaned_bucket,
      "had no effect without s3_clean, and now deletes new files from the bucket. Set 0 to keep them" },
    { "store.keep_days", is_nonzero, NULL, RETENTION_WAITS },
    { "media.keep_days", is_nonzero, NULL, RETENTION_WAITS },
    /* Resolving a path makes its setting explicit, so this row cannot ask whether the line is absent. */
    { "edge.token_previous_key_file", names_existing_default_key, NULL,
      "now token.previous.key by default. The file exists, so its tokens are valid. Delete it if it is a leftover" },
    { "edge.auto_admin_port", is_absent, has_edge_without_admin,
      "always off. Give an edge `admin` if you used its random admin port" },
    { "media.trash_days", is_absent, NULL,
      "now 35. To delete files as early as before, set 3. With a bucket and an archive, lower backup.keep_days too" },
    { "media.moderation_urls", is_absent, has_moderation, "now on. The webhook must not log the signed URLs" },
    { "cluster.list_subscribers", is_absent, NULL, "now off. To let subscribers list each other, set on" },
    { "cluster.recreate_chats", is_absent, NULL, "now on. To keep a deleted chat's ID unusable, set off" },
    { "store.follow_addressees", is_absent, NULL, "now on. To follow no thread for a mention or reply, set off" },
    { "store.blocks_everywhere", is_absent, NULL, "always on, which needs no step" },
    { "store.guests_inherit_last", is_absent, NULL, "always on, which needs no step" },
    { "store.cache_users", is_absent, NULL, "now automatic. For the earlier size, set 100000" },
    { "store.cache_chats", is_absent, NULL, "now automatic. For the earlier size, set 50000" },
    { "store.max_open_files", is_absent, NULL, "now automatic. For the earlier limit, set 4000" },
    { "push.styles_file", is_set, NULL, "zh-TW and zh-HK no longer use zh templates. Add templates for zh-Hant" },
    { NULL, NULL, NULL, NULL },
};

static bool applies(const mesh_conf *conf, const struct change *change)
{
    return (change->setting == NULL || change->setting(conf, change->name)) &&
           (change->context == NULL || change->context(conf));
}

void mesh_changed_defaults_check(const mesh_conf *conf, mesh_conf_problem *note, void *arg)
{
    bool has_heading = false;
    for (const struct change *change = changes; change->name != NULL; change++) {
        if (!applies(conf, change)) {
            continue;
        }
        if (!has_heading) {
            note(arg, "these changes matter only for an upgrade from " MESH_PREVIOUS_VERSION
                      " or earlier (see the changelog):");
            has_heading = true;
        }
        char line[256];
        mesh_utf8_format(line, sizeof line, "  %s: %s", change->name, change->text);
        note(arg, line);
    }
}
