/* Core of `parley chat --json`. Input lines become session requests (client/session.h), and session events are
 * printed as the server sent them. JSON is read and written with the edge's codec, so this client supports the same
 * fields as the server.
 *
 * The session assigns its own request IDs, and the `asks` table maps them back to the IDs in the input.
 *
 * The session stores `focus`, `typing`, `state` and `watch` requests and resends them after each reconnect. This client
 * therefore acknowledges those requests itself, without waiting for the server. */
#include "command/talk/chat/json_mode.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/codec/codec.h"
#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/table.h"
#include "mesh/wire/fault.h"

typedef struct pending_request {
    uint64_t id;       /* request ID assigned by the session */
    uint64_t input_id; /* request ID from the input; 0 if none */
    char *new_token;   /* the token of a `refresh` request */
} pending_request;

struct talk_json_mode {
    talk_json_mode_conf conf;
    client_session *session;
    mesh_table *asks; /* pending requests, keyed by the session's request ID */
    mesh_arena *arena;
    mesh_buf out;
    unsigned failed;
};

talk_json_mode *talk_json_mode_new(const talk_json_mode_conf *conf)
{
    talk_json_mode *bot = mesh_alloc(sizeof *bot);
    bot->conf = *conf;
    bot->asks = mesh_table_new(NULL);
    bot->arena = mesh_arena_new();
    return bot;
}

static void free_ask(pending_request *ask)
{
    free(ask->new_token);
    free(ask);
}

void talk_json_mode_destroy(talk_json_mode **bot_p)
{
    talk_json_mode *bot = *bot_p;
    if (!bot) {
        return;
    }
    for (pending_request *ask; (ask = mesh_table_take(bot->asks));) {
        free_ask(ask);
    }
    mesh_table_destroy(&bot->asks);
    mesh_arena_destroy(&bot->arena);
    mesh_buf_fini(&bot->out);
    free(bot);
    *bot_p = NULL;
}

void talk_json_mode_set_session(talk_json_mode *bot, client_session *session)
{
    bot->session = session;
    /* Report the device as inactive until an input line sends a `state` request. */
    client_session_activity(session, CLIENT__ACTIVITY__ACTIVITY_INACTIVE);
}

unsigned talk_json_mode_failed(const talk_json_mode *bot)
{
    return bot->failed;
}

/* ---- output ---- */

static void print(talk_json_mode *bot, const Client__Event *event)
{
    mesh_buf_clear(&bot->out);
    edge_codec_put_event(EDGE_JSON, event, &bot->out);
    mesh_buf_put(&bot->out, "", 1);
    bot->conf.print(bot->conf.arg, (const char *)bot->out.data);
}

static void reject(talk_json_mode *bot, uint64_t id, uint32_t code, const char *message)
{
    const mesh_fault_info *info = mesh_fault_get(code);
    Client__Error error = CLIENT__ERROR__INIT;
    error.code = code;
    error.name = (char *)(uintptr_t)info->name;
    error.message = (char *)(uintptr_t)(message && message[0] ? message : info->message);
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = id;
    event.body_case = CLIENT__EVENT__BODY_ERROR;
    event.error = &error;
    bot->failed++;
    print(bot, &event);
}

static void on_state(void *arg, client_state state)
{
    talk_json_mode *bot = arg;
    uint32_t code = client_session_stop_code(bot->session);
    const char *why = client_session_why(bot->session);
    if (state == CLIENT_HELLO) {
        bot->conf.hello(bot->conf.arg, client_session_attempt(bot->session));
    } else if (state == CLIENT_WAITING) {
        fprintf(stderr, "parley: offline: %s; reconnecting\n", why);
    } else if (state == CLIENT_STOPPED && code != 1000) {
        reject(bot, 0, code / 100 == 43 ? FAULT_UNAUTHORIZED : code == 4001 ? FAULT_REPLACED : code, why);
    }
}

static void stored(talk_json_mode *bot)
{
    bot->conf.stored(bot->conf.arg, client_session_cursor(bot->session));
}

/* Prints an event. The session passes only the event's body to its callbacks, so this macro first wraps the body in a
 * complete frame. */
#define PRINT(bot, kind, member, from)                                                                                 \
    do {                                                                                                               \
        Client__Event event_ = CLIENT__EVENT__INIT;                                                                    \
        event_.body_case = CLIENT__EVENT__BODY_##kind;                                                                 \
        event_.member = (void *)(uintptr_t)(from);                                                                     \
        print(bot, &event_);                                                                                           \
    } while (0)

static void on_welcome(void *arg, const Client__Welcome *welcome)
{
    PRINT(arg, WELCOME, welcome, welcome);
}

static void on_message(void *arg, const Client__Message *message)
{
    PRINT(arg, MESSAGE, message, message);
    stored(arg);
}

static void on_resync(void *arg, const Client__Resync *resync)
{
    PRINT(arg, RESYNC, resync, resync);
    stored(arg);
}

static void on_live(void *arg, const Client__Live *live)
{
    PRINT(arg, LIVE, live, live);
}

static void on_changes(void *arg, const Client__StateChanges *changes)
{
    PRINT(arg, STATE, state, changes);
}

static void on_typing(void *arg, const Client__TypingNow *typing)
{
    PRINT(arg, TYPING, typing, typing);
}

static void on_read_by(void *arg, const Client__ReadBy *read_by)
{
    PRINT(arg, READ_BY, read_by, read_by);
}

static void on_presence(void *arg, const Client__Presence *presence)
{
    PRINT(arg, PRESENCE, presence, presence);
}

static void on_posts(void *arg, const Client__Posts *posts)
{
    PRINT(arg, POSTS, posts, posts);
}

static void on_answer(void *arg, uint64_t id, const Client__Event *event)
{
    talk_json_mode *bot = arg;
    pending_request *ask = mesh_table_remove(bot->asks, mesh_table_u64(&id));
    Client__Event answer = *event;
    if (!ask) {
        return;
    }
    answer.id = ask->input_id;
    bot->failed += event->body_case == CLIENT__EVENT__BODY_ERROR;
    if (ask->new_token && event->body_case == CLIENT__EVENT__BODY_DONE) {
        client_session_set_token(bot->session, ask->new_token);
    }
    print(bot, &answer);
    free_ask(ask);
}

const client_handler *talk_json_mode_handler(void)
{
    static const client_handler handler = {
        .state = on_state,
        .welcome = on_welcome,
        .message = on_message,
        .resync = on_resync,
        .live = on_live,
        .changes = on_changes,
        .typing = on_typing,
        .read_by = on_read_by,
        .presence = on_presence,
        .answer = on_answer,
        .notice = on_message,
        .posts = on_posts,
    };
    return &handler;
}

/* ---- input ---- */

/* Returns a pointer to the request's client_msg_id field, or NULL if its type has none. */
static char **msg_id_of(const Client__Request *r)
{
    switch ((int)r->body_case) {
    case CLIENT__REQUEST__BODY_SEND:
        return &r->send->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_CREATE:
        return &r->chat_create->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_UPDATE:
        return &r->chat_update->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_ADD:
        return &r->chat_add->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_REMOVE:
        return &r->chat_remove->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_LEAVE:
        return &r->chat_leave->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_ROLE:
        return &r->chat_role->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_RULES:
        return &r->chat_rules->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_EDIT:
        return &r->message_edit->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_DELETE:
        return &r->message_delete->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_REACT:
        return &r->message_react->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_PIN:
        return &r->message_pin->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_JOIN:
        return &r->chat_join->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_BAN:
        return &r->chat_ban->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_DELETE:
        return &r->chat_delete->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_CONVERT:
        return &r->chat_convert->client_msg_id;
    case CLIENT__REQUEST__BODY_ACCOUNT_CODE:
        return &r->account_code->client_msg_id;
    default:
        return NULL;
    }
}

static void request(talk_json_mode *bot, Client__Request *r)
{
    char made[33];
    char **msg_id = msg_id_of(r);
    uint64_t input_id = r->id, id;
    if (msg_id && !(*msg_id)[0]) {
        client_session_msg_id(bot->session, made);
        *msg_id = made;
    }
    mesh_err err = client_session_request(bot->session, r, &id);
    if (err != MESH_OK) {
        reject(bot, input_id, FAULT_BUSY, err == MESH_FULL ? "too many pending requests" : "the session is closed");
        return;
    }
    pending_request *ask = mesh_alloc(sizeof *ask);
    ask->id = id;
    ask->input_id = input_id;
    ask->new_token = r->body_case == CLIENT__REQUEST__BODY_REFRESH ? mesh_strdup(r->refresh->token) : NULL;
    mesh_table_put(bot->asks, mesh_table_u64(&ask->id), ask);
}

/* Passes a `focus`, `typing`, `state` or `watch` request to the session, which stores it and resends it after each
 * reconnect. Returns an error message, or NULL on success. */
static const char *keep(client_session *session, const Client__Request *r)
{
    switch ((int)r->body_case) {
    case CLIENT__REQUEST__BODY_FOCUS:
        if (!mesh_id_valid(r->focus->chat)) {
            return "chat: must be a valid ID";
        }
        client_session_focus(session, r->focus->chat, r->focus->off);
        if (!r->focus->off && r->focus->known > 0) {
            client_session_follow(session, r->focus->chat, r->focus->known);
        }
        return NULL;
    case CLIENT__REQUEST__BODY_TYPING:
        if (!mesh_id_valid(r->typing->chat)) {
            return "chat: must be a valid ID";
        }
        client_session_typing(session, r->typing->chat, r->typing->off);
        return NULL;
    case CLIENT__REQUEST__BODY_STATE:
        client_session_activity(session, r->state->state);
        return NULL;
    default:
        for (size_t i = 0; i < r->watch->n_users; i++) {
            if (!mesh_id_user_valid(r->watch->users[i])) {
                return "users: must be valid IDs";
            }
        }
        if (r->watch->n_users > CLIENT_WATCH_MAX) {
            return "users: the limit is 200 users";
        }
        client_session_watch(session, (const char *const *)r->watch->users, r->watch->n_users);
        return NULL;
    }
}

static void take(talk_json_mode *bot, Client__Request *r)
{
    Client__Done done = CLIENT__DONE__INIT;
    Client__Event event = CLIENT__EVENT__INIT;
    const char *problem;
    switch ((int)r->body_case) {
    case CLIENT__REQUEST__BODY_HELLO:
    case CLIENT__REQUEST__BODY_ACK:
    case CLIENT__REQUEST__BODY_PING:
        reject(bot, r->id, FAULT_INVALID, "parley chat sends this frame type automatically");
        break;
    case CLIENT__REQUEST__BODY_FOCUS:
    case CLIENT__REQUEST__BODY_TYPING:
    case CLIENT__REQUEST__BODY_STATE:
    case CLIENT__REQUEST__BODY_WATCH:
        problem = keep(bot->session, r);
        if (problem) {
            reject(bot, r->id, FAULT_INVALID, problem);
        } else if (r->id) {
            event.id = r->id;
            event.body_case = CLIENT__EVENT__BODY_DONE;
            event.done = &done;
            print(bot, &event);
        }
        break;
    default:
        request(bot, r);
        break;
    }
}

void talk_json_mode_line(talk_json_mode *bot, mesh_slice line)
{
    edge_codec_reader reader;
    Client__Request *r;
    uint64_t id = 0;
    uint32_t fault = 0;
    char detail[200] = "";
    mesh_arena_reset(bot->arena);
    edge_codec_open(&reader, EDGE_JSON, line);
    mesh_err err = edge_codec_request(&reader, bot->arena, &r, &id, &fault, detail, sizeof detail);
    if (err == MESH_OK) {
        take(bot, r);
    } else if (err != MESH_AGAIN) { /* MESH_AGAIN means that the line is empty. */
        reject(bot, id, fault, detail);
    }
}
