/* A simulated operator that changes Raft group membership and transfers leadership as `parley cluster` does. Every
 * AGAIN_MS until the change is complete, it polls the status of the stores and sends a command to the leader. Commands
 * travel over ordinary links and can be cut off, lost, duplicated or delayed. Status polls bypass the network and
 * always succeed. */
#include "tests/simulator/impl.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/version.h"

#define AGAIN_MS 200
#define TRANSFER_MS 5000
#define CHANGE_MS 10000

typedef enum job_state { IDLE, HAND_OVER, TAKE_OUT, OUT, BRING_IN } job_state;

typedef struct job { /* a membership change or leadership transfer; at most one per shard */
    job_state state;
    sim_node *store;  /* the target store; NULL transfers leadership to the most up-to-date replica */
    sim_node *before; /* the previous leader */
    mesh_ms until;    /* deadline of the current state */
    /* The leader's last log index at the time when the operator first saw the membership change on the leader. The
     * change is complete once this index is committed. */
    uint64_t change;
    mesh_ms stay_out;
    bool wipe;
} job;

struct sim_operator {
    sim_node *node;
    job *jobs; /* the current operation of each shard */
    uint64_t corr;
    bool ticking;
};

void sim_operator_init(sim *s)
{
    struct sim_operator *op = mesh_alloc(sizeof *op);
    op->node = sim_node_find(s, "operator1");
    op->jobs = mesh_alloc(s->conf.shards * sizeof *op->jobs);
    s->op = op;
}

void sim_operator_fini(sim *s)
{
    if (s->op) {
        free(s->op->jobs);
        free(s->op);
    }
}

void sim_operator_message(sim_node *n, mesh_peer from, const Mesh__Msg *msg)
{
    (void)n;
    (void)from; /* the response is ignored; the next status poll shows whether the command took effect */
    if (msg->body_case != MESH__MSG__BODY_DONE && msg->body_case != MESH__MSG__BODY_FAULT) {
        sim_violation(n->s, "the operator received an unexpected %s", mesh_msg_kind_name(msg));
    }
}

/* ---- status ---- */

/* A store's Raft roles. A store that got a new Raft ID can have several roles while its old ID is still in the
 * group. */
typedef struct roles {
    bool voter, standby, spare;
} roles;

static roles roles_of(sim_node *leader, const char *store)
{
    char what[96];
    roles r = { 0 };
    mesh_buf text = { 0 };
    store_core_print_group(leader->store, &text);
    *mesh_buf_grow(&text, 1) = 0;
    const char *names[] = { "voter", "standby", "spare" };
    bool *has[] = { &r.voter, &r.standby, &r.spare };
    for (int i = 0; i < 3; i++) {
        snprintf(what, sizeof what, "member=\"%s\",role=\"%s\"", store, names[i]);
        *has[i] = strstr((const char *)text.data, what) != NULL;
    }
    mesh_buf_fini(&text);
    return r;
}

static bool is_out(roles r)
{
    return !r.voter && (r.spare || !r.standby);
}

static bool is_in(roles r)
{
    return r.voter && !r.standby && !r.spare;
}

static sim_node *leader_of(sim *s, uint32_t shard)
{
    const char *name = sim_leader(s, shard);
    return name ? sim_node_find(s, name) : NULL;
}

bool sim_fully_replicated(sim *s, uint32_t shard)
{
    sim_node *leader = leader_of(s, shard);
    for (size_t i = 0; leader && i < s->n_nodes; i++) {
        const sim_node *n = &s->nodes[i];
        if (n->role == MESH_STORE && n->shard == shard && !is_in(roles_of(leader, n->name))) {
            return false;
        }
    }
    return leader != NULL;
}

bool sim_operation_pending(sim *s, uint32_t shard)
{
    return s->op && s->op->jobs[shard].state != IDLE;
}

/* ---- commands ---- */

static void send_command(sim *s, sim_node *to, Mesh__OperateOp what, const char *store)
{
    struct sim_operator *op = s->op;
    Mesh__Operate operate = MESH__OPERATE__INIT;
    operate.op = what;
    operate.node = (char *)(uintptr_t)store;
    MESH_MSG(msg, OPERATE, operate, &operate);
    msg.corr = ++op->corr;
    mesh_out_put(op->node->out, to->self, &msg);
    sim_node_wake(op->node, s->now);
}

static void hand_over(sim *s, job *j, sim_node *leader)
{
    j->before = j->before ? j->before : leader;
    if (sim_now(s) >= j->until || (leader && leader != j->before)) {
        j->state = IDLE;
    } else if (leader) {
        send_command(s, leader, MESH__OPERATE_OP__OPERATE_TRANSFER, j->store ? j->store->name : "");
    }
}

/* Returns true once the leader has committed the job's membership change. The first call after the change records the
 * leader's last log index, and that index must be committed. */
static bool is_committed(sim *s, job *j, sim_node *leader)
{
    mesh_stats *stats = store_core_stats(leader->store);
    j->change = j->change ? j->change : sim_metric(s, stats, leader->name, "parley_store_last_index");
    return sim_metric(s, stats, leader->name, "parley_store_commit_index") >= j->change;
}

static void remove_member(sim *s, job *j, sim_node *leader)
{
    if (sim_now(s) >= j->until) {
        j->state = BRING_IN;
        j->change = 0;
        return;
    }
    if (!leader || leader == j->store) {
        j->change = 0;
        if (leader) {
            send_command(s, leader, MESH__OPERATE_OP__OPERATE_TRANSFER, "");
        }
        return;
    }
    if (!is_out(roles_of(leader, j->store->name))) {
        j->change = 0;
        send_command(s, leader, MESH__OPERATE_OP__OPERATE_REMOVE, j->store->name);
        return;
    }
    if (!is_committed(s, j, leader)) {
        return;
    }
    sim_trace(s, "operator: %s was removed", j->store->name);
    j->state = OUT;
    j->change = 0;
    j->until = sim_now(s) + j->stay_out;
    if (j->wipe) {
        sim_node_die(j->store);
        sim_disk_wipe_at(s, j->store->name);
        sim_node_boot(j->store);
    }
}

static bool from_operator(const sim *s, const sim_node *n)
{
    for (const sim_input *in = n->inputs; in; in = in->next) {
        if (in->kind == IN_FRAME && in->peer == s->op->node->self) {
            return true;
        }
    }
    return false;
}

/* Returns true if a command is in flight and may still be executed. */
static bool command_in_flight(const sim *s)
{
    bool some = false;
    for (size_t i = 0; i < s->n_links; i++) {
        some = some || (s->links[i].end[0] == s->op->node && s->links[i].pipe[0].first);
    }
    for (const sim_late *late = s->lates; late; late = late->next) {
        some = some || late->from == s->op->node->self;
    }
    for (size_t i = 0; i < s->n_nodes; i++) {
        some = some || from_operator(s, &s->nodes[i]);
    }
    return some;
}

static void add_member(sim *s, job *j, sim_node *leader)
{
    roles r = leader ? roles_of(leader, j->store->name) : (roles){ 0 };
    if (leader && is_in(r)) {
        if (is_committed(s, j, leader) && !command_in_flight(s)) {
            sim_trace(s, "operator: %s was added", j->store->name);
            j->state = IDLE;
        }
        return;
    }
    j->change = 0;
    if (leader && is_out(r)) {
        send_command(s, leader, MESH__OPERATE_OP__OPERATE_ADD, j->store->name);
    }
}

static void poll_status(sim *s, void *arg, uint64_t tag)
{
    (void)arg;
    (void)tag;
    bool more = false;
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        job *j = &s->op->jobs[shard];
        sim_node *leader = j->state != IDLE ? leader_of(s, shard) : NULL;
        if (j->state == HAND_OVER) {
            hand_over(s, j, leader);
        } else if (j->state == TAKE_OUT) {
            remove_member(s, j, leader);
        } else if (j->state == BRING_IN) {
            add_member(s, j, leader);
        } else if (j->state == OUT && sim_now(s) >= j->until) {
            j->state = BRING_IN;
        }
        more = more || j->state != IDLE;
    }
    s->op->ticking = more;
    if (more) {
        sim_at(s, s->now + AGAIN_MS * 1000, poll_status, NULL, 0);
    }
}

static bool begin(sim *s, uint32_t shard, job j)
{
    assert(s->op);
    job *of_shard = &s->op->jobs[shard];
    if (of_shard->state != IDLE) {
        return false;
    }
    *of_shard = j;
    if (!s->op->ticking) {
        s->op->ticking = true;
        sim_at(s, s->now, poll_status, NULL, 0);
    }
    return true;
}

bool sim_transfer_leader(sim *s, uint32_t shard, const char *to)
{
    sim_trace(s, "operator: transferring leadership of shard %u to %s", shard, *to ? to : "any other store");
    return begin(
        s, shard,
        (job){ .state = HAND_OVER, .store = *to ? sim_node_find(s, to) : NULL, .until = sim_now(s) + TRANSFER_MS });
}

bool sim_remove_store(sim *s, const char *store, mesh_ms stay_out, bool wipe)
{
    sim_node *n = sim_node_find(s, store);
    if (!sim_fully_replicated(s, n->shard) || sim_disk_sound(s, store) < s->conf.replicas) {
        return false;
    }
    sim_trace(s, "operator: removing %s%s", store, wipe ? " and wiping its disk" : "");
    return begin(
        s, n->shard,
        (job){ .state = TAKE_OUT, .store = n, .until = sim_now(s) + CHANGE_MS, .stay_out = stay_out, .wipe = wipe });
}

static void finalize(sim *s, void *arg, uint64_t tag)
{
    (void)arg;
    (void)tag;
    sim_node *leader = leader_of(s, 0);
    if (leader && store_core_cluster_level(leader->store) == STORE_GROUP_LEVEL) {
        sim_trace(s, "operator: the upgrade is finalized");
        return;
    }
    if (leader) {
        send_command(s, leader, MESH__OPERATE_OP__OPERATE_FINALIZE, "");
    }
    sim_finalize(s, AGAIN_MS);
}

void sim_finalize(sim *s, mesh_ms ms)
{
    assert(s->op);
    sim_at(s, s->now + ms * 1000, finalize, NULL, 0);
}

void sim_operator_settle(sim *s)
{
    for (uint32_t shard = 0; s->op && shard < s->conf.shards; shard++) {
        job *j = &s->op->jobs[shard];
        if (j->state == HAND_OVER) {
            j->state = IDLE;
        } else if (j->state != IDLE) {
            j->state = BRING_IN;
            j->change = 0;
        }
    }
}
