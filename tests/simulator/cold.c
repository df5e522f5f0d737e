/* Runs the stores' jobs against an in-memory bucket. A job can take effect after its store has crashed. */
#include "tests/simulator/cold.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/num.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

#define COMMAND_MS 300000
#define POLL_MS 50

typedef struct sim_cold_job {
    struct sim_cold_job *next;
    sim_node *node;
    store_cold_job *job;
} sim_cold_job;

static mesh_rand key_rand;

static void random_key(void *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        ((uint8_t *)bytes)[i] = (uint8_t)mesh_rand_next(&key_rand);
    }
}

/* ---- the bucket ---- */

sim_bucket *sim_bucket_new(uint64_t seed)
{
    sim_bucket *bucket = mesh_alloc(sizeof *bucket);
    bucket->conf = (store_cold_conf){ .enabled = true,
                                      .after_days = 35,
                                      .trash_days = 35,
                                      .verify_days = 30,
                                      .bucket = true,
                                      .cache_bytes = 64 << 20,
                                      .random = random_key };
    key_rand.state = seed;
    return bucket;
}

static void remove_object(sim_object **at)
{
    sim_object *object = *at;
    *at = object->next;
    mesh_buf_fini(&object->bytes);
    free(object);
}

void sim_bucket_destroy(sim_bucket **bucket_p)
{
    sim_bucket *b = *bucket_p;
    if (!b) {
        return;
    }
    while (b->objects || b->owners || b->strays) {
        remove_object(b->objects ? &b->objects : b->owners ? &b->owners : &b->strays);
    }
    free(*bucket_p);
    *bucket_p = NULL;
}

static bool is_owner_job(const store_cold_job *job)
{
    return strncmp(job->name, MESH_OWNER_NAME, strlen(MESH_OWNER_NAME)) == 0;
}

static void transfer(sim *s, const store_cold_job *job, mesh_buf *to, const uint8_t *bytes, size_t size)
{
    mesh_buf_put(to, bytes, size);
    if (size > 0 && !is_owner_job(job) && sim_random(s, 100) < s->conf.bucket->faults.corrupting) {
        /* Reads flip another bit than writes. Otherwise a read could undo the damage of the write that it verifies. */
        to->data[sim_random(s, size)] ^= job->op == STORE_COLD_PUT ? 1 : 2;
    }
}

static void execute(sim *s, sim_bucket *bucket, store_cold_job *job)
{
    sim_object **list = bucket->faults.unmounted ? &bucket->strays
                        : is_owner_job(job)      ? &bucket->owners
                                                 : &bucket->objects;
    sim_object **at = list;
    for (; *at && (strcmp((*at)->name, job->name) != 0 || (is_owner_job(job) && (*at)->seed != s->conf.seed));
         at = &(*at)->next) {
        if (job->op == STORE_COLD_LIST && strncmp((*at)->name, job->name, strlen(job->name)) == 0) {
            store_cold_job_add_object(job, (*at)->name, (*at)->bytes.size);
        }
    }
    if ((job->replaces && !*at) || (bucket->faults.refused && strcmp(job->name, bucket->faults.refused) == 0) ||
        (bucket->faults.read_only && (job->op == STORE_COLD_PUT || job->op == STORE_COLD_DELETE))) {
        job->err = MESH_IO;
    } else if (job->op == STORE_COLD_GET && bucket->faults.error_page) {
        memset(mesh_buf_grow(&job->data, job->size), '<', job->size);
    } else if (job->op == STORE_COLD_PUT && *at && !is_owner_job(job)) {
        sim_violation(s, "the segment %s is written twice", job->name);
    } else if (job->op == STORE_COLD_PUT) {
        *at ? remove_object(at) : (void)0;
        sim_object *object = mesh_alloc(sizeof *object);
        memcpy(object->name, job->name, sizeof object->name);
        transfer(s, job, &object->bytes, job->data.data, job->data.size);
        object->seed = s->conf.seed;
        object->next = *list;
        *list = object;
    } else if (job->op == STORE_COLD_DELETE && *at) {
        remove_object(at);
    } else if (job->op == STORE_COLD_GET && !*at) {
        job->err = MESH_NOT_FOUND;
    } else if (job->op == STORE_COLD_GET && job->offset < (*at)->bytes.size) {
        transfer(s, job, &job->data, (*at)->bytes.data + job->offset,
                 mesh_min(job->size, (*at)->bytes.size - job->offset));
    }
}

/* ---- jobs ---- */

static void forget(sim *s, sim_cold_job *running)
{
    sim_cold_job **at = &s->cold_jobs;
    while (*at != running) {
        at = &(*at)->next;
    }
    *at = running->next;
    store_cold_job_destroy(&running->job);
    free(running);
}

static bool has_whole_inbox(sim *s, const sim_client *c)
{
    char qid[96];
    bool served = false, whole = true;
    snprintf(qid, sizeof qid, "default/%s", c->user);
    for (size_t i = 0; i < s->n_nodes; i++) {
        const store_core *store = s->nodes[i].store;
        store_user *user;
        if (store && store->ready && store_fsm_owns_id(store->fsm, qid)) {
            served = true;
            whole = whole && store_users_get(store->fsm->users, qid, &user) == MESH_OK && user->head <= c->cursor;
        }
    }
    return served && whole;
}

static bool is_delivering(sim *s, const store_core *store)
{
    for (const sim_client *c = s->clients; c; c = c->next) {
        if (!c->replaced && strcmp(c->device, SIM_READER) != 0 && !has_whole_inbox(s, c)) {
            return true;
        }
    }
    store_scan moved = store_scan_table(store->kv, STORE_TABLE_MOVED_DELIVERY);
    bool pending = store_scan_next(&moved) || store_outbox_items(store->outbox) > 0;
    return store_scan_close(&moved, MESH_OK) != MESH_OK || pending;
}

static void finish(sim *s, void *arg, uint64_t boot)
{
    sim_cold_job *running = arg;
    sim_node *n = running->node;
    store_cold_job *job = running->job;
    sim_bucket *bucket = s->conf.bucket;
    bool early = job->op == STORE_COLD_PUT && !is_owner_job(job) && bucket->waits_for_devices && n->store &&
                 is_delivering(s, n->store);
    if (early || bucket->faults.hanging || (bucket->faults.stuck && strcmp(job->name, bucket->faults.stuck) == 0)) {
        sim_at(s, s->now + (early ? 5000 : 200000), finish, running, boot);
        return;
    }
    bool fails = sim_random(s, 100) < bucket->faults.failing;
    if (!fails || sim_random(s, 2)) {
        execute(s, bucket, job);
    }
    job->err = fails ? MESH_IO : job->err;
    sim_trace(s, "%s: cold job %d on %s: %s", n->name, (int)job->op, job->name, mesh_err_name(job->err));
    if (n->store && n->boot == boot) {
        store_core_cold_done(n->store, &running->job);
        n->spins = 0;
        sim_node_wake(n, s->now);
    }
    forget(s, running);
}

void sim_cold_work(sim_node *n)
{
    sim *s = n->s;
    if (n->store->fsm->cold_unhandled > 0) {
        sim_violation(s, "%s ignored a miss of a cold entry", n->name);
        n->store->fsm->cold_unhandled = 0;
    }
    for (store_cold_job *job; (job = store_core_cold_take(n->store)) != NULL;) {
        sim_cold_job *running = mesh_alloc(sizeof *running);
        *running = (sim_cold_job){ s->cold_jobs, n, job };
        s->cold_jobs = running;
        s->conf.bucket->jobs[job->op] += !is_owner_job(job);
        sim_at(s, s->now + sim_between(s, 200, 3000 + s->conf.bucket->faults.delay_ms * 1000), finish, running,
               n->boot);
    }
}

void sim_cold_fini(sim *s)
{
    while (s->cold_jobs) {
        forget(s, s->cold_jobs);
    }
}

/* ---- commands ---- */

/* Returns the leader's response, which has no body if there is no leader. It is valid until the next event. */
static Mesh__Msg ask(sim *s, uint32_t shard, const Mesh__ColdCommand *command)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    const char *leader = sim_leader(s, shard);
    sim_node *n = leader ? sim_node_find(s, leader) : NULL;
    if (n && n->store->ready) {
        store_cold_command(n->store->cold, sim_node_time(n), command, s->arena, &answer);
        sim_node_wake(n, s->now);
    }
    return answer;
}

/* Returns false if the shard has not finished yet. */
static bool add_result(sim_cold_result *result, Mesh__Msg answer)
{
    if (answer.body_case == MESH__MSG__BODY_FAULT && answer.fault->code != FAULT_BUSY) {
        snprintf(result->error, sizeof result->error, "%s", answer.fault->detail);
        return true;
    }
    if (answer.body_case != MESH__MSG__BODY_COLD_REPORT || !answer.cold_report->done) {
        return false;
    }
    const Mesh__ColdReport *report = answer.cold_report;
    if (report->error[0]) {
        snprintf(result->error, sizeof result->error, "%s", report->error);
    }
    if (report->n_damaged > 0) {
        snprintf(result->damaged, sizeof result->damaged, "%s", report->damaged[0]);
    }
    result->sum.blocks += report->blocks;
    result->sum.entries += report->entries;
    result->sum.cold_entries += report->cold_entries;
    result->sum.dead_bytes += report->dead_bytes;
    result->sum.trash_bytes += report->trash_bytes;
    result->sum.foreign_bytes += report->foreign_bytes;
    result->sum.cold_owner = (Mesh__OwnerState)mesh_max(result->sum.cold_owner, report->cold_owner);
    result->sum.lost_entries += report->lost_entries;
    result->sum.slots_to_adopt += report->slots_to_adopt;
    return true;
}

sim_cold_result sim_cold_command(sim *s, Mesh__ColdOp op, const char *segment)
{
    sim_cold_result result = { .sum = MESH__COLD_REPORT__INIT };
    Mesh__ColdCommand command = MESH__COLD_COMMAND__INIT;
    command.op = op;
    command.test = op == MESH__COLD_OP__COLD_STATUS;
    command.run = ++s->tags;
    command.segment = (char *)(uintptr_t)segment;
    mesh_ms end = sim_now(s) + COMMAND_MS;
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        while (!add_result(&result, ask(s, shard, &command))) {
            if (sim_now(s) >= end) {
                sim_violation(s, "a cold command does not finish on shard %u", shard);
                return result;
            }
            sim_run(s, POLL_MS);
        }
    }
    return result;
}

void sim_cold_start_offload(sim *s, mesh_ms ms)
{
    Mesh__ColdCommand command = MESH__COLD_COMMAND__INIT;
    command.op = MESH__COLD_OP__COLD_OFFLOAD;
    command.run = ++s->tags;
    command.older_than_ms = (uint64_t)ms;
    sim_trace(s, "operator: offloading");
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        (void)ask(s, shard, &command);
    }
}

void sim_cold_offload_all(sim *s)
{
    if (s->conf.bucket) {
        if (s->conf.bucket->waits_for_devices) {
            sim_settle(s); /* a device that an earlier check has disconnected may have new entries */
        }
        sim_cold_result result = sim_cold_command(s, MESH__COLD_OP__COLD_OFFLOAD, "");
        if (result.sum.cold_owner == MESH_OWNER(DISPUTED)) {
            sim_violation(s, "the cluster disputes its own cold store");
        } else if (result.error[0] || result.damaged[0]) {
            sim_violation(s, "an offload fails although there are no faults: %s%s", result.error, result.damaged);
        }
    }
}

size_t sim_cold_blocks(sim *s)
{
    size_t blocks = 0;
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        if (SIM_WAIT(s, COMMAND_MS, sim_leader(s, shard))) {
            store_scan scan = store_scan_table(sim_store_at(s, sim_leader(s, shard))->kv, STORE_TABLE_COLD_BLOCK);
            while (store_scan_next(&scan)) {
                blocks++;
            }
            (void)!store_scan_close(&scan, MESH_OK); /* the store handles an injected corrupt row */
        }
    }
    return blocks;
}

void sim_cold_recall_all(sim *s)
{
    if (!s->conf.bucket || sim_cold_blocks(s) == 0) {
        return;
    }
    s->conf.bucket->conf.recall_all = true;
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].role == MESH_STORE) {
            sim_node_die(&s->nodes[i]);
        }
    }
    sim_settle(s);
    if (sim_cold_blocks(s) > 0) {
        sim_violation(s, "cold.recall_all leaves %zu blocks", sim_cold_blocks(s));
    }
    s->conf.bucket->conf.recall_all = false;
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].store) {
            s->nodes[i].store->cold_conf.recall_all = false; /* saves a second restart */
        }
    }
}
