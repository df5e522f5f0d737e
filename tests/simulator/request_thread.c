/* Requests of a simulated client for threads, and the client's copy of its followed threads. */
#include "tests/simulator/impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/msg/content_check.h"

sim_op *sim_thread_reply(sim_client *c, const char *chat, uint64_t to, const char *mentioned, const char *text)
{
    char id[32], *mentions[] = { (char *)mentioned };
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "m%" PRIu64, ++c->s->n_msg_ids);
    send.chat = (char *)chat;
    send.body = (char *)text;
    send.client_msg_id = id;
    send.reply_to = to;
    send.thread_only = true;
    send.mentions = mentions;
    send.n_mentions = mentioned[0] != '\0';
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return sim_ask(c, &request, true);
}

sim_op *sim_thread_follow(sim_client *c, const char *chat, uint64_t thread, bool off)
{
    Client__ThreadFollow follow = CLIENT__THREAD_FOLLOW__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    follow.chat = (char *)chat;
    follow.thread = thread;
    follow.off = off;
    request.body_case = CLIENT__REQUEST__BODY_THREAD_FOLLOW;
    request.thread_follow = &follow;
    return sim_ask(c, &request, true);
}

sim_op *sim_thread_read(sim_client *c, const char *chat, uint64_t thread, uint64_t seq)
{
    Client__ThreadRead read = CLIENT__THREAD_READ__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    read.chat = (char *)chat;
    read.thread = thread;
    read.seq = seq;
    request.body_case = CLIENT__REQUEST__BODY_THREAD_READ;
    request.thread_read = &read;
    return sim_ask(c, &request, true);
}

sim_op *sim_threads(sim_client *c)
{
    Client__Threads threads = CLIENT__THREADS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    threads.limit = MESH_THREADS_MAX;
    request.body_case = CLIENT__REQUEST__BODY_THREADS;
    request.threads = &threads;
    return sim_ask(c, &request, true);
}

sim_op *sim_chat_threads(sim_client *c, const char *chat, unsigned limit)
{
    Client__ChatThreads threads = CLIENT__CHAT_THREADS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    threads.chat = (char *)chat;
    threads.limit = limit;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_THREADS;
    request.chat_threads = &threads;
    return sim_ask(c, &request, true);
}

sim_op *sim_timeline(sim_client *c, const char *chat, bool forward, uint64_t from, unsigned limit)
{
    Client__History history = CLIENT__HISTORY__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    history.chat = (char *)chat;
    history.main = true;
    history.after = forward ? from : 0;
    history.before = forward ? 0 : from;
    history.from_start = forward && from == 0;
    history.limit = limit;
    request.body_case = CLIENT__REQUEST__BODY_HISTORY;
    request.history = &history;
    return sim_ask(c, &request, true);
}

const Client__ThreadState *sim_thread(const sim_client *c, const char *chat, uint64_t thread)
{
    static const Client__ThreadState none = CLIENT__THREAD_STATE__INIT;
    for (size_t i = c->n_got; i-- > 0;) {
        const Client__ThreadState *state = c->got[i].message->thread_state;
        if (state && state->thread == thread && strcmp(state->chat, chat) == 0) {
            return state;
        }
    }
    return &none;
}

const Client__ThreadState *sim_thread_listed(const Client__ThreadList *list, const char *chat, uint64_t thread)
{
    static const Client__ThreadState none = CLIENT__THREAD_STATE__INIT;
    for (size_t i = 0; i < list->n_threads; i++) {
        if (list->threads[i]->thread == thread && strcmp(list->threads[i]->chat, chat) == 0) {
            return list->threads[i];
        }
    }
    return &none;
}
