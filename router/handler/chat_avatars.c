/* Fetches the avatars that are missing from the chat list of a resyncing session. */
#include "router/handler/chat_avatars.h"

#include <string.h>

#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "router/upstream/upstream.h"

/* Marks the avatars of the users in `asked` as no longer pending. Returns true if other avatars are still pending. */
static bool settle(Mesh__ChatList *list, const Mesh__Cards *asked)
{
    bool pending = false;
    for (size_t i = 0; i < list->n_chats; i++) {
        Mesh__Summary *s = list->chats[i];
        for (size_t j = 0; j < asked->n_users && s->profile_elsewhere; j++) {
            s->profile_elsewhere = strcmp(s->peer, asked->users[j]) != 0;
        }
        pending = pending || s->profile_elsewhere;
    }
    return pending;
}

bool router_chat_avatars_request(const mesh_turn *turn, router_core *core, const router_request *parent,
                                 Mesh__ChatList *list)
{
    char **peers = mesh_arena_alloc(turn->arena, (list->n_chats + 1) * sizeof *peers);
    size_t n = 0;
    for (size_t i = 0; i < list->n_chats; i++) {
        Mesh__Summary *s = list->chats[i];
        s->profile_elsewhere = s->profile_elsewhere && mesh_qid_valid(s->peer);
        if (s->profile_elsewhere) {
            peers[n++] = s->peer;
        }
    }
    bool sent = false;
    while (n > 0) {
        Mesh__Cards ask = MESH__CARDS__INIT;
        ask.unregistered = true;
        ask.users = mesh_arena_alloc(turn->arena, n * sizeof *ask.users);
        uint32_t shard = mesh_ring_shard_of(core->ring, peers[0]);
        size_t others = 0;
        for (size_t i = 0; i < n; i++) {
            if (mesh_ring_shard_of(core->ring, peers[i]) == shard) {
                ask.users[ask.n_users++] = peers[i];
            } else {
                peers[others++] = peers[i];
            }
        }
        n = others;
        MESH_MSG(msg, CARDS, cards, &ask);
        msg.corr = parent->corr;
        msg.trace = parent->trace;
        msg.ttl_ms = (uint32_t)mesh_later(parent->deadline - turn->now.mono, 1);
        msg.key = ask.users[0];
        if (router_upstream_store(turn, core, ROUTER_CHATS_AVATARS, &msg, MESH_NO_PEER)) {
            sent = true;
        } else {
            (void)settle(list, &ask);
        }
    }
    return sent;
}

bool router_chat_avatars_fill(Mesh__ChatList *list, const Mesh__Cards *asked, const Mesh__Msg *response)
{
    size_t n_found = response->body_case == MESH__MSG__BODY_CARDS ? response->cards->n_found : 0;
    for (size_t i = 0; i < n_found; i++) {
        const Mesh__Card *card = response->cards->found[i];
        for (size_t j = 0; j < list->n_chats; j++) {
            if (list->chats[j]->profile_elsewhere && strcmp(list->chats[j]->peer, card->user) == 0) {
                list->chats[j]->peer_avatar = card->avatar;
            }
        }
    }
    return settle(list, asked);
}
