/* Password hashing with Argon2id, using libsodium.
 *
 * One hash deliberately costs about 0.1 s of CPU time and 64 MiB. The edge core therefore only creates jobs and handles
 * their results; a separate thread runs them (edge/auth/password_worker.h). */
#ifndef EDGE_PASSWORD_H
#define EDGE_PASSWORD_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/fairness/fair_queue.h"

#define EDGE_PASSWORD_MIN 8    /* minimum password length in bytes */
#define EDGE_PASSWORD_MAX 1024 /* maximum password length in bytes */
#define EDGE_PASSWORD_HASH 128 /* size of an encoded hash, including the NUL */

/* Dummy hash for unknown accounts. No password matches it, and verifying it takes as long as for a real hash. */
extern const char EDGE_PASSWORD_DUMMY_HASH[];

typedef struct edge_password_job {
    uint64_t session;              /* the session that waits for the result */
    char *password;                /* password to verify against `hash`; NULL skips verification */
    char hash[EDGE_PASSWORD_HASH]; /* the stored hash */
    char *new_password;            /* new password to hash, or NULL; not hashed if verification fails */
    /* Results. */
    bool matches;
    bool out_of_memory; /* the job failed because memory ran out */
    char new_hash[EDGE_PASSWORD_HASH];
    uint32_t took_ms;
    /* Only the core uses these. */
    uint64_t tenant;
    mesh_fair_item share;
} edge_password_job;

void edge_password_work(edge_password_job *job); /* runs the job; callable from any thread */
void edge_password_free(edge_password_job *job); /* wipes the passwords; job may be NULL */
void edge_password_wipe(char **password_p);      /* wipes and frees one password, and sets it to NULL */

#endif
