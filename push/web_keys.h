/* The VAPID key file. Its keys identify this server to Web Push services. `parley push keys` writes the keys as PEM
 * blocks, newest first.
 *
 * A subscription is bound to the key that it was created with. New subscriptions use the first key, and the other keys
 * are kept for older subscriptions. */
#ifndef PUSH_WEB_KEYS_H
#define PUSH_WEB_KEYS_H

#include <stddef.h>

#define PUSH_WEB_KEYS_MAX 4
#define PUSH_WEB_KEY_TEXT 88 /* size of a public key in base64url, including the NUL */

typedef struct push_web_key {
    char *pem;                    /* private key */
    char text[PUSH_WEB_KEY_TEXT]; /* public key, in the form that the browser's Push API takes */
} push_web_key;
typedef struct push_web_keys {
    push_web_key list[PUSH_WEB_KEYS_MAX];
    size_t n;
} push_web_keys;

/* Reads the file into `keys`, which must be empty. Returns NULL on success, or a static error message. The caller frees
 * `keys` in both cases. */
const char *push_web_keys_read(const char *path, push_web_keys *keys);
/* Generates a key and prepends it to the file, creating the file if necessary. Fills `keys` with all keys and reports
 * errors like push_web_keys_read. */
const char *push_web_keys_add(const char *path, push_web_keys *keys);
void push_web_keys_fini(push_web_keys *keys);

#endif
