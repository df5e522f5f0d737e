/* Webhook signatures, as specified by Standard Webhooks 1.0.0. Does no I/O.
 *
 * A secret is 24 to 64 bytes in base64, with an optional "whsec_" prefix. The signature is the HMAC-SHA256 of
 * "ID.SECONDS.BODY". */
#ifndef MESH_WEBHOOK_SIGN_H
#define MESH_WEBHOOK_SIGN_H

#include <stdint.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define MESH_HOOK_SECRETS 4 /* maximum secrets per file; each adds a signature */
#define MESH_HOOK_SECRET_MIN 24
#define MESH_HOOK_SECRET_MAX 64
#define MESH_HOOK_ID 37 /* size of a webhook ID: "msg_", 32 hex digits and a NUL */

/* Derives the webhook ID from the body, so that a retry with the same body has the same ID. */
void mesh_webhook_id(mesh_slice body, char id[MESH_HOOK_ID]);
/* Signs the webhook once with each secret, and appends the signatures to `out`, separated by spaces. `secrets` is the
 * text of the secret file, which has one secret per line. Returns MESH_MALFORMED if a secret is invalid, or if there
 * are none or more than MESH_HOOK_SECRETS. */
mesh_err mesh_webhook_sign(mesh_slice secrets, const char *id, int64_t seconds, mesh_slice body, mesh_buf *out);

#endif
