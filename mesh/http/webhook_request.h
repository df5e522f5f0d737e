/* Builds signed webhook requests, as specified by Standard Webhooks 1.0.0. Used by push nodes (push/webhook.c) and by
 * edges (edge/moderation_client.c). */
#ifndef MESH_WEBHOOK_REQUEST_H
#define MESH_WEBHOOK_REQUEST_H

#include "mesh/conf/conf.h"
#include "mesh/http/http.h"

#define MESH_HOOK_WHY 100 /* maximum length of a failure reason */
/* how often the secret file is reloaded, so that rotating a secret needs no restart */
#define MESH_HOOK_SECRET_MS (5 * 1000)

typedef struct mesh_webhook_secret { /* cached secret file of one webhook; zero-initialize it */
    mesh_buf text;
    mesh_ms read_at; /* when the file was last read (monotonic); 0 if never */
} mesh_webhook_secret;
void mesh_webhook_secret_fini(mesh_webhook_secret *secret);

/* Adds the URL and signature headers to a request whose body is set. Returns an error message, or NULL on success. */
const char *mesh_webhook_request(const mesh_hook_conf *hook, mesh_webhook_secret *secret, mesh_time now,
                                 mesh_http_request *request);
/* Describes why a request failed, for `parley hooks`. Returns `text`. */
const char *mesh_webhook_describe_failure(const mesh_http_reply *reply, char text[MESH_HOOK_WHY + 1]);
void mesh_webhook_check_secret_file(const mesh_hook_conf *hook); /* warns if other users can read the secret file */

#endif
