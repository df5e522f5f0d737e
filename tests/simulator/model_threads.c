/* Compares followed threads and the timeline with the reference model. docs/reference/derived-state.md defines them. */
#include "tests/simulator/model.h"

#include <inttypes.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/wire/fault.h"
#include "tests/simulator/impl.h"

#define ANSWER_MS 10000
#define PAGE 15

static bool answered(const sim_op *op)
{
    if (!SIM_WAIT(op->by->s, ANSWER_MS, op->state != OP_WAITING) || op->state != OP_DONE) {
        sim_violation(op->by->s, "model: request %d of %s fails with error %u", (int)op->request->body_case,
                      op->by->name, op->code);
    }
    return op->state == OP_DONE;
}

/* ---- the model's state of one thread for one user ---- */

static bool is_counted(const model_chat *chat, uint64_t seq, uint64_t root)
{
    return chat->entries[seq].thread == root && !chat->entries[seq].silent && seq >= chat->entries[root].tracked;
}

/* Returns true if the request is an unfollow that certainly preceded the thread's first reply, in the user's current
 * membership. */
static bool is_early_unfollow(const model_chat *chat, size_t user, uint64_t root, const sim_op *op)
{
    const Client__ThreadFollow *follow = op->request->thread_follow;
    return op->request->body_case == CLIENT__REQUEST__BODY_THREAD_FOLLOW && follow->off && follow->thread == root &&
           strcmp(follow->chat, chat->id) == 0 && op->state == OP_DONE && chat->joined[user] <= root &&
           op->answered < chat->entries[chat->entries[root].tracked].op->asked;
}

static bool has_declined(const model *m, const model_chat *chat, size_t user, uint64_t root)
{
    const sim_op *op = m->connected[user]->ops;
    while (op && !is_early_unfollow(chat, user, root, op)) {
        op = op->next;
    }
    return op != NULL;
}

/* Returns true if the reply makes the user a follower, provided that the user is in the chat. */
static bool takes_part(const model *m, const model_chat *chat, size_t user, const model_entry *reply, bool first)
{
    const Client__Send *send = reply->op->request->send;
    const model_entry *root = &chat->entries[reply->thread];
    bool direct = chat->entries[1].text != NULL, addressees = m->s->conf.follow_addressees;
    model_users offered = 0;
    if (first) {
        offered = (direct ? MODEL_EVERYONE : MODEL_BIT(root->sender)) | (addressees ? root->addressees : 0);
    }
    if (addressees && reply->reply_to != reply->thread) {
        offered |= MODEL_BIT(chat->entries[reply->reply_to].sender);
    }
    if (first && has_declined(m, chat, user, reply->thread)) {
        offered = 0;
    }
    return (offered | MODEL_BIT(reply->sender) | sim_model_users(m, send->mentions, send->n_mentions)) &
           MODEL_BIT(user);
}

static Client__ThreadState follow_by_replies(const model *m, const model_chat *chat, size_t user, uint64_t root)
{
    Client__ThreadState due = CLIENT__THREAD_STATE__INIT;
    due.last_seq = root;
    for (uint64_t seq = root + 1; seq <= chat->head; seq++) {
        const model_entry *e = &chat->entries[seq];
        bool first = due.last_seq == root;
        if (!is_counted(chat, seq, root)) {
            continue;
        }
        if (!due.following && seq >= chat->joined[user] && takes_part(m, chat, user, e, first)) {
            due.following = true;
            due.read_seq = due.last_seq;
        }
        due.read_seq = e->sender == user && !e->keep_unread ? seq : due.read_seq;
        due.last_seq = seq;
    }
    return due;
}

/* Reads commute with everything else. The acks do not show where among the replies a thread.follow took effect, so the
 * model then accepts the connected device's answer to whether the user follows, and from where. An early
 * unfollow is no reason to follow, but a delayed duplicate of it can end a later follow. */
static void apply_requests(const model *m, const model_chat *chat, size_t user, uint64_t root, Client__ThreadState *due)
{
    const Client__ThreadState *shown = sim_thread(m->connected[user], chat->id, root);
    for (const sim_op *op = m->connected[user]->ops; op; op = op->next) {
        const Client__Request *r = op->request;
        if (r->body_case == CLIENT__REQUEST__BODY_THREAD_READ && op->state == OP_DONE &&
            r->thread_read->thread == root && strcmp(r->thread_read->chat, chat->id) == 0) {
            due->read_seq = mesh_max(due->read_seq, r->thread_read->seq);
        } else if (is_early_unfollow(chat, user, root, op)) {
            due->following = due->following && shown->following;
            due->read_seq = shown->read_seq;
        } else if (r->body_case == CLIENT__REQUEST__BODY_THREAD_FOLLOW && r->thread_follow->thread == root &&
                   strcmp(r->thread_follow->chat, chat->id) == 0) {
            due->following = shown->following || (due->following && !r->thread_follow->off);
            due->read_seq = shown->read_seq;
        }
    }
}

/* Clearing a chat reads the replies up to the bound. The position is the last of them or, if a later reply existed by
 * then, a bound. The acks do not show which, so the model accepts the connected device's position between the two. */
static void apply_clear(const model *m, const model_chat *chat, size_t user, uint64_t root, Client__ThreadState *due)
{
    for (uint64_t seq = root + 1; seq <= chat->cleared[user]; seq++) {
        if (is_counted(chat, seq, root)) {
            due->read_seq = mesh_max(due->read_seq, seq);
        }
    }
    const uint64_t shown = sim_thread(m->connected[user], chat->id, root)->read_seq;
    if (shown <= chat->cleared[user]) {
        due->read_seq = mesh_max(due->read_seq, shown);
    }
}

/* The replies of blocked users do not count. They do below level 17, or if a slot move has made the user's shard ask
 * the chat instead of applying a notice, so the model accepts the connected device's counts up to `blocked` more. */
static void allow_blocked(const Client__ThreadState *shown, const Client__ThreadState *blocked,
                          Client__ThreadState *due)
{
    due->unread = (uint32_t)mesh_min(mesh_max(shown->unread, due->unread), due->unread + blocked->unread);
    due->mentions = (uint32_t)mesh_min(mesh_max(shown->mentions, due->mentions), due->mentions + blocked->mentions);
}

static Client__ThreadState thread_due(const model *m, const model_chat *chat, size_t user, uint64_t root)
{
    Client__ThreadState blocked = CLIENT__THREAD_STATE__INIT;
    Client__ThreadState due = follow_by_replies(m, chat, user, root);
    apply_requests(m, chat, user, root, &due);
    apply_clear(m, chat, user, root, &due);
    if (!due.following || !(chat->members & MODEL_BIT(user)) || due.last_seq <= chat->cleared[user]) {
        return (Client__ThreadState)CLIENT__THREAD_STATE__INIT;
    }
    for (uint64_t seq = due.last_seq; seq > due.read_seq; seq--) {
        const model_entry *e = &chat->entries[seq];
        if (is_counted(chat, seq, root) && !e->deleted_seq && !(e->hidden & MODEL_BIT(user))) {
            Client__ThreadState *counts = m->blocked[user] & MODEL_BIT(e->sender) ? &blocked : &due;
            counts->unread++;
            counts->mentions += (e->mentions & MODEL_BIT(user)) && e->sender != user;
        }
    }
    allow_blocked(sim_thread(m->connected[user], chat->id, root), &blocked, &due);
    return due;
}

/* ---- followed threads ---- */

static void compare(const sim_client *c, const char *chat, uint64_t root, const Client__ThreadState *is,
                    const Client__ThreadState *due)
{
    if (is->following != due->following || is->last_seq != due->last_seq || is->read_seq != due->read_seq ||
        is->unread != due->unread || is->mentions != due->mentions) {
        sim_violation(c->s,
                      "model: %s has following %d, last_seq %" PRIu64 ", read_seq %" PRIu64
                      ", unread %u, mentions %u in the thread %s %" PRIu64 "; the model has %d, %" PRIu64 ", %" PRIu64
                      ", %u, %u",
                      c->name, is->following, is->last_seq, is->read_seq, is->unread, is->mentions, chat, root,
                      due->following, due->last_seq, due->read_seq, due->unread, due->mentions);
    }
}

/* Checks `list`, or the device's notices if that is NULL. */
static void check_all(const model *m, size_t user, const sim_client *c, const Client__ThreadList *list)
{
    for (const model_chat *chat = m->chats; chat < m->chats + m->n_chats; chat++) {
        for (uint64_t root = 1; root <= chat->head; root++) {
            Client__ThreadState due = CLIENT__THREAD_STATE__INIT;
            due = chat->entries[root].tracked ? thread_due(m, chat, user, root) : due;
            compare(c, chat->id, root, list ? sim_thread_listed(list, chat->id, root) : sim_thread(c, chat->id, root),
                    &due);
        }
    }
}

void sim_model_check_threads(const model *m, size_t user, const sim_client *c)
{
    check_all(m, user, c, NULL);
}

void sim_model_check_thread_list(const model *m, size_t user, sim_client *c, Client__UnreadTotals *sums)
{
    const sim_op *op = sim_threads(c);
    if (!answered(op)) {
        return;
    }
    const Client__ThreadList *list = op->answer->threads;
    check_all(m, user, c, list);
    for (size_t i = 0; i < list->n_threads; i++) {
        sums->threads += list->threads[i]->unread > 0;
        sums->thread_mentions += list->threads[i]->mentions;
    }
}

/* ---- active threads ---- */

static bool is_live_reply(const model_chat *chat, uint64_t seq, uint64_t root)
{
    return root != 0 && chat->entries[root].tracked && is_counted(chat, seq, root) && !chat->entries[seq].deleted_seq;
}

static bool is_last_reply(const model_chat *chat, uint64_t seq)
{
    uint64_t root = chat->entries[seq].thread, last = chat->head;
    while (last > seq && !is_live_reply(chat, last, root)) {
        last--;
    }
    return last == seq && is_live_reply(chat, seq, root);
}

void sim_model_check_active_threads(const model *m, size_t user, sim_client *c, const char *id)
{
    const model_chat *chat = sim_model_chat(m, id);
    const sim_op *op = sim_chat_threads(c, id, MESH_ACTIVE_THREADS_MAX);
    (void)SIM_WAIT(m->s, ANSWER_MS, op->state != OP_WAITING);
    if (!answered(op)) {
        return;
    }
    const Client__ActiveThreads *list = op->answer->active_threads;
    size_t n = 0;
    for (uint64_t seq = chat->head; seq > 0 && (chat->members & MODEL_BIT(user)); seq--) {
        if (!is_last_reply(chat, seq) || !sim_model_in_history(chat, user, seq)) {
            continue;
        }
        const Client__ActiveThread *is = n < list->n_threads ? list->threads[n] : NULL;
        const Client__Sent *sent = sim_sent(chat->entries[seq].op);
        if (!is || is->thread != chat->entries[seq].thread || is->last_seq != seq ||
            (sent && is->last_ms != sent->ts_ms)) {
            sim_violation(m->s, "model: active thread %zu of %s lacks the reply %" PRIu64 " for %s", n, id, seq,
                          c->user);
            return;
        }
        n++;
    }
    if (n != list->n_threads) {
        sim_violation(m->s, "model: %s has %zu active threads for %s; the model has %zu", id, list->n_threads, c->user,
                      n);
    }
}

/* ---- reading everything ---- */

static const Client__ThreadState *unread_thread(const sim_client *c)
{
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__ThreadState *state = c->got[i].message->thread_state;
        if (state && (state->unread || state->mentions) && state == sim_thread(c, state->chat, state->thread)) {
            return state;
        }
    }
    return NULL;
}

static void read_one_by_one(sim_client *c)
{
    for (const Client__ThreadState *state; (state = unread_thread(c)) != NULL;) {
        if (!answered(sim_thread_read(c, state->chat, state->thread, state->last_seq)) ||
            !SIM_WAIT(c->s, ANSWER_MS, sim_thread(c, state->chat, state->thread) != state)) {
            sim_violation(c->s, "model: %s cannot read the thread %s %" PRIu64, c->name, state->chat, state->thread);
            return;
        }
    }
}

void sim_model_check_reading_everything(const model *m)
{
    for (size_t user = 0; user < m->n_users; user++) {
        if (user % 2 == 0) {
            read_one_by_one(m->connected[user]);
        }
        (void)answered(sim_read_all(m->connected[user]));
    }
    sim_run(m->s, 1000);
    for (size_t user = 0; user < m->n_users; user++) {
        if (!SIM_WAIT(m->s, ANSWER_MS, !unread_thread(m->connected[user]) && !unread_thread(m->offline[user]))) {
            sim_violation(m->s, "model: %s has read everything, but has an unread thread", m->connected[user]->user);
        }
        sim_check_totals(m->s, m->connected[user], (Client__UnreadTotals)CLIENT__UNREAD_TOTALS__INIT);
    }
}

/* ---- the timeline ---- */

static bool is_in_timeline(const model_chat *chat, size_t user, uint64_t seq)
{
    const model_entry *e = &chat->entries[seq];
    Client__Request__BodyCase type = e->op->request->body_case;
    bool membership = type == CLIENT__REQUEST__BODY_CHAT_ADD || type == CLIENT__REQUEST__BODY_CHAT_REMOVE ||
                      type == CLIENT__REQUEST__BODY_CHAT_LEAVE;
    return sim_model_in_history(chat, user, seq) && (e->text ? !e->thread_only : membership || seq == 1);
}

/* Returns the nearest seq of the timeline after `seq` or before it, or 0. */
static uint64_t next_in_timeline(const model_chat *chat, size_t user, uint64_t seq, bool forward)
{
    do {
        seq = forward ? seq + 1 : seq - 1;
    } while (seq > 0 && seq <= chat->head && !is_in_timeline(chat, user, seq));
    return seq <= chat->head ? seq : 0;
}

void sim_model_check_timeline(const model *m, size_t user, sim_client *c, const Client__Summary *summary)
{
    const model_chat *chat = sim_model_chat(m, summary->chat);
    bool forward = sim_random(m->s, 2);
    uint64_t at = 0, due = next_in_timeline(chat, user, forward ? 0 : chat->head + 1, forward);
    if (summary->last->thread_only || summary->last->seq < next_in_timeline(chat, user, chat->head + 1, false)) {
        sim_violation(m->s, "model: %s lists %s with the entry %" PRIu64, c->name, chat->id, summary->last->seq);
    }
    for (bool more = true; more;) {
        const sim_op *op = sim_timeline(c, chat->id, forward, at, PAGE);
        if (!answered(op)) {
            return;
        }
        const Client__Page *page = op->answer->page;
        more = page->has_more && page->n_messages > 0;
        for (size_t i = 0; i < page->n_messages; i++) {
            at = page->messages[forward ? i : page->n_messages - 1 - i]->seq;
            if (at != due) {
                sim_violation(m->s, "model: the timeline of %s shows %" PRIu64 " to %s; the model has %" PRIu64,
                              chat->id, at, c->user, due);
                return;
            }
            due = next_in_timeline(chat, user, at, forward);
        }
    }
    if (due != 0) {
        sim_violation(m->s, "model: the timeline of %s lacks %" PRIu64 " for %s", chat->id, due, c->user);
    }
}
