/* Signs webhook requests with a periodically reloaded secret, and describes delivery failures. */
#include "mesh/http/webhook_request.h"

#include <stdio.h>

#include "mesh/http/webhook_sign.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"
#include "mesh/os/text_file.h"
#include "mesh/text/utf8.h"

#define SECRET_FILE_MAX 1024

void mesh_webhook_secret_fini(mesh_webhook_secret *secret)
{
    mesh_buf_fini(&secret->text);
}

/* Returns the contents of the webhook's secret file, which are cached for MESH_HOOK_SECRET_MS. If the file cannot be
 * read, returns the contents from the last successful read. */
static mesh_slice read_secret(const mesh_hook_conf *hook, mesh_webhook_secret *secret, mesh_time now)
{
    mesh_buf text = { 0 };
    if (secret->read_at != 0 && now.mono < secret->read_at + MESH_HOOK_SECRET_MS) {
        return mesh_buf_slice(&secret->text);
    }
    if (mesh_text_file_read(hook->secret_file, SECRET_FILE_MAX, &text) == MESH_OK) {
        mesh_buf_fini(&secret->text);
        secret->text = text;
        secret->read_at = now.mono;
    } else {
        mesh_buf_fini(&text);
    }
    return mesh_buf_slice(&secret->text);
}

const char *mesh_webhook_request(const mesh_hook_conf *hook, mesh_webhook_secret *secret, mesh_time now,
                                 mesh_http_request *request)
{
    char id[MESH_HOOK_ID];
    mesh_buf signature = { 0 };
    request->untrusted_host = true;
    mesh_buf_puts(&request->url, hook->url);
    mesh_webhook_id(mesh_buf_slice(&request->body), id);
    mesh_err err = mesh_webhook_sign(read_secret(hook, secret, now), id, now.wall / 1000,
                                     mesh_buf_slice(&request->body), &signature);
    if (err == MESH_OK) {
        mesh_http_request_header(request, "content-type: application/json");
        mesh_http_request_header(request, "webhook-id: %s", id);
        mesh_http_request_header(request, "webhook-timestamp: %lld", (long long)now.wall / 1000);
        mesh_http_request_header(request, "webhook-signature: %.*s", (int)signature.size, (const char *)signature.data);
    }
    mesh_buf_fini(&signature);
    return err == MESH_OK ? NULL : "its secret_file is unreadable or has no valid secret";
}

static const char *describe_failure(mesh_http_error error)
{
    switch (error) {
    case MESH_HTTP_BAD_ADDRESS:
        return "the address is not public: see push.allow";
    case MESH_HTTP_TIMEOUT:
        return "no answer in time";
    case MESH_HTTP_DISCONNECTED:
        return "the connection was lost";
    default:
        return "cannot connect";
    }
}

/* Returns a hint about the most likely cause of an HTTP status from the backend. */
static const char *hint_of(int status)
{
    return status == 401 || status == 403   ? ": check that the backend has the webhook secret"
           : status == 404 || status == 405 ? ": check the webhook URL"
           : status >= 300 && status < 400  ? ": redirects are not followed"
                                            : "";
}

const char *mesh_webhook_describe_failure(const mesh_http_reply *reply, char text[MESH_HOOK_WHY + 1])
{
    if (reply->transport_error == MESH_HTTP_ANSWERED) {
        (void)snprintf(text, MESH_HOOK_WHY + 1, "answered %d%s", reply->status, hint_of(reply->status));
    } else if (reply->tls != NULL) {
        mesh_utf8_format(text, MESH_HOOK_WHY + 1, "TLS failed: %s", reply->tls);
    } else {
        (void)snprintf(text, MESH_HOOK_WHY + 1, "%s", describe_failure(reply->transport_error));
    }
    return text;
}

void mesh_webhook_check_secret_file(const mesh_hook_conf *hook)
{
    unsigned mode;
    if (mesh_file_is_world_accessible(hook->secret_file, &mode)) {
        mesh_log(MESH_WARN, "push_key_open_to_others", "file=%s mode=%04o", hook->secret_file, mode);
    }
}
