/* The webhook scheduler. It assigns webhook jobs to push nodes and retries failures with exponential backoff.
 * push/webhook.c makes the HTTP requests. */
#include "store/webhooks/webhooks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/backoff.h"
#include "mesh/log.h"
#include "mesh/num.h"
#include "mesh/utf8.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/read_webhook_job.h"
#include "store/webhooks/webhooks_state.h"

/* ---- queues ---- */

static struct hook_list *list_of(hook_queue *q, const hook_chat *chat)
{
    switch (chat->state) {
    case HOOK_WAITS:
        return &q->waits;
    case HOOK_OUT:
        return &q->out;
    case HOOK_TO_LOG:
        return &q->to_log;
    case HOOK_READY:
    case HOOK_DUE:
    case HOOK_LOGGED:
    default:
        return NULL;
    }
}

static void update_shares(hook_queue *q, hook_chat *chat)
{
    const bool is_out = chat->state == HOOK_OUT;
    if (is_out) {
        mesh_fair_queue_set(&chat->share, MESH_FAIR_RUNNING);
    } else {
        mesh_fair_queue_set(&chat->share, chat->state == HOOK_READY ? MESH_FAIR_WAITING : MESH_FAIR_IDLE);
    }
    if (chat->state != HOOK_DUE && !(is_out && chat->failures > 0)) {
        mesh_fair_queue_remove(q->retries, &chat->retry);
        return;
    }
    if (chat->retry.state == MESH_FAIR_IDLE) {
        mesh_fair_queue_add(q->retries, &chat->retry, chat->owner, chat);
    }
    mesh_fair_queue_set(&chat->retry, is_out ? MESH_FAIR_RUNNING : MESH_FAIR_WAITING);
}

/* Changes a chat's state and moves the chat to the list for that state. All transitions use this function. `due` is the
 * end of the backoff after a failure (HOOK_WAITS), or the deadline for the push node's response (HOOK_OUT). */
static void move(hook_queue *q, hook_chat *chat, hook_state state, mesh_ms due)
{
    struct hook_list *list = list_of(q, chat);
    if (list != NULL) {
        TAILQ_REMOVE(list, chat, link);
    }
    chat->state = state;
    chat->due = due;
    update_shares(q, chat);
    list = list_of(q, chat);
    if (list == NULL) {
        return;
    }
    hook_chat *before = TAILQ_LAST(list, hook_list);
    while (before != NULL && before->due > due) {
        before = TAILQ_PREV(before, hook_list, link);
    }
    if (before != NULL) {
        TAILQ_INSERT_AFTER(list, before, chat, link);
    } else {
        TAILQ_INSERT_HEAD(list, chat, link);
    }
}

static void forget(hook_queue *q, hook_chat *chat)
{
    move(q, chat, HOOK_LOGGED, 0);
    mesh_fair_queue_remove(q->shares, &chat->share);
    mesh_table_remove(q->chats, mesh_table_str(chat->id));
    mesh_buf_fini(&chat->done);
    free(chat);
}

/* Makes the chat ready, behind the other chats of the user who caused its next event. */
static void requeue(hook_queue *q, hook_chat *chat)
{
    mesh_fair_queue_remove(q->shares, &chat->share);
    chat->owner.user = chat->next_user;
    mesh_fair_queue_add(q->shares, &chat->share, chat->owner, chat);
    move(q, chat, HOOK_READY, 0);
}

static uint64_t unknown_user(void)
{
    return mesh_fair_queue_owner("", "").user;
}

static bool can_forget(const void *data)
{
    const hook_chat *chat = data;
    return chat->state == HOOK_READY || chat->state == HOOK_WAITS || chat->state == HOOK_DUE;
}

/* Returns true if a chat of this owner fits. A chat that is left out keeps its rows, so a later scan finds it. */
static bool make_room(hook_queue *q, mesh_fair_owner owner)
{
    if (mesh_table_size(q->chats) < STORE_WEBHOOKS_CHATS) {
        return true;
    }
    q->rescan = true;
    hook_chat *chat = mesh_fair_queue_excess(q->shares, owner, can_forget);
    if (chat == NULL) {
        return false;
    }
    forget(q, chat);
    return true;
}

void store_webhooks_add(hook_queue *q, const char *id, const char *user)
{
    const mesh_fair_owner owner = mesh_fair_queue_owner(id, user);
    hook_chat *chat = mesh_table_get(q->chats, mesh_table_str(id));
    if (chat != NULL) { /* its rows are checked again before it leaves the queue */
        if (user[0] != '\0' && chat->next_user == unknown_user()) {
            chat->next_user = owner.user;
            if (chat->state == HOOK_READY) {
                requeue(q, chat);
            }
        }
        return;
    }
    if (!make_room(q, owner)) {
        return;
    }
    size_t size = strlen(id) + 1;
    chat = mesh_alloc(sizeof *chat + size);
    memcpy(chat->id, id, size);
    mesh_table_put(q->chats, mesh_table_str(chat->id), chat);
    chat->max_events = STORE_WEBHOOK_QUEUE_EVENTS;
    chat->state = HOOK_LOGGED;
    chat->owner = owner;
    chat->next_user = owner.user;
    requeue(q, chat);
}

static void queue_open(store_webhooks *h, hook_queue *q, const char *name)
{
    *q = (hook_queue){ .scanning = true };
    (void)snprintf(q->name, sizeof q->name, "%s", name);
    q->chats = mesh_table_new_seeded(mesh_rand_next(&h->rand));
    q->shares = mesh_fair_queue_new(h->fsm->hash_key);
    q->retries = mesh_fair_queue_new(h->fsm->hash_key);
    TAILQ_INIT(&q->waits);
    TAILQ_INIT(&q->out);
    TAILQ_INIT(&q->to_log);
}

static void queue_close(hook_queue *q)
{
    hook_chat *chat;
    while (q->name[0] != '\0' && (chat = mesh_table_take(q->chats)) != NULL) {
        mesh_buf_fini(&chat->done);
        free(chat);
    }
    mesh_table_destroy(&q->chats);
    mesh_fair_queue_destroy(&q->shares);
    mesh_fair_queue_destroy(&q->retries);
    q->name[0] = '\0';
}

static hook_queue *find(store_webhooks *h, const char *name)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        if (h->queues[i].name[0] != '\0' && strcmp(h->queues[i].name, name) == 0) {
            return &h->queues[i];
        }
    }
    return NULL;
}

/* Opens and closes queues so that each webhook recorded in the Raft log has exactly one. */
static void sync_queues(store_webhooks *h)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        if (h->queues[i].name[0] != '\0' && store_webhook_queue_find(h->fsm, h->queues[i].name) == NULL) {
            queue_close(&h->queues[i]);
            h->drop_at = 0;
            h->cleaning = true;
            h->clean_cursor.size = 0;
        }
    }
    for (size_t i = 0; i < h->fsm->n_hooks; i++) {
        size_t at = 0;
        while (find(h, h->fsm->hooks[i].name) == NULL) {
            if (h->queues[at].name[0] == '\0') {
                queue_open(h, &h->queues[at], h->fsm->hooks[i].name);
            }
            at++;
        }
    }
}

store_webhooks *store_webhooks_new(store_fsm *fsm, uint64_t seed)
{
    store_webhooks *h = mesh_alloc(sizeof *h);
    h->fsm = fsm;
    /* A trial copy starts no job, so its events stay pending. */
    h->concurrency = mesh_conf_int(fsm->conf, "cluster.trial") != 0
                         ? 0
                         : (size_t)mesh_conf_int(fsm->conf, "push.webhook_concurrency");
    h->corr = seed;
    h->rand.state = seed;
    return h;
}

void store_webhooks_destroy(store_webhooks **h_p)
{
    store_webhooks *h = *h_p;
    if (h == NULL) {
        return;
    }
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        queue_close(&h->queues[i]);
    }
    mesh_buf_fini(&h->cleanup_msg);
    for (size_t i = 0; i < STORE_WEBHOOKS_TURN; i++) {
        mesh_buf_fini(&h->undelivered[i]);
    }
    free(h);
    *h_p = NULL;
}

void store_webhooks_noted(store_webhooks *h)
{
    for (const store_webhook_pending *hooked = h->fsm->entry.webhook_chats; hooked != NULL; hooked = hooked->next) {
        hook_queue *q = find(h, hooked->hook);
        /* If the webhook has no queue yet, store_webhooks_turn creates one, and its initial scan finds this chat. */
        if (q != NULL) {
            store_webhooks_add(q, hooked->chat, hooked->user);
        }
    }
}

/* ---- responses ---- */

static void set_slow(hook_queue *q, uint64_t user, bool is_slow)
{
    uint64_t *place = &q->slow_users[user % STORE_WEBHOOKS_SLOW_USERS];
    if (is_slow || *place == user) {
        *place = is_slow ? user : 0;
    }
}

static mesh_ms backoff_ms(store_webhooks *h, const hook_queue *q, unsigned failures, mesh_time now)
{
    bool dead = q->failures >= STORE_WEBHOOKS_FAILURES && now.wall - q->failing_since >= STORE_WEBHOOKS_DEAD_MS;
    mesh_ms pause = dead ? STORE_WEBHOOKS_DEAD_BACKOFF_MS
                         : mesh_backoff(STORE_WEBHOOKS_BACKOFF_MS, STORE_WEBHOOKS_BACKOFF_MAX_MS, failures - 1);
    return pause + (mesh_ms)mesh_rand_below(&h->rand, (uint64_t)pause / 4 + 1);
}

/* Returns the failed chat that is retried next, or NULL. */
static hook_chat *next_retry(const hook_queue *q)
{
    hook_chat *chat = mesh_fair_queue_next(q->retries);
    return chat != NULL ? chat : TAILQ_FIRST(&q->waits);
}

/* Resets the failure state after a successful delivery. If the webhook was paused, its waiting chats are retried
 * immediately. */
static void recover(hook_queue *q)
{
    hook_chat *chat;
    while (q->failures >= STORE_WEBHOOKS_FAILURES && (chat = next_retry(q)) != NULL) {
        move(q, chat, HOOK_READY, 0);
    }
    if (q->failures >= STORE_WEBHOOKS_FAILURES) {
        mesh_log(MESH_INFO, "hook_back", "hook=%s", q->name);
    }
    q->failures = 0;
    q->suspects = (mesh_suspects){ 0 };
    q->failing_since = 0;
    q->paused_until = 0;
}

/* Retries the webhook now: cancels its pause and the backoff of each of its chats. The failure count is kept. A webhook
 * that was paused therefore still sends only one delivery at a time until one succeeds, and another failure increases
 * the backoff from its previous value. */
void store_webhooks_retry(store_webhooks *h, const char *name)
{
    hook_queue *q = name[0] != '\0' ? find(h, name) : NULL;
    if (q == NULL) {
        return;
    }
    for (hook_chat *chat = TAILQ_FIRST(&q->waits); chat != NULL; chat = TAILQ_NEXT(chat, link)) {
        chat->due = 0;
    }
    q->paused_until = 0;
}

/* Returns true if this failed delivery counts toward pausing the whole webhook.
 *
 * If the request reached the backend, its events may be the cause. Each chat and each user then counts only once.
 *
 * While the webhook is paused, only the failure of a job that probes the backend after the pause counts. */
static bool counts(hook_queue *q, const hook_chat *chat, mesh_time now)
{
    if (q->failures >= STORE_WEBHOOKS_FAILURES) {
        return now.mono >= q->paused_until;
    }
    return q->unreachable ||
           (chat->failures == 0 && mesh_suspects_add(&q->suspects, chat->user, STORE_WEBHOOKS_FAILURES));
}

static void fail(store_webhooks *h, hook_queue *q, hook_chat *chat, const Mesh__HookAnswer *answer, mesh_time now)
{
    mesh_stats_add(h->fsm->stats, STORE_M_HOOK_FAILED, 1);
    q->unreachable = !answer->answered && !answer->interrupted;
    if (!q->unreachable) { /* not only after 413: a large batch can also cause a timeout, a reset or a 500 */
        chat->max_events = (chat->events + 1) / 2;
    }
    if (answer->too_large && !chat->truncated) {
        chat->truncated = chat->events == 1;
        move(q, chat, HOOK_READY, 0);
        return;
    }
    chat->truncated = false; /* the backend's limit may be raised before the retry */
    bool says = counts(q, chat, now);
    q->failures += says ? 1 : 0;
    q->failing_since = q->failing_since != 0 ? q->failing_since : now.wall;
    q->error_at = now.wall;
    mesh_utf8_format(q->error, sizeof q->error, "%s", answer->reason);
    chat->failing_since = chat->failures == 0 ? now.wall : chat->failing_since;
    move(q, chat, HOOK_WAITS, now.mono + backoff_ms(h, q, chat->failures + 1, now));
    chat->failures++;
    if (says && q->failures >= STORE_WEBHOOKS_FAILURES) {
        if (q->failures == STORE_WEBHOOKS_FAILURES) {
            mesh_log(MESH_WARN, "hook_failing", "hook=%s reason=%s next=%s", q->name, q->error,
                     "no events are lost: delivery is retried with exponential backoff; see parley hooks");
        }
        q->paused_until = now.mono + backoff_ms(h, q, q->failures - STORE_WEBHOOKS_FAILURES + 1, now);
    }
}

/* Records a successful delivery that took `took` ms. */
static void note_answer(hook_queue *q, mesh_ms took, mesh_time now)
{
    q->answer_ms = q->ok_at == 0 ? took : (7 * q->answer_ms + took) / 8;
    q->ok_at = now.wall;
}

void store_webhooks_answered(store_webhooks *h, mesh_peer from, uint64_t corr, const Mesh__HookAnswer *answer,
                             mesh_time now)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        hook_queue *q = &h->queues[i];
        hook_chat *chat = q->name[0] != '\0' ? TAILQ_FIRST(&q->out) : NULL;
        while (chat != NULL && (chat->corr != corr || chat->node != from)) {
            chat = TAILQ_NEXT(chat, link);
        }
        if (chat == NULL) {
            continue;
        }
        mesh_ms took = now.mono - (chat->due - STORE_WEBHOOKS_TIMEOUT_MS);
        set_slow(q, chat->user, answer->interrupted || took >= STORE_WEBHOOKS_SLOW_MS);
        if (answer->ok) {
            recover(q);
            note_answer(q, took, now);
            mesh_stats_add(h->fsm->stats, STORE_M_HOOK_EVENTS, chat->events);
            move(q, chat, HOOK_TO_LOG, 0);
            chat->failures = 0;
            chat->truncated = false;
            chat->max_events = mesh_min(2 * chat->max_events, STORE_WEBHOOK_QUEUE_EVENTS);
        } else {
            fail(h, q, chat, answer, now);
        }
    }
}

void store_webhooks_down(store_webhooks *h, mesh_peer node)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        hook_queue *q = &h->queues[i];
        hook_chat *next;
        for (hook_chat *chat = q->name[0] != '\0' ? TAILQ_FIRST(&q->out) : NULL; chat != NULL; chat = next) {
            next = TAILQ_NEXT(chat, link);
            if (chat->node == node) {
                move(q, chat, HOOK_READY, 0);
            }
        }
    }
}

/* ---- messages for the Raft log ---- */

bool store_webhooks_log(store_webhooks *h, mesh_slice *packed_p)
{
    if (h->cleanup_msg.size > 0) {
        *packed_p = mesh_buf_slice(&h->cleanup_msg);
        /* Clear the size so that the message is returned only once. Its bytes stay valid for the caller until the next
         * scan step. */
        h->cleanup_msg.size = 0;
        return true;
    }
    if (h->n_undelivered > 0) {
        *packed_p = mesh_buf_slice(&h->undelivered[--h->n_undelivered]);
        return true;
    }
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        hook_queue *q = &h->queues[i];
        hook_chat *chat = q->name[0] != '\0' ? TAILQ_FIRST(&q->to_log) : NULL;
        if (chat != NULL) {
            move(q, chat, HOOK_LOGGED, 0);
            *packed_p = mesh_buf_slice(&chat->done);
            return true;
        }
    }
    return false;
}

void store_webhooks_applied(store_webhooks *h, const Mesh__HookDone *done)
{
    hook_queue *q = find(h, done->hook);
    hook_chat *chat = q != NULL ? mesh_table_get(q->chats, mesh_table_str(done->chat)) : NULL;
    if (chat != NULL && chat->state == HOOK_LOGGED) {
        requeue(q, chat);
    }
}

/* ---- work done in each event loop iteration ---- */

/* Chooses a push node, round-robin. Returns MESH_NO_PEER if none is connected. */
static mesh_peer choose_node(store_webhooks *h, const uint64_t *up)
{
    size_t n = mesh_conf_nodes(h->fsm->conf);
    for (size_t i = 0; i < n; i++) {
        mesh_peer peer = (mesh_peer)(h->turn++ % n);
        if (up[peer] != 0 && mesh_conf_node(h->fsm->conf, peer)->role == MESH_PUSH) {
            return peer;
        }
    }
    return MESH_NO_PEER;
}

static uint64_t user_of(const Mesh__HookJob *job)
{
    return mesh_suspects_id(job->n_entries > 0 ? job->entries[0]->sender : job->news[0]->user);
}

static void send_job(store_webhooks *h, hook_queue *q, hook_chat *chat, mesh_peer to, Mesh__HookJob *job, mesh_time now,
                     mesh_out *out)
{
    chat->node = to;
    chat->corr = ++h->corr != 0 ? h->corr : ++h->corr;
    chat->events = job->n_entries + job->n_news;
    chat->user = user_of(job);
    chat->next_user = unknown_user();
    mesh_fair_queue_note_user(q->shares, chat->user, now.mono);
    job->truncated = chat->truncated;
    move(q, chat, HOOK_OUT, now.mono + STORE_WEBHOOKS_TIMEOUT_MS);
    MESH_MSG(msg, HOOK_JOB, hook_job, job);
    msg.corr = chat->corr;
    msg.key = job->chat;
    mesh_out_put(out, to, &msg);
    mesh_stats_add(h->fsm->stats, STORE_M_HOOK_JOBS, 1);
}

/* Sends the chat's pending events, if any, to the push node `to`. */
static void assign_job(store_webhooks *h, hook_queue *q, hook_chat *chat, mesh_peer to, mesh_time now,
                       mesh_arena *arena, mesh_out *out)
{
    Mesh__HookJob *job;
    Mesh__HookDone *done;
    mesh_arena_reset(arena);
    mesh_err err = store_read_webhook_job(h->fsm, arena, q->name, chat->id, chat->max_events, &job, &done);
    if (err != MESH_OK || done == NULL) {
        h->fsm->error = err != MESH_OK ? MESH_CORRUPT : h->fsm->error;
        forget(q, chat);
        return;
    }
    MESH_MSG(msg, HOOK_DONE, hook_done, done);
    msg.key = chat->id;
    mesh_buf_clear(&chat->done);
    mesh_wire_pack(&msg, &chat->done);
    if (job == NULL) {
        move(q, chat, HOOK_TO_LOG, 0);
    } else {
        send_job(h, q, chat, to, job, now, out);
    }
}

static void take_due(store_webhooks *h, hook_queue *q, mesh_time now)
{
    static char why[] = "no response from a push node";
    hook_chat *chat;
    Mesh__HookAnswer silence = MESH__HOOK_ANSWER__INIT;
    silence.reason = why;
    while ((chat = TAILQ_FIRST(&q->out)) != NULL && chat->due <= now.mono) {
        fail(h, q, chat, &silence, now);
    }
    while ((chat = TAILQ_FIRST(&q->waits)) != NULL && chat->due <= now.mono) {
        move(q, chat, HOOK_DUE, chat->due);
    }
}

/* Returns `chat`, or NULL if its user is slow and must leave the remaining slots free for other active users. */
static hook_chat *within_share(const store_webhooks *h, const hook_queue *q, hook_chat *chat, mesh_ms now)
{
    if (chat == NULL || q->slow_users[chat->owner.user % STORE_WEBHOOKS_SLOW_USERS] != chat->owner.user ||
        !mesh_fair_queue_is_shared(q->shares, now)) {
        return chat;
    }
    return mesh_fair_queue_user_running(&chat->share) < h->concurrency - h->concurrency / 4 ? chat : NULL;
}

/* Returns the chat that gets the next job, and sets *at_p to the earliest time for it. Returns NULL if there is none or
 * if a job must finish first. Retries use at most half of the concurrency, because they may all time out again. */
static hook_chat *next_chat(const store_webhooks *h, const hook_queue *q, mesh_ms now, mesh_ms *at_p)
{
    bool paused = q->failures >= STORE_WEBHOOKS_FAILURES, all_wait = paused && q->unreachable;
    size_t n_out = mesh_fair_queue_running(q->shares), n_retries = mesh_fair_queue_running(q->retries);
    bool may_retry = n_retries < (paused ? 1 : (h->concurrency + 1) / 2);
    hook_chat *retry = may_retry ? within_share(h, q, next_retry(q), now) : NULL;
    hook_chat *ready = within_share(h, q, mesh_fair_queue_next(q->shares), now);
    mesh_ms retry_at = retry != NULL ? mesh_later(retry->due, q->paused_until) : MESH_NEVER;
    mesh_ms ready_at = ready != NULL ? mesh_later(now, all_wait ? q->paused_until : 0) : MESH_NEVER;
    if (n_out >= (all_wait ? 1 : h->concurrency)) {
        return NULL;
    }
    /* With no job in flight, a ready chat goes first. Otherwise retries could occupy the only slot forever. */
    bool retries = n_out == 0 ? mesh_later(retry_at, now) < ready_at : retry_at <= ready_at;
    *at_p = retries ? retry_at : ready_at;
    return retries ? retry : ready;
}

static mesh_ms turn_queue(store_webhooks *h, hook_queue *q, const uint64_t *up, mesh_time now, mesh_arena *arena,
                          mesh_out *out)
{
    take_due(h, q, now);
    mesh_ms at, next = store_webhooks_scan_turn(h, q, now);
    hook_chat *chat;
    for (size_t n = 0; (chat = next_chat(h, q, now.mono, &at)) != NULL; n++) {
        if (at > now.mono || n == STORE_WEBHOOKS_TURN) {
            next = mesh_earlier(next, mesh_later(at, now.mono));
            break;
        }
        mesh_peer node = choose_node(h, up);
        if (node == MESH_NO_PEER) {
            break; /* No push node is connected. The scheduler runs again when one connects. */
        }
        assign_job(h, q, chat, node, now, arena, out);
    }
    return TAILQ_EMPTY(&q->out) ? next : mesh_earlier(next, TAILQ_FIRST(&q->out)->due);
}

mesh_ms store_webhooks_turn(store_webhooks *h, const uint64_t *up, mesh_time now, mesh_arena *arena, mesh_out *out)
{
    sync_queues(h);
    mesh_ms next = mesh_earlier(store_webhooks_clean_turn(h, now), store_webhooks_undelivered_turn(h, now));
    for (size_t i = 0; i < MESH_HOOKS_MAX; i++) {
        if (h->queues[i].name[0] != '\0') {
            next = mesh_earlier(next, turn_queue(h, &h->queues[i], up, now, arena, out));
        }
    }
    return next;
}
