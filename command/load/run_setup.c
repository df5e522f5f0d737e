/* Creates the chats of a test. Setup requests are numbered. Each is idempotent, so it is retried until it succeeds.
 *
 * Request n creates chat n. A channel needs further requests, which run in stages: add the other posters (the users
 * who will post), promote each to admin, and add the subscribers in batches. The posters take turns sending the
 * batches, so that the batches do not all count against one user's rate limit and quotas. */
#include <stdio.h>

#include "command/load/run_state.h"

#define BATCH 1000 /* the most users that one request can add */

typedef struct user_list {
    char names[BATCH][LOAD_USER_SIZE];
    char *users[BATCH];
} user_list;

/* Returns the number of the first request that adds subscribers. */
static unsigned first_batch(const load_run *run)
{
    return run->plan.posters > 1 ? 1 + run->plan.posters : 1;
}

unsigned load_run_setup_total(const load_run *run)
{
    return run->plan.scenario->channel ? first_batch(run) + (run->plan.subscribers + BATCH - 1) / BATCH
                                       : load_plan_chats(&run->plan);
}

static char **list_users(const load_run *run, unsigned first, size_t n, user_list *list)
{
    for (unsigned i = 0; i < n; i++) {
        (void)snprintf(list->names[i], LOAD_USER_SIZE, "%s%u", run->prefix, first + i);
        list->users[i] = list->names[i];
    }
    return list->users;
}

static uint64_t create_chat(load_run *run, const load_task *task, char *id, user_list *list)
{
    load_chat chat = load_plan_chat(&run->plan, task->number);
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    create.client_msg_id = id;
    create.kind = chat.group ? CLIENT__CHAT_KIND__CHAT_KIND_GROUP : CLIENT__CHAT_KIND__CHAT_KIND_DIRECT;
    create.name = chat.group ? "Load test" : "";
    create.channel = run->plan.scenario->channel;
    create.n_members = create.channel ? 0 : chat.members - 1;
    create.members = list_users(run, chat.first + 1, create.n_members, list);
    LOAD_REQUEST(request, CHAT_CREATE, chat_create, &create);
    return driver_request(run->driver, task->conn, &request);
}

static uint64_t add_users(load_run *run, const load_task *task, char *id, user_list *list)
{
    const load_plan *p = &run->plan;
    bool posters = task->number < first_batch(run);
    unsigned added = posters ? 0 : (task->number - first_batch(run)) * BATCH;
    Client__ChatAdd add = CLIENT__CHAT_ADD__INIT;
    add.chat = run->chat_ids[0];
    add.client_msg_id = id;
    add.n_members = posters ? p->posters - 1 : p->subscribers - added < BATCH ? p->subscribers - added : BATCH;
    add.members = list_users(run, posters ? 1 : p->posters + added, add.n_members, list);
    LOAD_REQUEST(request, CHAT_ADD, chat_add, &add);
    return driver_request(run->driver, task->conn, &request);
}

static uint64_t promote(load_run *run, const load_task *task, char *id, user_list *list)
{
    Client__ChatRole role = CLIENT__CHAT_ROLE__INIT;
    role.chat = run->chat_ids[0];
    role.client_msg_id = id;
    role.user = list_users(run, task->number - 1, 1, list)[0];
    role.role = CLIENT__ROLE__ROLE_ADMIN;
    LOAD_REQUEST(request, CHAT_ROLE, chat_role, &role);
    return driver_request(run->driver, task->conn, &request);
}

static uint64_t send_task(load_run *run, const load_task *task)
{
    user_list list;
    char id[24];
    (void)snprintf(id, sizeof id, "setup-%u", task->number);
    if (!run->plan.scenario->channel || task->number == 0) {
        return create_chat(run, task, id, &list);
    }
    return task->number > 1 && task->number < first_batch(run) ? promote(run, task, id, &list)
                                                               : add_users(run, task, id, &list);
}

static bool may_start_next(const load_run *run)
{
    unsigned next = run->tasks_started, running = next - run->tasks_done;
    if (!run->plan.scenario->channel) {
        return next < load_run_setup_total(run);
    }
    return next < load_run_setup_total(run) && running < (next <= first_batch(run) ? 1 : run->plan.posters);
}

static unsigned user_of_task(const load_run *run, unsigned number)
{
    if (!run->plan.scenario->channel) {
        return load_plan_chat(&run->plan, number).first;
    }
    return number < first_batch(run) ? 0 : number % run->plan.posters;
}

void load_run_setup_turn(load_run *run, uint64_t now)
{
    for (load_task *task = run->tasks; task < run->tasks + LOAD_SETUP_WINDOW; task++) {
        if (task->conn == NULL && may_start_next(run)) {
            unsigned number = run->tasks_started++;
            *task = (load_task){ .conn = driver_get(run->driver, user_of_task(run, number) * run->plan.devices),
                                 .number = number };
        }
        if (task->conn != NULL && task->request == 0 && task->due_us <= now && task->conn->state == DRIVER_LIVE) {
            task->request = send_task(run, task);
        }
    }
}

static load_task *find_task(load_run *run, const driver_conn *c, uint64_t request)
{
    for (load_task *task = run->tasks; request != 0 && task < run->tasks + LOAD_SETUP_WINDOW; task++) {
        if (task->conn == c && task->request == request) {
            return task;
        }
    }
    return NULL;
}

void load_run_setup_done(load_run *run, const driver_conn *c, const Client__Event *event)
{
    load_task *task = find_task(run, c, event->id);
    if (task == NULL) {
        return;
    }
    if (task->number < load_plan_chats(&run->plan)) {
        (void)snprintf(run->chat_ids[task->number], sizeof *run->chat_ids, "%s", event->ack->chat);
    }
    run->channel_head = event->ack->seq > run->channel_head ? event->ack->seq : run->channel_head;
    run->tasks_done++;
    task->conn = NULL;
}

void load_run_setup_error(load_run *run, const driver_conn *c, const Client__Event *event, uint64_t now)
{
    load_task *task = find_task(run, c, event->id);
    if (task != NULL) {
        uint64_t wait = load_run_retry_us(run, event->error);
        task->request = 0;
        task->due_us = now + wait;
        run->failed = run->failed || wait == 0;
    }
}

void load_run_setup_live(load_run *run, const driver_conn *c)
{
    for (load_task *task = run->tasks; task < run->tasks + LOAD_SETUP_WINDOW; task++) {
        task->request = task->conn == c ? 0 : task->request;
    }
}
