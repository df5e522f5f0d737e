/* The C interface of parley's end-to-end encryption library.
 *
 * The library starts no thread, calls nothing back and uses no network. The host passes it one JSON message at a time,
 * and performs what it returns. sdk/crypto/API.md describes the messages. */
#ifndef PARLEY_CRYPTO_H
#define PARLEY_CRYPTO_H

#ifdef __cplusplus
extern "C" {
#endif

/* Returns a new instance, or NULL if the system refuses its resources. Release it with parley_crypto_close. */
void *parley_crypto_new(void);

/* Processes one message, and returns a JSON array of results, requests, events and timers. Both are UTF-8 strings that
 * end with NUL. `json` is borrowed. The caller owns the result, and releases it with parley_crypto_free. The result is
 * NULL only if an argument is NULL.
 *
 * A step is one transaction of the key file, and has been committed when the function returns. It blocks on the disk,
 * so do not call it on a UI thread. Any thread with 256 KiB of stack may call it; concurrent steps of one instance wait
 * for each other. Handle their results in the order of the steps. */
char *parley_crypto_step(void *core, const char *json);

/* Overwrites and releases a result of parley_crypto_step. Accepts NULL. */
void parley_crypto_free(char *text);

/* Closes the key file, abandons all unfinished calls, and releases the instance. No step of it may be running or
 * follow. Accepts NULL. */
void parley_crypto_close(void *core);

#ifdef __cplusplus
}
#endif

#endif
