/* Converts between permission bits and their names in API keys, tokens and error messages. */
#include "edge/auth/permissions.h"

#include <assert.h>
#include <string.h>

static const struct {
    const char *name;
    edge_right right;
    unsigned gives;
} words[] = {
    { "read", EDGE_RIGHT_READ, EDGE_RIGHT_READ },
    { "send", EDGE_RIGHT_SEND, EDGE_RIGHT_SEND },
    { "manage", EDGE_RIGHT_MANAGE, EDGE_RIGHT_MANAGE | EDGE_RIGHT_OWN },
    { "import", EDGE_RIGHT_IMPORT, EDGE_RIGHT_IMPORT },
    { "as", EDGE_RIGHT_AS, EDGE_RIGHT_AS },
    { "users", EDGE_RIGHT_USERS, EDGE_RIGHT_USERS | EDGE_RIGHT_ACCOUNT },
    { "export", EDGE_RIGHT_EXPORT, EDGE_RIGHT_EXPORT },
    { "erase", EDGE_RIGHT_ERASE, EDGE_RIGHT_ERASE },
    { "admin", EDGE_RIGHT_ADMIN, EDGE_RIGHT_ADMIN },
};
#define N_WORDS (sizeof words / sizeof *words)

const char *edge_permissions_name(edge_right right)
{
    for (size_t i = 0; i < N_WORDS; i++) {
        if ((words[i].gives & (unsigned)right) != 0) {
            return words[i].name;
        }
    }
    assert(false); /* EDGE_RIGHT_NONE has no name */
    return "";
}

static unsigned find(const char *word, size_t size)
{
    for (size_t i = 0; i < N_WORDS; i++) {
        if (strlen(words[i].name) == size && memcmp(words[i].name, word, size) == 0) {
            return words[i].gives;
        }
    }
    return 0;
}

bool edge_permissions_parse(const char *list, unsigned *rights)
{
    unsigned found = 0;
    for (const char *at = list;; at++) {
        size_t n = strcspn(at, ",");
        unsigned one = find(at, n);
        if (one == 0) {
            return false;
        }
        found |= one;
        at += n;
        if (*at == '\0') {
            *rights = found;
            return true;
        }
    }
}

void edge_permissions_print(unsigned rights, mesh_buf *out)
{
    const char *comma = "";
    for (size_t i = 0; i < N_WORDS; i++) {
        if ((rights & words[i].gives) == words[i].gives) {
            mesh_buf_printf(out, "%s%s", comma, words[i].name);
            comma = ",";
        }
    }
}
