/* Each held request is in its user's queue, and in one of three states:
 *
 *   WARMING  Its jobs are running. It becomes READY when the last one has finished.
 *   READY    It is in the list of its priority, and waits for the loop. Its next step is another round, after which it
 *            is WARMING. Without one it is resumed if it is the first of its queue, and is BLOCKED otherwise.
 *   BLOCKED  Its rows are warm. It becomes READY when the request before it has left the queue. */
#include "store/core/held.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"
#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"
#include "store/kv/leveldb/kv_warm.h"

#define QUEUE_NAME_SIZE (MESH_QID_MAX + 2)

typedef enum item_state { WARMING, READY, BLOCKED } item_state;

typedef struct item {
    store_warming_task task; /* first, so that a pointer to it is a pointer to the item */
    item_state state;
    struct queue *queue;
    STAILQ_ENTRY(item) in_queue, in_ready;
    store_held_resume *resume;
    mesh_peer from;
    uint64_t corr;
    uint64_t work; /* of its warming; charged after it has run, so that the charge cannot make it fail */
    size_t size;
    uint8_t packed[];
} item;

typedef STAILQ_HEAD(items, item) items;

typedef struct queue {
    items requests; /* never empty */
    size_t bytes;
    char user[];
} queue;

struct store_held {
    store_core *core;
    mesh_table *queues; /* by user */
    items ready[STORE_PRIORITIES];
    size_t n, n_ready, bytes;
    uint64_t steps;
    mesh_arena *arena; /* for the request of the current step */
};

static void clear_ready(store_held *held)
{
    for (size_t i = 0; i < STORE_PRIORITIES; i++) {
        STAILQ_INIT(&held->ready[i]);
    }
    held->n_ready = 0;
}

store_held *store_held_new(store_core *core)
{
    store_held *held = mesh_alloc(sizeof *held);
    held->core = core;
    held->queues = mesh_table_new(mesh_conf_hash_key(core->conf));
    held->arena = mesh_arena_new();
    clear_ready(held);
    return held;
}

/* ---- queues ---- */

/* Returns the ID whose requests keep their order. A store does not know sessions, so this is the session's user. The
 * requests of an API key are independent HTTP requests, and need not wait for each other. */
static const char *requester(const Mesh__Msg *msg)
{
    if (msg->payer != NULL) {
        return msg->payer->user;
    }
    const char *user = mesh_msg_body_text(msg, "user");
    return user[0] != '\0' && msg->api_key == NULL ? user : msg->key;
}

/* Appends keep their order by chat. A batch of notices has a user's ID there, but must not delay that user. */
static mesh_slice queue_name(const Mesh__Msg *msg, char name[QUEUE_NAME_SIZE])
{
    if (msg->body_case != MESH__MSG__BODY_APPEND) {
        return mesh_table_str(requester(msg));
    }
    (void)snprintf(name, QUEUE_NAME_SIZE, "/%s", msg->append->entry->chat);
    return mesh_table_str(name);
}

static size_t size_of(const item *it)
{
    return sizeof *it + it->size;
}

static void enqueue(store_held *held, queue *q, mesh_slice user, item *it)
{
    if (q == NULL) {
        q = mesh_alloc(sizeof *q + user.size + 1);
        memcpy(q->user, user.data, user.size);
        STAILQ_INIT(&q->requests);
        mesh_table_put(held->queues, mesh_table_str(q->user), q);
    }
    STAILQ_INSERT_TAIL(&q->requests, it, in_queue);
    it->queue = q;
    q->bytes += size_of(it);
    held->bytes += size_of(it);
    held->n++;
}

/* Removes the queue's first request. Returns the next one, or frees the queue and returns NULL. */
static item *dequeue(store_held *held, queue *q)
{
    const item *it = STAILQ_FIRST(&q->requests);
    STAILQ_REMOVE_HEAD(&q->requests, in_queue);
    q->bytes -= size_of(it);
    held->bytes -= size_of(it);
    held->n--;
    item *next = STAILQ_FIRST(&q->requests);
    if (next == NULL) {
        free(mesh_table_remove(held->queues, mesh_table_str(q->user)));
    }
    return next;
}

static void make_ready(store_warming_task *task, void *arg)
{
    store_held *held = arg;
    item *it = (item *)task;
    it->state = READY;
    STAILQ_INSERT_TAIL(&held->ready[task->priority], it, in_ready);
    held->n_ready++;
}

/* Returns the list whose first request expires soonest. `list` is the first one that is not empty. */
static items *earliest_deadline(store_held *held, items *list)
{
    for (items *other = list + 1; other < held->ready + STORE_PRIORITIES; other++) {
        if (!STAILQ_EMPTY(other) && STAILQ_FIRST(other)->task.until < STAILQ_FIRST(list)->task.until) {
            list = other;
        }
    }
    return list;
}

static item *take_ready(store_held *held)
{
    items *list = held->ready;
    while (STAILQ_EMPTY(list)) {
        list++;
    }
    if (++held->steps % STORE_HELD_OLDEST_EVERY == 0) {
        list = earliest_deadline(held, list);
    }
    item *it = STAILQ_FIRST(list);
    STAILQ_REMOVE_HEAD(list, in_ready);
    held->n_ready--;
    return it;
}

/* ---- warming ---- */

static void run_round(store_core *core, item *it, const Mesh__Msg *msg)
{
    /* A user who is over the allowance is about to be rejected, and must not cause reads. */
    if (!store_kv_warm_is_on(core->kv) || store_allowance_is_exhausted(core->allowance, msg, core->now.mono)) {
        it->task.is_complete = true;
        return;
    }
    store_prediction p = store_warming_round(core->warming, &it->task);
    store_message_type_predict(&p, msg);
    store_warming_submit(core->warming, &it->task, &p);
    it->work += p.work;
}

static item *item_new(store_held *held, const store_request *request, store_held_resume *resume)
{
    item *it = mesh_alloc(sizeof *it + request->packed.size);
    it->task = (store_warming_task){ .priority = store_message_type_priority(request->msg),
                                     .until = request->until,
                                     .on_round = make_ready,
                                     .arg = held };
    it->resume = resume;
    it->from = request->from;
    it->corr = request->msg->corr;
    it->size = request->packed.size;
    memcpy(it->packed, request->packed.data, it->size);
    return it;
}

static void item_free(store_held *held, item *it)
{
    store_warming_cancel(held->core->warming, &it->task);
    free(it);
}

mesh_err store_held_admit(store_held *held, const store_request *request, store_held_resume *resume)
{
    store_core *core = held->core;
    const bool has_time = store_overload_has_time(&core->overload);
    if (has_time && held->n == 0 && !store_kv_warm_is_on(core->kv)) {
        return MESH_OK;
    }
    char name[QUEUE_NAME_SIZE];
    const mesh_slice user = queue_name(request->msg, name);
    queue *q = mesh_table_get(held->queues, user);
    if (held->bytes >= STORE_HELD_MAX || (q != NULL && q->bytes >= STORE_HELD_MAX / 4) ||
        store_warming_jobs(core->warming) >= STORE_HELD_JOBS_MAX) {
        return MESH_FULL;
    }
    item *it = item_new(held, request, resume);
    if (has_time) {
        run_round(core, it, request->msg);
    }
    if (has_time && it->task.jobs == 0 && q == NULL) {
        item_free(held, it);
        return MESH_OK;
    }
    enqueue(held, q, user, it);
    if (!has_time) {
        make_ready(&it->task, held);
    } else {
        it->state = it->task.jobs > 0 ? WARMING : BLOCKED;
    }
    return MESH_AGAIN;
}

/* ---- the turn ---- */

/* Unpacking cannot fail, because the same bytes were unpacked when the request arrived. */
static const Mesh__Msg *unpack(store_held *held, const item *it)
{
    ProtobufCMessage *message = NULL;
    mesh_arena_reset(held->arena);
    mesh_err err =
        mesh_wire_unpack(&mesh__msg__descriptor, (mesh_slice){ it->packed, it->size }, held->arena, &message);
    assert(err == MESH_OK);
    return (const Mesh__Msg *)message;
}

static void step(store_held *held, item *it)
{
    store_core *core = held->core;
    const bool is_expired = it->task.until <= core->now.mono;
    const Mesh__Msg *msg = is_expired ? NULL : unpack(held, it);
    if (!is_expired && !it->task.is_complete) {
        run_round(core, it, msg);
    }
    if (it->task.jobs > 0 || it != STAILQ_FIRST(&it->queue->requests)) {
        it->state = it->task.jobs > 0 ? WARMING : BLOCKED;
        return;
    }
    item *next = dequeue(held, it->queue);
    if (next != NULL && next->state == BLOCKED) {
        make_ready(&next->task, held);
    }
    if (is_expired) {
        mesh_stats_add(core->stats, STORE_M_GIVEN_UP, 1);
    } else {
        it->resume(core, &(store_request){ it->from, msg, { it->packed, it->size }, it->task.until });
        store_allowance_charge(core->allowance, msg, it->work, core->now.mono);
    }
    item_free(held, it);
}

void store_held_turn(store_held *held)
{
    store_core *core = held->core;
    store_overload_next_phase(&core->overload);
    while (held->n_ready > 0 && store_overload_has_time(&core->overload) && store_core_error(core) == MESH_OK) {
        const uint64_t began_us = store_clock_us(core->overload.clock);
        step(held, take_ready(held));
        store_overload_spend(&core->overload, STORE_COST_REQUEST, began_us, 1);
    }
}

/* ---- dropping requests ---- */

/* A router resends the requests in the order of their rejections, so each user's are rejected in their order. */
static void drop_all(store_held *held, bool responds)
{
    for (queue *q; (q = mesh_table_first(held->queues)) != NULL;) {
        item *it = STAILQ_FIRST(&q->requests);
        (void)dequeue(held, q);
        if (responds) {
            Mesh__Msg nothing = MESH__MSG__INIT;
            nothing.corr = it->corr;
            store_core_refuse(held->core, it->from, &nothing, FAULT_NOT_LEADER);
        }
        item_free(held, it);
    }
    clear_ready(held);
}

void store_held_refuse(store_held *held)
{
    drop_all(held, true);
}

void store_held_destroy(store_held **held_p)
{
    store_held *held = *held_p;
    if (held == NULL) {
        return;
    }
    drop_all(held, false);
    mesh_table_destroy(&held->queues);
    mesh_arena_destroy(&held->arena);
    free(held);
    *held_p = NULL;
}

void store_held_cancel_peer(store_held *held, mesh_peer peer)
{
    for (queue *q = mesh_table_first(held->queues); q != NULL; q = mesh_table_next(held->queues)) {
        for (item *it = STAILQ_FIRST(&q->requests); it != NULL; it = STAILQ_NEXT(it, in_queue)) {
            if (it->from == peer) {
                it->from = MESH_NO_PEER;
            }
        }
    }
}

size_t store_held_count(const store_held *held)
{
    return held->n;
}

size_t store_held_ready(const store_held *held)
{
    return held->n_ready;
}
