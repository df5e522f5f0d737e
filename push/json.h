/* JSON for push services: parses responses and service account files, and builds payloads. Wraps jansson. */
#ifndef PUSH_JSON_H
#define PUSH_JSON_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "push/payload.h"

#define PUSH_JSON_WORD 64 /* maximum length of an error code or field name */

/* The error code from a push service's response. Each service puts it in a different field. */
typedef struct push_json_answer {
    char code[PUSH_JSON_WORD + 1]; /* printable ASCII; empty if absent */
    uint64_t timestamp;            /* APNs: when the device token became invalid, in ms; 0 if absent */
} push_json_answer;
/* Extracts the error code. A body that is not JSON yields an empty code. */
void push_json_read_answer(mesh_slice body, push_json_answer *answer);

typedef struct push_json_access { /* Google's access token response */
    char *token;                  /* the caller frees it */
    int64_t expires_s;            /* lifetime in seconds; 0 if absent */
} push_json_access;
/* Parses Google's response to an access token request. Errors: MESH_MALFORMED. */
mesh_err push_json_read_access(mesh_slice body, push_json_access *access);

typedef struct push_json_account { /* a Firebase service account; free it with push_json_account_fini */
    char *project, *email, *private_key, *token_url;
} push_json_account;
mesh_err push_json_read_account(mesh_slice file, push_json_account *account); /* Errors: MESH_MALFORMED. */
void push_json_account_fini(push_json_account *account);

/* These functions append the payload for APNs, FCM HTTP v1 or Web Push (service workers and UnifiedPush apps). For FCM,
 * `token` is the device's registration token, and `dry` requests validation without delivery. */
void push_json_apns(const push_payload *note, mesh_buf *out);
void push_json_fcm(const push_payload *note, const char *token, bool dry, mesh_ms wall, mesh_buf *out);
void push_json_web(const push_payload *note, mesh_buf *out);

#endif
