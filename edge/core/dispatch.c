/* Sorts client requests: edge/core/core.c brings them; what the edge knows is answered here, all else goes on to
 * edge/handler/hello.c or, on its way to a router, to edge/handler/handle_message.c, edge/uplink_*.c.
 *
 * How to add a request, `wave` for example (`git grep -i chat_pin` shows all places of one that exists):
 *   1. proto/client.proto: a message Wave, and a member `wave` of Request.body. If none of the answers fits, one of
 *      Event.body.
 *   2. Here: a case in send_on.
 *   3. edge/handler/handle_message.c, or the edge/uplink_*.c of its kind: edge_handle_wave checks the fields and makes
 * a message.
 *   4. proto/mesh.proto: that message, as a member of Msg.body. What nodes of the release before do with it:
 *      proto/README.md, rules 5 to 7.
 *   5. router/core.c: a case that sends it on to the store of its key.
 *   6. store/apply/validate.c: whether it reads or writes, and what its fields may hold.
 *   7. If it reads: store/apply/read/read.c; for long answers also edge/upstream/backpressure.c, and their price in
 * edge/limit/rate_user.c. If it writes: a handler in store/apply/apply_*.c; its case in store/apply/fsm_kinds.c, and
 * there in is_keyed (without it, a write may be applied for a slot that has just moved away) and store_fsm_level_of;
 * may_write in store/core_message.c, if it causes deliveries.
 *   8. edge/core/response.c: the client's event, if the answer is of a new kind. edge/core/api_request.c:
 * edge_api_kind_of, if it only reads, or makes sense on a connection only.
 *   9. The clients: client/requests.h, web/parley.js, command/talk/.
 *  10. tests/http/authorization/requests.mjs: its row in the authorization matrix.
 *  11. docs/protocol.md: its row in the table of requests, and one for each bad input, with the test. */
#include "edge/core/dispatch.h"

#include <assert.h>
#include <stdio.h>

#include "edge/api/api_users.h"
#include "edge/api/export.h"
#include "edge/api/import.h"
#include "edge/api/login.h"
#include "edge/auth/permissions.h"
#include "edge/handler/discovery.h"
#include "edge/handler/handle_chat.h"
#include "edge/handler/handle_contacts.h"
#include "edge/handler/handle_edit.h"
#include "edge/handler/handle_media.h"
#include "edge/handler/handle_message.h"
#include "edge/handler/handle_push.h"
#include "edge/handler/handle_state.h"
#include "edge/handler/handle_users.h"
#include "edge/handler/hello.h"
#include "edge/presence/activity.h"
#include "edge/presence/focus.h"
#include "edge/presence/presence.h"
#include "edge/session/auth_gate.h"
#include "edge/session/core_state.h"
#include "mesh/fault.h"

/* The client finds the answer by its id. With id 0, ack, state, focus and typing are answered only by an error, and
 * what answers hello and ping is known by its kind. */
static bool needs_id(Client__Request__BodyCase kind)
{
    switch (kind) {
    case CLIENT__REQUEST__BODY_HELLO:
    case CLIENT__REQUEST__BODY_ACK:
    case CLIENT__REQUEST__BODY_STATE:
    case CLIENT__REQUEST__BODY_PING:
    case CLIENT__REQUEST__BODY_FOCUS:
    case CLIENT__REQUEST__BODY_TYPING:
        return false;
    default:
        return true;
    }
}

static void take_ack(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Client__Ack *ack)
{
    if (ack->inbox_seq > s->forwarded) {
        edge_session_error(turn, core, s, id, FAULT_ACK_BEYOND, NULL);
        return;
    }
    if (ack->inbox_seq >= s->acked) {
        s->acked = ack->inbox_seq;
        edge_session_queue_ack(core, s);
    }
    edge_session_done(turn, core, s, id);
}

static void take_ping(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    Client__Pong pong = CLIENT__PONG__INIT;
    pong.inbox_head = s->head;
    pong.server_time_ms = (uint64_t)turn->now.wall;
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = id;
    event.body_case = CLIENT__EVENT__BODY_PONG;
    event.pong = &pong;
    edge_session_put(turn, core, s, &event);
}

static void take_state(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Client__State *state)
{
    edge_activity_set(turn, core, s, state->state);
    edge_session_done(turn, core, s, id);
}

/* What only the app's backend does. */
static void send_backend(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_USER_SET:
        edge_api_users_set(turn, core, s, r->id, r->user_set);
        break;
    case CLIENT__REQUEST__BODY_USER_REVOKE:
        edge_api_users_revoke(turn, core, s, r->id, r->user_revoke);
        break;
    case CLIENT__REQUEST__BODY_USER_ERASE:
        edge_api_users_erase(turn, core, s, r->id, r->user_erase);
        break;
    case CLIENT__REQUEST__BODY_USER_ERASED:
        edge_api_users_erased(turn, core, s, r->id, r->user_erased);
        break;
    case CLIENT__REQUEST__BODY_USER_EXPORT:
        edge_export_take(turn, core, s, r->id, r->user_export);
        break;
    case CLIENT__REQUEST__BODY_CHAT_IMPORT:
        edge_import_take(turn, core, s, r->id, r->chat_import);
        break;
    default:
        edge_login_take(turn, core, s, r);
        break;
    }
}

/* Who may know whether the user is there; files. */
static void send_presence(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_CONTACT_ADD:
        edge_handle_contact_add(turn, core, s, r->id, r->contact_add);
        break;
    case CLIENT__REQUEST__BODY_CONTACT_REMOVE:
        edge_handle_contact_remove(turn, core, s, r->id, r->contact_remove);
        break;
    case CLIENT__REQUEST__BODY_CONTACTS:
        edge_handle_contacts(turn, core, s, r->id, r->contacts);
        break;
    case CLIENT__REQUEST__BODY_AUDIENCE:
        edge_handle_audience(turn, core, s, r->id, r->audience);
        break;
    case CLIENT__REQUEST__BODY_STATUS:
        edge_handle_status(turn, core, s, r->id, r->status);
        break;
    case CLIENT__REQUEST__BODY_CARD_SET:
        edge_handle_card_set(turn, core, s, r->id, r->card_set);
        break;
    case CLIENT__REQUEST__BODY_CARD:
        edge_handle_card(turn, core, s, r->id, r->card);
        break;
    case CLIENT__REQUEST__BODY_CONNECT:
        edge_discovery_ask(turn, core, s, r->id, r->connect);
        break;
    case CLIENT__REQUEST__BODY_UPLOAD:
        edge_handle_media_upload(turn, core, s, r->id, r->upload);
        break;
    case CLIENT__REQUEST__BODY_DOWNLOAD:
        edge_handle_media_download(turn, core, s, r->id, r->download);
        break;
    case CLIENT__REQUEST__BODY_CARDS:
        edge_handle_cards(turn, core, s, r->id, r->cards);
        break;
    default:
        send_backend(turn, core, s, r);
        break;
    }
}

/* What is about other people. */
static void send_people(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_BLOCK:
        edge_handle_block(turn, core, s, r->id, r->block);
        break;
    case CLIENT__REQUEST__BODY_BLOCKS:
        edge_handle_blocks(turn, core, s, r->id, r->blocks);
        break;
    case CLIENT__REQUEST__BODY_CHAT_ANSWER:
        edge_handle_chat_answer(turn, core, s, r->id, r->chat_answer);
        break;
    case CLIENT__REQUEST__BODY_DEVICE_PUSH:
        edge_handle_device_push(turn, core, s, r->id, r->device_push);
        break;
    case CLIENT__REQUEST__BODY_PUSHES:
        edge_handle_pushes(turn, core, s, r->id, r->pushes);
        break;
    case CLIENT__REQUEST__BODY_REPORT:
        edge_handle_report(turn, core, s, r->id, r->report);
        break;
    case CLIENT__REQUEST__BODY_WATCH:
        if (edge_watch_take(turn, core, s, r->id, r->watch)) {
            edge_presence_answer(turn, core, s, r->id);
        }
        break;
    default:
        send_presence(turn, core, s, r);
        break;
    }
}

/* What changes the user's own state. */
static void send_state(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_CHAT_MUTE:
        edge_handle_chat_mute(turn, core, s, r->id, r->chat_mute);
        break;
    case CLIENT__REQUEST__BODY_CHAT_PIN:
        edge_handle_chat_pin(turn, core, s, r->id, r->chat_pin);
        break;
    case CLIENT__REQUEST__BODY_CHAT_ARCHIVE:
        edge_handle_chat_archive(turn, core, s, r->id, r->chat_archive);
        break;
    case CLIENT__REQUEST__BODY_CHAT_UNREAD:
        edge_handle_chat_unread(turn, core, s, r->id, r->chat_unread);
        break;
    case CLIENT__REQUEST__BODY_DRAFT:
        edge_handle_draft(turn, core, s, r->id, r->draft);
        break;
    case CLIENT__REQUEST__BODY_READ_ALL:
        edge_handle_read_all(turn, core, s, r->id);
        break;
    case CLIENT__REQUEST__BODY_SETTINGS:
        edge_handle_settings(turn, core, s, r->id, r->settings);
        break;
    default:
        send_people(turn, core, s, r);
        break;
    }
}

static void send_on(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_SEND:
        edge_handle_send(turn, core, s, r->id, r->send);
        break;
    case CLIENT__REQUEST__BODY_READ:
        edge_handle_read(turn, core, s, r->id, r->read);
        break;
    case CLIENT__REQUEST__BODY_HISTORY:
        edge_handle_history(turn, core, s, r->id, r->history);
        break;
    case CLIENT__REQUEST__BODY_CHATS:
        edge_handle_chats(turn, core, s, r->id, r->chats);
        break;
    case CLIENT__REQUEST__BODY_MEMBERS:
        edge_handle_members(turn, core, s, r->id, r->members);
        break;
    case CLIENT__REQUEST__BODY_CHAT_CREATE:
        edge_handle_chat_create(turn, core, s, r->id, r->chat_create);
        break;
    case CLIENT__REQUEST__BODY_CHAT_UPDATE:
        edge_handle_chat_update(turn, core, s, r->id, r->chat_update);
        break;
    case CLIENT__REQUEST__BODY_CHAT_ADD:
        edge_handle_chat_add(turn, core, s, r->id, r->chat_add);
        break;
    case CLIENT__REQUEST__BODY_CHAT_REMOVE:
        edge_handle_chat_remove(turn, core, s, r->id, r->chat_remove);
        break;
    case CLIENT__REQUEST__BODY_CHAT_LEAVE:
        edge_handle_chat_leave(turn, core, s, r->id, r->chat_leave);
        break;
    case CLIENT__REQUEST__BODY_MESSAGE_EDIT:
        edge_handle_message_edit(turn, core, s, r->id, r->message_edit);
        break;
    case CLIENT__REQUEST__BODY_MESSAGE_DELETE:
        edge_handle_message_delete(turn, core, s, r->id, r->message_delete);
        break;
    case CLIENT__REQUEST__BODY_MESSAGE_REACT:
        edge_handle_message_react(turn, core, s, r->id, r->message_react);
        break;
    case CLIENT__REQUEST__BODY_MESSAGE_PIN:
        edge_handle_message_pin(turn, core, s, r->id, r->message_pin);
        break;
    case CLIENT__REQUEST__BODY_CHAT_ROLE:
        edge_handle_chat_role(turn, core, s, r->id, r->chat_role);
        break;
    case CLIENT__REQUEST__BODY_CHAT_RULES:
        edge_handle_chat_rules(turn, core, s, r->id, r->chat_rules);
        break;
    case CLIENT__REQUEST__BODY_PROFILE:
        edge_handle_profile(turn, core, s, r->id, r->profile);
        break;
    case CLIENT__REQUEST__BODY_WHO:
        edge_handle_who(turn, core, s, r->id, r->who);
        break;
    case CLIENT__REQUEST__BODY_FOCUS:
        edge_focus_take(turn, core, s, r->id, r->focus);
        break;
    case CLIENT__REQUEST__BODY_TYPING:
        edge_focus_typing(turn, core, s, r->id, r->typing);
        break;
    default:
        send_state(turn, core, s, r);
        break;
    }
}

/* False: answered with an error. */
static bool may(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *r)
{
    edge_right right = (edge_right)((unsigned)edge_api_right_for(r) & ~s->rights); /* the missing rights */
    if (right == EDGE_RIGHT_NONE) {
        return true;
    }
    char why[96] = "this token is read_only: it changes nothing that others see";
    bool only_key = ((unsigned)right & EDGE_RIGHTS_USER) == 0;
    if (s->by_key) {
        (void)snprintf(why, sizeof why, "this API key lacks the right `%s`", edge_api_right_name(right));
    } else if (only_key) {
        (void)snprintf(why, sizeof why, "%sonly with an API key that has the right `%s`",
                       r->body_case == CLIENT__REQUEST__BODY_SEND ? "ts_ms: " : "", edge_api_right_name(right));
    }
    edge_session_error(turn, core, s, r->id, FAULT_DENIED, why);
    return false;
}

void edge_dispatch(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *request)
{
    if (s->state == EDGE_HELLO && request->body_case != CLIENT__REQUEST__BODY_HELLO) {
        edge_session_error(turn, core, s, request->id, FAULT_HELLO_FIRST, NULL);
        return;
    }
    if (request->id == 0 && needs_id(request->body_case)) {
        edge_session_error(turn, core, s, 0, FAULT_INVALID, "id: must be above 0 for a request with an answer");
        return;
    }
    if (!may(turn, core, s, request)) {
        return;
    }
    switch (request->body_case) {
    case CLIENT__REQUEST__BODY_HELLO:
        edge_hello_take(turn, core, s, request->id, request->hello);
        break;
    case CLIENT__REQUEST__BODY_ACK:
        take_ack(turn, core, s, request->id, request->ack);
        break;
    case CLIENT__REQUEST__BODY_PING:
        take_ping(turn, core, s, request->id);
        break;
    case CLIENT__REQUEST__BODY_STATE:
        take_state(turn, core, s, request->id, request->state);
        break;
    case CLIENT__REQUEST__BODY_REFRESH:
        edge_hello_refresh(turn, core, s, request->id, request->refresh);
        break;
    default:
        send_on(turn, core, s, request);
        break;
    }
}

static void dispatch_frame(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frame)
{
    edge_codec_reader reader;
    Client__Request *request;
    uint64_t id;
    uint32_t fault;
    char detail[96];
    mesh_arena_reset(turn->arena);
    edge_codec_open(&reader, s->codec, frame);
    mesh_err err = edge_codec_request(&reader, turn->arena, &request, &id, &fault, detail, sizeof detail);
    assert(err == MESH_OK); /* only frames that were parsed before are held */
    edge_dispatch(turn, core, s, request);
}

void edge_dispatch_held(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (s->gate == NULL || s->token_new || !s->attached_once) {
        return;
    }
    mesh_buf held = edge_auth_gate_open(turn, core, s);
    mesh_slice rest = mesh_buf_slice(&held), frame;
    uint64_t id;
    while (s->state != EDGE_CLOSED && edge_auth_gate_next(&rest, &id, &frame)) {
        if (s->gate != NULL) { /* a held `refresh` has closed the gate again */
            edge_auth_gate_hold(turn, core, s, id, frame);
        } else {
            dispatch_frame(turn, core, s, frame);
        }
    }
    mesh_buf_fini(&held);
}
