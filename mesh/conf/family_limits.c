/* Applies the default limits of a family's tenants, and finds the sections that disable them. */
#include "mesh/conf/family_limits.h"

#include <string.h>

#include "mesh/conf/conf_priv.h"
#include "mesh/text/utf8.h"

static bool is_in_section(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit)
{
    for (const mesh_tenant_conf *t = conf->tenants; t != NULL && t < conf->tenants + conf->n_tenants; t++) {
        if (t->limits[limit] != MESH_TENANT_UNSET &&
            (strcmp(t->name, tenant) == 0 || mesh_tenant_matches(t->name, tenant))) {
            return true;
        }
    }
    return false;
}

int64_t mesh_family_limits_get(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit)
{
    const int64_t value = mesh_conf_tenant(conf, tenant, limit);
    const bool has_default = limit == MESH_TENANT_RATE || limit == MESH_TENANT_UPLOADS;
    if (value != 0 || !has_default || is_in_section(conf, tenant, limit)) {
        return value;
    }
    return limit == MESH_TENANT_RATE ? MESH_FAMILY_RATE : MESH_FAMILY_USER_FILES * mesh_conf_int(conf, "media.max_mib");
}

static void report(const char *family, const char *problem, mesh_conf_problem *warn, void *arg)
{
    char what[256];
    mesh_utf8_format(what, sizeof what, "tenant %s: %s. Remove it to get the default, and set it for single tenants.",
                     family, problem);
    warn(arg, what);
}

void mesh_family_limits_check(const mesh_conf *conf, mesh_conf_problem *warn, void *arg)
{
    const char *list = mesh_conf_str(conf, "cluster.tenants");
    for (char name[MESH_SETTING_MAX + 1]; mesh_conf_next_word(&list, name);) {
        if (!mesh_tenant_is_family(name)) {
            continue;
        }
        /* A tenant may have as many file transfers as sessions. */
        if (2 * mesh_conf_tenant(conf, name, MESH_TENANT_SOCKETS) >= mesh_conf_int(conf, "edge.max_sockets")) {
            report(name, "`sockets` is at least half of edge.max_sockets, so one tenant can fill an edge", warn, arg);
        }
        if (mesh_family_limits_get(conf, name, MESH_TENANT_RATE) == 0) {
            report(name, "`rate` is 0, so one tenant can overload the stores", warn, arg);
        }
        if (mesh_family_limits_get(conf, name, MESH_TENANT_UPLOADS) == 0) {
            report(name, "`user_mib` is 0, so one user can fill the file storage", warn, arg);
        }
    }
}
