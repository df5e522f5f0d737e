/* Collects the facts that every node reports to `parley doctor`. */
#include "mesh/conf/facts.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/clock.h"
#include "mesh/conf/conf_priv.h"
#include "mesh/conf/notes.h"
#include "mesh/os/file.h"
#include "mesh/os/system.h"

#define FILE_MAX (1024u * 1024)
#define FILES_PER_NODE 2 /* a link and a hint socket */
#define FILES_SPARE 100

const char *mesh_facts_fingerprint(mesh_slice bytes, char out[MESH_FACTS_FINGERPRINT])
{
    static const char purpose[] = "parley fingerprint";
    uint8_t hash[crypto_generichash_BYTES];
    while (bytes.size > 0 && isspace(bytes.data[bytes.size - 1])) {
        bytes.size--;
    }
    (void)crypto_generichash(hash, sizeof hash, bytes.data, bytes.size, (const uint8_t *)purpose, sizeof purpose);
    return sodium_bin2hex(out, MESH_FACTS_FINGERPRINT, hash, MESH_FACTS_FINGERPRINT / 2);
}

static void print_fingerprint(const char *kind, const char *name, mesh_slice bytes, mesh_buf *out)
{
    char fingerprint[MESH_FACTS_FINGERPRINT];
    mesh_buf_printf(out, "%s.%s=%s\n", kind, name, mesh_facts_fingerprint(bytes, fingerprint));
}

static void print_file(const char *name, const char *path, unsigned flags, mesh_buf *out)
{
    mesh_buf bytes = { 0 };
    mesh_err err = path[0] != '\0' ? mesh_file_read(path, FILE_MAX, &bytes) : MESH_NOT_FOUND;
    bool absent = err == MESH_NOT_FOUND && (path[0] == '\0' || (flags & MESH_FACT_OPTIONAL) != 0);
    if (err != MESH_OK && err != MESH_TOO_BIG && !absent) {
        mesh_buf_printf(out, "unusable.%s=%s: %s\n", name, path, strerror(errno));
    } else if (absent && (flags & MESH_FACT_LOCAL) == 0) {
        mesh_buf_printf(out, "file.%s=missing\n", name);
    } else if ((flags & MESH_FACT_LOCAL) == 0) {
        print_fingerprint("file", name, mesh_buf_slice(&bytes), out);
    }
    if (bytes.size > 0) {
        sodium_memzero(bytes.data, bytes.size);
    }
    mesh_buf_fini(&bytes);
}

static void print_setting(const mesh_conf *conf, const mesh_setting *setting, mesh_buf *out)
{
    const char *value = mesh_conf_str(conf, setting->name);
    if (setting->type == MESH_SETTING_PATH) {
        print_file(setting->name, value, setting->flags, out);
    } else if ((setting->flags & MESH_FACT_HIDDEN) != 0 && value[0] != '\0') {
        print_fingerprint("setting", setting->name, (mesh_slice){ (const uint8_t *)value, strlen(value) }, out);
    } else if ((setting->flags & MESH_FACT_LOCAL) == 0) {
        mesh_buf_printf(out, "setting.%s=%s\n", setting->name, value);
    }
}

/* Appends the webhook facts. Only the role that calls a webhook reports its secret file: edges for the moderation
 * webhook, and push nodes for all others. Stores only queue the webhook events. */
static void print_webhooks(const mesh_conf *conf, mesh_role role, mesh_buf *out)
{
    mesh_buf all = { 0 };
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        const mesh_hook_conf *h = mesh_conf_hook(conf, i);
        mesh_buf_printf(&all, "%s %s %s %u %d %u %u %u %u %u\n", h->name, h->url, h->tenant, h->events,
                        (int)h->before_default, h->before_ms, h->before_chats, h->before_profiles,
                        h->before_custom_events, h->undelivered_s);
        mesh_buf_puts(&all, h->undelivered_threads != 0 ? "threads\n" : "");
        if (role == (h == mesh_conf_moderation_hook(conf) ? MESH_EDGE : MESH_PUSH)) {
            char name[MESH_NODE_NAME_MAX + 32];
            snprintf(name, sizeof name, "hook.%s.secret_file", h->name);
            print_file(name, h->secret_file, 0, out);
        }
    }
    print_fingerprint("setting", "the hook section", mesh_buf_slice(&all), out);
    mesh_buf_fini(&all);
}

static void print_tenants(const mesh_conf *conf, mesh_buf *out)
{
    mesh_buf all = { 0 };
    for (size_t i = 0; i < conf->n_tenants; i++) {
        mesh_buf_puts(&all, conf->tenants[i].name);
        for (size_t limit = 0; limit < MESH_TENANT_LIMITS; limit++) {
            if (limit > MESH_TENANT_FOLLOW_ADDRESSEES && conf->tenants[i].limits[limit] != MESH_TENANT_UNSET) {
                mesh_buf_printf(&all, " %zu:", limit); /* distinguishes the limits that can be omitted */
            }
            /* Nodes of the previous release must report the same for the same config. */
            if (limit < MESH_TENANT_FOLLOW_ADDRESSEES || conf->tenants[i].limits[limit] != MESH_TENANT_UNSET) {
                mesh_buf_printf(&all, " %" PRId64 ",", conf->tenants[i].limits[limit]);
            }
        }
    }
    for (size_t i = 0; i < conf->n_plans; i++) {
        mesh_buf_printf(&all, "\nplan %s", conf->plans[i].name);
        for (size_t limit = 0; limit < MESH_TENANT_LIMITS; limit++) {
            if (conf->plans[i].limits[limit] != MESH_TENANT_UNSET) {
                mesh_buf_printf(&all, " %zu=%" PRId64, limit, conf->plans[i].limits[limit]);
            }
        }
    }
    print_fingerprint("setting", "the tenant section", mesh_buf_slice(&all), out);
    mesh_buf_fini(&all);
}

static void print_host(const mesh_conf *conf, mesh_role role, mesh_buf *out)
{
    int64_t tables = role == MESH_STORE ? mesh_conf_int(conf, "store.max_open_files") : 0;
    mesh_buf_printf(out, "files_limit=%" PRIu64 "\nfiles_needed=%" PRId64 "\n", mesh_system_file_limit(),
                    tables + FILES_PER_NODE * (int64_t)mesh_conf_nodes(conf) + FILES_SPARE);
    mesh_buf_printf(out, "clock_ms=%" PRId64 "\n", mesh_clock_now().wall);
}

mesh_facts_rotation mesh_facts_rotation_of(const mesh_conf *conf)
{
    for (size_t i = 0; i < conf->n_nodes; i++) {
        if (mesh_conf_second_key(&conf->nodes[i])[0] != '\0') {
            return conf->nodes[i].next_public_key[0] != '\0' ? MESH_ROTATION_NEXT : MESH_ROTATION_PREVIOUS;
        }
    }
    return MESH_ROTATION_NONE;
}

void mesh_facts_print(const mesh_conf *conf, const mesh_conf *reloaded, mesh_role role, mesh_buf *out)
{
    const mesh_setting *setting;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        if ((setting->roles & 1u << role) != 0) {
            print_setting((setting->flags & MESH_FACT_RELOADED) != 0 ? reloaded : conf, setting, out);
        }
    }
    if (role != MESH_ROUTER) {
        print_webhooks(conf, role, out);
    }
    if (role == MESH_EDGE) {
        print_tenants(reloaded, out);
    }
    const mesh_note *note;
    for (size_t i = 0; (note = mesh_notes_get(conf, MESH_NOTE_WORKING_DIR, i)) != NULL; i++) {
        mesh_buf_printf(out, "working_dir.%s=%.*s\n", note->name, (int)strcspn(note->text, "\n"), note->text);
    }
    mesh_buf_printf(out, "key_rotation=%d\n", (int)mesh_facts_rotation_of(conf));
    print_host(conf, role, out);
}
