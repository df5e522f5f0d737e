/* JWT validation: parses a token, verifies its signature with edge/auth/jwt_keys.c and checks its claims. */
#include "edge/auth/jwt.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/auth/api_keys.h"
#include "edge/common/unicode.h"
#include "mesh/msg/content_check.h"
#include "mesh/text/base64.h"
#include "mesh/text/json.h"
#include "mesh/wire/fault.h"

/* Upper bound for time claims, in seconds (the year 33658). A larger value means that the issuer used milliseconds by
 * mistake. Read as seconds, such a value would give a token that never expires. */
#define SECONDS_MAX 1e12

static const edge_jwt_refusal refusals[EDGE_JWT_REASONS] = {
    [EDGE_JWT_ABSENT] = { FAULT_UNAUTHORIZED, "absent",
                          "no token: send it in hello, as a subprotocol entry, or in the `Authorization: Bearer` "
                          "header" },
    [EDGE_JWT_API_KEY] = { FAULT_UNAUTHORIZED, "api_key",
                           "token: API keys work only for single HTTP requests; connections need a user token" },
    [EDGE_JWT_MALFORMED] = { FAULT_UNAUTHORIZED, "malformed",
                             "token: not a JWT: expected header.claims.signature in base64url" },
    [EDGE_JWT_TOO_LONG] = { FAULT_UNAUTHORIZED, "too_long", "token: longer than 16384 bytes" },
    [EDGE_JWT_TYPE] = { FAULT_UNAUTHORIZED, "typ",
                        "token: typ must be JWT, at+jwt or " EDGE_JWT_AGENT_TYPE ", or be omitted" },
    [EDGE_JWT_ALGORITHM] = { FAULT_UNAUTHORIZED, "algorithm",
                             "token: alg must be HS256, RS256, ES256 or EdDSA, and the server must have a key for it" },
    [EDGE_JWT_KID] = { FAULT_UNAUTHORIZED, "kid", "token: the server has no key with this kid and alg" },
    [EDGE_JWT_SIGNATURE] = { FAULT_UNAUTHORIZED, "signature",
                             "token: the signature does not match any of the server's keys" },
    [EDGE_JWT_CRITICAL] = { FAULT_UNAUTHORIZED, "crit", "token: crit lists an unsupported extension" },
    [EDGE_JWT_SUB] = { FAULT_UNAUTHORIZED, "sub",
                       "token: sub (or the configured user claim) must be an integer or " MESH_USER_ID_RULE },
    [EDGE_JWT_RIGHTS] = { FAULT_UNAUTHORIZED, "rights",
                          "token: the permissions claim must be a string or an array of strings" },
    [EDGE_JWT_TENANT] = { FAULT_UNAUTHORIZED, "tenant",
                          "token: tenant must be a string of 1 to 32 of a-z 0-9 -, or be omitted" },
    [EDGE_JWT_TENANT_UNKNOWN] = { FAULT_UNAUTHORIZED, "tenant_unknown", "token: this server has no such tenant" },
    [EDGE_JWT_TENANT_DENIED] = { FAULT_UNAUTHORIZED, "tenant_denied",
                                 "token: its signing key is not allowed to issue tokens for this tenant" },
    [EDGE_JWT_NO_AUDIENCE] = { FAULT_UNAUTHORIZED, "aud_missing",
                               "token: aud is missing; a token from an identity provider must include this server's "
                               "audience" },
    [EDGE_JWT_ISSUER] = { FAULT_UNAUTHORIZED, "iss", "token: iss is not a trusted issuer" },
    [EDGE_JWT_AUDIENCE] = { FAULT_UNAUTHORIZED, "aud", "token: aud does not include this server's audience" },
    [EDGE_JWT_NO_EXP] = { FAULT_UNAUTHORIZED, "exp_missing",
                          "token: exp is missing; set it to the expiry time in seconds since 1970" },
    [EDGE_JWT_EXP] = { FAULT_UNAUTHORIZED, "exp", "token: exp must be a number: seconds since 1970, not milliseconds" },
    [EDGE_JWT_NBF] = { FAULT_UNAUTHORIZED, "nbf", "token: nbf must be a number: seconds since 1970, not milliseconds" },
    [EDGE_JWT_TOO_EARLY] = { FAULT_UNAUTHORIZED, "too_early", "token: not valid yet (nbf is in the future)" },
    [EDGE_JWT_EXPIRED] = { FAULT_TOKEN_EXPIRED, "expired", "token: expired (exp is in the past)" },
    [EDGE_JWT_REVOKED] = { FAULT_UNAUTHORIZED, "revoked", "token: revoked; get a new token" },
    [EDGE_JWT_OTHER_DEVICE] = { FAULT_UNAUTHORIZED, "other_device", "token: issued for another device" },
    [EDGE_JWT_AGENT] = { FAULT_UNAUTHORIZED, "agent",
                         "token: a delegated token needs iat, jti, and act.sub with the agent's name of 1 to 64 "
                         "characters, and cannot have the claim app" },
    [EDGE_JWT_AGENT_RIGHTS] = { FAULT_UNAUTHORIZED, "agent_rights",
                                "token: the rights of a delegated token must include read" },
    [EDGE_JWT_AGENT_CHAT_LIST] = { FAULT_UNAUTHORIZED, "agent_chats",
                                   "token: chats must be an array of 1 to 50 chat IDs, or be omitted" },
    [EDGE_JWT_AGENT_SESSION] = { FAULT_UNAUTHORIZED, "agent_session",
                                 "token: a delegated token works only for single HTTP requests" },
    [EDGE_JWT_APP] = { FAULT_UNAUTHORIZED, "app",
                       "token: this user ID is reserved for the app; it requires a token that is signed with the "
                       "server's token key and has the claim app = true" },
    [EDGE_JWT_OTHER_USER] = { FAULT_UNAUTHORIZED, "other_user",
                              "token: issued for a different user than the session's" },
};

static const char *const remedies[EDGE_JWT_REASONS] = {
    [EDGE_JWT_TENANT_DENIED] = "list the tenant in edge.token_jwks_file_tenants or edge.token_jwks_url_tenants",
    [EDGE_JWT_NO_AUDIENCE] = "have the provider add an audience, and list it in edge.token_audience",
    [EDGE_JWT_AUDIENCE] = "if the token is meant for parley, add its audience or client ID to edge.token_audience",
    [EDGE_JWT_APP] = "if the token is your backend's own, add the claim app = true, as `parley token --app` does",
};

const char *edge_jwt_remedy(edge_jwt_reason reason)
{
    assert(reason < EDGE_JWT_REASONS);
    return remedies[reason];
}

bool edge_jwt_lacks_key(edge_jwt_reason reason)
{
    /* A token signed with an unknown key can fail in three ways: its key ID (kid) is unknown, no key has its algorithm,
     * or its signature is wrong. The last case arises because kids are compared only if both the token and the key have
     * one. Otherwise the edge tries the key, and the signature does not match. */
    return reason == EDGE_JWT_KID || reason == EDGE_JWT_ALGORITHM || reason == EDGE_JWT_SIGNATURE;
}

const edge_jwt_refusal *edge_jwt_refusal_get(edge_jwt_reason reason)
{
    assert(reason > EDGE_JWT_GOOD && reason < EDGE_JWT_REASONS);
    return &refusals[reason];
}

/* Copies the token without surrounding whitespace, since tokens read from files often end in a newline. Returns false
 * if it is too long or contains whitespace. */
static bool trim(const char *token, char out[EDGE_JWT_MAX + 1])
{
    static const char blank[] = " \t\r\n";
    token += strspn(token, blank);
    size_t n = strcspn(token, blank);
    if (n > EDGE_JWT_MAX || token[n + strspn(token + n, blank)] != '\0') {
        return false;
    }
    memcpy(out, token, n);
    out[n] = '\0';
    return true;
}

/* Checks, before any decoding, that the token consists of three non-empty base64 parts. RFC 7515 requires base64url
 * without padding, but some issuers, such as AWS load balancers, add padding. */
static bool well_formed(const char *token)
{
    size_t n = strnlen(token, EDGE_JWT_MAX + 1);
    unsigned dots = 0;
    for (size_t i = 0; i < n; i++) {
        char c = token[i];
        if (c == '.') {
            dots++;
            if (i == 0 || token[i - 1] == '.' || i == n - 1) {
                return false;
            }
        } else if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                     strchr("-_+/=", c) != NULL)) {
            return false;
        }
    }
    return n <= EDGE_JWT_MAX && dots == 2;
}

/* ---- decoding and header ---- */

/* Decodes one part of a token into a JSON object, which the caller releases with json_decref. Returns NULL if the part
 * is invalid. Duplicate keys are rejected because other parsers might interpret them differently. Null values are
 * removed, so that they count as absent. */
static json_t *decode(const char *part, size_t size)
{
    char text[EDGE_JWT_MAX];
    size_t n;
    if (!mesh_base64_decode(part, size, (uint8_t *)text, sizeof text, &n)) {
        return NULL;
    }
    json_error_t error;
    json_t *object = json_loadb(text, n, JSON_REJECT_DUPLICATES, &error);
    if (object == NULL && json_error_code(&error) == json_error_numeric_overflow) {
        mesh_buf quoted = { 0 };
        mesh_json_quote_big(text, n, "\"", &quoted); /* a numeric user ID may need more than 63 bits */
        object = json_loadb((const char *)quoted.data, quoted.size, JSON_REJECT_DUPLICATES, NULL);
        mesh_buf_fini(&quoted);
    }
    if (!json_is_object(object)) {
        json_decref(object);
        return NULL;
    }
    const char *key;
    json_t *value;
    void *next;
    json_object_foreach_safe(object, next, key, value)
    {
        if (json_is_null(value) && strcmp(key, "chats") != 0) { /* a lost list must not allow all chats */
            json_object_del(object, key);
        }
    }
    return object;
}

static bool has_word(const char *words, const char *word)
{
    size_t size = word != NULL ? strlen(word) : 0;
    for (const char *at = words + strspn(words, " "); size > 0 && *at != '\0'; at += strspn(at, " ")) {
        size_t n = strcspn(at, " ");
        if (n == size && memcmp(at, word, n) == 0) {
            return true;
        }
        at += n;
    }
    return false;
}

/* `typ` is a media type whose "application/" prefix is optional (RFC 7515, 4.1.9). */
static bool has_type(const json_t *head, const char *type)
{
    static const char prefix[] = "application/";
    const char *name = json_string_value(json_object_get(head, "typ"));
    if (name != NULL && strncasecmp(name, prefix, sizeof prefix - 1) == 0) {
        name += sizeof prefix - 1;
    }
    return name != NULL && strcasecmp(name, type) == 0;
}

/* Rejects tokens for other purposes, such as logout+jwt and dpop+jwt. */
static bool is_login_type(const json_t *head)
{
    return json_object_get(head, "typ") == NULL || has_type(head, "JWT") || has_type(head, "at+jwt") ||
           has_type(head, EDGE_JWT_AGENT_TYPE);
}

/* Validates the token's header and signature. Sets *app_signed to true if the application itself signed the token,
 * using the server's token.key. If *app_signed is false, *signer describes the JWK Set key that signed the token. */
static edge_jwt_reason validate_header(const json_t *head, const json_t *claims, const edge_jwt_rules *rules,
                                       mesh_slice text, mesh_slice signature, bool *app_signed,
                                       edge_jwt_keys_signer *signer)
{
    static const edge_jwt_reason reasons[] = { [EDGE_JWT_KEYS_SIGNED] = EDGE_JWT_GOOD,
                                               [EDGE_JWT_KEYS_SIGNED_TEXT] = EDGE_JWT_GOOD,
                                               [EDGE_JWT_KEYS_NO_ALGORITHM] = EDGE_JWT_ALGORITHM,
                                               [EDGE_JWT_KEYS_NO_KID] = EDGE_JWT_KID,
                                               [EDGE_JWT_KEYS_NOT_SIGNED] = EDGE_JWT_SIGNATURE };
    const char *alg = json_string_value(json_object_get(head, "alg"));
    const json_t *kid = json_object_get(head, "kid");
    if (alg == NULL) {
        return EDGE_JWT_ALGORITHM;
    }
    if (kid != NULL && !json_is_string(kid)) {
        return EDGE_JWT_KID;
    }
    edge_jwt_keys_verdict verdict =
        edge_jwt_keys_find_signer(rules->keys, alg, json_string_value(kid), text, signature, signer);
    edge_jwt_reason reason = reasons[verdict];
    /* Decide whether the application signed the token, rather than an identity provider. It did if its own secret (the
     * file token.key) verified the signature. A secret in the local JWK Set file may belong to either party if it has
     * the format of token.key: 64 hex digits and no key ID. The iss claim then decides, because providers always set
     * it. */
    *app_signed = verdict == EDGE_JWT_KEYS_SIGNED_TEXT ||
                  (verdict == EDGE_JWT_KEYS_SIGNED && signer->like_token_key && json_object_get(claims, "iss") == NULL);
    if (reason != EDGE_JWT_GOOD) {
        return reason;
    }
    const json_t *crit = json_object_get(head, "crit");
    if (rules->codes) {
        return *app_signed && !has_type(head, EDGE_JWT_AGENT_TYPE) && json_array_size(crit) == 1 &&
                       has_word(EDGE_JWT_ONCE, json_string_value(json_array_get(crit, 0)))
                   ? EDGE_JWT_GOOD
                   : EDGE_JWT_TYPE;
    }
    if (crit != NULL) { /* reject any `crit` header, because no critical extension is supported */
        return EDGE_JWT_CRITICAL;
    }
    return is_login_type(head) ? EDGE_JWT_GOOD : EDGE_JWT_TYPE;
}

/* ---- claims ---- */

/* Reads a time claim in possibly fractional seconds (RFC 7519, NumericDate) and converts it to milliseconds.
 * Errors: MESH_NOT_FOUND if it is absent; MESH_MALFORMED if it is invalid. */
static mesh_err get_time(const json_t *claims, const char *name, mesh_ms *out)
{
    const json_t *value = json_object_get(claims, name);
    double seconds = json_number_value(value);
    if (value == NULL) {
        return MESH_NOT_FOUND;
    }
    if (!json_is_number(value) || seconds < 0 || seconds >= SECONDS_MAX) {
        return MESH_MALFORMED;
    }
    *out = (mesh_ms)(seconds * 1000 + 0.01); /* add 0.01 so that rounding error cannot lose a millisecond */
    return MESH_OK;
}

/* Returns true if the aud claim names one of the space-separated values in `audience`. The claim is a string or an
 * array of strings (RFC 7519, 4.1.3). */
static bool is_for_us(const json_t *aud, const char *audience)
{
    bool found = has_word(audience, json_string_value(aud));
    for (size_t i = 0; !found && i < json_array_size(aud); i++) {
        found = has_word(audience, json_string_value(json_array_get(aud, i)));
    }
    return found;
}

/* Returns the claim whose name is the `size` bytes at `name`, or NULL. Without such a claim, the name is a dotted path
 * such as realm_access.roles, whose parts may contain dots themselves. A path that leads into anything but an object
 * gives `false`, which is valid for no claim, so that a restriction in an unexpected form is not overlooked. */
static const json_t *find_claim(const json_t *object, const char *name, size_t size)
{
    const json_t *claim = json_object_getn(object, name, size), *mismatch = NULL;
    if (claim != NULL && !json_is_null(claim)) {
        return claim;
    }
    for (size_t n = size; n-- > 0;) {
        const json_t *parent = name[n] == '.' ? json_object_getn(object, name, n) : NULL;
        if (parent == NULL || json_is_null(parent)) {
            continue;
        }
        claim = json_is_object(parent) ? find_claim(parent, name + n + 1, size - n - 1) : json_false();
        if (json_is_false(claim)) {
            mismatch = claim;
        } else if (claim != NULL) {
            return claim;
        }
    }
    return mismatch;
}

static const json_t *named_claim(const json_t *claims, const char *name)
{
    return find_claim(claims, name, strlen(name));
}

/* `names` is a space-separated list of claim names. Returns the first of these claims that the token has, or NULL. */
static const json_t *first_claim(const json_t *claims, const char *names)
{
    const json_t *claim = NULL;
    for (const char *at = names + strspn(names, " "); claim == NULL && *at != '\0'; at += strspn(at, " ")) {
        size_t n = strcspn(at, " ");
        claim = find_claim(claims, at, n);
        at += n;
    }
    return claim;
}

/* Checks the token's audience. An identity provider signs tokens for many applications, so the audience must identify
 * this application (RFC 8725, 3.9). */
static edge_jwt_reason check_audience(const json_t *claims, const char *audience, const edge_jwt_keys_signer *provider)
{
    if (strcmp(audience, "*") == 0) {
        return EDGE_JWT_GOOD;
    }
    const bool required = provider != NULL;
    const json_t *aud = first_claim(claims, required ? provider->set.audience_claims : "aud");
    if (aud == NULL) {
        return required ? EDGE_JWT_NO_AUDIENCE : EDGE_JWT_GOOD;
    }
    return is_for_us(aud, audience) ? EDGE_JWT_GOOD : EDGE_JWT_AUDIENCE;
}

/* `names` is a space-separated list of tenants and families. */
static bool covers_tenant(const char *names, const char *tenant)
{
    for (const char *at = names + strspn(names, " "); *at != '\0'; at += strspn(at, " ")) {
        size_t n = strcspn(at, " ");
        char name[MESH_TENANT_MAX + 2];
        (void)snprintf(name, sizeof name, "%.*s", (int)n, at);
        if (mesh_tenant_is_family(name) && mesh_tenant_matches(name, tenant)) {
            return true;
        }
        at += n;
    }
    return has_word(names, tenant);
}

/* Reads the tenant claim into `out`. `allowed` lists the tenants and families that the signing key may sign for. If it
 * lists exactly one tenant, the claim is optional. */
static edge_jwt_reason read_tenant(const json_t *claim, const char *allowed, char out[MESH_TENANT_MAX + 1])
{
    allowed += strspn(allowed, " ");
    bool any = allowed[0] == '\0' || strcmp(allowed, "*") == 0;
    size_t n = strcspn(allowed, " ");
    /* The first tenant name in `allowed`. The buffer has one extra byte, so that truncation cannot shorten an overlong
     * name to a valid length. */
    char only[MESH_TENANT_MAX + 2];
    (void)snprintf(only, sizeof only, "%.*s", (int)n, allowed);
    bool single = !any && allowed[n + strspn(allowed + n, " ")] == '\0' && !mesh_tenant_is_family(only);
    const char *tenant = claim != NULL ? json_string_value(claim) : single ? only : "default";
    if (tenant == NULL || !mesh_tenant_valid(tenant)) {
        return EDGE_JWT_TENANT;
    }
    memcpy(out, tenant, strlen(tenant) + 1);
    return any || covers_tenant(allowed, tenant) ? EDGE_JWT_GOOD : EDGE_JWT_TENANT_DENIED;
}

/* A permissions claim is a space-separated string like `scope` (RFC 8693, 4.2), or an array. */
static bool has_right(const json_t *claim, const char *right)
{
    bool found = json_is_string(claim) && has_word(json_string_value(claim), right);
    for (size_t i = 0; i < json_array_size(claim) && !found; i++) {
        const char *word = json_string_value(json_array_get(claim, i));
        found = word != NULL && strcmp(word, right) == 0;
    }
    return found;
}

/* Applies the restrictions in a permissions claim to `out`. Unknown values may be meant for other services. Returns
 * false, without effect, if the claim has another type. */
static bool restrict_rights(const json_t *claim, edge_jwt_claims *out)
{
    for (size_t i = 0; i < json_array_size(claim); i++) {
        if (!json_is_string(json_array_get(claim, i))) {
            return false;
        }
    }
    if (has_right(claim, "read_only")) {
        out->rights = EDGE_RIGHTS_READ_ONLY;
    }
    out->guest = out->guest || has_right(claim, EDGE_JWT_GUEST_RIGHT);
    return claim == NULL || json_is_string(claim) || json_is_array(claim);
}

static edge_jwt_reason validate_times(const json_t *claims, mesh_ms now_ms, mesh_ms skew_ms, mesh_ms *exp_ms)
{
    mesh_ms nbf_ms = 0;
    mesh_err exp = get_time(claims, "exp", exp_ms);
    if (exp != MESH_OK) {
        return exp == MESH_NOT_FOUND ? EDGE_JWT_NO_EXP : EDGE_JWT_EXP;
    }
    /* Ignore a negative nbf. Issuers written in Go may send their zero time, which is in the year 1. */
    bool before_1970 = json_number_value(json_object_get(claims, "nbf")) < 0;
    if (!before_1970 && get_time(claims, "nbf", &nbf_ms) == MESH_MALFORMED) {
        return EDGE_JWT_NBF;
    }
    if (nbf_ms > now_ms + skew_ms) {
        return EDGE_JWT_TOO_EARLY;
    }
    return *exp_ms <= now_ms - skew_ms ? EDGE_JWT_EXPIRED : EDGE_JWT_GOOD;
}

static bool is_issuer(const json_t *claims, const char *issuer)
{
    return issuer[0] == '\0' || strcmp(issuer, "*") == 0 ||
           has_word(issuer, json_string_value(json_object_get(claims, "iss")));
}

#define DIGITS_SIZE 24

/* Returns the user ID in a claim, or NULL. Some providers issue integer IDs. Such an ID is formatted as text in
 * `digits`, and `digits` is returned. */
static const char *read_user(const json_t *claim, char digits[DIGITS_SIZE])
{
    if (!json_is_integer(claim)) {
        return json_string_value(claim);
    }
    (void)snprintf(digits, DIGITS_SIZE, "%" JSON_INTEGER_FORMAT, json_integer_value(claim));
    return digits;
}

/* Validates the claims. `provider` is NULL if the application signed the token. */
static edge_jwt_reason validate_claims(const json_t *claims, const edge_jwt_rules *rules,
                                       const edge_jwt_keys_signer *provider, mesh_ms now_ms, edge_jwt_claims *out)
{
    bool app_signed = provider == NULL;
    /* `restricts` is true if the claims `rights` and `device` are enforced. The application sets these claims to limit
     * what a token may do. An HS256 key in the local JWK Set file may be the application's previous signing secret.
     * Tokens signed with such a key may thus come from the application, so their limits must apply too. */
    bool restricts = app_signed || (provider->secret && provider->set.local);
    char digits[DIGITS_SIZE];
    const char *user = read_user(json_object_get(claims, app_signed ? "sub" : rules->user_claim), digits);
    const char *name = json_string_value(named_claim(claims, app_signed ? "name" : rules->name_claim));
    if (user == NULL || !mesh_id_user_valid(user)) {
        return EDGE_JWT_SUB;
    }
    edge_jwt_reason reason =
        read_tenant(json_object_get(claims, "tenant"), app_signed ? "" : provider->set.tenants, out->tenant);
    if (reason != EDGE_JWT_TENANT) {
        memcpy(out->user, user, strlen(user) + 1);
    }
    if (reason != EDGE_JWT_GOOD) {
        return reason;
    }
    out->rights = EDGE_RIGHTS_USER;
    if (!restrict_rights(named_claim(claims, app_signed ? "rights" : rules->rights_claim), out)) {
        return EDGE_JWT_RIGHTS;
    }
    if (!app_signed && restricts) {
        (void)restrict_rights(json_object_get(claims, "rights"), out);
    }
    if (!app_signed && !is_issuer(claims, rules->issuer)) {
        return EDGE_JWT_ISSUER;
    }
    reason = check_audience(claims, rules->audience, provider);
    if (reason != EDGE_JWT_GOOD) {
        return reason;
    }
    out->unscoped = !app_signed && provider->set.tenants[strspn(provider->set.tenants, " ")] == '\0';
    out->app = app_signed && json_is_true(json_object_get(claims, "app"));
    if (name != NULL && edge_unicode_is_name(name, MESH_USER_NAME_MAX)) {
        memcpy(out->name, name, strlen(name) + 1);
    }
    const char *jti = json_string_value(json_object_get(claims, "jti"));
    if (jti != NULL && strlen(jti) <= MESH_JTI_MAX) {
        memcpy(out->jti, jti, strlen(jti) + 1);
    }
    const char *device = restricts ? json_string_value(json_object_get(claims, "device")) : NULL;
    if (device != NULL && mesh_id_valid(device)) {
        memcpy(out->device, device, strlen(device) + 1);
    }
    const char *account = app_signed ? json_string_value(json_object_get(claims, EDGE_JWT_ACCOUNT)) : NULL;
    out->account = account != NULL ? strtoull(account, NULL, 16) : 0;
    if (get_time(claims, "iat", &out->issued_ms) != MESH_OK || out->issued_ms > now_ms + rules->skew_s * 1000) {
        out->issued_ms = 0;
    }
    return validate_times(claims, now_ms, rules->skew_s * 1000, &out->exp_ms);
}

static bool read_agent_chats(const json_t *list, edge_jwt_agent *out)
{
    if (json_array_size(list) == 0 || json_array_size(list) > EDGE_JWT_AGENT_CHATS) {
        return false;
    }
    for (; out->n_chats < json_array_size(list); out->n_chats++) {
        const char *chat = json_string_value(json_array_get(list, out->n_chats));
        if (chat == NULL || !mesh_id_valid(chat)) {
            return false;
        }
        memcpy(out->chats[out->n_chats], chat, strlen(chat) + 1);
    }
    return true;
}

/* Adds the claims of a delegated token to its validated ordinary claims. Without iat and jti, it could not be revoked.
 */
static edge_jwt_reason validate_agent(const json_t *claims, edge_jwt_claims *out)
{
    const char *name = json_string_value(json_object_get(json_object_get(claims, "act"), "sub"));
    const json_t *rights = json_object_get(claims, "rights"), *chats = json_object_get(claims, "chats");
    if (name == NULL || !edge_unicode_is_name(name, MESH_USER_NAME_MAX) || out->issued_ms == 0 || out->jti[0] == '\0' ||
        json_object_get(claims, "app") != NULL) {
        return EDGE_JWT_AGENT;
    }
    if (!restrict_rights(rights, out) || !has_right(rights, "read")) {
        return EDGE_JWT_AGENT_RIGHTS;
    }
    if (chats != NULL && !read_agent_chats(chats, &out->agent)) {
        return EDGE_JWT_AGENT_CHAT_LIST;
    }
    out->rights &= has_right(rights, "send") ? EDGE_RIGHT_READ | EDGE_RIGHT_SEND : EDGE_RIGHT_READ;
    memcpy(out->agent.name, name, strlen(name) + 1);
    return EDGE_JWT_GOOD;
}

/* Validates a token that passed well_formed. No claim is trusted before the signature is verified. */
static edge_jwt_reason validate(const char *token, const edge_jwt_rules *rules, mesh_ms now_ms, edge_jwt_claims *out)
{
    const char *body = strchr(token, '.') + 1, *end = strchr(body, '.');
    uint8_t signature[EDGE_JWT_MAX];
    size_t n = 0;
    json_t *head = decode(token, (size_t)(body - 1 - token));
    json_t *claims = decode(body, (size_t)(end - body));
    edge_jwt_reason reason = EDGE_JWT_MALFORMED;
    if (head != NULL && claims != NULL &&
        mesh_base64_decode(end + 1, strlen(end + 1), signature, sizeof signature, &n) && n > 0) {
        mesh_slice text = { (const uint8_t *)token, (size_t)(end - token) };
        bool app_signed = false;
        edge_jwt_keys_signer signer = { 0 };
        reason = validate_header(head, claims, rules, text, (mesh_slice){ signature, n }, &app_signed, &signer);
        reason =
            reason == EDGE_JWT_GOOD ? validate_claims(claims, rules, app_signed ? NULL : &signer, now_ms, out) : reason;
        if (reason == EDGE_JWT_GOOD && has_type(head, EDGE_JWT_AGENT_TYPE)) {
            reason = validate_agent(claims, out);
        }
    }
    json_decref(head);
    json_decref(claims);
    return reason;
}

edge_jwt_reason edge_jwt_verify(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms, edge_jwt_claims *out)
{
    char trimmed[EDGE_JWT_MAX + 1];
    *out = (edge_jwt_claims){ 0 };
    if (trim(token, trimmed) && well_formed(trimmed)) {
        return validate(trimmed, rules, now_ms, out);
    }
    const mesh_slice text = { (const uint8_t *)token, strlen(token) };
    if (edge_api_key_has_prefix(text)) {
        return EDGE_JWT_API_KEY;
    }
    return text.size > EDGE_JWT_MAX ? EDGE_JWT_TOO_LONG : EDGE_JWT_MALFORMED;
}

mesh_err edge_jwt_check(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms, edge_jwt_claims *out,
                        edge_jwt_reason *reason)
{
    edge_jwt_claims claims;
    *reason = edge_jwt_verify(rules, token, now_ms, &claims);
    if (*reason != EDGE_JWT_GOOD) {
        return MESH_DENIED;
    }
    *out = claims;
    return MESH_OK;
}

bool edge_jwt_needs_new_key(const edge_jwt_rules *rules, const char *token, mesh_ms now_ms)
{
    json_t *head = decode(token, strcspn(token, "."));
    const char *kid = json_string_value(json_object_get(head, "kid"));
    bool known = kid != NULL && edge_jwt_keys_has_kid(rules->keys, kid);
    json_decref(head);
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    return !known && edge_jwt_check(rules, token, now_ms, &claims, &reason) != MESH_OK && edge_jwt_lacks_key(reason);
}
