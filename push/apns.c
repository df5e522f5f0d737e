/* Builds APNs requests and maintains the provider token. */
#include "push/apns.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/text_file.h"
#include "push/json.h"
#include "push/sign.h"

#define KEY_MAX 4096

struct push_apns {
    const mesh_conf *conf;
    mesh_buf key; /* the private key as NUL-terminated PEM */
    char *token;
    mesh_ms token_at; /* when `token` was signed (monotonic time) */
};

/* Signs a new provider token unless the current one is still fresh. */
static mesh_err refresh(push_apns *apns, mesh_time now)
{
    if (apns->token && now.mono - apns->token_at < PUSH_APNS_TOKEN_MS) {
        return MESH_OK;
    }
    const push_claims claims = { .kid = mesh_conf_str(apns->conf, "push.apns_key_id"),
                                 .iss = mesh_conf_str(apns->conf, "push.apns_team"),
                                 .iat = now.wall / 1000 };
    char *token;
    mesh_err err = push_sign(PUSH_ES256, (const char *)apns->key.data, &claims, &token);
    if (err == MESH_OK) {
        free(apns->token);
        apns->token = token;
        apns->token_at = now.mono;
    }
    return err;
}

push_apns *push_apns_new(const mesh_conf *conf, const char **why)
{
    const char *file = mesh_conf_str(conf, "push.apns_key_file");
    *why = NULL;
    if (file[0] == '\0') {
        return NULL;
    }
    push_apns *apns = mesh_alloc(sizeof *apns);
    apns->conf = conf;
    if (mesh_text_file_read(file, KEY_MAX, &apns->key) != MESH_OK) {
        *why = "push.apns_key_file cannot be read";
    } else if (mesh_conf_str(conf, "push.apns_key_id")[0] == '\0' || mesh_conf_str(conf, "push.apns_team")[0] == '\0' ||
               mesh_conf_str(conf, "push.apns_apps")[0] == '\0') {
        *why = "push.apns_key_id, push.apns_team and push.apns_apps must also be set";
    }
    mesh_buf_put(&apns->key, "", 1);
    if (!*why && refresh(apns, mesh_clock_now()) != MESH_OK) {
        *why = "push.apns_key_file does not contain a valid APNs key";
    }
    if (*why) {
        push_apns_destroy(&apns);
    }
    return apns;
}

void push_apns_destroy(push_apns **apns_p)
{
    push_apns *apns = *apns_p;
    if (apns) {
        mesh_buf_fini(&apns->key);
        free(apns->token);
        free(apns);
        *apns_p = NULL;
    }
}

void push_apns_renew(push_apns *apns, mesh_ms made_at)
{
    if (apns->token_at == made_at) {
        free(apns->token);
        apns->token = NULL;
    }
}

/* Finds an app in push.apns_apps; an empty name selects the first. Returns a pointer into the setting and sets *size,
 * or returns NULL if the app is not listed. */
static const char *find_app(const push_apns *apns, const char *name, size_t *size)
{
    const char *apps = mesh_conf_str(apns->conf, "push.apns_apps");
    for (apps += strspn(apps, " "); *apps != '\0'; apps += strspn(apps, " ")) {
        *size = strcspn(apps, " ");
        if (name[0] == '\0' || (strlen(name) == *size && memcmp(name, apps, *size) == 0)) {
            return apps;
        }
        apps += *size;
    }
    return NULL;
}

const char *push_apns_request(push_apns *apns, const push_task *task, mesh_time now, mesh_http_request *request)
{
    const Mesh__PushTarget *target = task->device->target;
    size_t n = strspn(target->token, "0123456789abcdefABCDEF");
    size_t size;
    const char *app = find_app(apns, target->app, &size);
    if (n == 0 || n > PUSH_APNS_DEVICE_MAX || target->token[n] != '\0') {
        return "its token is none of Apple's";
    }
    if (!app) {
        return "its app is not in push.apns_apps";
    }
    if (refresh(apns, now) != MESH_OK) {
        return "push.apns_key_file cannot sign";
    }
    request->token_at = apns->token_at;
    const char *host = mesh_conf_str(apns->conf, target->sandbox ? "push.apns_sandbox_url" : "push.apns_url");
    mesh_buf_printf(&request->url, "%s/3/device/%s", host, target->token);
    mesh_http_request_header(request, "authorization: bearer %s", apns->token);
    mesh_http_request_header(request, "apns-topic: %.*s", (int)size, app);
    mesh_http_request_header(request, "apns-push-type: %s", task->payload.silent ? "background" : "alert");
    /* APNs requires priority 5 for background pushes */
    mesh_http_request_header(request, "apns-priority: %d", task->payload.silent ? 5 : 10);
    mesh_http_request_header(request, "apns-expiration: %lld", (long long)(now.wall + task->payload.ttl) / 1000);
    mesh_http_request_header(request, "apns-collapse-id: %s", task->payload.tag);
    mesh_http_request_header(request, "content-type: application/json");
    push_json_apns(&task->payload, &request->body);
    return request->body.size > PUSH_APNS_PAYLOAD_MAX ? "the notification is too long" : NULL;
}
