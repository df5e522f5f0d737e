/* push/http/webhook_request.h: a call of the app's backend for a hook of the config, signed with the hook's secret.
 * Push nodes make them (push/webhook.c), and edges (edge/moderation_client.c). Source: Standard Webhooks 1.0.0. */
#ifndef PUSH_WEBHOOK_REQUEST_H
#define PUSH_WEBHOOK_REQUEST_H

#include "mesh/conf/conf.h"
#include "push/http/http.h"

#define PUSH_HOOK_WHY 100              /* bytes of a reason */
#define PUSH_HOOK_SECRET_MS (5 * 1000) /* the file is read again after this: a new secret needs no restart */

typedef struct push_hook_secret { /* of one hook; begins as zeros */
    mesh_buf text;
    mesh_ms read_at; /* mono; 0: never */
} push_hook_secret;
void push_hook_secret_fini(push_hook_secret *secret);

/* Complete a request that has its body. Returns what is wrong, or NULL. */
const char *push_webhook_request(const mesh_hook_conf *hook, push_hook_secret *secret, mesh_time now,
                                 push_request *request);
/* Why this is no answer that counts, in words for `parley hooks`. Returns text. */
const char *push_hook_why(const push_reply *reply, char text[PUSH_HOOK_WHY + 1]);
void push_hook_check_file(const mesh_hook_conf *hook); /* log a warning if others may read the secret */

#endif
