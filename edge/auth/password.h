/* edge/auth/password.h: argon2id of passwords, by libsodium. It takes a processor about 0.1 s and 64 MiB on purpose, so
 * it is a job for a thread of its own (edge/auth/password_worker.h): the core of the edge only makes jobs and takes
 * their results.
 */
#ifndef EDGE_PASSWORD_H
#define EDGE_PASSWORD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#define EDGE_PASSWORD_MIN 8    /* bytes */
#define EDGE_PASSWORD_MAX 1024 /* bytes */
#define EDGE_PASSWORD_HASH 128 /* of a hash, with the NUL */

/* Stands for the hash of who has no account: no password is right, and to find that out takes as long. */
extern const char EDGE_PASSWORD_NOBODY[];

typedef struct edge_password_job {
    uint64_t session;              /* who waits for it */
    char *password;                /* is it that of `hash`? NULL: not asked */
    char hash[EDGE_PASSWORD_HASH]; /* of before */
    char *fresh;                   /* make a hash of it, if the other question has the answer yes; NULL: nothing */
    /* the results */
    bool good;
    bool starved; /* there was no memory to find out */
    char made[EDGE_PASSWORD_HASH];
    uint32_t took_ms;
    TAILQ_ENTRY(edge_password_job) next;
} edge_password_job;

void edge_password_work(edge_password_job *job); /* in any thread */
void edge_password_free(edge_password_job *job); /* passwords are overwritten; NULL: nothing */
void edge_password_wipe(char **password_p);      /* the same for one; it is NULL then */

#endif
