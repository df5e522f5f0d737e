/* Estimates the leader's backlog, and rejects the requests that would add to a long one. */
#include "store/core/overload.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/fairness/tenant_usage.h"
#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"
#include "store/kv/leveldb/kv_warm.h"
#include "store/outbox/outbox_tenants.h"

#define ITEMS_AVERAGED 32
#define ITEM_MAX_US 20000 /* a longer sample is usually a pause of the whole process */
/* The reads that a login or a chat list causes arrive a round trip later, when many more may have been admitted. For
 * up to two windows, each therefore counts as this many warming jobs. */
#define START_JOBS 8
#define START_WINDOW_MS 25
#define LOGIN_REQUESTS 3   /* the attach, and the two steps of a chat list */
#define LOGIN_AGE_SHARE 20 /* a login's limit grows by 1/N of the time for which it has waited */
#define CONTENDED_MS 1000
#define APPLY_MAX_MS 300 /* with more unapplied work, the messages of the busiest tenant are rejected */
#define IDLE_TENANT 0    /* is outweighed whenever one tenant has much of the load */
#define RETRY_MS 1000    /* with 50% jitter */

void store_overload_next_phase(store_overload *overload)
{
    overload->phase_us = 0;
}

bool store_overload_has_time(const store_overload *overload)
{
    return overload->phase_us < STORE_OVERLOAD_PHASE_US;
}

void store_overload_spend(store_overload *overload, store_cost cost, uint64_t began_us, size_t n)
{
    const uint64_t us = store_clock_us(overload->clock) - began_us;
    const uint64_t sample_ns = mesh_min(us * 1000 / n, ITEM_MAX_US * 1000);
    overload->cost_ns[cost] = mesh_average(overload->cost_ns[cost], sample_ns, mesh_max(ITEMS_AVERAGED / n, 1));
    if (cost != STORE_COST_APPLY) { /* STORE_DELIVER_MAX limits that work */
        overload->phase_us += us;
    }
}

/* ---- the backlog ---- */

static size_t recent_starts(const store_overload *overload, mesh_ms now)
{
    if (now < overload->window_end) {
        return overload->starts + overload->earlier_starts;
    }
    return now < overload->window_end + START_WINDOW_MS ? overload->starts : 0;
}

static void count_start(store_overload *overload, mesh_ms now)
{
    if (now >= overload->window_end) {
        overload->earlier_starts = recent_starts(overload, now);
        overload->starts = 0;
        overload->window_end = now + START_WINDOW_MS;
    }
    overload->starts++;
}

/* Requests that wait for a quorum do not count. If this leader is cut off, the next one must get their retries. */
uint64_t store_overload_backlog_ms(const store_core *core)
{
    const store_overload *overload = &core->overload;
    const uint64_t *cost_ns = overload->cost_ns;
    uint64_t ns = store_held_ready(core->held) * cost_ns[STORE_COST_REQUEST] +
                  store_leader_reads_ready(&core->reads) * cost_ns[STORE_COST_READ];
    if (core->cons != NULL && store_consensus_is_behind(core->cons)) {
        ns += store_batch_messages(core->batch) * cost_ns[STORE_COST_APPLY];
    }
    if (store_kv_warm_is_on(core->kv)) {
        const size_t expected = recent_starts(overload, core->now.mono) * START_JOBS;
        ns += (store_warming_jobs(core->warming) + expected) * store_kv_warm_job_ns(core->kv);
    }
    return ns / 1000000 + (uint64_t)overload->link_delay_ms;
}

/* ---- load shedding ---- */

/* A later step of a request is never rejected, because that would waste the earlier ones. */
static bool is_later_step(const Mesh__Msg *msg)
{
    const bool is_resync = msg->payer != NULL && msg->payer->login;
    return msg->body_case != MESH__MSG__BODY_ATTACH && (msg->follow_up || is_resync);
}

/* Estimates the time of a login and its first chat list. */
static uint64_t login_cost_ns(const store_core *core)
{
    const uint64_t *cost_ns = core->overload.cost_ns;
    uint64_t ns = LOGIN_REQUESTS * (cost_ns[STORE_COST_REQUEST] + cost_ns[STORE_COST_READ]) + cost_ns[STORE_COST_APPLY];
    if (store_kv_warm_is_on(core->kv)) {
        ns += store_kv_warm_job_ns(core->kv) * 2 * START_JOBS;
    }
    return ns;
}

/* An edge sets `follow_up` on the attaches of its oldest waiting logins. */
static bool takes_login_share(store_core *core, const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_ATTACH && msg->follow_up &&
           store_login_share_take(&core->overload.login_share, msg->attach->age_ms, login_cost_ns(core),
                                  core->now.mono);
}

static uint64_t limit_ms(store_priority priority, const Mesh__Msg *msg)
{
    if (priority == STORE_PRIORITY_LOGIN) {
        const uint64_t bonus_ms = msg->attach->age_ms / LOGIN_AGE_SHARE;
        return mesh_min(STORE_OVERLOAD_LOGIN_MS + bonus_ms, STORE_OVERLOAD_RETRIED_LOGIN_MS);
    }
    if (priority == STORE_PRIORITY_BACKGROUND) {
        return STORE_OVERLOAD_BACKGROUND_MS;
    }
    return priority == STORE_PRIORITY_LIST ? STORE_OVERLOAD_LIST_MS : STORE_OVERLOAD_READ_MS;
}

static void reject(store_core *core, mesh_peer from, const Mesh__Msg *msg, store_priority priority)
{
    static const unsigned metrics[STORE_PRIORITIES] = { [STORE_PRIORITY_READ] = STORE_M_SHED_READS,
                                                        [STORE_PRIORITY_LIST] = STORE_M_SHED_LISTS,
                                                        [STORE_PRIORITY_LOGIN] = STORE_M_SHED_LOGINS,
                                                        [STORE_PRIORITY_BACKGROUND] = STORE_M_SHED_BACKGROUND };
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_BUSY;
    fault.after_ms = RETRY_MS / 2 + (uint32_t)mesh_rand_below(&core->rand, RETRY_MS);
    MESH_MSG(answer, FAULT, fault, &fault);
    store_core_response(core, from, msg, msg->corr, &answer);
    mesh_stats_add(core->stats, metrics[priority], 1);
}

/* If another tenant causes the backlog, this one's requests are rejected only after all of that tenant's. */
static bool is_over_limit(const store_core *core, const Mesh__Msg *msg, store_priority priority, bool yields)
{
    const uint64_t backlog_ms = store_overload_backlog_ms(core), limit = limit_ms(priority, msg);
    if (backlog_ms <= limit && !(yields && core->now.mono < core->overload.crowded_until)) {
        return false;
    }
    return priority == STORE_PRIORITY_BACKGROUND || backlog_ms > limit + STORE_OVERLOAD_READ_MS ||
           !mesh_tenant_usage_is_outweighed(core->overload.admitted, mesh_suspects_tenant(msg->key));
}

static bool admit_read(store_core *core, mesh_peer from, const Mesh__Msg *msg, store_priority priority)
{
    if (is_later_step(msg)) {
        if (msg->follow_up && msg->body_case == MESH__MSG__BODY_USER_CHATS) { /* such as a session's first list */
            count_start(&core->overload, core->now.mono);
        }
        return true;
    }
    const bool yields = priority == STORE_PRIORITY_LOGIN || priority == STORE_PRIORITY_BACKGROUND;
    if (is_over_limit(core, msg, priority, yields) && !takes_login_share(core, msg)) {
        if (!yields) {
            core->overload.crowded_until = core->now.mono + STORE_OVERLOAD_LIST_MS;
        }
        reject(core, from, msg, priority);
        return false;
    }
    if (priority == STORE_PRIORITY_LOGIN || priority == STORE_PRIORITY_LIST) {
        count_start(&core->overload, core->now.mono);
    }
    return true;
}

/* The edges limit the number of requests, but a message to a large group costs as much as hundreds of others. Rejected
 * messages count as use, so that their tenant remains the busiest one. */
static bool admit_post(store_core *core, mesh_peer from, const Mesh__Msg *msg, uint64_t tenant)
{
    mesh_tenant_usage *usage = core->overload.admitted;
    const size_t unapplied = store_batch_messages(core->batch) + store_held_ready(core->held);
    const uint64_t apply_ms = unapplied * core->overload.cost_ns[STORE_COST_APPLY] / 1000000;
    if (core->fsm->pacing.is_contended || apply_ms > APPLY_MAX_MS / 2) {
        mesh_tenant_usage_record(usage, tenant, 1);
    }
    const bool fills_log = apply_ms > APPLY_MAX_MS && store_outbox_tenants_are_several(core->outbox, core->now.mono) &&
                           mesh_tenant_usage_is_outweighed(usage, IDLE_TENANT) &&
                           !mesh_tenant_usage_is_outweighed(usage, tenant);
    if (fills_log || store_outbox_tenants_is_full(core->outbox, tenant, STORE_OUTBOX_TENANT_MAX)) {
        store_core_refuse(core, from, msg, FAULT_BUSY);
        return false;
    }
    return true;
}

bool store_overload_admit(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const store_priority priority = store_message_type_priority(msg);
    const bool is_essential = priority == STORE_PRIORITY_ESSENTIAL;
    if (mesh_conf_node(core->conf, from)->role != MESH_ROUTER) {
        return true;
    }
    if (!is_essential && !admit_read(core, from, msg, priority)) {
        return false;
    }
    if (priority == STORE_PRIORITY_BACKGROUND || strchr(msg->key, '/') == NULL) {
        return true;
    }
    const uint64_t tenant = mesh_suspects_tenant(msg->key);
    store_outbox_tenants_note(core->outbox, tenant, core->now.mono);
    if (store_message_type_of(msg)->posts || msg->body_case == MESH__MSG__BODY_SEND_PAST ||
        msg->body_case == MESH__MSG__BODY_SEND_MANY) {
        return admit_post(core, from, msg, tenant);
    }
    if (!is_essential || core->fsm->pacing.is_contended) {
        mesh_tenant_usage_record(core->overload.admitted, tenant, 1);
    }
    return true;
}

void store_overload_pace(store_core *core)
{
    store_overload *overload = &core->overload;
    store_pacing *pacing = &core->fsm->pacing;
    if (store_warming_jobs(core->warming) > 0 || store_overload_backlog_ms(core) > STORE_OVERLOAD_LOGIN_MS / 2) {
        overload->contended_until = core->now.mono + CONTENDED_MS;
    }
    pacing->is_contended = core->now.mono < overload->contended_until;
    pacing->is_limited = pacing->is_contended || store_kv_is_disk_bound(core->kv);
}
