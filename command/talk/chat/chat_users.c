/* Warns about user IDs that may be typos in a `parley chat` command. The command still runs, because an unknown ID may
 * belong to a user who has never logged in, and such a user can receive messages. */
#include <string.h>

#include "command/talk/chat/chat_priv.h"

/* Maximum number of users checked per command, because each lookup counts against the rate limit. */
#define CHECKED_MAX 10

void talk_users_check(talk_chat *chat, char **users, size_t n)
{
    for (size_t i = 0; i < n && i < CHECKED_MAX; i++) {
        Client__Card card = CLIENT__CARD__INIT;
        card.user = users[i];
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CARD;
        r.card = &card;
        uint64_t id;
        if (strcmp(users[i], chat->user) != 0 && client_session_request(chat->session, &r, &id) == MESH_OK) {
            (void)talk_chat_add_pending(chat, TALK_PENDING_USER, id, users[i]);
        }
    }
}

void talk_users_on_answer(talk_chat *chat, const char *user, const Client__Event *event)
{
    if (event->body_case == CLIENT__EVENT__BODY_CARD && !event->card->name[0]) {
        talk_chat_print(chat, "(warning: no profile found for @%s; check the ID, which is case-sensitive)", user);
    } else if (event->body_case == CLIENT__EVENT__BODY_ERROR && strcmp(event->error->name, "no_such_user") == 0) {
        talk_chat_print(chat, "(warning: the user @%s does not exist)", user);
    }
}
