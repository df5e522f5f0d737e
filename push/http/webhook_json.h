/* push/http/webhook_json.h: the body of a call to the app's backend, of a HookJob. docs/hooks.md has its form. */
#ifndef PUSH_WEBHOOK_JSON_H
#define PUSH_WEBHOOK_JSON_H

#include "mesh.pb-c.h"
#include "mesh/buf.h"
#include "mesh/err.h"

void push_webhook_json(const Mesh__HookJob *job, mesh_buf *out); /* append it */
/* The question before a message: a Msg with a send, a change, a chat_edit or a chat_create. */
void push_webhook_json_before(const char *hook, const Mesh__Msg *msg, mesh_buf *out);

typedef struct push_hook_verdict { /* yours; both NULL: the message may go on */
    char *body;                    /* the text instead */
    char *refuse;                  /* the reason, which may be empty */
    const char *invalid;           /* static: why the response was not understood */
} push_hook_verdict;
/* Parses the backend's response. null and "" mean absent, and a rejection wins over every other field.
 * Errors: MESH_MALFORMED; then only verdict->invalid is set. */
MESH_MUST mesh_err push_webhook_json_read(mesh_slice answer, push_hook_verdict *verdict);

#endif
