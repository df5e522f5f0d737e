/* Validates IDs, derives chat IDs and maps IDs to slots (hash partitions). The edge uses this module to build qualified
 * IDs ("tenant/id"). Slots are used to assign users and chats to nodes, and in the store's keys. */
#include "mesh/base/id.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define DIGEST 20 /* digest size in bytes (BLAKE2b-160) */
#define DIGEST32 (DIGEST * 8 / 5)

static void sodium_once(void)
{
    static _Thread_local bool done; /* sodium_init is safe to call repeatedly, but each call takes a lock */
    if (!done) {
        int rc = sodium_init();
        assert(rc >= 0);
        done = true;
    }
}

/* The characters allowed in an ID and in a tenant name, as bitmaps with one bit per ASCII code. A chain of comparisons
 * would cause many branch mispredictions, because generated IDs mix letters and digits at random. */
#define BIT(c) (UINT64_C(1) << (c) % 64)
#define BITS(first, last) (2 * BIT(last) - BIT(first))
static const uint64_t id_chars[4] = { BITS('0', '9') | BIT('.') | BIT(':') | BIT('-'),
                                      BITS('a', 'z') | BITS('A', 'Z') | BIT('_') };
static const uint64_t tenant_chars[4] = { BITS('0', '9') | BIT('-'), BITS('a', 'z') };

static bool consists_of(const uint64_t set[4], const char *text, size_t n)
{
    uint64_t all = 1;
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)text[i];
        all &= set[c / 64] >> c % 64;
    }
    return all != 0;
}

static bool tenant_valid_n(const char *tenant, size_t n)
{
    return n >= 1 && n <= MESH_TENANT_MAX && consists_of(tenant_chars, tenant, n);
}

bool mesh_id_valid_n(const char *id, size_t n)
{
    return n >= 1 && n <= MESH_ID_MAX && consists_of(id_chars, id, n);
}

bool mesh_id_valid(const char *id)
{
    return mesh_id_valid_n(id, strnlen(id, MESH_ID_MAX + 1));
}

bool mesh_id_user_valid(const char *id)
{
    size_t n = 0;
    while (n <= MESH_USER_ID_MAX && id[n] > ' ' && id[n] <= '~') {
        n++;
    }
    return n >= 1 && n <= MESH_USER_ID_MAX && id[n] == '\0';
}

bool mesh_tenant_valid(const char *tenant)
{
    return tenant_valid_n(tenant, strnlen(tenant, MESH_TENANT_MAX + 1));
}

bool mesh_tenant_is_family(const char *name)
{
    size_t n = strnlen(name, MESH_TENANT_MAX + 1);
    return n >= 2 && n <= MESH_TENANT_MAX && name[n - 1] == '*' && tenant_valid_n(name, n - 1);
}

bool mesh_tenant_matches(const char *name, const char *tenant)
{
    size_t prefix = strcspn(name, "*");
    size_t n = strcspn(tenant, "/");
    bool fits = name[prefix] == '*' ? n > prefix : n == prefix;
    return fits && memcmp(name, tenant, prefix) == 0 && tenant_valid_n(tenant, n);
}

/* Returns the part after the slash, or NULL if qid does not start with a valid tenant name and a slash. */
static const char *after_tenant(const char *qid)
{
    size_t n = 0;
    while (n <= MESH_TENANT_MAX && qid[n] != '/' && qid[n] != '\0') {
        n++;
    }
    return qid[n] == '/' && tenant_valid_n(qid, n) ? qid + n + 1 : NULL;
}

bool mesh_qid_valid(const char *qid)
{
    const char *id = after_tenant(qid);
    return id != NULL && mesh_id_user_valid(id);
}

bool mesh_qid_chat_valid(const char *qid)
{
    const char *id = after_tenant(qid);
    return id != NULL && mesh_id_valid(id);
}

mesh_err mesh_qid_make(const char *tenant, const char *id, mesh_qid *out)
{
    if (!mesh_tenant_valid(tenant) || !mesh_id_user_valid(id)) {
        return MESH_MALFORMED;
    }
    size_t t = strlen(tenant);
    memcpy(out->s, tenant, t);
    out->s[t] = '/';
    memcpy(out->s + t + 1, id, strlen(id) + 1);
    return MESH_OK;
}

const char *mesh_qid_bare(const char *qid)
{
    const char *slash = strchr(qid, '/');
    return slash != NULL ? slash + 1 : qid;
}

static void base32(const uint8_t digest[DIGEST], char out[DIGEST32 + 1])
{
    static const char alphabet[] = "abcdefghijklmnopqrstuvwxyz234567";
    uint32_t bits = 0;
    unsigned n = 0;
    char *to = out;
    for (unsigned i = 0; i < DIGEST; i++) {
        bits = bits << 8 | digest[i];
        n += 8;
        while (n >= 5) {
            n -= 5;
            *to++ = alphabet[bits >> n & 31];
        }
    }
    *to = '\0';
}

/* Derives the ID of a chat or a push token. The ID is "tenant/<letter>:" followed by the base32 of a BLAKE2b-160
 * hash. The hash input is `tenant`, `a` and `b`, separated by NUL bytes. */
static void derive(const char *tenant, size_t tenant_size, char letter, const char *a, const char *b, mesh_qid *out)
{
    sodium_once();
    crypto_generichash_state state;
    uint8_t digest[DIGEST];
    crypto_generichash_init(&state, NULL, 0, DIGEST);
    crypto_generichash_update(&state, (const unsigned char *)tenant, tenant_size);
    crypto_generichash_update(&state, (const unsigned char *)"", 1);
    crypto_generichash_update(&state, (const unsigned char *)a, strlen(a) + 1); /* the NUL separates a from b */
    crypto_generichash_update(&state, (const unsigned char *)b, strlen(b));
    crypto_generichash_final(&state, digest, DIGEST);

    mesh_qid made;
    memcpy(made.s, tenant, tenant_size);
    char *to = made.s + tenant_size;
    *to++ = '/';
    *to++ = letter;
    *to++ = ':';
    base32(digest, to);
    *out = made; /* assigned last because a and b may point into out */
}

static size_t tenant_size_of(const char *qid)
{
    const char *slash = strchr(qid, '/');
    assert(slash != NULL && slash - qid <= MESH_TENANT_MAX);
    return (size_t)(slash - qid);
}

void mesh_id_direct(const char *a, const char *b, mesh_qid *out)
{
    size_t t = tenant_size_of(a);
    assert(tenant_size_of(b) == t && memcmp(a, b, t) == 0);
    bool swap = strcmp(a, b) > 0;
    derive(a, t, 'd', swap ? b : a, swap ? a : b, out);
}

bool mesh_id_is_probe(const char *qid)
{
    const char *bare = mesh_qid_bare(qid);
    size_t n = strlen(MESH_PROBE_USER);
    return strncmp(bare, MESH_PROBE_USER, n) == 0 && (bare[n] == '\0' || bare[n] == ':');
}

bool mesh_id_is_direct(const char *qid)
{
    const char *bare = mesh_qid_bare(qid);
    return bare[0] == 'd' && bare[1] == ':';
}

void mesh_id_group(const char *creator, const char *client_msg_id, mesh_qid *out)
{
    derive(creator, tenant_size_of(creator), 'g', creator, client_msg_id, out);
}

void mesh_id_token(const char *user, const char *app, const char *token, mesh_qid *out)
{
    derive(user, tenant_size_of(user), 'k', app, token, out);
}

uint64_t mesh_id_hash(const mesh_hash_key *key, const char *qid)
{
    _Static_assert(crypto_shorthash_KEYBYTES == sizeof key->bytes, "SipHash key");
    uint8_t out[crypto_shorthash_BYTES];
    crypto_shorthash(out, (const unsigned char *)qid, strlen(qid), key->bytes);
    uint64_t h = 0;
    for (unsigned i = 0; i < sizeof out; i++) {
        h |= (uint64_t)out[i] << (8 * i); /* SipHash's own byte order */
    }
    return h;
}

mesh_slot mesh_id_slot(const mesh_hash_key *key, const char *qid)
{
    _Static_assert(MESH_SLOTS == 1 << 12, "top 12 bits");
    return (mesh_slot)(mesh_id_hash(key, qid) >> 52);
}

void mesh_id_in_slot(const mesh_hash_key *key, const char *qid, uint32_t slot, mesh_qid *out)
{
    size_t tenant = strcspn(qid, "/");
    (void)snprintf(out->s, sizeof out->s, "%.*s/aaaaa", (int)tenant, qid);
    char *id = out->s + tenant + 1;
    for (unsigned n = 0; n < 1u << 20 && mesh_id_slot(key, out->s) != slot; n++) {
        for (unsigned i = 0; i < 5; i++) {
            id[i] = (char)('a' + (n >> 4 * i & 15));
        }
    }
}
