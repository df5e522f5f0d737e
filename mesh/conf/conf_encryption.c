/* Resolves `encrypt_chats = unmoderated`, and reports the webhooks that users can bypass by encrypting. */
#include "mesh/conf/conf_priv.h"

#include <string.h>

/* `tenant` may be a family. */
static bool needs_text(const mesh_hook_conf *hook, const char *tenant)
{
    return (hook->before_default != MESH_MODERATION_NONE || (hook->events & MESH_HOOK_VERSIONS) != 0) &&
           (hook->tenant[0] == '\0' || strcmp(hook->tenant, tenant) == 0 || mesh_tenant_matches(hook->tenant, tenant));
}

int64_t mesh_conf_encryption_resolve(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit, int64_t value)
{
    if (limit != MESH_TENANT_BACKEND_ENCRYPTS || value != MESH_CONF_UNMODERATED) {
        return value;
    }
    for (size_t i = 0; i < conf->n_hooks; i++) {
        if (needs_text(&conf->hooks[i], tenant)) {
            return 1;
        }
    }
    return 0;
}

bool mesh_conf_encryption_uses_unmoderated(const mesh_conf *conf)
{
    bool found = conf->tenant_defaults[MESH_TENANT_BACKEND_ENCRYPTS]->number == MESH_CONF_UNMODERATED;
    for (size_t i = 0; i < conf->n_tenants && !found; i++) {
        found = conf->tenants[i].limits[MESH_TENANT_BACKEND_ENCRYPTS] == MESH_CONF_UNMODERATED;
    }
    for (size_t i = 0; i < conf->n_plans && !found; i++) {
        found = conf->plans[i].limits[MESH_TENANT_BACKEND_ENCRYPTS] == MESH_CONF_UNMODERATED;
    }
    return found;
}

static bool is_bypassed_in(const mesh_conf *conf, const mesh_hook_conf *hook, const char *tenant)
{
    return tenant[0] != '\0' && needs_text(hook, tenant) &&
           mesh_conf_tenant(conf, tenant, MESH_TENANT_BACKEND_ENCRYPTS) == 0;
}

static bool is_bypassed(const mesh_conf *conf, const mesh_hook_conf *hook)
{
    bool found = is_bypassed_in(conf, hook, hook->tenant);
    const char *list = mesh_conf_str(conf, "cluster.tenants");
    for (char tenant[MESH_SETTING_MAX + 1]; !found && mesh_conf_next_word(&list, tenant);) {
        found = is_bypassed_in(conf, hook, tenant);
    }
    for (size_t i = 0; i < conf->n_tenants && !found; i++) {
        found = is_bypassed_in(conf, hook, conf->tenants[i].name);
    }
    for (size_t i = 0; i < conf->n_plans && !found; i++) { /* any tenant can be given any plan */
        found = needs_text(hook, hook->tenant) && conf->plans[i].limits[MESH_TENANT_BACKEND_ENCRYPTS] == 0;
    }
    return found;
}

void mesh_conf_check_encryption(const mesh_conf *conf, mesh_conf_problem *warn, void *arg)
{
    for (size_t i = 0; i < conf->n_hooks; i++) {
        if (is_bypassed(conf, &conf->hooks[i])) {
            char what[256];
            (void)snprintf(what, sizeof what,
                           "hook %s: encrypt_chats = anyone lets users encrypt chats, whose text this webhook cannot "
                           "read. Set it to unmoderated, unless that is intended.",
                           conf->hooks[i].name);
            warn(arg, what);
        }
    }
}
