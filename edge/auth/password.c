/* Verifies and hashes passwords with Argon2id. */
#include "edge/auth/password.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "edge/common/unicode.h"
#include "mesh/base/clock.h"

static_assert(EDGE_PASSWORD_HASH == crypto_pwhash_argon2id_STRBYTES,
              "EDGE_PASSWORD_HASH must match libsodium's hash size");

/* The Argon2id cost parameters in this hash must match those in edge_password_work, so that verifying it takes as long
 * as verifying a real hash. */
const char EDGE_PASSWORD_DUMMY_HASH[] =
    "$argon2id$v=19$m=65536,t=2,p=1$1KAsg3xO3wlk0LE0WhnWHQ$rX9xIhvmUTOKmXBEZmktIqBXctFlZInhcMJcrDKkI28";

static bool verify(const char *hash, const char *password)
{
    return crypto_pwhash_argon2id_str_verify(hash, password, strlen(password)) == 0;
}

/* Verifies a password in each of its Unicode forms: NFC, NFD and as typed. New hashes use the NFC form, but an older
 * hash uses whichever form the client sent. For a wrong password, the number of forms tried depends only on the
 * password, so the response time reveals nothing about the account. */
static bool verify_any_form(const char *hash, const char *typed)
{
    char *nfc = edge_unicode_normalize(typed, EDGE_UNICODE_NFC);
    char *nfd = edge_unicode_normalize(typed, EDGE_UNICODE_NFD);
    bool matches = verify(hash, nfc) || (strcmp(nfd, nfc) != 0 && verify(hash, nfd)) ||
                   (strcmp(typed, nfc) != 0 && strcmp(typed, nfd) != 0 && verify(hash, typed));
    edge_password_wipe(&nfc);
    edge_password_wipe(&nfd);
    return matches;
}

void edge_password_work(edge_password_job *job)
{
    mesh_ms began = mesh_clock_now().mono;
    errno = 0;
    job->matches = job->password == NULL || verify_any_form(job->hash, job->password);
    if (job->matches && job->new_password != NULL) {
        char *nfc = edge_unicode_normalize(job->new_password, EDGE_UNICODE_NFC);
        job->matches =
            crypto_pwhash_argon2id_str(job->new_hash, nfc, strlen(nfc), crypto_pwhash_argon2id_OPSLIMIT_INTERACTIVE,
                                       crypto_pwhash_argon2id_MEMLIMIT_INTERACTIVE) == 0;
        edge_password_wipe(&nfc);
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
