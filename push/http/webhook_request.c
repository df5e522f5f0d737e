/* Signs webhook requests with a periodically reloaded secret, and describes delivery failures. */
#include "push/http/webhook_request.h"

#include <stdio.h>

#include "mesh/file.h"
#include "mesh/log.h"
#include "mesh/text_file.h"
#include "mesh/utf8.h"
#include "push/http/webhook_sign.h"

#define SECRET_FILE_MAX 1024

void push_webhook_secret_fini(push_webhook_secret *secret)
{
    mesh_buf_fini(&secret->text);
}

/* Returns the contents of the webhook's secret file, which are cached for PUSH_HOOK_SECRET_MS. If the file cannot be
 * read, returns the contents from the last successful read. */
static mesh_slice read_secret(const mesh_hook_conf *hook, push_webhook_secret *secret, mesh_time now)
{
    mesh_buf text = { 0 };
    if (secret->read_at != 0 && now.mono < secret->read_at + PUSH_HOOK_SECRET_MS) {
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

const char *push_webhook_request(const mesh_hook_conf *hook, push_webhook_secret *secret, mesh_time now,
                                 push_request *request)
{
    char id[PUSH_HOOK_ID];
    mesh_buf signature = { 0 };
    request->untrusted_host = true;
    mesh_buf_puts(&request->url, hook->url);
    push_webhook_id(mesh_buf_slice(&request->body), id);
    mesh_err err = push_webhook_sign(read_secret(hook, secret, now), id, now.wall / 1000,
                                     mesh_buf_slice(&request->body), &signature);
    if (err == MESH_OK) {
        push_request_header(request, "content-type: application/json");
        push_request_header(request, "webhook-id: %s", id);
        push_request_header(request, "webhook-timestamp: %lld", (long long)now.wall / 1000);
        push_request_header(request, "webhook-signature: %.*s", (int)signature.size, (const char *)signature.data);
    }
    mesh_buf_fini(&signature);
    return err == MESH_OK ? NULL : "its secret_file is unreadable or has no valid secret";
}

static const char *describe_failure(push_transport_error error)
{
    switch (error) {
    case PUSH_BAD_ADDRESS:
        return "the address is not public: see push.allow";
    case PUSH_TIMEOUT:
        return "no answer in time";
    case PUSH_DISCONNECTED:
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

const char *push_webhook_describe_failure(const push_reply *reply, char text[PUSH_HOOK_WHY + 1])
{
    if (reply->transport_error == PUSH_ANSWERED) {
        (void)snprintf(text, PUSH_HOOK_WHY + 1, "answered %d%s", reply->status, hint_of(reply->status));
    } else if (reply->tls != NULL) {
        mesh_utf8_format(text, PUSH_HOOK_WHY + 1, "TLS failed: %s", reply->tls);
    } else {
        (void)snprintf(text, PUSH_HOOK_WHY + 1, "%s", describe_failure(reply->transport_error));
    }
    return text;
}

void push_webhook_check_secret_file(const mesh_hook_conf *hook)
{
    unsigned mode;
    if (mesh_file_is_world_accessible(hook->secret_file, &mode)) {
        mesh_log(MESH_WARN, "push_key_open_to_others", "file=%s mode=%04o", hook->secret_file, mode);
    }
}
