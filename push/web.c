/* Builds encrypted Web Push requests and caches VAPID tokens. */
#include "push/web.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "push/crypt.h"
#include "push/json.h"
#include "push/sign.h"

typedef struct cached_token { /* a cached VAPID token for one origin and key */
    char origin[PUSH_SENDER_NAME_MAX + 1];
    const push_web_key *key;
    char *token;
    mesh_ms made_at; /* when the token was signed (monotonic) */
} cached_token;

struct push_web {
    const char *contact;
    push_web_keys keys;
    cached_token tokens[PUSH_SENDERS_MAX];
    size_t n_tokens;
};

/* Validates the setting push.web_contact, the operator's contact address in each VAPID token. Push services reject a
 * token that has no contact address. Apple also rejects an address that contains "localhost". */
static bool contact_valid(const char *contact)
{
    bool mail = strncmp(contact, "mailto:", 7) == 0 && strchr(contact, '@');
    bool page = strncmp(contact, "https://", 8) == 0 && strchr(contact, '.');
    return (mail || page) && !strstr(contact, "localhost") && !strchr(contact, ' ');
}

push_web *push_web_new(const mesh_conf *conf, const char **why)
{
    const char *file = mesh_conf_str(conf, "push.web_key_file");
    *why = NULL;
    if (file[0] == '\0') {
        return NULL;
    }
    push_web *web = mesh_alloc(sizeof *web);
    web->contact = mesh_conf_str(conf, "push.web_contact");
    *why = push_web_keys_read(file, &web->keys);
    if (!*why && !contact_valid(web->contact)) {
        *why = "push.web_contact must be a reachable mailto: or https: address";
    }
    if (*why) {
        push_web_destroy(&web);
    }
    return web;
}

void push_web_destroy(push_web **web_p)
{
    push_web *web = *web_p;
    if (!web) {
        return;
    }
    for (size_t i = 0; i < web->n_tokens; i++) {
        free(web->tokens[i].token);
    }
    push_web_keys_fini(&web->keys);
    free(web);
    *web_p = NULL;
}

const char *push_web_new_key(const push_web *web)
{
    return web->keys.list[0].text;
}

static const push_web_key *find_key(const push_web *web, const char *text)
{
    for (size_t i = 0; i < web->keys.n; i++) {
        if (text[0] == '\0' || strcmp(web->keys.list[i].text, text) == 0) {
            return &web->keys.list[i];
        }
    }
    return NULL;
}

/* ---- VAPID tokens ---- */

/* Returns the cache entry for an origin and key. If there is none, uses a free entry or evicts the oldest. */
static cached_token *find_token(push_web *web, const char *origin, const push_web_key *key)
{
    cached_token *oldest = &web->tokens[0];
    for (size_t i = 0; i < web->n_tokens; i++) {
        cached_token *p = &web->tokens[i];
        if (p->key == key && strcmp(p->origin, origin) == 0) {
            return p;
        }
        oldest = p->made_at < oldest->made_at ? p : oldest;
    }
    cached_token *place = web->n_tokens < PUSH_SENDERS_MAX ? &web->tokens[web->n_tokens++] : oldest;
    free(place->token);
    *place = (cached_token){ .key = key };
    memcpy(place->origin, origin, strlen(origin) + 1);
    return place;
}

/* Returns a VAPID token, or NULL if signing fails. A token is reused for PUSH_WEB_TOKEN_MS, so that push services can
 * cache the result of the signature check. */
static const char *get_token(push_web *web, const char *origin, const push_web_key *key, mesh_time now)
{
    cached_token *p = find_token(web, origin, key);
    if (!p->token || now.mono - p->made_at >= PUSH_WEB_TOKEN_MS) {
        const push_claims claims = { .aud = origin,
                                     .sub = web->contact,
                                     .exp = now.wall / 1000 + PUSH_WEB_TOKEN_LIFETIME_S };
        char *token;
        if (push_sign(PUSH_ES256, key->pem, &claims, &token) != MESH_OK) {
            return NULL;
        }
        free(p->token);
        p->token = token;
        p->made_at = now.mono;
    }
    return p->token;
}

/* ---- requests ---- */

static mesh_err seal(const Mesh__PushTarget *target, const push_payload *note, mesh_buf *out)
{
    mesh_buf text = { 0 };
    uint8_t salt[PUSH_SALT];
    push_json_web(note, &text);
    randombytes_buf(salt, sizeof salt);
    push_pair *own = push_crypt_pair_new();
    const push_seal to = { target->p256dh.data, target->auth.data, own, salt };
    size_t padded = text.size <= PUSH_WEB_SMALL ? PUSH_WEB_SMALL : PUSH_WEB_LARGE;
    mesh_err err = push_crypt_seal(&to, mesh_buf_slice(&text), padded, out);
    push_crypt_pair_destroy(&own);
    mesh_buf_fini(&text);
    return err;
}

const char *push_web_request(push_web *web, const push_task *task, mesh_time now, mesh_http_request *request)
{
    const Mesh__PushTarget *target = task->device->target;
    const push_web_key *key = find_key(web, target->key);
    if (!key) {
        return "made with a key that is not in push.web_key_file";
    }
    if (target->p256dh.len != PUSH_POINT || target->auth.len != PUSH_AUTH) {
        return "its keys cannot be used";
    }
    const char *token = get_token(web, task->sender, key, now);
    if (!token) {
        return "push.web_key_file cannot sign";
    }
    mesh_err err = seal(target, &task->payload, &request->body);
    if (err != MESH_OK) {
        return err == MESH_TOO_BIG ? "the notification is too long" : "its keys cannot be used";
    }
    request->untrusted_host = true;
    mesh_buf_puts(&request->url, target->endpoint);
    mesh_http_request_header(request, "authorization: vapid t=%s, k=%s", token, key->text);
    mesh_http_request_header(request, "ttl: %lld", (long long)task->payload.ttl / 1000);
    mesh_http_request_header(request, "urgency: high");
    if (!task->payload.over_budget) {
        mesh_http_request_header(request, "topic: %s", task->payload.tag);
    }
    mesh_http_request_header(request, "content-encoding: aes128gcm");
    mesh_http_request_header(request, "content-type: application/octet-stream");
    return NULL;
}
