/* Verifies and hashes passwords with Argon2id. */
#include "edge/auth/password.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/clock.h"

static_assert(EDGE_PASSWORD_HASH == crypto_pwhash_argon2id_STRBYTES,
              "EDGE_PASSWORD_HASH must match libsodium's hash size");

/* The Argon2id cost parameters in this hash must match those in edge_password_work, so that verifying it takes as long
 * as verifying a real hash. */
const char EDGE_PASSWORD_DUMMY_HASH[] =
    "$argon2id$v=19$m=65536,t=2,p=1$1KAsg3xO3wlk0LE0WhnWHQ$rX9xIhvmUTOKmXBEZmktIqBXctFlZInhcMJcrDKkI28";

void edge_password_work(edge_password_job *job)
{
    mesh_ms began = mesh_clock_now().mono;
    errno = 0;
    job->matches = job->password == NULL ||
                   crypto_pwhash_argon2id_str_verify(job->hash, job->password, strlen(job->password)) == 0;
    if (job->matches && job->new_password != NULL) {
        int rc = crypto_pwhash_argon2id_str(job->new_hash, job->new_password, strlen(job->new_password),
                                            crypto_pwhash_argon2id_OPSLIMIT_INTERACTIVE,
                                            crypto_pwhash_argon2id_MEMLIMIT_INTERACTIVE);
        job->matches = rc == 0;
    }
    job->out_of_memory = !job->matches && errno == ENOMEM;
    job->took_ms = (uint32_t)(mesh_clock_now().mono - began);
}

void edge_password_wipe(char **password_p)
{
    if (*password_p != NULL) {
        sodium_memzero(*password_p, strlen(*password_p));
        free(*password_p);
        *password_p = NULL;
    }
}

void edge_password_free(edge_password_job *job)
{
    if (job != NULL) {
        edge_password_wipe(&job->password);
        edge_password_wipe(&job->new_password);
        free(job);
    }
}
