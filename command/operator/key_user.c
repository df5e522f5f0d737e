/* Compares a user ID with the key file, and with the users in the stores. */
#include "command/operator/key_user.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/node/local.h"
#include "command/operator/directory.h"
#include "command/operator/report_names.h"
#include "mesh/os/loop.h"

#define RETRY_MS 300

typedef struct search {
    cmd_user u;
    const edge_api_keys *keys;
    const char *user; /* without the tenant */
} search;

typedef enum finding { ID_FREE, ID_IN_USE, ID_UNKNOWN } finding;

/* Prints the error for ID_IN_USE. */
static finding check_tenant(search *s, const char *tenant)
{
    mesh_qid id;
    if (mesh_qid_make(tenant, s->user, &id) != MESH_OK || edge_api_keys_reserve_user(s->keys, id.s)) {
        return ID_FREE;
    }
    json_t *description = json_object();
    const bool is_known = cmd_report_names_describe(&s->u, id.s, description);
    const bool exists = json_is_true(json_object_get(description, "exists"));
    json_decref(description);
    if (!exists) {
        return is_known ? ID_FREE : ID_UNKNOWN;
    }
    cmd_args_fail("the ID %s is in use in tenant %s. The key would get that user's chats, and lock the user out. "
                  "Choose another --user, or pass --app if this is your bot. To act for a person, use `as`.",
                  s->user, tenant);
    return ID_IN_USE;
}

static finding check_family(search *s, const char *family)
{
    char after[MESH_TENANT_MAX + 1] = "";
    finding found = ID_FREE;
    do {
        json_t *page = json_object();
        if (cmd_directory_tenants(&s->u, family, "", after, page) != FAULT_NONE) {
            found = ID_UNKNOWN;
        }
        const json_t *items = json_object_get(page, "items");
        for (size_t i = 0; found == ID_FREE && i < json_array_size(items); i++) {
            found = check_tenant(s, json_string_value(json_object_get(json_array_get(items, i), "id")));
        }
        const char *next = json_string_value(json_object_get(page, "next"));
        (void)snprintf(after, sizeof after, "%s", next != NULL ? next : "");
        json_decref(page);
    } while (found == ID_FREE && after[0] != '\0');
    return found;
}

/* Waits for a cluster that has just started. It may still lack a leader, or the index that lists its tenants. */
static bool check_patiently(search *s, const char *tenant)
{
    const mesh_ms end = mesh_clock_now().mono + s->u.timeout_ms;
    while (mesh_clock_now().mono < end && !mesh_loop_stopping()) {
        const finding found = mesh_tenant_is_family(tenant) ? check_family(s, tenant) : check_tenant(s, tenant);
        if (found != ID_UNKNOWN) {
            return found == ID_FREE;
        }
        cmd_operator_sleep(s->u.cluster.op, RETRY_MS);
        cmd_cluster_poll(&s->u.cluster);
    }
    cmd_args_fail("cannot check whether a person has the ID %s; try again, or pass --app if you are sure that none has",
                  s->user);
    return false;
}

/* Returns true if the ID is reserved in all of the tenant or family already, as in a rotation. */
static bool is_reserved(const edge_api_keys *keys, const char *tenant, const char *user)
{
    mesh_qid id;
    (void)snprintf(id.s, sizeof id.s, "%.*s/%.*s", MESH_TENANT_MAX, tenant, MESH_USER_ID_MAX, user);
    if (!mesh_tenant_is_family(tenant)) {
        return edge_api_keys_reserve_user(keys, id.s);
    }
    bool found = false;
    for (size_t i = 0; i < keys->n && !found; i++) {
        found = strcmp(keys->all[i].tenant, tenant) == 0 && strcmp(keys->all[i].user, user) == 0;
    }
    for (size_t i = 0; i < keys->n_reserved && !found; i++) {
        found = strcmp(keys->reserved[i].s, id.s) == 0;
    }
    return found;
}

/* Returns false where cmd_cluster_open would print an error, or only wait. */
static bool may_reach_cluster(const char *dir, const mesh_conf *conf)
{
    if (mesh_conf_one_process(conf)) {
        return cmd_local_port(dir) != 0;
    }
    char *path = cmd_data_path(dir, "keys/operator.key");
    const bool has_key = access(path, R_OK) == 0;
    free(path);
    return has_key;
}

static bool warn_unchecked(const char *user)
{
    fprintf(stderr,
            "warning: the cluster cannot be reached from here, so the ID %s was not checked. If a person has it, the "
            "key locks that person out.\n",
            user);
    return true;
}

bool cmd_key_user_check_free(const char *dir, const mesh_conf *conf, const edge_api_keys *keys, const char *tenant,
                             const char *user)
{
    if (is_reserved(keys, tenant, user)) {
        return true;
    }
    search s = { .u = { .timeout_ms = CMD_USER_TIMEOUT_MS, .corr = (uint64_t)mesh_clock_now().wall << 8 },
                 .keys = keys,
                 .user = user };
    if (!may_reach_cluster(dir, conf) || !cmd_cluster_open(&s.u.cluster, dir)) {
        return warn_unchecked(user);
    }
    cmd_cluster_poll(&s.u.cluster);
    const bool is_down = cmd_view_level(s.u.cluster.view) == 0 && !mesh_loop_stopping();
    const bool ok = is_down ? warn_unchecked(user) : check_patiently(&s, tenant);
    cmd_cluster_close(&s.u.cluster);
    return ok;
}

bool cmd_key_user_check_person(const char *dir, const char *qid)
{
    mesh_conf *conf = cmd_data_conf_of(dir);
    if (conf == NULL) {
        return false;
    }
    edge_api_keys keys = { .n = 0 };
    unsigned line;
    const char *path = mesh_conf_str(conf, "edge.api_key_file");
    if (path[0] != '\0' && edge_api_keys_read(path, &keys, &line) != MESH_OK) {
        fprintf(stderr, "warning: cannot read %s to check whether %s is the user of an API key\n", path, qid);
    }
    mesh_conf_destroy(&conf);
    if (edge_api_keys_reserve_user(&keys, qid)) {
        cmd_args_fail("%s is the user of an API key. Pass --app only if you mean that user, and not a person with this "
                      "ID.",
                      mesh_qid_bare(qid));
        return false;
    }
    return true;
}
