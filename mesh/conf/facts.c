/* Collects the facts that every node reports to `parley doctor`. */
#include "mesh/conf/facts.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "mesh/clock.h"
#include "mesh/conf/conf_priv.h"
#include "mesh/file.h"

#define FILE_MAX (1024u * 1024)
#define FILES_PER_NODE 2 /* a link and a hint socket */
#define FILES_SPARE 100

enum { EDGE = 1 << MESH_EDGE, ROUTER = 1 << MESH_ROUTER, STORE = 1 << MESH_STORE, PUSH = 1 << MESH_PUSH };
enum {
    LOCAL = 1,    /* the value, or the content of the file, may differ between nodes */
    RELOADED = 2, /* an edge reloads it on SIGHUP */
    OPTIONAL = 4, /* the file need not exist */
    HIDDEN = 8    /* the value may be secret, so only its fingerprint is reported */
};

typedef struct rule {
    const char *name; /* a setting, or a prefix that ends with '.' or '_' */
    unsigned roles;   /* bit mask of the node roles that use the setting; for a path, the roles that read the file */
    unsigned flags;
} rule;

/* Determines which nodes report each setting, so that `parley doctor` can compare their values. The first matching row
 * applies. A setting without its own row matches the row of its section, such as "edge.". */
static const rule rules[] = {
    { "cluster.hash_key", EDGE | ROUTER | STORE | PUSH, HIDDEN },
    { "cluster.list_subscribers", STORE, 0 },
    { "cluster.", EDGE | ROUTER | STORE | PUSH, 0 },
    { "edge.host", EDGE, LOCAL },
    { "edge.port", EDGE, LOCAL },
    { "edge.reuse_port", EDGE, LOCAL },
    { "edge.auto_admin_port", EDGE, LOCAL },
    { "edge.tls_", EDGE, LOCAL },
    { "edge.trusted_proxies", EDGE, LOCAL },
    { "edge.proxy_protocol", EDGE, LOCAL },
    { "edge.max_sockets", EDGE, LOCAL },
    { "edge.max_sockets_per_address", EDGE, LOCAL },
    { "edge.web_dir", 0, 0 },
    { "edge.token_jwks_ca_file", EDGE, LOCAL },
    { "edge.token_jwks_url", EDGE, HIDDEN },
    { "edge.token_previous_key_file", EDGE, OPTIONAL },
    { "edge.api_key_file", EDGE, OPTIONAL },
    { "edge.rate", EDGE, RELOADED },
    { "edge.burst", EDGE, RELOADED },
    { "edge.address_", EDGE, RELOADED },
    { "edge.tenant_", EDGE, RELOADED },
    { "edge.new_chats", EDGE, RELOADED },
    { "edge.invitations", EDGE, RELOADED },
    { "edge.lookups", EDGE, RELOADED },
    { "edge.user_search", EDGE, RELOADED },
    { "edge.create_chats", EDGE, RELOADED },
    { "edge.change_name", EDGE, RELOADED },
    { "edge.reactions", EDGE, RELOADED },
    { "edge.custom_events", EDGE, RELOADED },
    { "edge.", EDGE, 0 },
    { "router.sessions_max", ROUTER, LOCAL },
    { "router.presence_cache_mib", ROUTER, LOCAL },
    { "router.ttl_ms", EDGE | ROUTER, 0 },
    { "router.hints_offset", EDGE | ROUTER, 0 },
    { "router.", ROUTER, 0 },
    { "store.path", 0, 0 },
    { "store.write_buffer_mib", STORE, LOCAL },
    { "store.block_cache_mib", STORE, LOCAL },
    { "store.max_open_files", STORE, LOCAL },
    { "store.cache_chats", STORE, LOCAL },
    { "store.cache_users", STORE, LOCAL },
    { "store.free_min_mib", STORE, LOCAL },
    { "store.copy_mib_s", STORE, LOCAL },
    { "store.forget_mib_s", STORE, LOCAL },
    { "store.last_seen_step_s", ROUTER | STORE, 0 },
    { "store.", STORE, 0 },
    { "push.ca_file", PUSH, LOCAL },
    { "push.connections", PUSH, LOCAL },
    { "push.webhook_concurrency", STORE | PUSH, 0 },
    { "push.previews", STORE | PUSH, 0 },
    { "push.web_public_key", EDGE, 0 },
    { "push.", PUSH, 0 },
    { "media.dir", 0, 0 },
    { "media.free_min_mib", EDGE, LOCAL },
    { "media.s3_key_file", EDGE, LOCAL },
    { "media.user_mib", EDGE, RELOADED },
    { "media.", EDGE, 0 },
};

static rule rule_of(const char *setting)
{
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        size_t n = strlen(rules[i].name);
        bool is_prefix = strchr("._", rules[i].name[n - 1]) != NULL;
        if (strncmp(setting, rules[i].name, n) == 0 && (is_prefix || setting[n] == '\0')) {
            return rules[i];
        }
    }
    return (rule){ setting, 0, 0 };
}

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
    bool absent = err == MESH_NOT_FOUND && (path[0] == '\0' || (flags & OPTIONAL) != 0);
    if (err != MESH_OK && err != MESH_TOO_BIG && !absent) {
        mesh_buf_printf(out, "unusable.%s=%s: %s\n", name, path, strerror(errno));
    } else if (absent && (flags & LOCAL) == 0) {
        mesh_buf_printf(out, "file.%s=missing\n", name);
    } else if ((flags & LOCAL) == 0) {
        print_fingerprint("file", name, mesh_buf_slice(&bytes), out);
    }
    if (bytes.size > 0) {
        sodium_memzero(bytes.data, bytes.size);
    }
    mesh_buf_fini(&bytes);
}

static void print_setting(const mesh_conf *conf, const mesh_setting *setting, unsigned flags, mesh_buf *out)
{
    const char *value = mesh_conf_str(conf, setting->name);
    if (setting->type == MESH_SETTING_PATH) {
        print_file(setting->name, value, flags, out);
    } else if ((flags & HIDDEN) != 0 && value[0] != '\0') {
        print_fingerprint("setting", setting->name, (mesh_slice){ (const uint8_t *)value, strlen(value) }, out);
    } else if ((flags & LOCAL) == 0) {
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
            mesh_buf_printf(&all, " %" PRId64 ",", conf->tenants[i].limits[limit]);
        }
    }
    print_fingerprint("setting", "the tenant section", mesh_buf_slice(&all), out);
    mesh_buf_fini(&all);
}

static void print_host(const mesh_conf *conf, mesh_role role, mesh_buf *out)
{
    struct rlimit limit;
    int64_t tables = role == MESH_STORE ? mesh_conf_int(conf, "store.max_open_files") : 0;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        mesh_buf_printf(out, "files_limit=%" PRIu64 "\nfiles_needed=%" PRId64 "\n", (uint64_t)limit.rlim_cur,
                        tables + FILES_PER_NODE * (int64_t)mesh_conf_nodes(conf) + FILES_SPARE);
    }
    mesh_buf_printf(out, "clock_ms=%" PRId64 "\n", mesh_clock_now().wall);
}

void mesh_facts_print(const mesh_conf *conf, const mesh_conf *reloaded, mesh_role role, mesh_buf *out)
{
    const mesh_setting *setting;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        rule r = rule_of(setting->name);
        if ((r.roles & 1u << role) != 0) {
            print_setting((r.flags & RELOADED) != 0 ? reloaded : conf, setting, r.flags, out);
        }
    }
    if (role != MESH_ROUTER) {
        print_webhooks(conf, role, out);
    }
    if (role == MESH_EDGE) {
        print_tenants(reloaded, out);
    }
    print_host(conf, role, out);
}
