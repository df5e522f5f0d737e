/* Reads the token.key file, and signs HS256 tokens and one-time login codes with it. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "edge/auth/permissions.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/text/hmac.h"
#include "mesh/text/jwt.h"
#include "mesh/text/utf8.h"

static bool has(const uint8_t *bytes, size_t n, const char *word)
{
    return memmem(bytes, n, word, strlen(word)) != NULL;
}

/* Returns true if the bytes look like a public key. If a public key were used as the HS256 secret, anyone could sign
 * tokens (RFC 8725, 2.1). */
static bool is_public(const uint8_t *bytes, size_t n)
{
    return has(bytes, n, "-----BEGIN PUBLIC KEY") || has(bytes, n, "-----BEGIN RSA PUBLIC KEY") ||
           has(bytes, n, "-----BEGIN CERTIFICATE") || has(bytes, n, "\"kty\"");
}

static mesh_err parse_key(const uint8_t *bytes, size_t n, mesh_buf *key)
{
    while (n > 0 && isspace(bytes[n - 1])) {
        n--;
    }
    if (n < EDGE_JWT_KEY_MIN) {
        return MESH_MALFORMED;
    }
    if (is_public(bytes, n)) {
        return MESH_UNSUPPORTED;
    }
    mesh_buf_put(key, bytes, n);
    return MESH_OK;
}

mesh_err edge_jwt_read_key(const char *path, mesh_buf *key)
{
    enum { KEY_MAX = 4096, FILE_MAX = 64 << 20 }; /* the bytes after KEY_MAX are ignored */
    mesh_buf file = { 0 };
    mesh_buf_reserve(&file, 4 * KEY_MAX); /* a reallocation would leave a copy of the key */
    mesh_err err = MESH_IO;
    if (mesh_file_read(path, FILE_MAX, &file) == MESH_OK) {
        err = parse_key(file.data, mesh_min(file.size, KEY_MAX), key);
    }
    const int reason = errno;
    sodium_memzero(file.data, file.size);
    mesh_buf_fini(&file);
    errno = reason;
    return err;
}

const char *edge_jwt_key_error(mesh_err err)
{
    return err == MESH_IO          ? "cannot be read"
           : err == MESH_MALFORMED ? "shorter than 32 bytes"
                                   : "is a public key, not a secret; put it in edge.token_jwks_file";
}

/* Adds a member to the object, which takes the value. */
static void add(json_t *object, const char *name, json_t *value)
{
    const int rc = json_object_set_new(object, name, value);
    assert(rc == 0);
}

/* `once` marks the result as a one-time code. */
static char *sign_json(mesh_slice key, const json_t *body, const char *type, bool once)
{
    assert(key.size > 0 && body != NULL);
    json_t *header = json_pack("{s:s, s:s}", "alg", "HS256", "typ", type);
    if (once) {
        add(header, "crit", json_pack("[s]", EDGE_JWT_ONCE));
        add(header, EDGE_JWT_ONCE, json_true());
    }
    mesh_buf token = { 0 };
    mesh_jwt_begin(header, body, &token);
    json_decref(header);
    uint8_t mac[MESH_HMAC_SIZE];
    mesh_hmac(key, token.data, token.size, mac);
    return mesh_jwt_finish(&token, (mesh_slice){ mac, sizeof mac });
}

/* Takes `iat`. */
static char *sign_plain(mesh_slice key, const char *user, const char *tenant, const char *name, json_t *iat,
                        int64_t exp_s)
{
    assert(mesh_id_user_valid(user));
    json_t *body = json_pack("{s:s, s:s*, s:s*}", "sub", user, "tenant", tenant, "name", name);
    add(body, "iat", iat);
    add(body, "exp", json_integer(exp_s));
    char *token = sign_json(key, body, "JWT", false);
    json_decref(body);
    return token;
}

char *edge_jwt_create(mesh_slice key, const char *user, const char *tenant, const char *name, int64_t now_s,
                      int64_t ttl_s)
{
    return sign_plain(key, user, tenant, name, json_integer(now_s), now_s + ttl_s);
}

static void add_agent(json_t *body, const edge_jwt_claims *claims)
{
    add(body, "act", json_pack("{s:s}", "sub", claims->agent.name));
    add(body, "rights",
        json_sprintf("read%s%s", (claims->rights & EDGE_RIGHT_SEND) != 0 ? " send" : "",
                     claims->guest ? " " EDGE_JWT_GUEST_RIGHT : ""));
    if (claims->agent.n_chats > 0) {
        json_t *chats = json_array();
        for (size_t i = 0; i < claims->agent.n_chats; i++) {
            json_array_append_new(chats, json_string(claims->agent.chats[i]));
        }
        add(body, "chats", chats);
    }
}

static char *sign(mesh_slice key, const edge_jwt_claims *claims, bool once)
{
    assert(mesh_id_user_valid(claims->user));
    json_t *body = json_pack("{s:s, s:s, s:s}", "sub", claims->user, "tenant", claims->tenant, "jti", claims->jti);
    add(body, "iat", json_real((double)claims->issued_ms / 1000));
    add(body, "exp", json_real((double)claims->exp_ms / 1000));
    if (claims->device[0] != '\0') {
        add(body, "device", json_string(claims->device));
    }
    const bool is_delegated = claims->agent.name[0] != '\0';
    if (is_delegated) {
        add_agent(body, claims);
    } else if (claims->rights == EDGE_RIGHTS_READ_ONLY) {
        add(body, "rights", json_string(claims->guest ? "read_only " EDGE_JWT_GUEST_RIGHT : "read_only"));
    } else if (claims->guest) {
        add(body, "rights", json_string(EDGE_JWT_GUEST_RIGHT));
    }
    if (claims->account != 0) {
        add(body, EDGE_JWT_ACCOUNT, json_sprintf("%016llx", (unsigned long long)claims->account));
    }
    if (claims->app) {
        add(body, "app", json_true());
    }
    if (claims->name[0] != '\0') {
        add(body, "name", json_string(claims->name));
    }
    char *token = sign_json(key, body, is_delegated ? EDGE_JWT_AGENT_TYPE : "JWT", once);
    json_decref(body);
    return token;
}

char *edge_jwt_sign(mesh_slice key, const edge_jwt_claims *claims)
{
    return sign(key, claims, false);
}

static edge_jwt_claims new_claims(const char *user, const char *tenant, mesh_ms now_ms, int64_t ttl_s, unsigned flags)
{
    edge_jwt_claims claims = { .issued_ms = now_ms,
                               .exp_ms = now_ms + ttl_s * 1000,
                               .app = (flags & EDGE_JWT_AS_APP) != 0,
                               .guest = (flags & EDGE_JWT_AS_GUEST) != 0 };
    uint8_t random[16];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(claims.jti, sizeof claims.jti, random, sizeof random);
    (void)snprintf(claims.user, sizeof claims.user, "%s", user);
    (void)snprintf(claims.tenant, sizeof claims.tenant, "%s", tenant != NULL ? tenant : "default");
    return claims;
}

char *edge_jwt_issue(mesh_slice key, const char *user, const char *tenant, const char *name, mesh_ms now_ms,
                     int64_t ttl_s, unsigned flags)
{
    if (flags == 0) {
        return sign_plain(key, user, tenant, name, json_real((double)now_ms / 1000), now_ms / 1000 + ttl_s);
    }
    edge_jwt_claims claims = new_claims(user, tenant, now_ms, ttl_s, flags);
    mesh_utf8_format(claims.name, sizeof claims.name, "%s", name != NULL ? name : "");
    return sign(key, &claims, (flags & EDGE_JWT_AS_CODE) != 0);
}

char *edge_jwt_delegate(mesh_slice key, const char *user, const char *tenant, const edge_jwt_agent *agent,
                        mesh_ms now_ms, int64_t ttl_s, unsigned flags)
{
    edge_jwt_claims claims = new_claims(user, tenant, now_ms, ttl_s, flags);
    char jti[sizeof claims.jti];
    (void)snprintf(jti, sizeof jti, EDGE_JWT_EXPIRING_JTI "%" PRId64 "-%.32s", (claims.exp_ms + 999) / 1000,
                   claims.jti);
    memcpy(claims.jti, jti, strlen(jti) + 1);
    claims.agent = *agent;
    claims.rights = (flags & EDGE_JWT_AS_READER) != 0 ? EDGE_RIGHT_READ : EDGE_RIGHT_READ | EDGE_RIGHT_SEND;
    return sign(key, &claims, false);
}

/* Returns 0 if the jti states no expiry. */
static uint64_t stated_expiry_ms(const char *jti)
{
    enum { PREFIX = sizeof EDGE_JWT_EXPIRING_JTI - 1, DIGITS_MAX = 11 };
    if (strncmp(jti, EDGE_JWT_EXPIRING_JTI, PREFIX) != 0) {
        return 0;
    }
    const size_t digits = strspn(jti + PREFIX, "0123456789");
    if (digits == 0 || digits > DIGITS_MAX || jti[PREFIX + digits] != '-') {
        return 0;
    }
    return strtoull(jti + PREFIX, NULL, 10) * 1000;
}

uint64_t edge_jwt_accepted_until(const char *jti, uint64_t exp_ms, int64_t skew_s)
{
    const uint64_t ms = mesh_max(exp_ms, stated_expiry_ms(jti));
    return ms > 0 ? ms + (uint64_t)skew_s * 1000 : 0;
}
