/* push/http/webhook_sign.h: the secrets of a hook, and the signature that a backend checks. Pure.
 *
 * A secret is 24 to 64 bytes in base64, with or without "whsec_" before it. The signature is HMAC-SHA256 of
 * "ID.SECONDS.BODY". Source: Standard Webhooks 1.0.0. */
#ifndef PUSH_WEBHOOK_SIGN_H
#define PUSH_WEBHOOK_SIGN_H

#include <stdint.h>

#include "mesh/buf.h"
#include "mesh/err.h"

#define PUSH_HOOK_SECRETS 4 /* lines of a secret file: one signature for each */
#define PUSH_HOOK_SECRET_MIN 24
#define PUSH_HOOK_SECRET_MAX 64
#define PUSH_HOOK_ID 37 /* "msg_", 32 hex digits and a NUL */

/* The id of a body: the same each time that the same is sent. */
void push_hook_id(mesh_slice body, char id[PUSH_HOOK_ID]);
/* Append the signatures of all secrets of the file's text, one for each line, separated by spaces. Errors:
 * MESH_MALFORMED a line is no secret, or there is none, or more than PUSH_HOOK_SECRETS. */
MESH_MUST mesh_err push_webhook_sign(mesh_slice secrets, const char *id, int64_t seconds, mesh_slice body,
                                     mesh_buf *out);

#endif
