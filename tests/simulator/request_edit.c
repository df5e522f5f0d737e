/* Simulated client requests that change messages and roles. request.c has the other requests and the retry logic. */
#include "tests/simulator/impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static sim_op *edit(sim_client *c, const char *chat, uint64_t seq, const char *text)
{
    char id[32];
    Client__MessageEdit body = CLIENT__MESSAGE_EDIT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = sim_new_id(c, id);
    body.seq = seq;
    body.body = (char *)text;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_EDIT;
    request.message_edit = &body;
    return sim_ask(c, &request, true);
}

static sim_op *drop(sim_client *c, const char *chat, uint64_t seq, bool for_me)
{
    char id[32];
    Client__MessageDelete body = CLIENT__MESSAGE_DELETE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = sim_new_id(c, id);
    body.seq = seq;
    body.for_me = for_me;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_DELETE;
    request.message_delete = &body;
    return sim_ask(c, &request, true);
}

static sim_op *react(sim_client *c, const char *chat, uint64_t seq, const char *reaction, bool off)
{
    char id[32];
    Client__MessageReact body = CLIENT__MESSAGE_REACT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = sim_new_id(c, id);
    body.seq = seq;
    body.reaction = (char *)reaction;
    body.off = off;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_REACT;
    request.message_react = &body;
    return sim_ask(c, &request, true);
}

static sim_op *pin(sim_client *c, const char *chat, uint64_t seq)
{
    char id[32];
    Client__MessagePin body = CLIENT__MESSAGE_PIN__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = sim_new_id(c, id);
    body.seq = seq;
    request.body_case = CLIENT__REQUEST__BODY_MESSAGE_PIN;
    request.message_pin = &body;
    return sim_ask(c, &request, true);
}

sim_op *sim_change_message(sim_client *c, sim_change change, const char *chat, uint64_t seq, const char *more)
{
    switch (change) {
    case SIM_EDIT:
        return edit(c, chat, seq, more);
    case SIM_DELETE:
    case SIM_HIDE:
        return drop(c, chat, seq, change == SIM_HIDE);
    case SIM_REACT:
    case SIM_REACT_OFF:
        return react(c, chat, seq, more, change == SIM_REACT_OFF);
    default:
        return pin(c, chat, seq);
    }
}

sim_op *sim_reply(sim_client *c, const char *chat, uint64_t to, const char *text)
{
    char id[32];
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.chat = (char *)chat;
    send.body = (char *)text;
    send.client_msg_id = sim_new_id(c, id);
    send.reply_to = to;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return sim_ask(c, &request, true);
}

sim_op *sim_forward(sim_client *c, const char *to_user, const char *chat, uint64_t seq)
{
    char id[32];
    Client__MessageAt at = CLIENT__MESSAGE_AT__INIT;
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    at.chat = (char *)chat;
    at.seq = seq;
    send.to = (char *)to_user;
    send.client_msg_id = sim_new_id(c, id);
    send.forward = &at;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return sim_ask(c, &request, true);
}

sim_op *sim_mention(sim_client *c, const char *chat, const char *users, const char *text)
{
    char id[32], buf[256], *list[16], *rest = NULL;
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(buf, sizeof buf, "%s", users);
    for (char *w = strtok_r(buf, " ", &rest); w; w = strtok_r(NULL, " ", &rest)) {
        list[send.n_mentions++] = w;
    }
    send.chat = (char *)chat;
    send.body = (char *)text;
    send.client_msg_id = sim_new_id(c, id);
    send.mentions = list;
    send.mention_all = send.n_mentions == 0;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return sim_ask(c, &request, true);
}

sim_op *sim_rules(sim_client *c, const char *chat, Client__ChatRules rules)
{
    char id[32];
    Client__Request request = CLIENT__REQUEST__INIT;
    rules.chat = (char *)chat;
    rules.client_msg_id = sim_new_id(c, id);
    request.body_case = CLIENT__REQUEST__BODY_CHAT_RULES;
    request.chat_rules = &rules;
    return sim_ask(c, &request, true);
}

sim_op *sim_role(sim_client *c, const char *chat, const char *user, Client__Role role)
{
    char id[32];
    Client__ChatRole body = CLIENT__CHAT_ROLE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = (char *)chat;
    body.client_msg_id = sim_new_id(c, id);
    body.user = (char *)user;
    body.role = role;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_ROLE;
    request.chat_role = &body;
    return sim_ask(c, &request, true);
}

sim_op *sim_post_silent(sim_client *c, const char *chat, const char *text)
{
    char id[32];
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.chat = (char *)chat;
    send.client_msg_id = sim_new_id(c, id);
    send.body = (char *)text;
    send.silent = true;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return sim_ask(c, &request, true);
}

sim_op *sim_patch(sim_client *c, const char *chat, uint64_t seq, const char *patch, const char *expected)
{
    char id[32];
    Client__MessageEdit message = CLIENT__MESSAGE_EDIT__INIT;
    Client__ChatUpdate update = CLIENT__CHAT_UPDATE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    message.chat = update.chat = (char *)chat;
    message.client_msg_id = update.client_msg_id = sim_new_id(c, id);
    message.metadata_patch = update.metadata_patch = (char *)patch;
    message.if_metadata = update.if_metadata = (char *)expected;
    message.seq = seq;
    message.metadata_only = true;
    if (seq) {
        request.body_case = CLIENT__REQUEST__BODY_MESSAGE_EDIT;
        request.message_edit = &message;
    } else {
        request.body_case = CLIENT__REQUEST__BODY_CHAT_UPDATE;
        request.chat_update = &update;
    }
    return sim_ask(c, &request, true);
}
