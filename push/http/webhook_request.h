/* Builds signed webhook requests, as specified by Standard Webhooks 1.0.0. Used by push nodes (push/webhook.c) and by
 * edges (edge/moderation_client.c). */
#ifndef PUSH_WEBHOOK_REQUEST_H
#define PUSH_WEBHOOK_REQUEST_H

#include "mesh/conf/conf.h"
#include "push/http/http.h"

#define PUSH_HOOK_WHY 100 /* maximum length of a failure reason */
/* how often the secret file is reloaded, so that rotating a secret needs no restart */
#define PUSH_HOOK_SECRET_MS (5 * 1000)

typedef struct push_webhook_secret { /* cached secret file of one webhook; zero-initialize it */
    mesh_buf text;
    mesh_ms read_at; /* when the file was last read (monotonic); 0 if never */
} push_webhook_secret;
void push_webhook_secret_fini(push_webhook_secret *secret);

/* Adds the URL and signature headers to a request whose body is set. Returns an error message, or NULL on success. */
const char *push_webhook_request(const mesh_hook_conf *hook, push_webhook_secret *secret, mesh_time now,
                                 push_request *request);
/* Describes why a request failed, for `parley hooks`. Returns `text`. */
const char *push_webhook_describe_failure(const push_reply *reply, char text[PUSH_HOOK_WHY + 1]);
void push_webhook_check_secret_file(const mesh_hook_conf *hook); /* warns if other users can read the secret file */

#endif
