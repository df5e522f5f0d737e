/* JSON payloads of webhook requests, and parsing of moderation responses. See docs/guides/webhooks.md for the
 * format. */
#ifndef MESH_WEBHOOK_JSON_H
#define MESH_WEBHOOK_JSON_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/buf.h"
#include "mesh/base/err.h"

void mesh_webhook_json(const Mesh__HookJob *job, mesh_buf *out); /* appends the request body for a job */

typedef struct mesh_webhook_signer {
    /* Appends the URL from which the backend can download the file, or nothing if there is none. */
    void (*put_url)(const void *arg, const Mesh__Attachment *file, mesh_buf *url);
    const void *arg;
} mesh_webhook_signer;
/* Appends the request body of the moderation webhook. `msg` is one of the requests that edge/handler/moderation.h
 * lists. If `signer` is NULL, attachments get no URL. */
void mesh_webhook_json_moderation(const char *hook, const Mesh__Msg *msg, const mesh_webhook_signer *signer,
                                  mesh_buf *out);

typedef struct mesh_webhook_verdict { /* the caller frees body and refuse; if both are NULL, the message is allowed */
    char *body;                       /* replacement text */
    char *refuse;                     /* rejection reason, which may be empty */
    const char *invalid;              /* static string that says why the response is invalid */
} mesh_webhook_verdict;
/* Parses the backend's moderation response. A field that is null or "" counts as absent. If `refuse` is present, all
 * other fields are ignored. Invalid JSON with a `body` counts as a rejection. For any other invalid response,
 * returns MESH_MALFORMED and sets only verdict->invalid. */
mesh_err mesh_webhook_json_read(mesh_slice answer, mesh_webhook_verdict *verdict);
/* Returns true if the response ends inside a JSON object or array. Without a declared length, that is the only sign
 * that it was cut off. */
bool mesh_webhook_json_is_truncated(mesh_slice answer);

#endif
