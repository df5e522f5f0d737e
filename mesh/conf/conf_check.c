/* Validates the config as a whole, finding problems that no single line causes. `parley config check` and the cluster
 * commands report them to the operator. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/conf/conf_priv.h"
#include "mesh/conf/regions.h"
#include "mesh/conf/s3_source.h"
#include "mesh/net/host.h"
#include "mesh/text/utf8.h"
#include "mesh/version.h"

typedef struct check {
    const mesh_conf *conf;
    mesh_conf_problem *problem;
    void *arg;
    size_t found;
} check;

static void report(check *c, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void report(check *c, const char *format, ...)
{
    char what[512];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof what, format, args);
    va_end(args);
    what[mesh_utf8_whole(what, strlen(what))] = '\0';
    c->found++;
    c->problem(c->arg, what);
}

static size_t count(const check *c, mesh_role role)
{
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        n += mesh_conf_node(c->conf, (mesh_peer)i)->role == role;
    }
    return n;
}

static void check_roles(check *c)
{
    static const mesh_role needed[] = { MESH_STORE, MESH_ROUTER, MESH_EDGE };
    if (mesh_conf_nodes(c->conf) == 0) {
        report(c, "node: the cluster has no nodes");
        return;
    }
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++) {
        if (count(c, needed[i]) == 0) {
            report(c, "node: the cluster has no %s", mesh_role_name(needed[i]));
        }
    }
}

static const mesh_node_conf *first_store(const check *c, uint32_t shard)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    return mesh_conf_stores(c->conf, shard, stores) > 0 ? mesh_conf_node(c->conf, stores[0]) : NULL;
}

static size_t count_stores(const check *c, uint32_t shard)
{
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, (mesh_peer)i);
        n += node->role == MESH_STORE && node->shard == shard;
    }
    return n;
}

/* Checks that a replicated shard keeps its majority when a zone fails. A shard without any zones is not checked. */
static void check_zones(check *c, uint32_t shard)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    size_t n = mesh_conf_stores(c->conf, shard, stores);
    for (size_t i = 0; n > 1 && i < n; i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, stores[i]);
        size_t same = 0;
        for (size_t k = 0; k < n; k++) {
            same += strcmp(mesh_conf_node(c->conf, stores[k])->zone, node->zone) == 0;
        }
        if (node->zone[0] == '\0' && same < n) {
            report(c, "node %s: has no zone, but another store of shard %u has one; set it on all of them or on none",
                   node->name, shard);
            return;
        }
        if (node->zone[0] != '\0' && same > n / 2) {
            report(c,
                   "node %s: zone %s has %zu of the %zu stores of shard %u, so its failure would stop the shard; "
                   "place at most %zu in one zone",
                   node->name, node->zone, same, n, shard, n / 2);
            return;
        }
    }
}

static void check_shards(check *c)
{
    if (count(c, MESH_STORE) > 0 &&
        first_store(c, 0) == NULL) { /* a cluster without any store is reported by check_roles */
        report(c, "node: no store has shard 0, which is required to store the ring");
    }
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, (mesh_peer)i);
        if (node->role != MESH_STORE || first_store(c, node->shard) != node) {
            continue;
        }
        size_t n = count_stores(c, node->shard);
        if (n != 1 && n != 3 && n != MESH_REPLICAS_MAX) {
            report(c, "node %s: shard %u has %zu stores; a shard must have 1, 3 or %d", node->name, node->shard, n,
                   MESH_REPLICAS_MAX);
        }
        check_zones(c, node->shard);
        if (node->shard > 1 && first_store(c, node->shard - 1) == NULL) {
            report(c, "node %s: has shard %u, but no store has shard %u; number shards from 0 without gaps", node->name,
                   node->shard, node->shard - 1);
        }
    }
}

static bool is_tcp(const mesh_node_conf *node)
{
    return strncmp(node->endpoint, "tcp://", 6) == 0;
}

/* Checks that the node can listen on its endpoint and that other nodes can reach it. */
static void check_endpoint(check *c, const mesh_node_conf *node)
{
    mesh_host host;
    if (mesh_host_split(node->endpoint + 6, &host) != MESH_OK || host.name[0] == '\0' ||
        strspn(host.port, "0") == strlen(host.port)) {
        report(c, "node %s: endpoint '%s' must be tcp://HOST:PORT or tcp://[IPv6]:PORT", node->name, node->endpoint);
    } else if (strcmp(host.name, "*") == 0 || strcmp(host.name, "0.0.0.0") == 0 || strcmp(host.name, "::") == 0) {
        report(c, "node %s: endpoint '%s' is a wildcard address; use a host that other nodes can reach", node->name,
               node->endpoint);
    }
}

/* Checks that edge.host has neither a port nor brackets. The port belongs in edge.port. */
static void check_edge_host(check *c)
{
    const char *host = mesh_conf_str(c->conf, "edge.host");
    const char *colon = strchr(host, ':');
    if (host[0] == '\0' || strpbrk(host, "[]/ ") != NULL || (colon != NULL && strchr(colon + 1, ':') == NULL)) {
        report(
            c,
            "edge.host: '%s' is not a host such as 10.0.0.7, 2001:db8::7 or edge1.example; set the port in edge.port",
            host);
    }
}

/* Checks the nodes' endpoints and keys. All nodes must use one transport: inproc if they share a process, or else
 * TCP, which requires a public key for each node. */
static void check_links(check *c)
{
    const char *tcp = NULL;
    const char *inproc = NULL;
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, (mesh_peer)i);
        if (node->endpoint[0] != '\0') {
            *(is_tcp(node) ? &tcp : &inproc) = node->name;
        }
        if (is_tcp(node)) {
            check_endpoint(c, node);
        }
    }
    if (tcp != NULL && inproc != NULL) {
        report(c,
               "node %s: has an inproc endpoint, but node %s has a tcp endpoint; all nodes must use the same transport",
               inproc, tcp);
    }
    for (size_t i = 0; tcp != NULL && i < mesh_conf_nodes(c->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, (mesh_peer)i);
        if (node->public_key[0] == '\0') {
            report(c, "node %s: public_key is missing; it is required because tcp links are encrypted", node->name);
        }
    }
}

/* Returns true if `address` (HOST:PORT or PORT) conflicts with `hints`, the endpoint on which a router publishes
 * typing indicators. A conflict needs the same port and the same host. An address without a host matches any host. */
static bool takes_port(const char *address, const char *hints)
{
    mesh_host mine;
    mesh_host other;
    if (mesh_host_split(hints + 6, &mine) != MESH_OK || mesh_host_split(address, &other) != MESH_OK) {
        return false;
    }
    return strcmp(mine.port, other.port) == 0 && (other.name[0] == '\0' || strcmp(mine.name, other.name) == 0);
}

/* Reports an error if the port on which a router publishes typing indicators (its hint port) is used elsewhere in
 * the config. The router would still run, but its typing indicators would be lost. */
static void check_hints(check *c, const mesh_node_conf *router)
{
    char hints[MESH_HINTS_ENDPOINT_MAX];
    if (!is_tcp(router) || !mesh_conf_hints(c->conf, router, hints)) {
        return;
    }
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, (mesh_peer)i);
        if ((is_tcp(node) && takes_port(node->endpoint + 6, hints)) ||
            (node == router && node->admin[0] != '\0' && takes_port(node->admin, hints))) {
            report(c, "node %s: its hint port %s is already used by node %s; change router.hints_offset", router->name,
                   strrchr(hints, ':') + 1, node->name);
        }
    }
}

/* Returns true if the cluster will have a push node. Without TCP endpoints, all nodes must run in one process, under
 * `parley serve`. That command adds a push node if none is configured. */
static bool has_push(const check *c)
{
    bool serve = true;
    for (size_t i = 0; i < mesh_conf_nodes(c->conf); i++) {
        serve = serve && !is_tcp(mesh_conf_node(c->conf, (mesh_peer)i));
    }
    return serve || count(c, MESH_PUSH) > 0;
}

static void check_hook(check *c, const mesh_hook_conf *hook)
{
    if (hook->events != 0 && !has_push(c)) {
        report(c, "hook %s: webhooks are sent by push nodes, but the cluster has no push node", hook->name);
    }
    if (hook->undelivered_s != 0 && mesh_conf_int(c->conf, "edge.receipts") == 0) {
        report(c, "hook %s: undelivered requires edge.receipts = 1, because it relies on delivery receipts",
               hook->name);
    }
}

static bool is_set(const check *c, const char *setting)
{
    return mesh_conf_str(c->conf, setting)[0] != '\0';
}

/* A tenant belongs to at most one family, whose defaults and API keys apply to it. */
static void check_families(check *c)
{
    const char *list = mesh_conf_str(c->conf, "cluster.tenants");
    const char *outer = list;
    for (char a[MESH_SETTING_MAX + 1]; mesh_conf_next_word(&outer, a);) {
        const char *inner = list;
        for (char b[MESH_SETTING_MAX + 1]; mesh_tenant_is_family(a) && mesh_conf_next_word(&inner, b);) {
            if (mesh_tenant_is_family(b) && strlen(b) > strlen(a) && strncmp(a, b, strlen(a) - 1) == 0) {
                report(c, "cluster.tenants: the families %s and %s overlap", a, b);
            }
        }
    }
}

static void check_hook_family(check *c, const mesh_hook_conf *hook)
{
    if (mesh_tenant_is_family(hook->tenant) && !mesh_conf_lists_tenant(c->conf, hook->tenant)) {
        report(c, "hook %s: the family %s is not in cluster.tenants", hook->name, hook->tenant);
    }
}

static void check_key_set_tenants(check *c, const char *setting)
{
    const char *list = mesh_conf_str(c->conf, setting);
    if (strcmp(list, "*") == 0) {
        return;
    }
    for (char tenant[MESH_SETTING_MAX + 1]; mesh_conf_next_word(&list, tenant);) {
        if (!mesh_conf_has_tenant(c->conf, tenant)) {
            report(c, "%s: tenant '%s' is not in cluster.tenants", setting, tenant);
        }
    }
}

/* Checks edge settings that depend on each other. */
static mesh_s3_source check_s3_source(check *c, const char *section)
{
    const mesh_s3_source source = mesh_s3_source_of(c->conf, section);
    if (source == MESH_S3_SOURCE_INVALID) {
        report(c, "%s.s3_credentials: '%s' " MESH_S3_SOURCE_RULE, section,
               mesh_conf_section_str(c->conf, section, "s3_credentials"));
    }
    return source;
}

static void check_edges(check *c)
{
    const char *bucket = mesh_conf_str(c->conf, "media.s3_url");
    if (!is_set(c, "edge.token_key_file") && !is_set(c, "edge.token_jwks_file") && !is_set(c, "edge.token_jwks_url")) {
        report(c, "edge.token_key_file: not set; edges need it, or a JWK Set, to verify tokens");
    } else if (!is_set(c, "edge.token_key_file") && mesh_conf_int(c->conf, "cluster.accounts") != 0) {
        report(c, "edge.token_key_file: not set; cluster.accounts needs it to issue tokens at login");
    }
    check_key_set_tenants(c, "edge.token_jwks_file_tenants");
    check_key_set_tenants(c, "edge.token_jwks_url_tenants");
    if (is_set(c, "edge.token_jwks_url") &&
        strncmp(mesh_conf_str(c->conf, "edge.token_jwks_url"), "https://", 8) != 0) {
        report(c, "edge.token_jwks_url: must begin with https://");
    }
    if (is_set(c, "media.s3_url") && strncmp(bucket, "https://", 8) != 0 && strncmp(bucket, "http://", 7) != 0) {
        report(c, "media.s3_url: must begin with https:// or http://");
    }
    if (!mesh_conf_is_bucket_prefix(mesh_conf_str(c->conf, "media.s3_prefix"))) {
        report(c, "media.s3_prefix: " MESH_S3_PREFIX_RULE);
    }
    if (is_set(c, "media.s3_url") && check_s3_source(c, "media") != MESH_S3_KEY_FILE &&
        !is_set(c, "media.s3_ref_key_file")) {
        report(c,
               "media.s3_ref_key_file: not set; temporary credentials (media.s3_credentials) cannot sign references");
    }
    const int64_t part_mib = mesh_conf_int(c->conf, "media.s3_part_mib");
    if (part_mib > 0 && part_mib < 5) {
        report(c, "media.s3_part_mib: is %d; S3 needs parts of at least 5 MiB", (int)part_mib);
    }
    if (is_set(c, "media.s3_url") && is_set(c, "media.dir")) {
        report(c, "media.dir: media.s3_url is also set; set only one of them");
    }
    if (mesh_conf_int(c->conf, "edge.proxy_protocol") != 0 && !is_set(c, "edge.trusted_proxies")) {
        report(c, "edge.proxy_protocol: is on, but edge.trusted_proxies is empty; list your proxies there");
    }
}

/* Returns the host of a node's endpoint. The name is empty for this process and for loopback addresses. */
static mesh_host host_of(const mesh_node_conf *node)
{
    mesh_host host;
    if (!is_tcp(node) || mesh_host_split(node->endpoint + 6, &host) != MESH_OK || strncmp(host.name, "127.", 4) == 0 ||
        strcmp(host.name, "::1") == 0 || strcmp(host.name, "localhost") == 0) {
        return (mesh_host){ 0 };
    }
    return host;
}

/* Any store can come to lead any slot, so all of them must see the same directory. */
static void check_cold_dir(check *c)
{
    const mesh_node_conf *first = first_store(c, 0);
    for (size_t i = 0; first != NULL && i < mesh_conf_nodes(c->conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(c->conf, (mesh_peer)i);
        const mesh_host a = host_of(first), b = host_of(node);
        if (node->role == MESH_STORE && strcmp(a.name, b.name) != 0) {
            report(c, "cold.dir: %s and %s are on different hosts; use cold.s3_url instead", first->name, node->name);
            return;
        }
    }
}

bool mesh_conf_is_bucket_url(const char *url)
{
    size_t host = strncmp(url, "https://", 8) == 0 ? 8 : strncmp(url, "http://", 7) == 0 ? 7 : 0;
    return host > 0 && url[host] != '/' && url[strlen(url) - 1] != '/' &&
           url[strspn(url, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~:/[]")] == '\0';
}

bool mesh_conf_is_bucket_prefix(const char *prefix)
{
    /* Clients and gateways rewrite the path segments "", "." and "..", which breaks the signature. */
    size_t n = strspn(prefix, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._/");
    return n <= MESH_S3_PREFIX_MAX && prefix[n] == '\0' && strspn(prefix, "./") == 0 && strstr(prefix, "//") == NULL &&
           strstr(prefix, "/.") == NULL;
}

/* Checks the settings s3_* of the section cold or backup. */
static void check_bucket(check *c, const char *section)
{
    const char *region = mesh_conf_section_str(c->conf, section, "s3_region");
    if (!mesh_conf_is_bucket_prefix(mesh_conf_section_str(c->conf, section, "s3_prefix"))) {
        report(c, "%s.s3_prefix: " MESH_S3_PREFIX_RULE, section);
    }
    if (mesh_conf_section_str(c->conf, section, "dir")[0] != '\0') {
        report(c, "%s.dir: %s.s3_url is also set; set only one of them", section, section);
    }
    if (!mesh_conf_is_bucket_url(mesh_conf_section_str(c->conf, section, "s3_url"))) {
        report(c, "%s.s3_url: must be a bucket URL such as https://bucket.s3.example, without a trailing slash",
               section);
    }
    if (region[0] == '\0' || strlen(region) > MESH_S3_REGION_MAX) {
        report(c, "%s.s3_region: must have 1 to %d characters", section, MESH_S3_REGION_MAX);
    }
    if (check_s3_source(c, section) == MESH_S3_KEY_FILE &&
        mesh_conf_section_str(c->conf, section, "s3_key_file")[0] == '\0') {
        report(c, "%s.s3_key_file: not set; it is needed to access %s.s3_url", section, section);
    }
}

const char *mesh_conf_section_str(const mesh_conf *conf, const char *section, const char *key)
{
    char name[64];
    (void)snprintf(name, sizeof name, "%s.%s", section, key);
    return mesh_conf_str(conf, name);
}

bool mesh_conf_has_archive(const mesh_conf *conf)
{
    return (mesh_conf_str(conf, "backup.dir")[0] != '\0' || mesh_conf_str(conf, "backup.s3_url")[0] != '\0') &&
           mesh_conf_int(conf, "cluster.trial") == 0;
}

size_t mesh_conf_check_archive(const mesh_conf *conf, mesh_conf_problem *problem, void *arg)
{
    check c = { .conf = conf, .problem = problem, .arg = arg };
    if (is_set(&c, "backup.s3_url")) {
        check_bucket(&c, "backup");
    }
    if (mesh_conf_has_archive(conf) && !is_set(&c, "backup.key_file")) {
        report(&c, "backup.key_file: not set; `parley archive init` creates the key");
    }
    return c.found;
}

bool mesh_conf_has_cold(const mesh_conf *conf)
{
    return mesh_conf_str(conf, "cold.dir")[0] != '\0' || mesh_conf_str(conf, "cold.s3_url")[0] != '\0';
}

size_t mesh_conf_check_cold(const mesh_conf *conf, mesh_conf_problem *problem, void *arg)
{
    check c = { .conf = conf, .problem = problem, .arg = arg };
    int days = (int)mesh_conf_int(conf, "cold.after_days");
    if (days > 0 && days < MESH_COLD_AFTER_DAYS_MIN) {
        report(&c, "cold.after_days: is %d; use at least %d, or 0 to stop offloading", days, MESH_COLD_AFTER_DAYS_MIN);
    }
    if (is_set(&c, "cold.s3_url")) {
        check_bucket(&c, "cold");
    } else if (is_set(&c, "cold.dir")) {
        check_cold_dir(&c);
    }
    return c.found;
}

size_t mesh_conf_check(const mesh_conf *conf, mesh_conf_problem *problem, void *arg)
{
    check c = { .conf = conf, .problem = problem, .arg = arg };
    check_roles(&c);
    check_shards(&c);
    c.found += mesh_regions_check(conf, problem, arg);
    check_links(&c);
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        check_hints(&c, mesh_conf_node(conf, (mesh_peer)i));
    }
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        check_hook(&c, mesh_conf_hook(conf, i));
        check_hook_family(&c, mesh_conf_hook(conf, i));
    }
    check_families(&c);
    const char *tenant;
    for (size_t i = 0; (tenant = mesh_conf_tenant_name(conf, i)) != NULL; i++) {
        if (!mesh_conf_has_tenant(conf, tenant)) {
            report(&c, "tenant %s: not listed in cluster.tenants", tenant);
        }
    }
    check_edge_host(&c);
    if (count(&c, MESH_EDGE) > 0) {
        check_edges(&c);
    }
    return c.found + mesh_conf_check_cold(conf, problem, arg) + mesh_conf_check_archive(conf, problem, arg);
}

/* ---- checksum (FNV-1a) ---- */

#define CHECKSUM_START 2166136261u

static uint32_t add_text(uint32_t sum, const char *text)
{
    do {
        sum = (sum ^ (uint8_t)*text) * 16777619u;
    } while (*text++ != '\0');
    return sum;
}

uint32_t mesh_conf_checksum(const mesh_conf *conf)
{
    uint32_t sum = add_text(CHECKSUM_START, mesh_conf_str(conf, "cluster.name"));
    sum = add_text(sum, mesh_conf_str(conf, "cluster.tenants"));
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        char shard[16];
        snprintf(shard, sizeof shard, "%u", node->shard);
        sum = add_text(add_text(sum, node->name), mesh_role_name(node->role));
        sum = add_text(add_text(add_text(sum, node->endpoint), node->public_key), shard);
        sum = mesh_conf_second_key(node)[0] != '\0' ? add_text(sum, mesh_conf_second_key(node)) : sum;
        if (node->role != MESH_EDGE && node->region[0] != '\0') {
            sum = add_text(sum, node->region);
        }
    }
    if (mesh_regions_homes(conf) > 0) {
        sum = add_text(sum, mesh_conf_str(conf, "cluster.home_regions"));
    }
    return sum;
}

uint32_t mesh_conf_names_checksum(const mesh_conf *conf)
{
    uint32_t sum = CHECKSUM_START;
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        sum = add_text(sum, mesh_conf_node(conf, (mesh_peer)i)->name);
    }
    return sum;
}

/* ---- notes about a downgrade ---- */

typedef struct downgrade {
    mesh_conf_problem *problem;
    void *arg;
} downgrade;

static void report_new_setting(void *arg, const char *name)
{
    const downgrade *to = arg;
    char note[256];
    (void)snprintf(note, sizeof note, "remove %s before a downgrade to " MESH_PREVIOUS_VERSION ", which rejects it",
                   name);
    to->problem(to->arg, note);
}

void mesh_conf_check_downgrade(const mesh_conf *conf, const char *const *new_settings, mesh_conf_problem *problem,
                               void *arg)
{
    downgrade to = { problem, arg };
    for (const char *const *name = new_settings; *name != NULL; name++) {
        if (mesh_conf_is_explicit(conf, *name)) {
            report_new_setting(&to, *name);
        }
        mesh_conf_tenants_overriding(conf, *name, report_new_setting, &to);
    }
    if (mesh_conf_encryption_uses_unmoderated(conf)) {
        report_new_setting(&to, "`encrypt_chats = unmoderated`");
    }
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        if ((mesh_conf_hook(conf, i)->events & MESH_HOOK_VERSIONS) != 0) {
            report_new_setting(&to, "the webhook event `versions`");
        }
    }
}
