/* The cluster's tenants and families, and their overrides of rate limits, quotas and policies: the `tenant` and
 * `plan` sections. edge/limit/rate_tenant.c and edge/handler/policy.c enforce them. */
#include "mesh/conf/conf_priv.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

#define SOCKETS_MAX 10000000

/* The per-tenant limits, indexed by mesh_tenant_limit. `key` is the limit's name in the tenant section. `setting` is
 * the global setting that supplies its default and valid range, or NULL if there is none. */
static const struct {
    const char *key, *setting;
} limits[MESH_TENANT_LIMITS] = {
    [MESH_TENANT_SOCKETS] = { "sockets", NULL },
    [MESH_TENANT_RATE] = { "rate", "edge.tenant_rate" },
    [MESH_TENANT_CHATS] = { "new_chats", "edge.new_chats" },
    [MESH_TENANT_INVITATIONS] = { "invitations", "edge.invitations" },
    [MESH_TENANT_LOOKUPS] = { "lookups", "edge.lookups" },
    [MESH_TENANT_USER_SEARCH] = { "user_search", "edge.user_search" },
    [MESH_TENANT_UPLOADS] = { "user_mib", "media.user_mib" },
    [MESH_TENANT_ENCRYPTED_MEMBERS] = { "encrypted_members", "store.encrypted_members" },
    [MESH_TENANT_BACKEND_CREATES] = { "create_chats", "edge.create_chats" },
    [MESH_TENANT_BACKEND_ENCRYPTS] = { "encrypt_chats", "edge.encrypt_chats" },
    [MESH_TENANT_BACKEND_STREAMS] = { "stream_messages", "edge.stream_messages" },
    [MESH_TENANT_BACKEND_LISTS] = { "list_chats", "edge.list_chats" },
    [MESH_TENANT_CHANGE_NAME] = { "change_name", "edge.change_name" },
    [MESH_TENANT_EMOJI_ONLY] = { "reactions", "edge.reactions" },
    [MESH_TENANT_CUSTOM_EVENTS] = { "custom_events", "edge.custom_events" },
    [MESH_TENANT_DISAPPEARING] = { "disappearing_messages", "edge.disappearing_messages" },
    [MESH_TENANT_GROUP_PRESENCE] = { "group_presence", "store.group_presence" },
    [MESH_TENANT_PUSH_PREVIEWS] = { "push_default_previews", "push.default_previews" },
    [MESH_TENANT_PUSH_PER_CHAT] = { "push_per_chat", "push.per_chat" },
    [MESH_TENANT_PUSH_CHAT_IDS] = { "push_chat_ids", "push.chat_ids" },
    [MESH_TENANT_RECREATE_CHATS] = { "recreate_chats", "cluster.recreate_chats" },
    [MESH_TENANT_LIST_SUBSCRIBERS] = { "list_subscribers", "cluster.list_subscribers" },
    [MESH_TENANT_FOLLOW_ADDRESSEES] = { "follow_addressees", "store.follow_addressees" },
    [MESH_TENANT_GUESTS_LAST] = { "guests_inherit_last", "store.guests_inherit_last" },
    [MESH_TENANT_BLOCKS_EVERYWHERE] = { "blocks_everywhere", "store.blocks_everywhere" },
};

static bool has_word(const char *list, const char *name)
{
    for (char word[MESH_SETTING_MAX + 1]; mesh_conf_next_word(&list, word);) {
        if (strcmp(word, name) == 0) {
            return true;
        }
    }
    return false;
}

bool mesh_conf_lists_tenant(const mesh_conf *conf, const char *name)
{
    return has_word(mesh_conf_str(conf, "cluster.tenants"), name);
}

bool mesh_conf_in_family(const mesh_conf *conf, const char *tenant)
{
    const char *rest = mesh_conf_str(conf, "cluster.tenants");
    for (char word[MESH_SETTING_MAX + 1]; strchr(rest, '*') != NULL && mesh_conf_next_word(&rest, word);) {
        if (mesh_tenant_is_family(word) && mesh_tenant_matches(word, tenant)) {
            return true;
        }
    }
    return false;
}

bool mesh_conf_has_tenant(const mesh_conf *conf, const char *name)
{
    return mesh_conf_lists_tenant(conf, name) || (mesh_tenant_valid(name) && mesh_conf_in_family(conf, name));
}

size_t mesh_conf_named_tenants(const mesh_conf *conf)
{
    size_t n = 0;
    const char *rest = mesh_conf_str(conf, "cluster.tenants");
    for (char word[MESH_SETTING_MAX + 1]; mesh_conf_next_word(&rest, word);) {
        n += !mesh_tenant_is_family(word) && !has_word(rest, word);
    }
    return n;
}

const mesh_retired *mesh_conf_tenants_retired(const char *key)
{
    for (unsigned limit = 0; limit < MESH_TENANT_LIMITS; limit++) {
        if (strcmp(limits[limit].key, key) == 0) {
            return mesh_conf_retired_find(limits[limit].setting);
        }
    }
    return NULL;
}

static const mesh_setting *setting_of(mesh_tenant_limit limit)
{
    const mesh_setting *setting = NULL;
    for (unsigned i = 0; limits[limit].setting != NULL && (setting = mesh_conf_setting(i)) != NULL; i++) {
        if (strcmp(setting->name, limits[limit].setting) == 0) {
            break;
        }
    }
    return setting;
}

/* Finding a setting by its name is too slow for a lookup per message, or for thousands of tenants. */
void mesh_conf_tenants_init(mesh_conf *conf)
{
    for (unsigned limit = 0; limit < MESH_TENANT_LIMITS; limit++) {
        const mesh_setting *setting = setting_of((mesh_tenant_limit)limit);
        conf->tenant_defaults[limit] = setting != NULL ? &conf->values[setting - mesh_conf_settings] : NULL;
    }
}

static bool parse(mesh_tenant_limit limit, const char *text, int64_t *out)
{
    if (mesh_conf_retired_find(limits[limit].setting) != NULL) {
        return mesh_conf_choice_parse(MESH_SETTING_SWITCH, text, out);
    }
    const mesh_setting *setting = setting_of(limit);
    if (setting != NULL && setting->type != MESH_SETTING_INT) {
        return mesh_conf_choice_parse(setting->type, text, out);
    }
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 9 || text[digits] != '\0') {
        return false;
    }
    *out = strtoll(text, NULL, 10);
    return setting != NULL ? *out >= setting->min && *out <= setting->max : *out >= 1 && *out <= SOCKETS_MAX;
}

static mesh_tenant_conf *find(mesh_tenant_conf *sections, size_t n, const char *name)
{
    size_t i = 0;
    while (i < n && strcmp(sections[i].name, name) != 0) {
        i++;
    }
    return i < n ? &sections[i] : NULL;
}

/* Returns NULL if there is no room for a new section. */
static mesh_tenant_conf *find_or_add(mesh_tenant_conf **sections_p, size_t *n_p, const char *name)
{
    mesh_tenant_conf *t = find(*sections_p, *n_p, name);
    if (t != NULL || *n_p == MESH_TENANTS_MAX) {
        return t;
    }
    *sections_p = mesh_realloc(*sections_p, (*n_p + 1) * sizeof **sections_p);
    t = &(*sections_p)[(*n_p)++];
    memcpy(t->name, name, strlen(name) + 1);
    for (unsigned i = 0; i < MESH_TENANT_LIMITS; i++) {
        t->limits[i] = MESH_TENANT_UNSET;
    }
    return t;
}

static mesh_err set_limit(mesh_tenant_conf **sections_p, size_t *n_p, const char *name, const char *key,
                          const char *value)
{
    unsigned limit = 0;
    int64_t number;
    while (limit < MESH_TENANT_LIMITS && strcmp(limits[limit].key, key) != 0) {
        limit++;
    }
    if (limit == MESH_TENANT_LIMITS) {
        return MESH_NOT_FOUND;
    }
    if ((!mesh_tenant_valid(name) && !mesh_tenant_is_family(name)) || !parse(limit, value, &number)) {
        return MESH_MALFORMED;
    }
    mesh_tenant_conf *t = find_or_add(sections_p, n_p, name);
    if (t == NULL) {
        return MESH_FULL;
    }
    t->limits[limit] = number;
    return MESH_OK;
}

mesh_err mesh_conf_set_tenant(mesh_conf *conf, const char *tenant, const char *key, const char *value)
{
    return set_limit(&conf->tenants, &conf->n_tenants, tenant, key, value);
}

mesh_err mesh_conf_set_plan(mesh_conf *conf, const char *plan, const char *key, const char *value)
{
    if (!mesh_tenant_valid(plan)) {
        return MESH_MALFORMED;
    }
    if (key == NULL) {
        return find_or_add(&conf->plans, &conf->n_plans, plan) != NULL ? MESH_OK : MESH_FULL;
    }
    return set_limit(&conf->plans, &conf->n_plans, plan, key, value);
}

bool mesh_conf_has_plan(const mesh_conf *conf, const char *plan)
{
    return find(conf->plans, conf->n_plans, plan) != NULL;
}

bool mesh_conf_any_plan_sets(const mesh_conf *conf, mesh_tenant_limit limit)
{
    for (size_t i = 0; i < conf->n_plans; i++) {
        if (conf->plans[i].limits[limit] != MESH_TENANT_UNSET) {
            return true;
        }
    }
    return false;
}

int64_t mesh_conf_plan(const mesh_conf *conf, const char *plan, const char *tenant, mesh_tenant_limit limit)
{
    const mesh_tenant_conf *section = find(conf->plans, conf->n_plans, plan);
    if (section == NULL || section->limits[limit] == MESH_TENANT_UNSET) {
        return MESH_TENANT_UNSET;
    }
    const mesh_tenant_conf *own = find(conf->tenants, conf->n_tenants, tenant);
    if (own != NULL && own->limits[limit] != MESH_TENANT_UNSET) {
        return MESH_TENANT_UNSET;
    }
    return mesh_conf_encryption_resolve(conf, tenant, limit, section->limits[limit]);
}

int64_t mesh_conf_tenant(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit)
{
    int64_t of_family = MESH_TENANT_UNSET;
    for (size_t i = 0; i < conf->n_tenants; i++) {
        const mesh_tenant_conf *t = &conf->tenants[i];
        if (t->limits[limit] == MESH_TENANT_UNSET) {
            continue;
        }
        if (strcmp(t->name, tenant) == 0) {
            return mesh_conf_encryption_resolve(conf, tenant, limit, t->limits[limit]);
        }
        if (mesh_tenant_matches(t->name, tenant)) {
            of_family = t->limits[limit];
        }
    }
    bool global = of_family == MESH_TENANT_UNSET && conf->tenant_defaults[limit] != NULL;
    return mesh_conf_encryption_resolve(conf, tenant, limit, global ? conf->tenant_defaults[limit]->number : of_family);
}

int64_t mesh_conf_tenant_of(const mesh_conf *conf, const char *qid, mesh_tenant_limit limit)
{
    char tenant[MESH_TENANT_MAX + 1] = "";
    size_t size = strcspn(qid, "/");
    memcpy(tenant, qid, size <= MESH_TENANT_MAX ? size : 0);
    return mesh_conf_tenant(conf, tenant, limit);
}

const char *mesh_conf_tenant_name(const mesh_conf *conf, size_t i)
{
    return i < conf->n_tenants ? conf->tenants[i].name : NULL;
}

void mesh_conf_tenants_overriding(const mesh_conf *conf, const char *setting, mesh_conf_problem *problem, void *arg)
{
    for (unsigned limit = 0; limit < MESH_TENANT_LIMITS; limit++) {
        bool matches = limits[limit].setting != NULL && strcmp(limits[limit].setting, setting) == 0;
        for (size_t i = 0; matches && i < conf->n_tenants; i++) {
            if (conf->tenants[i].limits[limit] != MESH_TENANT_UNSET) {
                char name[MESH_TENANT_MAX + 64];
                (void)snprintf(name, sizeof name, "tenant %s: %s", conf->tenants[i].name, limits[limit].key);
                problem(arg, name);
            }
        }
    }
}

static void dump_sections(const char *heading, const mesh_tenant_conf *sections, size_t n, FILE *to)
{
    for (size_t i = 0; i < n; i++) {
        const mesh_tenant_conf *t = &sections[i];
        (void)fprintf(to, "%s    %s\n", i == 0 ? heading : "", t->name);
        for (unsigned limit = 0; limit < MESH_TENANT_LIMITS; limit++) {
            if (t->limits[limit] == MESH_TENANT_UNSET || mesh_conf_retired_find(limits[limit].setting) != NULL) {
                continue;
            }
            const mesh_setting *setting = setting_of((mesh_tenant_limit)limit);
            const char *word = setting != NULL ? mesh_conf_choice_word(setting->type, t->limits[limit]) : NULL;
            if (word != NULL) {
                (void)fprintf(to, "        %s = %s\n", limits[limit].key, word);
            } else {
                (void)fprintf(to, "        %s = %lld\n", limits[limit].key, (long long)t->limits[limit]);
            }
        }
    }
}

void mesh_conf_dump_tenants(const mesh_conf *conf, FILE *to)
{
    dump_sections("tenant\n", conf->tenants, conf->n_tenants, to);
    dump_sections("plan\n", conf->plans, conf->n_plans, to);
}
