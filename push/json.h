/* push/json.h: the door to jansson for push: answers and account files in, payloads out. */
#ifndef PUSH_JSON_H
#define PUSH_JSON_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"
#include "push/payload.h"

#define PUSH_JSON_WORD 64 /* bytes of a code or field name that are read */

/* What the answers of all services have in common: a code that says what is wrong, in a place of its own for each. */
typedef struct push_json_answer {
    char code[PUSH_JSON_WORD + 1]; /* printable; empty: none */
    uint64_t timestamp;            /* Apple: since when the token is dead, in ms; 0: not said */
} push_json_answer;
/* Anything that is not JSON gives no code. */
void push_json_read_answer(mesh_slice body, push_json_answer *answer);

typedef struct push_json_access { /* Google's answer with an access token */
    char *token;                  /* yours */
    int64_t expires_s;            /* 0: not said */
} push_json_access;
/* Errors: MESH_MALFORMED. */
MESH_MUST mesh_err push_json_read_access(mesh_slice body, push_json_access *access);

typedef struct push_json_account { /* a service account of Firebase; all strings are yours */
    char *project, *email, *private_key, *token_url;
} push_json_account;
MESH_MUST mesh_err push_json_read_account(mesh_slice file, push_json_account *account); /* Errors: MESH_MALFORMED. */
void push_json_account_fini(push_json_account *account);

/* Append the payload: for APNs, for FCM HTTP v1 (token: of the device; dry: nobody is rung), for the service worker of
 * a page or an app with UnifiedPush. */
void push_json_apns(const push_payload *note, mesh_buf *out);
void push_json_fcm(const push_payload *note, const char *token, bool dry, mesh_buf *out);
void push_json_web(const push_payload *note, mesh_buf *out);

#endif
