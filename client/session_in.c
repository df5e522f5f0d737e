/* Handles events from the server and passes them to the application's callbacks (client/session.h). */
#include <stdlib.h>
#include <string.h>

#include "client/session_priv.h"
#include "mesh/base/alloc.h"
#include "mesh/wire/fault.h"

static mesh_ms retry_delay(client_session *s, uint32_t after_ms)
{
    mesh_ms after = after_ms > 0 ? after_ms : CLIENT_BACKOFF_BASE_MS;
    return after + client_session_draw(s, after / 2);
}

/* Fails the pending messages and edits with the error of a ban, so that a later connection does not post them. */
static void refuse_texts(client_session *s, const Client__Event *ban)
{
    Client__Event answer = *ban;
    while ((answer.id = client_requests_oldest_text(&s->requests)) != 0) {
        client_requests_remove(&s->requests, answer.id);
        if (s->handler->answer) {
            s->handler->answer(s->arg, answer.id, &answer);
        }
    }
}

/* Handles an error that affects the whole session. Returns false if it affects only one request. */
static bool session_error(client_session *s, uint64_t id, const Client__Error *e, mesh_ms now)
{
    bool hello = s->state == CLIENT_HELLO && (id == s->hello_id || id == 0);
    switch (e->retry) {
    case CLIENT__RETRY__RETRY_RESYNC:
        s->cursor.known = false;
        client_session_give_up(s, e->message, now);
        return true;
    case CLIENT__RETRY__RETRY_REAUTH:
        if (s->new_token) {
            client_session_give_up(s, e->message, now);
        } else {
            s->logged_out = e->logged_out;
            client_session_end(s, e->code, e->message);
        }
        return true;
    case CLIENT__RETRY__RETRY_SAME:
    case CLIENT__RETRY__RETRY_LATER:
        if (hello) {
            s->is_suspended = e->code == FAULT_SUSPENDED;
            client_session_give_up(s, e->message, now + retry_delay(s, e->after_ms));
        }
        return hello;
    default:
        if (hello || e->code == FAULT_REPLACED || (e->code == FAULT_BANNED && id == 0)) {
            client_session_end(s, e->code, e->message);
            return true;
        }
        return false;
    }
}

static void on_answer(client_session *s, const Client__Event *event, mesh_ms now)
{
    s->failures = 0;
    if (event->body_case == CLIENT__EVENT__BODY_ERROR) {
        const Client__Error *e = event->error;
        if (session_error(s, event->id, e, now)) {
            if (s->stop_code == FAULT_BANNED) {
                refuse_texts(s, event);
            }
            return;
        }
        bool again = e->retry == CLIENT__RETRY__RETRY_SAME || e->retry == CLIENT__RETRY__RETRY_LATER;
        /* If the server asks for a very long delay, report the error instead of retrying. */
        again = again && e->after_ms <= CLIENT_WAIT_MAX_MS;
        mesh_ms due = again ? now + retry_delay(s, e->after_ms) : now;
        if (strcmp(e->chat_limit, "channel_posts") == 0) {
            again = again && due - CLIENT_POST_MS <= client_requests_queued_at(&s->requests, event->id);
        }
        if (again && client_requests_delay(&s->requests, event->id, due, e->code, e->chat_limit[0] != '\0')) {
            s->counts.repeats++;
            if (e->code == FAULT_RATE_LIMITED && e->after_ms > CLIENT_SLOWED_MS && s->handler->slowed) {
                s->handler->slowed(s->arg, event->id, e);
            }
            return;
        }
    }
    /* A retried request may get two responses. The second matches no request and is ignored. */
    if (client_requests_remove(&s->requests, event->id) && !client_session_take_watch(s, event) &&
        !client_channel_take_page(s, event) && s->handler->answer) {
        s->handler->answer(s->arg, event->id, event);
    }
}

static void on_welcome(client_session *s, const Client__Welcome *welcome)
{
    client_session_set_server_time(s, welcome->server_time_ms);
    /* A second welcome means that the server started a new session, so resend the pending requests. */
    if (s->state == CLIENT_READY) {
        s->counts.repeats += client_requests_rewind(&s->requests);
        s->ping_id = 0;
        s->oldest_sent = MESH_NEVER;
        client_session_resubscribe(s);
        return;
    }
    free(s->user);
    s->user = mesh_strdup(welcome->user);
    s->heartbeat = welcome->heartbeat_ms >= 100 ? welcome->heartbeat_ms : CLIENT_HEARTBEAT_MS;
    client_session_move(s, CLIENT_READY);
    client_session_resubscribe(s);
    if (s->handler->welcome) {
        s->handler->welcome(s->arg, welcome);
    }
}

static bool is_quiet(const client_session *s, const Client__Message *m)
{
    if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        return s->user != NULL && strcmp(m->sender, s->user) == 0;
    }
    return m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED ||
           (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED && !m->ends_stream);
}

static void schedule_ack(client_session *s, const Client__Message *m, mesh_ms now)
{
    if (!is_quiet(s, m)) {
        s->urgent_upto = m->inbox_seq;
    }
    if (s->cursor.inbox_seq - s->acked < CLIENT_ACK_ENTRIES) {
        s->ack_at = mesh_earlier(s->ack_at, now + (s->urgent_upto > s->acked ? CLIENT_ACK_MS : CLIENT_ACK_QUIET_MS));
    } else if (s->ack_in_turn) {
        s->ack_at = now;
    } else {
        client_session_put_ack(s, now);
    }
}

static void on_message(client_session *s, const Client__Message *m, mesh_ms now)
{
    if (s->cursor.known && m->era == s->cursor.era && m->inbox_seq <= s->cursor.inbox_seq) {
        s->counts.duplicates++;
        return;
    }
    if (!s->cursor.known || m->era != s->cursor.era || m->inbox_seq != s->cursor.inbox_seq + 1) {
        s->counts.gaps++;
        client_session_give_up(s, "gap in the inbox", now);
        return;
    }
    s->cursor.inbox_seq = m->inbox_seq;
    s->failures = 0;
    client_channel_on_inbox(s, m);
    if (m->notice) {
        if (s->handler->notice) {
            s->handler->notice(s->arg, m);
        }
    } else if (client_marks_take_inbox(s, m->chat, m->seq)) {
        client_marks_deliver(s, m);
    } else {
        s->counts.duplicates++;
    }
    schedule_ack(s, m, now);
}

static void on_resync(client_session *s, const Client__Resync *resync)
{
    if (!s->cursor.known || s->cursor.era != resync->era) {
        /* The era, which identifies the inbox's history, has changed. The new history may reuse sequence numbers, so
         * forget which messages were delivered. */
        client_marks_clear(s);
    }
    if (s->cursor.era != 0 && s->cursor.era != resync->era) {
        client_channel_reset(s);
    }
    s->cursor = (client_cursor){ .known = true, .era = resync->era, .inbox_seq = resync->inbox_seq };
    s->acked = s->urgent_upto = resync->inbox_seq;
    s->ack_at = MESH_NEVER;
    s->counts.resyncs++;
    if (s->handler->resync) {
        s->handler->resync(s->arg, resync);
    }
}

static void on_state(client_session *s, const Client__StateChanges *changes)
{
    if (!s->cursor.known || changes->era != s->cursor.era || changes->state_seq <= s->cursor.state_seq) {
        s->counts.duplicates++;
        return;
    }
    s->cursor.state_seq = changes->state_seq;
    for (size_t i = 0; i < changes->n_chats; i++) {
        client_marks_hide(s, changes->chats[i]);
    }
    if (s->handler->changes) {
        s->handler->changes(s->arg, changes);
    }
}

/* Detects the loss of the newest inbox entry. `head` is the server's newest inbox_seq. The first time `head` is ahead
 * of the cursor, the entries may still be in flight. If `head` is still ahead at the next check and the cursor has not
 * moved, an entry was lost. */
static void check_inbox_head(client_session *s, uint64_t head, mesh_ms now)
{
    if (!s->cursor.known || head <= s->cursor.inbox_seq) {
        s->gap_cursor.known = false;
        return;
    }
    if (s->gap_cursor.known && s->gap_cursor.inbox_seq == s->cursor.inbox_seq && s->gap_cursor.era == s->cursor.era) {
        s->counts.gaps++;
        client_session_give_up(s, "the newest inbox entries did not arrive", now + client_session_backoff(s));
        return;
    }
    s->gap_cursor = s->cursor;
    s->ping_at = now + CLIENT_GAP_RECHECK_MS;
}

static void on_live(client_session *s, const Client__Live *live, mesh_ms now)
{
    s->failures = 0;
    if (live->era == s->cursor.era) {
        check_inbox_head(s, live->inbox_seq, now);
    }
    if (s->handler->live) {
        s->handler->live(s->arg, live);
    }
}

static void on_event(client_session *s, const Client__Event *event, mesh_ms now)
{
    switch ((int)event->body_case) {
    case CLIENT__EVENT__BODY_WELCOME:
        on_welcome(s, event->welcome);
        break;
    case CLIENT__EVENT__BODY_MESSAGE:
        client_requests_release(&s->requests, event->message);
        on_message(s, event->message, now);
        break;
    case CLIENT__EVENT__BODY_LIVE:
        on_live(s, event->live, now);
        break;
    case CLIENT__EVENT__BODY_RESYNC:
        on_resync(s, event->resync);
        break;
    case CLIENT__EVENT__BODY_STATE:
        on_state(s, event->state);
        break;
    case CLIENT__EVENT__BODY_POSTS:
        for (size_t i = 0; i < event->posts->n_messages; i++) {
            client_requests_release(&s->requests, event->posts->messages[i]);
        }
        client_channel_on_posts(s, event->posts);
        break;
    case CLIENT__EVENT__BODY_TYPING:
        if (s->handler->typing) {
            s->handler->typing(s->arg, event->typing);
        }
        break;
    case CLIENT__EVENT__BODY_READ_BY:
        if (s->handler->read_by) {
            s->handler->read_by(s->arg, event->read_by);
        }
        break;
    case CLIENT__EVENT__BODY_PRESENCE:
        if (event->id != 0) {
            on_answer(s, event, now);
        } else if (s->handler->presence) {
            s->handler->presence(s->arg, event->presence);
        }
        break;
    case CLIENT__EVENT__BODY_RECONNECT:
        s->reconnect_at = now + event->reconnect->after_ms + client_session_draw(s, event->reconnect->jitter_ms);
        break;
    case CLIENT__EVENT__BODY_PONG:
        if (event->id == s->ping_id) {
            s->ping_id = 0;
            check_inbox_head(s, event->pong->inbox_head, now);
        }
        break;
    case CLIENT__EVENT__BODY__NOT_SET:
        break; /* unknown event type from a newer server */
    default:
        on_answer(s, event, now);
        break;
    }
}

void client_session_input(client_session *s, mesh_slice bytes, mesh_arena *arena, mesh_ms now)
{
    s->last_in = now;
    s->ask_at = MESH_NEVER;
    while (client_session_connected(s)) {
        mesh_arena_reset(arena);
        Client__Event *event;
        mesh_err err = client_frame_next(&bytes, arena, &event);
        if (err == MESH_AGAIN) {
            break;
        }
        if (err != MESH_OK) {
            s->counts.malformed++;
            client_session_give_up(s, "the server sent a malformed frame", now + client_session_backoff(s));
            break;
        }
        on_event(s, event, now);
    }
    if (s->state == CLIENT_READY) {
        client_session_pump(s, now);
    }
}
