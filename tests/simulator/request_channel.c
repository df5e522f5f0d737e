/* Requests of a simulated client for channels, invite links and bans. */
#include "tests/simulator/impl.h"

#include <inttypes.h>
#include <stdio.h>

sim_op *sim_create_channel(sim_client *c, const char *name)
{
    char id[32];
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    create.client_msg_id = sim_new_id(c, id);
    create.name = (char *)name;
    create.channel = true;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    return sim_ask(c, &request, true);
}

sim_op *sim_convert(sim_client *c, const char *chat, bool channel)
{
    char id[32];
    Client__ChatConvert convert = CLIENT__CHAT_CONVERT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    convert.chat = (char *)chat;
    convert.client_msg_id = sim_new_id(c, id);
    convert.channel = channel;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CONVERT;
    request.chat_convert = &convert;
    return sim_ask(c, &request, true);
}

sim_op *sim_invite(sim_client *c, const char *chat, unsigned uses)
{
    Client__ChatInvite invite = CLIENT__CHAT_INVITE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    invite.chat = (char *)chat;
    invite.uses = uses;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_INVITE;
    request.chat_invite = &invite;
    return sim_ask(c, &request, true);
}

sim_op *sim_join(sim_client *c, const char *invite)
{
    char id[32];
    Client__ChatJoin join = CLIENT__CHAT_JOIN__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    join.invite = (char *)invite;
    join.client_msg_id = sim_new_id(c, id);
    request.body_case = CLIENT__REQUEST__BODY_CHAT_JOIN;
    request.chat_join = &join;
    return sim_ask(c, &request, true);
}

sim_op *sim_ban(sim_client *c, const char *chat, const char *user, bool off)
{
    char id[32];
    Client__ChatBan ban = CLIENT__CHAT_BAN__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ban.chat = (char *)chat;
    ban.client_msg_id = sim_new_id(c, id);
    ban.user = (char *)user;
    ban.off = off;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_BAN;
    request.chat_ban = &ban;
    return sim_ask(c, &request, true);
}

sim_op *sim_heads(sim_client *c, const char *chat)
{
    char *chats[] = { (char *)chat };
    Client__Heads heads = CLIENT__HEADS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    heads.chats = chats;
    heads.n_chats = 1;
    request.body_case = CLIENT__REQUEST__BODY_HEADS;
    request.heads = &heads;
    return sim_ask(c, &request, true);
}
