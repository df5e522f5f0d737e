/* Reads the token.key file, and signs HS256 tokens and one-time login codes with it. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <jwt.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "edge/auth/permissions.h"
#include "mesh/alloc.h"
#include "mesh/file.h"
#include "mesh/num.h"
#include "mesh/utf8.h"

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

char *edge_jwt_create(mesh_slice key, const char *user, const char *tenant, const char *name, int64_t now_s,
                      int64_t ttl_s)
{
    assert(key.size > 0 && key.size <= INT_MAX && mesh_id_user_valid(user));
    jwt_t *jwt = NULL;
    int rc = jwt_new(&jwt);
    assert(rc == 0);
    rc |= jwt_set_alg(jwt, JWT_ALG_HS256, key.data, (int)key.size);
    rc |= jwt_add_grant(jwt, "sub", user);
    rc |= jwt_add_grant_int(jwt, "iat", (long)now_s);
    rc |= jwt_add_grant_int(jwt, "exp", (long)(now_s + ttl_s));
    if (tenant != NULL) {
        rc |= jwt_add_grant(jwt, "tenant", tenant);
    }
    if (name != NULL) {
        rc |= jwt_add_grant(jwt, "name", name);
    }
    char *encoded = jwt_encode_str(jwt);
    assert(rc == 0 && encoded != NULL);
    char *token = mesh_strdup(encoded);
    free(encoded);
    jwt_free(jwt);
    return token;
}

static char *sign(mesh_slice key, const edge_jwt_claims *claims, bool once)
{
    char times[96], account[17];
    (void)snprintf(account, sizeof account, "%016llx", (unsigned long long)claims->account);
    assert(key.size > 0 && key.size <= INT_MAX && mesh_id_user_valid(claims->user));
    (void)snprintf(times, sizeof times, "{\"iat\":%.3f,\"exp\":%.3f}", (double)claims->issued_ms / 1000,
                   (double)claims->exp_ms / 1000);
    jwt_t *jwt = NULL;
    int rc = jwt_new(&jwt);
    assert(rc == 0);
    rc |= once ? jwt_add_headers_json(jwt, "{\"crit\":[\"" EDGE_JWT_ONCE "\"],\"" EDGE_JWT_ONCE "\":true}") : 0;
    rc |= jwt_set_alg(jwt, JWT_ALG_HS256, key.data, (int)key.size);
    rc |= jwt_add_grants_json(jwt, times);
    rc |= jwt_add_grant(jwt, "sub", claims->user);
    rc |= jwt_add_grant(jwt, "tenant", claims->tenant);
    rc |= jwt_add_grant(jwt, "jti", claims->jti);
    rc |= claims->device[0] != '\0' ? jwt_add_grant(jwt, "device", claims->device) : 0;
    if (claims->rights == EDGE_RIGHTS_READ_ONLY) {
        rc |= jwt_add_grant(jwt, "rights", claims->guest ? "read_only " EDGE_JWT_GUEST_RIGHT : "read_only");
    } else if (claims->guest) {
        rc |= jwt_add_grant(jwt, "rights", EDGE_JWT_GUEST_RIGHT);
    }
    rc |= claims->account != 0 ? jwt_add_grant(jwt, EDGE_JWT_ACCOUNT, account) : 0;
    rc |= claims->app ? jwt_add_grant_bool(jwt, "app", 1) : 0;
    rc |= claims->name[0] != '\0' ? jwt_add_grant(jwt, "name", claims->name) : 0;
    char *encoded = jwt_encode_str(jwt);
    assert(rc == 0 && encoded != NULL);
    char *token = mesh_strdup(encoded);
    free(encoded);
    jwt_free(jwt);
    return token;
}

char *edge_jwt_sign(mesh_slice key, const edge_jwt_claims *claims)
{
    return sign(key, claims, false);
}

char *edge_jwt_issue(mesh_slice key, const char *user, const char *tenant, const char *name, mesh_ms now_ms,
                     int64_t ttl_s, unsigned flags)
{
    if (flags == 0) {
        return edge_jwt_create(key, user, tenant, name, now_ms / 1000, ttl_s);
    }
    edge_jwt_claims claims = { .issued_ms = now_ms,
                               .exp_ms = now_ms + ttl_s * 1000,
                               .app = (flags & EDGE_JWT_AS_APP) != 0,
                               .guest = (flags & EDGE_JWT_AS_GUEST) != 0 };
    uint8_t random[16];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(claims.jti, sizeof claims.jti, random, sizeof random);
    (void)snprintf(claims.user, sizeof claims.user, "%s", user);
    (void)snprintf(claims.tenant, sizeof claims.tenant, "%s", tenant != NULL ? tenant : "default");
    mesh_utf8_format(claims.name, sizeof claims.name, "%s", name != NULL ? name : "");
    return sign(key, &claims, (flags & EDGE_JWT_AS_CODE) != 0);
}
