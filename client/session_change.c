/* Helpers that build edit, delete, reaction, pin and reply requests. */
#include "client/session.h"

mesh_err client_session_edit(client_session *s, const char *chat, uint64_t seq, const char *text, uint64_t *id_p)
{
    char msg_id[33];
    client_session_msg_id(s, msg_id);
    Client__MessageEdit body = CLIENT__MESSAGE_EDIT__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = msg_id;
    body.seq = seq;
    body.body = (char *)text;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_EDIT;
    request.message_edit = &body;
    return client_session_request(s, &request, id_p);
}

mesh_err client_session_delete(client_session *s, const char *chat, uint64_t seq, bool for_me, uint64_t *id_p)
{
    char msg_id[33];
    client_session_msg_id(s, msg_id);
    Client__MessageDelete body = CLIENT__MESSAGE_DELETE__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = msg_id;
    body.seq = seq;
    body.for_me = for_me;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_DELETE;
    request.message_delete = &body;
    return client_session_request(s, &request, id_p);
}

mesh_err client_session_react(client_session *s, const char *chat, uint64_t seq, const char *reaction, bool off,
                              uint64_t *id_p)
{
    char msg_id[33];
    client_session_msg_id(s, msg_id);
    Client__MessageReact body = CLIENT__MESSAGE_REACT__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = msg_id;
    body.seq = seq;
    body.reaction = (char *)reaction;
    body.off = off;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_REACT;
    request.message_react = &body;
    return client_session_request(s, &request, id_p);
}

mesh_err client_session_pin(client_session *s, const char *chat, uint64_t seq, bool off, uint64_t *id_p)
{
    char msg_id[33];
    client_session_msg_id(s, msg_id);
    Client__MessagePin body = CLIENT__MESSAGE_PIN__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = msg_id;
    body.seq = seq;
    body.off = off;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_PIN;
    request.message_pin = &body;
    return client_session_request(s, &request, id_p);
}

mesh_err client_session_reply(client_session *s, const char *chat, uint64_t reply_to, const char *text, uint64_t *id_p)
{
    char msg_id[33];
    client_session_msg_id(s, msg_id);
    Client__Send body = CLIENT__SEND__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = msg_id;
    body.reply_to = reply_to;
    body.body = (char *)text;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &body;
    return client_session_request(s, &request, id_p);
}
