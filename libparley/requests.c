/* The request functions of parley.h. Each one validates its arguments and queues the request in the session. It
 * rejects arguments that would make the server close the connection. */
#include <string.h>

#include "libparley/parley_priv.h"
#include "mesh/id.h"
#include "mesh/utf8.h"

#define PACKED_MAX (512u * 1024) /* maximum size of a packed request */
#define PAGE_MAX 200

/* ---- argument checks; a failure sets parley_error ---- */

static bool is_open(parley *p)
{
    if (!p->session) {
        libparley_error(p, "the connection has ended");
        return false;
    }
    return true;
}

static bool is_id(parley *p, const char *what, const char *id)
{
    if (!id || !mesh_id_valid(id)) {
        libparley_error(p, "%s must be 1 to 64 characters from A-Z a-z 0-9 _ . : -", what);
        return false;
    }
    return true;
}

static bool is_user(parley *p, const char *user)
{
    if (!user || !mesh_id_user_valid(user)) {
        libparley_error(p, "user must be " MESH_USER_ID_RULE);
        return false;
    }
    return true;
}

static bool is_text(parley *p, const char *text)
{
    size_t characters = 0;
    if (!text || !text[0]) {
        libparley_error(p, "the text is empty");
    } else if (!mesh_utf8_valid((const uint8_t *)text, strlen(text), &characters)) {
        libparley_error(p, "the text is not UTF-8");
    } else if (characters > PARLEY_TEXT_MAX) {
        libparley_error(p, "the text has %zu characters; the limit is %d", characters, PARLEY_TEXT_MAX);
    } else {
        return true;
    }
    return false;
}

/* Returns the request ID, or 0 on failure. err comes from the session, or is MESH_MALFORMED if an argument check
 * failed. */
static uint64_t request_id(parley *p, mesh_err err, uint64_t id)
{
    if (err == MESH_FULL) {
        libparley_error(p, "too many pending requests; the limit is %d", PARLEY_WAITING_MAX);
    } else if (err == MESH_CLOSED) {
        libparley_error(p, "the connection has ended");
    }
    return err == MESH_OK ? id : 0;
}

/* ---- messages ---- */

uint64_t parley_send(parley *p, const char *chat, const char *text)
{
    uint64_t id = 0;
    mesh_err err = MESH_MALFORMED;
    if (is_open(p) && is_id(p, "chat", chat) && is_text(p, text)) {
        err = client_session_send(p->session, chat, NULL, NULL, text, &id);
    }
    return request_id(p, err, id);
}

uint64_t parley_send_to(parley *p, const char *user, const char *text)
{
    uint64_t id = 0;
    mesh_err err = MESH_MALFORMED;
    if (is_open(p) && is_user(p, user) && is_text(p, text)) {
        err = client_session_send(p->session, NULL, user, NULL, text, &id);
    }
    return request_id(p, err, id);
}

uint64_t parley_reply(parley *p, const char *chat, uint64_t seq, const char *text)
{
    uint64_t id = 0;
    mesh_err err = MESH_MALFORMED;
    if (is_open(p) && is_id(p, "chat", chat) && is_text(p, text)) {
        err = client_session_reply(p->session, chat, seq, text, &id);
    }
    return request_id(p, err, id);
}

uint64_t parley_edit(parley *p, const char *chat, uint64_t seq, const char *text)
{
    uint64_t id = 0;
    mesh_err err = MESH_MALFORMED;
    if (is_open(p) && is_id(p, "chat", chat) && is_text(p, text)) {
        err = client_session_edit(p->session, chat, seq, text, &id);
    }
    return request_id(p, err, id);
}

uint64_t parley_delete(parley *p, const char *chat, uint64_t seq)
{
    uint64_t id = 0;
    mesh_err err = MESH_MALFORMED;
    if (is_open(p) && is_id(p, "chat", chat)) {
        err = client_session_delete(p->session, chat, seq, false, &id);
    }
    return request_id(p, err, id);
}

uint64_t parley_react(parley *p, const char *chat, uint64_t seq, const char *reaction, bool off)
{
    uint64_t id = 0;
    mesh_err err = MESH_MALFORMED;
    if (is_open(p) && is_id(p, "chat", chat) && is_text(p, reaction)) {
        err = client_session_react(p->session, chat, seq, reaction, off, &id);
    }
    return request_id(p, err, id);
}

/* ---- other requests ---- */

static uint64_t submit(parley *p, Client__Request *request)
{
    uint64_t id = 0;
    mesh_err err = client_session_request(p->session, request, &id);
    return request_id(p, err, id);
}

uint64_t parley_read(parley *p, const char *chat, uint64_t seq)
{
    if (!is_open(p) || !is_id(p, "chat", chat)) {
        return 0;
    }
    Client__Read read = CLIENT__READ__INIT;
    read.chat = (char *)(uintptr_t)chat;
    read.seq = seq;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_READ;
    request.read = &read;
    return submit(p, &request);
}

uint64_t parley_chats(parley *p, uint64_t before)
{
    if (!is_open(p)) {
        return 0;
    }
    Client__Chats chats = CLIENT__CHATS__INIT;
    chats.before = before;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHATS;
    request.chats = &chats;
    return submit(p, &request);
}

static uint64_t request_page(parley *p, const char *chat, uint64_t before, unsigned limit, bool messages_only)
{
    if (!is_open(p) || !is_id(p, "chat", chat)) {
        return 0;
    }
    Client__History history = CLIENT__HISTORY__INIT;
    history.chat = (char *)(uintptr_t)chat;
    history.before = before;
    history.messages_only = messages_only;
    history.limit = limit < PAGE_MAX ? limit : PAGE_MAX;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HISTORY;
    request.history = &history;
    return submit(p, &request);
}

uint64_t parley_history(parley *p, const char *chat, uint64_t before, unsigned limit)
{
    return request_page(p, chat, before, limit, false);
}

uint64_t parley_messages(parley *p, const char *chat, uint64_t before, unsigned limit)
{
    return request_page(p, chat, before, limit, true);
}

/* Returns true if parley_request must reject this request type: an empty request, or one that only the session itself
 * may send (hello, ack, ping). */
static bool is_reserved(Client__Request__BodyCase kind)
{
    return kind == CLIENT__REQUEST__BODY__NOT_SET || kind == CLIENT__REQUEST__BODY_HELLO ||
           kind == CLIENT__REQUEST__BODY_ACK || kind == CLIENT__REQUEST__BODY_PING;
}

uint64_t parley_request(parley *p, const void *frame, size_t size)
{
    uint64_t id = 0;
    ProtobufCMessage *request;
    if (!is_open(p)) {
        return 0;
    }
    mesh_arena *arena = mesh_arena_new();
    mesh_slice bytes = { frame, size };
    if (size > PACKED_MAX || mesh_wire_unpack(&client__request__descriptor, bytes, arena, &request) != MESH_OK ||
        is_reserved(((Client__Request *)request)->body_case)) {
        libparley_error(p, "the frame is not a valid client.Request, or its type is reserved for the library");
    } else {
        id = submit(p, (Client__Request *)request);
    }
    mesh_arena_destroy(&arena);
    return id;
}

void parley_typing(parley *p, const char *chat)
{
    if (p->session && is_id(p, "chat", chat)) {
        client_session_focus(p->session, chat, false);
        client_session_typing(p->session, chat, false);
    }
}

size_t parley_waiting(const parley *p)
{
    return p->session ? client_session_waiting(p->session) : 0;
}
