/* A session keeps no messages, so it identifies a request's target by the era of its cursor. */
#include "client/target.h"

#include <stdbool.h>
#include <stddef.h>

static bool lacks_id(const Client__Send *send)
{
    return (send->reply_to != 0 && send->reply_to_id == 0) || (send->forward != NULL && send->forward->message_id == 0);
}

#define ERA_UNLESS_ID(body) ((body)->message_id == 0 ? &(body)->cursor_era : NULL)

/* Returns the field cursor_era, or NULL if the request needs none. */
static uint64_t *era_field(Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_SEND:
        return lacks_id(r->send) ? &r->send->cursor_era : NULL;
    case CLIENT__REQUEST__BODY_DRAFT:
        return r->draft->reply_to != 0 && r->draft->reply_to_id == 0 ? &r->draft->cursor_era : NULL;
    case CLIENT__REQUEST__BODY_READ:
        return ERA_UNLESS_ID(r->read);
    case CLIENT__REQUEST__BODY_CHAT_CLEAR:
        return ERA_UNLESS_ID(r->chat_clear);
    case CLIENT__REQUEST__BODY_CHAT_UNREAD:
        return r->chat_unread->seq != 0 ? ERA_UNLESS_ID(r->chat_unread) : NULL;
    case CLIENT__REQUEST__BODY_MESSAGE_EDIT:
        return ERA_UNLESS_ID(r->message_edit);
    case CLIENT__REQUEST__BODY_MESSAGE_DELETE:
        return ERA_UNLESS_ID(r->message_delete);
    case CLIENT__REQUEST__BODY_MESSAGE_REACT:
        return ERA_UNLESS_ID(r->message_react);
    case CLIENT__REQUEST__BODY_MESSAGE_PIN:
        return ERA_UNLESS_ID(r->message_pin);
    case CLIENT__REQUEST__BODY_REPORT:
        return ERA_UNLESS_ID(r->report);
    case CLIENT__REQUEST__BODY_STREAM_STOP:
        return ERA_UNLESS_ID(r->stream_stop);
    case CLIENT__REQUEST__BODY_THREAD_FOLLOW:
        return ERA_UNLESS_ID(r->thread_follow);
    case CLIENT__REQUEST__BODY_THREAD_READ:
        return ERA_UNLESS_ID(r->thread_read);
    default:
        return NULL;
    }
}

void client_target_set_era(Client__Request *request, uint64_t era)
{
    uint64_t *field = era_field(request);
    if (field != NULL && *field == 0) {
        *field = era;
    }
}
