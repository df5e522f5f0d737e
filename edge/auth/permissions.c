/* Which right each request needs, and the words for rights: edge/core/dispatch.c asks before it does a request. */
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
};
#define N_WORDS (sizeof words / sizeof *words)

/* A request that is new, and not named here, needs the most: manage. */
edge_right edge_api_right_of(Client__Request__BodyCase body)
{
    switch (body) {
    case CLIENT__REQUEST__BODY_HELLO:
    case CLIENT__REQUEST__BODY_ACK:
    case CLIENT__REQUEST__BODY_PING:
    case CLIENT__REQUEST__BODY_ABOUT:
    case CLIENT__REQUEST__BODY_STATE:
    case CLIENT__REQUEST__BODY_REFRESH:
    case CLIENT__REQUEST__BODY_FOCUS:
    case CLIENT__REQUEST__BODY_WATCH:
    case CLIENT__REQUEST__BODY_CONNECT:
        return EDGE_RIGHT_NONE;
    case CLIENT__REQUEST__BODY_HISTORY:
    case CLIENT__REQUEST__BODY_CHATS:
    case CLIENT__REQUEST__BODY_MEMBERS:
    case CLIENT__REQUEST__BODY_WHO:
    case CLIENT__REQUEST__BODY_BLOCKS:
    case CLIENT__REQUEST__BODY_CONTACTS:
    case CLIENT__REQUEST__BODY_PUSHES:
    case CLIENT__REQUEST__BODY_CARD:
    case CLIENT__REQUEST__BODY_CARDS:
    case CLIENT__REQUEST__BODY_DOWNLOAD:
        return EDGE_RIGHT_READ;
    case CLIENT__REQUEST__BODY_SEND:
    case CLIENT__REQUEST__BODY_TYPING:
    case CLIENT__REQUEST__BODY_UPLOAD:
    case CLIENT__REQUEST__BODY_MESSAGE_EDIT:
    case CLIENT__REQUEST__BODY_MESSAGE_DELETE:
    case CLIENT__REQUEST__BODY_MESSAGE_REACT:
    case CLIENT__REQUEST__BODY_MESSAGE_PIN:
        return EDGE_RIGHT_SEND;
    case CLIENT__REQUEST__BODY_READ:
    case CLIENT__REQUEST__BODY_READ_ALL:
    case CLIENT__REQUEST__BODY_CHAT_MUTE:
    case CLIENT__REQUEST__BODY_CHAT_PIN:
    case CLIENT__REQUEST__BODY_CHAT_ARCHIVE:
    case CLIENT__REQUEST__BODY_CHAT_UNREAD:
    case CLIENT__REQUEST__BODY_DRAFT:
    case CLIENT__REQUEST__BODY_SETTINGS:
    case CLIENT__REQUEST__BODY_AUDIENCE:
    case CLIENT__REQUEST__BODY_CONTACT_ADD:
    case CLIENT__REQUEST__BODY_CONTACT_REMOVE:
    case CLIENT__REQUEST__BODY_BLOCK:
    case CLIENT__REQUEST__BODY_REPORT:
    case CLIENT__REQUEST__BODY_DEVICE_PUSH:
        return EDGE_RIGHT_OWN;
    case CLIENT__REQUEST__BODY_CHAT_IMPORT:
        return EDGE_RIGHT_IMPORT;
    case CLIENT__REQUEST__BODY_USER_SET:
    case CLIENT__REQUEST__BODY_USER_REVOKE:
        return EDGE_RIGHT_USERS;
    case CLIENT__REQUEST__BODY_ACCOUNT_PASSWORD:
    case CLIENT__REQUEST__BODY_ACCOUNT_LOGOUT:
    case CLIENT__REQUEST__BODY_ACCOUNT_DELETE:
        return EDGE_RIGHT_ACCOUNT;
    case CLIENT__REQUEST__BODY_USER_EXPORT:
        return EDGE_RIGHT_EXPORT;
    case CLIENT__REQUEST__BODY_USER_ERASE:
    case CLIENT__REQUEST__BODY_USER_ERASED:
        return EDGE_RIGHT_ERASE;
    default:
        return EDGE_RIGHT_MANAGE;
    }
}

edge_right edge_api_right_for(const Client__Request *request)
{
    if (request->body_case != CLIENT__REQUEST__BODY_SEND) {
        return edge_api_right_of(request->body_case);
    }
    unsigned rights = request->send->ts_ms != 0 ? EDGE_RIGHT_IMPORT : EDGE_RIGHT_SEND;
    if (request->send->forward != NULL) {
        rights |= EDGE_RIGHT_READ; /* the caller chooses who receives the copy */
    }
    return (edge_right)rights;
}

const char *edge_api_right_name(edge_right right)
{
    for (size_t i = 0; i < N_WORDS; i++) {
        if ((words[i].gives & (unsigned)right) != 0) {
            return words[i].name;
        }
    }
    assert(false); /* NONE needs no name */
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

edge_api_kind edge_api_kind_of(uint32_t body)
{
    switch (body) {
    case CLIENT__REQUEST__BODY_HISTORY:
    case CLIENT__REQUEST__BODY_CHATS:
    case CLIENT__REQUEST__BODY_MEMBERS:
    case CLIENT__REQUEST__BODY_WHO:
    case CLIENT__REQUEST__BODY_BLOCKS:
    case CLIENT__REQUEST__BODY_CONTACTS:
    case CLIENT__REQUEST__BODY_PUSHES:
    case CLIENT__REQUEST__BODY_CARD:
    case CLIENT__REQUEST__BODY_CARDS:
    case CLIENT__REQUEST__BODY_USER_ERASED:
    case CLIENT__REQUEST__BODY_USER_EXPORT:
    case CLIENT__REQUEST__BODY_DOWNLOAD:
    case CLIENT__REQUEST__BODY_CONNECT:
    case CLIENT__REQUEST__BODY_PING:
    case CLIENT__REQUEST__BODY_ABOUT:
        return EDGE_API_READS;
    case CLIENT__REQUEST__BODY_HELLO:
    case CLIENT__REQUEST__BODY_ACK:
    case CLIENT__REQUEST__BODY_STATE:
    case CLIENT__REQUEST__BODY_REFRESH:
    case CLIENT__REQUEST__BODY_FOCUS:
    case CLIENT__REQUEST__BODY_TYPING:
    case CLIENT__REQUEST__BODY_WATCH:
    case CLIENT__REQUEST__BODY_DEVICE_PUSH:
        return EDGE_API_OF_CONNECTION;
    default:
        return EDGE_API_CHANGES;
    }
}
