/* Converts protocol frames into parley_event structs. */
#include "libparley/event.h"

#include <string.h>

#include "client/stream_end.h"

static parley_type type_of(Client__EntryKind kind)
{
    static const parley_type types[] = {
        [CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT] = PARLEY_MESSAGE,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_CREATED] = PARLEY_CREATED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_ADDED] = PARLEY_ADDED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_REMOVED] = PARLEY_REMOVED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_LEFT] = PARLEY_LEFT,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_RENAMED] = PARLEY_RENAMED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED] = PARLEY_EDITED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED] = PARLEY_DELETED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED] = PARLEY_REACTED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED] = PARLEY_PINNED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_ROLE] = PARLEY_RULED,
        [CLIENT__ENTRY_KIND__ENTRY_KIND_RULES] = PARLEY_RULED,
    };
    size_t i = (size_t)kind;
    return i < sizeof types / sizeof *types && types[i] ? types[i] : PARLEY_OTHER;
}

static const char *join(char *const *users, size_t n, mesh_arena *arena)
{
    size_t size = 1;
    for (size_t i = 0; i < n; i++) {
        size += strlen(users[i]) + 1;
    }
    char *out = mesh_arena_alloc(arena, size), *to = out;
    for (size_t i = 0; i < n; i++) {
        to = i > 0 ? stpcpy(to, " ") : to;
        to = stpcpy(to, users[i]);
    }
    return out;
}

static bool is_to(const Client__Message *m, const char *me)
{
    bool to = strncmp(m->chat, "d:", 2) == 0 || (m->quote && strcmp(m->quote->sender, me) == 0);
    for (size_t i = 0; i < m->n_mentions && !to; i++) {
        to = strcmp(m->mentions[i], me) == 0;
    }
    return to;
}

static void fill_notice(parley_event *e, const Client__Message *m)
{
    e->type = PARLEY_NOTICE;
    e->chat = m->chat;
    e->time_ms = m->ts_ms;
    e->text = m->notice->name;
    e->seq = m->notice->last_seq;
    e->ref = m->notice->mention_seq;
    e->to_me = m->notice->reason == CLIENT__NOTICE_REASON__NOTICE_REASON_MENTION;
    e->off = m->notice->role == CLIENT__ROLE__ROLE_NONE;
    e->members = m->notice->member_count;
    e->details_only = m->notice->details_only;
    e->channel = true;
}

static void fill_message(parley_event *e, const Client__Message *m, const char *me, mesh_arena *arena)
{
    e->type = client_stream_end_is_repeat(m) ? PARLEY_OTHER : type_of(m->kind);
    e->chat = m->chat;
    e->seq = m->seq;
    e->time_ms = m->ts_ms;
    e->user = m->sender;
    e->user_name = m->sender_name;
    e->mine = strcmp(m->sender, me) == 0;
    e->off = m->off;
    e->channel = m->channel;
    e->people = join(m->users, m->n_users, arena);
    e->ref = m->ref_seq;
    e->expires_ms = m->expires_ms;
    e->streaming = m->stream == CLIENT__STREAM_STATE__STREAM_STATE_OPEN;
    e->ends_stream = m->ends_stream;
    e->metadata_only = m->metadata_only;
    e->text = m->body;
    if (e->type == PARLEY_MESSAGE) {
        e->ref = m->quote ? m->quote->seq : 0;
        e->to_me = !e->mine && is_to(m, me);
    } else if (e->type == PARLEY_REACTED) {
        e->text = m->reaction;
    } else if (e->type == PARLEY_CREATED || e->type == PARLEY_ADDED || e->type == PARLEY_RENAMED) {
        e->text = m->name;
    }
}

static void fill_past(parley_event *e, const Client__Message *m, const char *me, mesh_arena *arena)
{
    fill_message(e, m, me, arena);
    e->past = e->type;
    e->type = PARLEY_PAST;
}

static void fill_chat(parley_event *e, const Client__Summary *chat)
{
    e->type = PARLEY_CHAT;
    e->chat = chat->chat;
    e->text = chat->name;
    e->user = chat->peer;
    e->user_name = chat->peer_name;
    e->seq = chat->last ? chat->last->seq : 0;
    e->time_ms = chat->last ? chat->last->ts_ms : 0;
    e->unread = chat->unread;
    e->place = chat->inbox_seq;
    e->channel = chat->channel;
    e->members = chat->member_count;
}

static void fill_done(parley_event *e, const Client__Event *frame)
{
    if (frame->body_case == CLIENT__EVENT__BODY_CHAT) {
        fill_chat(e, frame->chat);
    } else if (frame->body_case == CLIENT__EVENT__BODY_INVITE) {
        e->chat = frame->invite->chat;
        e->text = frame->invite->invite;
        e->invite_id = frame->invite->invite_id;
    } else if (frame->body_case == CLIENT__EVENT__BODY_ACK) {
        e->chat = frame->ack->chat;
        e->seq = frame->ack->seq;
        e->time_ms = frame->ack->ts_ms;
    } else if (frame->body_case == CLIENT__EVENT__BODY_PAGE) {
        e->chat = frame->page->chat;
        e->more = frame->page->has_more;
    } else if (frame->body_case == CLIENT__EVENT__BODY_CHATS) {
        e->more = frame->chats->has_more;
    }
    e->type = PARLEY_DONE;
}

size_t libparley_event_count(const Client__Event *frame)
{
    switch ((int)frame->body_case) {
    case CLIENT__EVENT__BODY_PAGE:
        return frame->page->n_messages + 1;
    case CLIENT__EVENT__BODY_CHATS:
        return frame->chats->n_chats + 1;
    case CLIENT__EVENT__BODY_RESYNC:
        return frame->resync->n_chats + 1;
    default:
        return 1;
    }
}

static void fill_frame(parley_event *e, const Client__Event *frame, size_t i, const char *me, mesh_arena *arena)
{
    switch ((int)frame->body_case) {
    case CLIENT__EVENT__BODY_WELCOME:
        e->type = PARLEY_ONLINE;
        e->user = frame->welcome->user;
        e->user_name = frame->welcome->name;
        return;
    case CLIENT__EVENT__BODY_MESSAGE:
        if (frame->message->notice) {
            fill_notice(e, frame->message);
        } else {
            fill_message(e, frame->message, me, arena);
        }
        return;
    case CLIENT__EVENT__BODY_POSTS:
        e->type = frame->posts->ended ? PARLEY_UNFOLLOWED : PARLEY_OTHER;
        e->chat = frame->posts->chat;
        e->seq = frame->posts->last_seq;
        return;
    case CLIENT__EVENT__BODY_ERROR:
        e->type = PARLEY_REFUSED;
        e->text = frame->error->message;
        e->code = (int)frame->error->code;
        e->after_ms = frame->error->after_ms;
        e->logged_out = frame->error->logged_out;
        return;
    case CLIENT__EVENT__BODY_RESYNC:
        if (i > 0) {
            fill_chat(e, frame->resync->chats[i - 1]);
            return;
        }
        e->type = PARLEY_RESYNC;
        e->more = frame->resync->has_more;
        return;
    case CLIENT__EVENT__BODY_PAGE:
        if (i < frame->page->n_messages) {
            fill_past(e, frame->page->messages[i], me, arena);
            return;
        }
        break;
    case CLIENT__EVENT__BODY_CHATS:
        if (i < frame->chats->n_chats) {
            fill_chat(e, frame->chats->chats[i]);
            return;
        }
        break;
    case CLIENT__EVENT__BODY_TYPING:
        e->type = PARLEY_TYPING;
        e->chat = frame->typing->chat;
        e->people = join(frame->typing->users, frame->typing->n_users, arena);
        return;
    default:
        break;
    }
    if (frame->id != 0) {
        fill_done(e, frame);
    }
}

void libparley_event_fill(parley_event *e, const Client__Event *frame, size_t i, parley_type type, const char *me,
                          mesh_arena *arena)
{
    *e = (parley_event){
        .type = PARLEY_OTHER, .chat = "", .user = "", .user_name = "", .text = "", .people = "", .invite_id = ""
    };
    fill_frame(e, frame, i, me, arena);
    e->type = type ? type : e->type;
    e->request = frame->body_case == CLIENT__EVENT__BODY_WELCOME ? 0 : frame->id;
}
