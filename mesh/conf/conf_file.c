/* Loads a config file and environment overrides into a mesh_conf, and prints a mesh_conf in the same format.
 *
 *   text --conf_text.c, zconfig--> tree --mesh_conf_set, mesh_conf_add_node--> config
 *
 * Loading stops at the first error. The message names the file and the line, setting or node. */
#include <czmq.h>
#include <stdarg.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/buf.h"
#include "mesh/conf/conf_priv.h"
#include "mesh/conf/environment.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"

#define FILE_MAX (1024u * 1024)

typedef struct load {
    mesh_conf *conf;
    const char *path;
    char *why;
    size_t why_size;
    bool has_hash_key;
    mesh_conf_problem *skipped; /* NULL if an unknown key is an error */
    void *arg;
} load;

static mesh_err reject(const load *l, const char *format, ...) __attribute__((format(printf, 2, 3)));

static mesh_err reject(const load *l, const char *format, ...)
{
    if (l->why_size > 0) {
        va_list args;
        va_start(args, format);
        (void)vsnprintf(l->why, l->why_size, format, args);
        va_end(args);
    }
    return MESH_MALFORMED;
}

/* ---- text to tree ---- */

static mesh_err read_file(const load *l, mesh_buf *text)
{
    mesh_err err = mesh_file_read(l->path, FILE_MAX, text);
    if (err == MESH_TOO_BIG) {
        return reject(l, "%s: the file is larger than 1 MiB", l->path);
    }
    if (err != MESH_OK) {
        (void)reject(l, "%s: %s", l->path, mesh_permission_strerror(l->path));
        return MESH_IO;
    }
    return MESH_OK;
}

static void unmark_families(zconfig_t *root)
{
    zconfig_t *section = zconfig_locate(root, "tenant");
    for (zconfig_t *item = section != NULL ? zconfig_child(section) : NULL; item != NULL; item = zconfig_next(item)) {
        char *mark = strchr(zconfig_name(item), MESH_CONF_FAMILY_MARK);
        if (mark != NULL) {
            *mark = '*';
        }
    }
}

static mesh_err parse_text(const load *l, mesh_buf *text, zconfig_t **root_p)
{
    unsigned line;
    const char *problem = mesh_conf_text_clean(text, &line);
    if (problem == NULL) {
        zchunk_t *chunk = zchunk_new(text->data, text->size);
        *root_p = zconfig_chunk_load(chunk);
        zchunk_destroy(&chunk);
        problem = *root_p == NULL ? "invalid ZPL syntax (indent by 4 spaces and write key = value)" : NULL;
    }
    return problem == NULL ? MESH_OK : reject(l, "%s:%u: %s", l->path, line, problem);
}

/* ---- tree to config ---- */

/* Returns true if an earlier sibling has the same name. zconfig keeps both items but finds only the first. */
static bool is_duplicate(zconfig_t *first, zconfig_t *item)
{
    for (zconfig_t *other = first; other != item; other = zconfig_next(other)) {
        if (streq(zconfig_name(other), zconfig_name(item))) {
            return true;
        }
    }
    return false;
}

/* Returns true if the load continues without this unknown key. `section` is empty, or ends with a dot. */
static bool skip(const load *l, const char *section, zconfig_t *parent, zconfig_t *key)
{
    char name[256];
    if (l->skipped != NULL) {
        (void)snprintf(name, sizeof name, "%s%s.%s", section, zconfig_name(parent), zconfig_name(key));
        l->skipped(l->arg, name);
    }
    return l->skipped != NULL;
}

static const mesh_setting *find_setting(const char *name)
{
    const mesh_setting *setting = NULL;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        if (streq(setting->name, name)) {
            break;
        }
    }
    return setting;
}

static mesh_err set(load *l, const mesh_setting *setting, const char *where, const char *value)
{
    if (mesh_conf_set(l->conf, setting->name, value) == MESH_OK) {
        l->has_hash_key |= setting->type == MESH_SETTING_HEX;
        return MESH_OK;
    }
    switch (setting->type) {
    case MESH_SETTING_INT:
        return reject(l, "%s: '%s' is not a number from %lld to %lld", where, value, (long long)setting->min,
                      (long long)setting->max);
    case MESH_SETTING_NAME:
        return reject(l, "%s: '%s' must be 1 to %d characters from [a-z0-9-]", where, value, MESH_NODE_NAME_MAX);
    case MESH_SETTING_HEX:
        return reject(l, "%s: must be 32 hex digits", where);
    case MESH_SETTING_TENANTS:
        return reject(l,
                      "%s: '%s' is not a list of tenant names, each 1 to %d characters from [a-z0-9-], or of families "
                      "such as org-*",
                      where, value, MESH_TENANT_MAX);
    case MESH_SETTING_RANGES:
        return reject(l, "%s: '%s' is not a list of IP addresses or CIDR ranges such as 10.0.0.7 fd00::/8", where,
                      value);
    case MESH_SETTING_ORIGINS:
        return reject(l, "%s: '%s' is not a list of origins such as https://app.example", where, value);
    case MESH_SETTING_LEVEL:
        return reject(l, "%s: '%s' must be debug, info, warn or error", where, value);
    case MESH_SETTING_SWITCH:
        return reject(l, "%s: '%s' must be on or off", where, value);
    case MESH_SETTING_USERS:
        return reject(l, "%s: '%s' must be any or known", where, value);
    case MESH_SETTING_CREATORS:
        return reject(l, "%s: '%s' must be anyone or backend", where, value);
    case MESH_SETTING_ENCRYPTS:
        return reject(l, "%s: '%s' must be anyone, unmoderated or backend", where, value);
    case MESH_SETTING_REACTIONS:
        return reject(l, "%s: '%s' must be any or emoji", where, value);
    case MESH_SETTING_ACCOUNTS:
        return reject(l, "%s: '%s' must be off, on or known", where, value);
    case MESH_SETTING_TEXT:
    case MESH_SETTING_PATH:
    default:
        return reject(
            l, "%s: must be at most %d bytes of UTF-8, without control characters and with only one kind of quote",
            where, MESH_SETTING_MAX);
    }
}

/* Returns true if `item` repeats a setting of its section, or of an earlier section with the same name. */
static bool is_repeated(zconfig_t *root, zconfig_t *section, zconfig_t *item)
{
    for (zconfig_t *other = zconfig_child(root); other != section; other = zconfig_next(other)) {
        if (streq(zconfig_name(other), zconfig_name(section)) && zconfig_locate(other, zconfig_name(item)) != NULL) {
            return true;
        }
    }
    return is_duplicate(zconfig_child(section), item);
}

static mesh_err load_section(load *l, zconfig_t *root, zconfig_t *section)
{
    const char *section_name = zconfig_name(section);
    for (zconfig_t *item = zconfig_child(section); item != NULL; item = zconfig_next(item)) {
        char name[64];
        char where[256];
        (void)snprintf(name, sizeof name, "%s.%s", section_name, zconfig_name(item));
        (void)snprintf(where, sizeof where, "%s: %s", l->path, name);
        const mesh_retired *retired = mesh_conf_retired_find(name);
        if (retired != NULL) {
            mesh_conf_retired_note(l->conf, retired, name, zconfig_value(item));
            continue;
        }
        const mesh_setting *setting = find_setting(name);
        if (setting == NULL && skip(l, "", section, item)) {
            continue;
        }
        if (setting == NULL) {
            return reject(l, "%s: unknown setting", where);
        }
        if (is_repeated(root, section, item)) {
            return reject(l, "%s: given twice", where);
        }
        if (zconfig_child(item) != NULL) {
            return reject(l, "%s: a setting cannot have indented lines below it", where);
        }
        mesh_err err = set(l, setting, where, zconfig_value(item));
        if (err != MESH_OK) {
            return err;
        }
    }
    return MESH_OK;
}

/* Copies value into a field of `size` bytes. Returns false if it does not fit. */
static bool copy_field(char *to, size_t size, const char *value)
{
    size_t n = strlen(value);
    if (n >= size) {
        return false;
    }
    memcpy(to, value, n + 1);
    return true;
}

static bool parse_role(const char *value, mesh_role *role)
{
    for (int r = 0; r < MESH_ROLES; r++) {
        if (streq(value, mesh_role_name((mesh_role)r))) {
            *role = (mesh_role)r;
            return true;
        }
    }
    return false;
}

static bool parse_shard(const char *value, uint32_t *shard)
{
    size_t n = strspn(value, "0123456789");
    if (n == 0 || n > 4 || value[n] != '\0') {
        return false;
    }
    *shard = (uint32_t)strtoul(value, NULL, 10);
    return true;
}

static bool node_key(mesh_node_conf *node, const char *key, const char *value, bool *known)
{
    *known = true;
    if (streq(key, "role")) {
        return parse_role(value, &node->role);
    }
    if (streq(key, "endpoint")) {
        return copy_field(node->endpoint, sizeof node->endpoint, value);
    }
    if (streq(key, "public_key")) {
        return copy_field(node->public_key, sizeof node->public_key, value);
    }
    if (streq(key, "next_public_key")) {
        return copy_field(node->next_public_key, sizeof node->next_public_key, value);
    }
    if (streq(key, "previous_public_key")) {
        return copy_field(node->previous_public_key, sizeof node->previous_public_key, value);
    }
    if (streq(key, "shard")) {
        return parse_shard(value, &node->shard);
    }
    if (streq(key, "admin")) {
        return copy_field(node->admin, sizeof node->admin, value);
    }
    if (streq(key, "url")) {
        return copy_field(node->url, sizeof node->url, value);
    }
    if (streq(key, "zone")) {
        return copy_field(node->zone, sizeof node->zone, value);
    }
    if (streq(key, "region")) {
        return copy_field(node->region, sizeof node->region, value);
    }
    *known = false;
    return false;
}

static mesh_err add_node(load *l, const mesh_node_conf *node, const char *where)
{
    mesh_err err = mesh_conf_add_node(l->conf, node);
    switch (err) {
    case MESH_OK:
        return MESH_OK;
    case MESH_CONFLICT:
        return reject(l, "%s: another node has the same name, public_key or endpoint", where);
    case MESH_FULL:
        return reject(l, "%s: more than %d nodes", where, MESH_NODES_MAX);
    default:
        return reject(l,
                      "%s: invalid node: the name must be 1 to %d characters from [a-z0-9-]; routers, stores and push "
                      "nodes need an endpoint (tcp:// or inproc://), other roles must not have one; public_key must be "
                      "40 z85 characters in quotes, as must next_public_key or previous_public_key, which exclude each "
                      "other; admin must be PORT, HOST:PORT or [IPv6]:PORT; only edges may have "
                      "url (http:// or https://); zone and region have the syntax of a name; operators have no region",
                      where, MESH_NODE_NAME_MAX);
    }
}

static mesh_err load_node(load *l, zconfig_t *item)
{
    char where[256];
    (void)snprintf(where, sizeof where, "%s: node %s", l->path, zconfig_name(item));
    mesh_node_conf node = { .role = MESH_ROLES };
    if (zconfig_value(item)[0] != '\0' || !copy_field(node.name, sizeof node.name, zconfig_name(item))) {
        return reject(l, "%s: the name is too long, or is followed by a value", where);
    }
    zconfig_t *first = zconfig_child(item);
    for (zconfig_t *key = first; key != NULL; key = zconfig_next(key)) {
        bool known;
        if (is_duplicate(first, key)) {
            return reject(l, "%s: %s given twice", where, zconfig_name(key));
        }
        bool good = node_key(&node, zconfig_name(key), zconfig_value(key), &known);
        if (known ? !good || zconfig_child(key) != NULL : !skip(l, "node.", item, key)) {
            return reject(l, "%s: %s: %s", where, zconfig_name(key), known ? "invalid value" : "unknown key");
        }
    }
    if (node.role == MESH_ROLES) {
        return reject(l, "%s: role is missing", where);
    }
    return add_node(l, &node, where);
}

static mesh_err load_hook(load *l, zconfig_t *item)
{
    char where[256];
    (void)snprintf(where, sizeof where, "%s: hook %s", l->path, zconfig_name(item));
    mesh_hook_conf hook = mesh_conf_webhooks_blank();
    if (zconfig_value(item)[0] != '\0' || !copy_field(hook.name, sizeof hook.name, zconfig_name(item))) {
        return reject(l, "%s: the name is too long, or is followed by a value", where);
    }
    zconfig_t *first = zconfig_child(item);
    for (zconfig_t *key = first; key != NULL; key = zconfig_next(key)) {
        bool known;
        if (is_duplicate(first, key)) {
            return reject(l, "%s: %s given twice", where, zconfig_name(key));
        }
        bool good = mesh_conf_webhooks_set_key(&hook, zconfig_name(key), zconfig_value(key), &known);
        if (known ? !good || zconfig_child(key) != NULL : !skip(l, "hook.", item, key)) {
            return reject(l, "%s: %s: %s%s", where, zconfig_name(key), known ? "invalid value: " : "unknown key",
                          known ? mesh_conf_webhooks_expected(zconfig_name(key)) : "");
        }
    }
    mesh_err err = mesh_conf_add_hook(l->conf, &hook);
    return err == MESH_OK ? MESH_OK : reject(l, "%s: %s", where, mesh_conf_webhooks_problem(err));
}

typedef mesh_err set_limit(mesh_conf *conf, const char *section, const char *key, const char *value);

/* Loads one section under `tenant` or `plan`. */
static mesh_err load_limits(load *l, const char *heading, zconfig_t *item, set_limit *set_one)
{
    char prefix[16];
    const char *invalid = streq(heading, "plan") ? "invalid value" : "invalid value or invalid tenant name";
    (void)snprintf(prefix, sizeof prefix, "%s.", heading);
    zconfig_t *first = zconfig_child(item);
    for (zconfig_t *key = first; key != NULL; key = zconfig_next(key)) {
        const char *name = zconfig_name(key);
        mesh_err err = is_duplicate(first, key) || zconfig_child(key) != NULL
                           ? MESH_CONFLICT
                           : set_one(l->conf, zconfig_name(item), name, zconfig_value(key));
        const mesh_retired *retired = mesh_conf_tenants_retired(name);
        if (retired != NULL) {
            char where[128];
            (void)snprintf(where, sizeof where, "%s %s: %s", heading, zconfig_name(item), name);
            mesh_conf_retired_note(l->conf, retired, where, zconfig_value(key));
        } else if (err != MESH_OK && !(err == MESH_NOT_FOUND && skip(l, prefix, item, key))) {
            return reject(l, "%s: %s %s: %s: %s", l->path, heading, zconfig_name(item), name,
                          err == MESH_NOT_FOUND   ? "unknown key"
                          : err == MESH_CONFLICT  ? "given twice, or has indented lines below it"
                          : err == MESH_MALFORMED ? invalid
                                                  : "too many tenants; give them plans instead");
        }
    }
    return MESH_OK;
}

static mesh_err load_tenant(load *l, zconfig_t *item)
{
    return load_limits(l, "tenant", item, mesh_conf_set_tenant);
}

static mesh_err load_plan(load *l, zconfig_t *item)
{
    const char *name = zconfig_name(item), *value = zconfig_value(item);
    if (value != NULL && value[0] != '\0') {
        return reject(l, "%s: plan: %s must be indented below the name of a plan", l->path, name);
    }
    mesh_err err = mesh_conf_set_plan(l->conf, name, NULL, NULL);
    if (err == MESH_FULL) {
        return reject(l, "%s: plan %s: the limit is %d plans", l->path, name, MESH_TENANTS_MAX);
    }
    if (err != MESH_OK) {
        return reject(l, "%s: plan %s: a name has 1 to %d characters from [a-z0-9-]", l->path, name, MESH_TENANT_MAX);
    }
    return load_limits(l, "plan", item, mesh_conf_set_plan);
}

static mesh_err load_tree(load *l, zconfig_t *root)
{
    zconfig_t *first = zconfig_child(root);
    mesh_err err = MESH_OK;
    for (zconfig_t *section = first; section != NULL && err == MESH_OK; section = zconfig_next(section)) {
        const char *name = zconfig_name(section);
        if (zconfig_value(section)[0] != '\0') {
            return reject(l, "%s: %s: a section cannot have a value", l->path, name);
        }
        /* Scripts append these to a generated config, which has them or not, depending on its release. */
        if (is_duplicate(first, section) && !streq(name, "media") && !streq(name, "store")) {
            return reject(l, "%s: section %s given twice", l->path, name);
        }
        mesh_err (*load_item)(load *, zconfig_t *) = streq(name, "hook")     ? load_hook
                                                     : streq(name, "node")   ? load_node
                                                     : streq(name, "tenant") ? load_tenant
                                                     : streq(name, "plan")   ? load_plan
                                                                             : NULL;
        if (load_item == NULL) {
            err = load_section(l, root, section);
            continue;
        }
        for (zconfig_t *item = zconfig_child(section); item != NULL && err == MESH_OK; item = zconfig_next(item)) {
            err = is_duplicate(zconfig_child(section), item) && (load_item == load_tenant || load_item == load_plan)
                      ? reject(l, "%s: %s %s given twice", l->path, name, zconfig_name(item))
                      : load_item(l, item);
        }
    }
    return err;
}

/* Applies environment overrides, such as PARLEY_EDGE_PORT for edge.port. */
static mesh_err load_environment(load *l)
{
    const mesh_setting *setting;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        char variable[MESH_VARIABLE_SIZE];
        const char *value = mesh_environment_get(setting->name, variable);
        mesh_err err = value != NULL ? set(l, setting, variable, value) : MESH_OK;
        if (err != MESH_OK) {
            return err;
        }
    }
    for (const mesh_retired *retired = mesh_conf_retired; retired->name != NULL; retired++) {
        char variable[MESH_VARIABLE_SIZE];
        const char *value = mesh_environment_get(retired->name, variable);
        if (value != NULL) {
            mesh_conf_retired_note(l->conf, retired, variable, value);
        }
    }
    return mesh_conf_hook_variables_load(l->conf, l->why, l->why_size);
}

mesh_err mesh_conf_load(mesh_conf *conf, const char *path, char *why, size_t why_size)
{
    return mesh_conf_load_known(conf, path, NULL, NULL, why, why_size);
}

mesh_err mesh_conf_load_known(mesh_conf *conf, const char *path, mesh_conf_problem *skipped, void *arg, char *why,
                              size_t why_size)
{
    load l = { .conf = conf, .path = path, .why = why, .why_size = why_size, .skipped = skipped, .arg = arg };
    mesh_buf text = { 0 };
    zconfig_t *root = NULL;
    mesh_err err = read_file(&l, &text);
    if (err == MESH_OK) {
        err = parse_text(&l, &text, &root);
    }
    if (err == MESH_OK) {
        unmark_families(root);
        err = load_tree(&l, root);
    }
    if (err == MESH_OK) {
        err = load_environment(&l);
    }
    if (err == MESH_OK && !l.has_hash_key) {
        err = reject(&l, "%s: cluster.hash_key is missing", path);
    }
    free(conf->path);
    conf->path = mesh_strdup(path);
    zconfig_destroy(&root);
    mesh_buf_fini(&text);
    return err;
}

/* ---- config to text ---- */

void mesh_conf_dump_value(FILE *to, const char *key, const char *value)
{
    char quote = strchr(value, '"') != NULL ? '\'' : '"';
    (void)fprintf(to, "%s = %c%s%c\n", key, quote, value, quote);
}

static void dump_node(FILE *to, const mesh_node_conf *node)
{
    (void)fprintf(to, "    %s\n        role = %s\n", node->name, mesh_role_name(node->role));
    if (node->endpoint[0] != '\0') {
        mesh_conf_dump_value(to, "        endpoint", node->endpoint);
    }
    if (node->public_key[0] != '\0') {
        mesh_conf_dump_value(to, "        public_key", node->public_key);
    }
    if (node->next_public_key[0] != '\0') {
        mesh_conf_dump_value(to, "        next_public_key", node->next_public_key);
    }
    if (node->previous_public_key[0] != '\0') {
        mesh_conf_dump_value(to, "        previous_public_key", node->previous_public_key);
    }
    if (node->admin[0] != '\0') {
        mesh_conf_dump_value(to, "        admin", node->admin);
    }
    if (node->url[0] != '\0') {
        mesh_conf_dump_value(to, "        url", node->url);
    }
    if (node->zone[0] != '\0') {
        mesh_conf_dump_value(to, "        zone", node->zone);
    }
    if (node->region[0] != '\0') {
        mesh_conf_dump_value(to, "        region", node->region);
    }
    if (node->role == MESH_STORE) {
        (void)fprintf(to, "        shard = %u\n", node->shard);
    }
}

void mesh_conf_dump(const mesh_conf *conf, FILE *to)
{
    const mesh_setting *setting;
    size_t section_size = 0;
    const char *section = "";
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        const char *key = strchr(setting->name, '.') + 1;
        size_t size = (size_t)(key - setting->name);
        if (size != section_size || memcmp(setting->name, section, size) != 0) {
            section = setting->name;
            section_size = size;
            (void)fprintf(to, "%.*s\n", (int)size - 1, section);
        }
        (void)fprintf(to, "    # %s\n    ", setting->comment);
        if (setting->type == MESH_SETTING_INT) {
            (void)fprintf(to, "%s = %lld\n", key, (long long)mesh_conf_int(conf, setting->name));
        } else {
            mesh_conf_dump_value(to, key, mesh_conf_str(conf, setting->name));
        }
    }
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        (void)fprintf(to, "%s", i == 0 ? "hook\n" : "");
        mesh_conf_webhooks_dump(mesh_conf_hook(conf, i), to);
    }
    mesh_conf_dump_tenants(conf, to);
    size_t n = mesh_conf_nodes(conf);
    if (n > 0) {
        (void)fprintf(to, "node\n");
    }
    for (size_t i = 0; i < n; i++) {
        dump_node(to, mesh_conf_node(conf, (mesh_peer)i));
    }
}
