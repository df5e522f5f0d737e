/* A simulated push node. It records each push notification and then responds with the result that the test has chosen.
 * It may crash between these two steps. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct job {
    sim_node *node;
    mesh_peer from;
    uint64_t corr;
    mesh_arena *arena;
    const Mesh__PushJob *job;
} job;

static void free_job(job *j)
{
    mesh_arena_destroy(&j->arena);
    free(j);
}

static void record_notification(sim *s, const Mesh__PushJob *from, const Mesh__PushDevice *device)
{
    sim_pushes *push = &s->push;
    if (push->n == push->cap) {
        push->cap = push->cap ? 2 * push->cap : 64;
        push->rings = mesh_realloc(push->rings, push->cap * sizeof *push->rings);
    }
    sim_notification *ring = &push->rings[push->n++];
    *ring = (sim_notification){ .at = sim_now(s),
                                .number = device->number,
                                .upto = from->upto,
                                .chats = (unsigned)from->n_chats,
                                .badge = from->badge,
                                .unseen = device->unseen,
                                .test = from->test };
    for (size_t i = 0; i < from->n_chats; i++) {
        ring->messages += from->chats[i]->messages;
    }
    snprintf(ring->user, sizeof ring->user, "%s", mesh_qid_bare(from->user));
    snprintf(ring->device, sizeof ring->device, "%s", device->device);
    sim_trace(s, "%s/%s rings: %u in %u", ring->user, ring->device, ring->messages, ring->chats);
    sim_mix(s, 30, ring->upto);
}

static void answer(sim *s, void *arg, uint64_t boot)
{
    job *j = arg;
    sim_node *n = j->node;
    Mesh__PushFates fates = MESH__PUSH_FATES__INIT;
    if (!n->alive || n->boot != boot) {
        free_job(j);
        return;
    }
    fates.user = j->job->user;
    fates.era = j->job->era;
    fates.upto = j->job->upto;
    fates.clear = j->job->clear;
    fates.at_ms = (uint64_t)sim_time(s).wall;
    fates.n_fates = j->job->n_devices;
    fates.fates = mesh_arena_alloc(j->arena, (fates.n_fates + 1) * sizeof *fates.fates);
    for (size_t i = 0; i < fates.n_fates; i++) {
        Mesh__PushFate *fate = fates.fates[i] = mesh_arena_alloc(j->arena, sizeof *fate);
        mesh__push_fate__init(fate);
        fate->device = j->job->devices[i]->device;
        fate->number = j->job->devices[i]->number;
        fate->verdict = s->push.verdict;
        fate->reason = s->push.reason;
        fate->until_ms = s->push.until_ms;
    }
    MESH_MSG(msg, PUSH_FATES, push_fates, &fates);
    msg.corr = j->corr;
    msg.key = fates.user;
    mesh_out_put(n->out, j->from, &msg);
    sim_node_wake(n, s->now);
    free_job(j);
}

static void ring(sim *s, void *arg, uint64_t boot)
{
    job *j = arg;
    if (!j->node->alive || j->node->boot != boot) {
        free_job(j);
        return;
    }
    for (size_t i = 0; i < j->job->n_devices && s->push.verdict == MESH__PUSH_VERDICT__PUSH_SENT && !j->job->clear;
         i++) {
        record_notification(s, j->job, j->job->devices[i]);
    }
    if (s->push.answer_ms == MESH_NEVER) {
        free_job(j);
        return;
    }
    sim_at(s, s->now + sim_between(s, 0, s->push.answer_ms * 1000), answer, j, boot);
}

static void die(sim *s, void *arg, uint64_t boot)
{
    sim_node *n = arg;
    if (n->alive && n->boot == boot) {
        sim_trace(s, "%s: crashes on a poison job", n->name);
        sim_node_die(n);
        sim_node_boot(n);
    }
}

void sim_push_message(sim_node *n, mesh_peer from, const Mesh__Msg *msg)
{
    sim *s = n->s;
    if (msg->body_case == MESH__MSG__BODY_HOOK_JOB) {
        sim_hook_message(n, from, msg);
        return;
    }
    assert(msg->body_case == MESH__MSG__BODY_PUSH_JOB);
    if (s->push.poison[0] && strcmp(mesh_qid_bare(msg->push_job->user), s->push.poison) == 0) {
        sim_at(s, s->now, die, n, n->boot);
        return;
    }
    mesh_buf bytes = { 0 };
    ProtobufCMessage *copy = NULL;
    job *j = mesh_alloc(sizeof *j);
    *j = (job){ .node = n, .from = from, .corr = msg->corr, .arena = mesh_arena_new() };
    mesh_wire_pack(msg->push_job, &bytes);
    mesh_err err = mesh_wire_unpack(&mesh__push_job__descriptor, mesh_buf_slice(&bytes), j->arena, &copy);
    assert(!err);
    mesh_buf_fini(&bytes);
    j->job = (const Mesh__PushJob *)copy;
    if (s->push.ring_ms == MESH_NEVER || (s->hook.hangs && sim_is_broken(s, j->job->user))) {
        free_job(j);
        return;
    }
    sim_at(s, s->now + sim_between(s, 0, s->push.ring_ms * 1000), ring, j, n->boot);
}

void sim_push_fini(sim *s)
{
    for (size_t i = 0; i < s->n_heap; i++) {
        if (s->heap[i].fn == ring || s->heap[i].fn == answer) {
            free_job(s->heap[i].arg);
        }
    }
    free(s->push.rings);
}

/* ---- for tests ---- */

size_t sim_notifications(const sim *s, const sim_notification **rings_p)
{
    *rings_p = s->push.rings;
    return s->push.n;
}

const sim_notification *sim_last_notification(const sim *s, const char *user, const char *device)
{
    for (size_t i = s->push.n; i-- > 0;) {
        const sim_notification *r = &s->push.rings[i];
        if (strcmp(r->user, user) == 0 && strcmp(r->device, device) == 0) {
            return r;
        }
    }
    return NULL;
}

unsigned sim_notified(const sim *s, const char *user, const char *device)
{
    unsigned n = 0;
    for (size_t i = 0; i < s->push.n; i++) {
        n += strcmp(s->push.rings[i].user, user) == 0 && strcmp(s->push.rings[i].device, device) == 0;
    }
    return n;
}

void sim_push_verdict(sim *s, Mesh__PushVerdict verdict, const char *reason, uint64_t until_ms)
{
    s->push.verdict = verdict;
    s->push.until_ms = until_ms;
    snprintf(s->push.reason, sizeof s->push.reason, "%s", reason);
}

void sim_push_slow(sim *s, mesh_ms ring_ms, mesh_ms answer_ms)
{
    s->push.ring_ms = ring_ms;
    s->push.answer_ms = answer_ms;
}

void sim_push_poison(sim *s, const char *user)
{
    snprintf(s->push.poison, sizeof s->push.poison, "%s", user ? user : "");
}

sim_op *sim_register(sim_client *c, const char *token)
{
    Client__DevicePush push = CLIENT__DEVICE_PUSH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    push.platform = token ? CLIENT__PUSH_PLATFORM__PUSH_PLATFORM_FCM : CLIENT__PUSH_PLATFORM__PUSH_PLATFORM_NONE;
    push.token = token ? (char *)(uintptr_t)token : push.token;
    request.body_case = CLIENT__REQUEST__BODY_DEVICE_PUSH;
    request.device_push = &push;
    return sim_ask(c, &request, true);
}
