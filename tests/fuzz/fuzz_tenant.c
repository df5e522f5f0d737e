/* Fuzzes the code that matches a tenant against tenants and families such as org-*, and compares it with fnmatch. The
 * input has three parts, separated by "|": a list of tenants and families, a tenant, and a file of API keys. The list
 * serves as cluster.tenants, and as the tenants of an identity provider. */
#include <assert.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "tests/fuzz/fuzz.h"

#define SECRET "0123456789abcdef0123456789abcdef"
#define USER "app"
#define NOW_S 1700000000

/* ---- the model ---- */

static const char tenant_characters[] = "abcdefghijklmnopqrstuvwxyz0123456789-";

static bool is_tenant(const char *name)
{
    return name[0] != '\0' && strlen(name) <= MESH_TENANT_MAX && name[strspn(name, tenant_characters)] == '\0';
}

static bool is_family(const char *name)
{
    const size_t prefix = strspn(name, tenant_characters);
    return prefix > 0 && prefix < MESH_TENANT_MAX && strcmp(name + prefix, "*") == 0;
}

static bool covers(const char *name, const char *tenant)
{
    char pattern[MESH_TENANT_MAX + 2];
    if (!is_family(name)) {
        return is_tenant(tenant) && strcmp(name, tenant) == 0;
    }
    (void)snprintf(pattern, sizeof pattern, "%s?", name);
    return is_tenant(tenant) && fnmatch(pattern, tenant, 0) == 0;
}

/* ---- lists ---- */

/* Also gives each name a limit. Returns true if one of them covers the tenant. */
static bool check_names(mesh_conf *conf, const char *list, const char *tenant, mesh_arena *arena)
{
    bool is_covered = false;
    const char *bare = fuzz_string((mesh_slice){ (const uint8_t *)tenant, strcspn(tenant, "/") }, arena);
    for (mesh_slice rest = fuzz_slice(list); rest.size > 0;) {
        const char *name = fuzz_string(fuzz_split(&rest, ' '), arena);
        assert(mesh_tenant_valid(name) == is_tenant(name) && mesh_tenant_is_family(name) == is_family(name));
        const bool is_valid = mesh_conf_set_tenant(conf, name, "sockets", "7") != MESH_MALFORMED;
        assert(is_valid == (is_tenant(name) || is_family(name)));
        assert(!is_valid || mesh_tenant_matches(name, tenant) == covers(name, bare));
        is_covered = is_covered || covers(name, tenant);
    }
    return is_covered;
}

static bool provider_may_sign(const char *list, const char *tenant)
{
    edge_jwt_keys *keys = edge_jwt_keys_new();
    fuzz_must(edge_jwt_keys_add_secret(keys, NULL, fuzz_slice(SECRET)));
    edge_jwt_keys_assign(keys, 0, (edge_jwt_keys_set){ .tenants = list });
    const edge_jwt_rules rules = {
        .keys = keys, .audience = "*", .issuer = "", .user_claim = "sub", .name_claim = "name", .rights_claim = "rights"
    };
    char *token = edge_jwt_create(fuzz_slice(SECRET), USER, tenant, NULL, NOW_S, 60);
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    const bool is_accepted = edge_jwt_check(&rules, token, NOW_S * INT64_C(1000), &claims, &reason) == MESH_OK;
    assert(is_accepted ? strcmp(claims.tenant, tenant) == 0 : reason == EDGE_JWT_TENANT_DENIED);
    free(token);
    edge_jwt_keys_destroy(&keys);
    return is_accepted;
}

static void check_list(const char *list, const char *tenant, const char *qid, mesh_arena *arena)
{
    mesh_conf *conf = mesh_conf_new();
    const bool is_covered = check_names(conf, list, tenant, arena);
    if (is_tenant(tenant) && mesh_conf_set(conf, "cluster.tenants", list) == MESH_OK) {
        assert(mesh_conf_has_tenant(conf, tenant) == is_covered);
    }
    if (is_tenant(tenant) && mesh_conf_tenant_name(conf, MESH_TENANTS_MAX - 1) == NULL) {
        assert((mesh_conf_tenant_of(conf, qid, MESH_TENANT_SOCKETS) != MESH_TENANT_UNSET) == is_covered);
    }
    if (is_tenant(tenant)) {
        const char *words = list + strspn(list, " ");
        const bool allows_all = words[0] == '\0' || strcmp(words, "*") == 0;
        assert(provider_may_sign(list, tenant) == (allows_all || is_covered));
    }
    mesh_conf_destroy(&conf);
}

/* ---- API keys ---- */

static void check_round_trip(const edge_api_keys *keys)
{
    static edge_api_keys again;
    mesh_buf text = { 0 };
    unsigned line;
    edge_api_keys_print(keys, &text);
    fuzz_must(edge_api_keys_read(fuzz_file(mesh_buf_slice(&text)), &again, &line));
    assert(again.n == keys->n && again.n_reserved == keys->n_reserved);
    for (size_t i = 0; i < keys->n; i++) {
        const edge_api_key *a = &keys->all[i], *b = &again.all[i];
        assert(strcmp(a->name, b->name) == 0 && strcmp(a->tenant, b->tenant) == 0 && strcmp(a->user, b->user) == 0);
        assert(a->rights == b->rights && memcmp(a->hash, b->hash, sizeof a->hash) == 0);
    }
    for (size_t i = 0; i < keys->n_reserved; i++) {
        assert(strcmp(keys->reserved[i].s, again.reserved[i].s) == 0);
    }
    mesh_buf_fini(&text);
}

static bool is_user_of_key(const edge_api_keys *keys, const char *tenant)
{
    for (size_t i = 0; i < keys->n; i++) {
        if (covers(keys->all[i].tenant, tenant) && strcmp(keys->all[i].user, USER) == 0) {
            return true;
        }
    }
    return false;
}

static void check_keys(mesh_slice file, const char *tenant, const char *qid)
{
    static edge_api_keys keys;
    unsigned line;
    if (edge_api_keys_read(fuzz_file(file), &keys, &line) != MESH_OK) {
        return;
    }
    check_round_trip(&keys);
    if (!is_tenant(tenant) || keys.n + keys.n_reserved > EDGE_API_KEYS_MAX) {
        return;
    }
    assert(edge_api_keys_have_user(&keys, qid, false) == is_user_of_key(&keys, tenant));
    const bool is_reserved = edge_api_keys_reserve_user(&keys, qid);
    while (keys.n > 0) {
        edge_api_keys_revoke(&keys, &keys.all[0]);
        assert(edge_api_keys_reserve_user(&keys, qid) == is_reserved);
    }
    check_round_trip(&keys);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char qid[MESH_QID_MAX + 1];
    mesh_arena *arena = mesh_arena_new();
    mesh_slice rest = { data, size };
    const char *list = fuzz_string(fuzz_split(&rest, '|'), arena);
    const char *tenant = fuzz_string(fuzz_split(&rest, '|'), arena);
    (void)snprintf(qid, sizeof qid, "%s/" USER, tenant);
    check_list(list, tenant, qid, arena);
    check_keys(rest, tenant, qid);
    mesh_arena_destroy(&arena);
    return 0;
}
