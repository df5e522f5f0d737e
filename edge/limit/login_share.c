/* Each waiting login is in the table of users. Until it has a place, it is also in the queue of its shard. */
#include "edge/limit/login_share.h"

#include <assert.h>
#include <stdlib.h>

#include "edge/common/metrics.h"
#include "edge/limit/load_shed.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

typedef struct edge_waiting_login {
    edge_session *session;
    TAILQ_ENTRY(edge_waiting_login) link;
    uint32_t shard;
    mesh_ms since;
    bool has_place, was_late;
} waiting_login;

typedef struct shard_share {
    TAILQ_HEAD(, edge_waiting_login) queue;
    size_t attaches, steps[EDGE_LOGIN_STEPS]; /* the places in use */
} shard_share;

struct edge_login_share {
    mesh_table *users; /* of waiting_login, oldest first */
    size_t n_shards;
    shard_share shards[];
};

void edge_login_share_init(edge_core *core)
{
    const size_t n = mesh_max(mesh_conf_shard_capacity(core->conf), 1);
    struct edge_login_share *share = mesh_alloc(sizeof *share + n * sizeof *share->shards);
    share->users = mesh_table_new(mesh_conf_hash_key(core->conf));
    share->n_shards = n;
    for (size_t i = 0; i < n; i++) {
        TAILQ_INIT(&share->shards[i].queue);
    }
    core->login_share = share;
}

void edge_login_share_fini(edge_core *core)
{
    assert(mesh_table_size(core->login_share->users) == 0);
    mesh_table_destroy(&core->login_share->users);
    free(core->login_share);
}

/* A shard number beyond the configured range maps to the last shard. */
static shard_share *share_of(const edge_core *core, uint32_t shard)
{
    return &core->login_share->shards[mesh_min(shard, core->login_share->n_shards - 1)];
}

/* ---- a session's first attach ---- */

static bool has_free_place(const edge_core *core, uint32_t shard)
{
    return share_of(core, shard)->attaches < edge_load_shed_reserved(core->load_shed, shard);
}

static void give_place(shard_share *share, waiting_login *login)
{
    login->has_place = true;
    share->attaches++;
}

void edge_login_share_join(edge_core *core, edge_session *s, mesh_ms now)
{
    s->login_steps.tried = UINT8_MAX; /* the store would probably shed these too */
    if (mesh_table_get(core->login_share->users, mesh_table_str(s->user)) != NULL) {
        return;
    }
    waiting_login *login = s->waiting_login = mesh_alloc(sizeof *login);
    login->session = s;
    login->shard = mesh_ring_shard_of(core->ring, s->user);
    login->since = now;
    mesh_table_put(core->login_share->users, mesh_table_str(s->user), login);
    shard_share *share = share_of(core, login->shard);
    if (TAILQ_EMPTY(&share->queue) && has_free_place(core, login->shard)) {
        give_place(share, login);
    } else {
        TAILQ_INSERT_TAIL(&share->queue, login, link);
    }
}

void edge_login_share_leave(edge_core *core, edge_session *s)
{
    waiting_login *login = s->waiting_login;
    if (login == NULL) {
        return;
    }
    shard_share *share = share_of(core, login->shard);
    if (login->has_place) {
        share->attaches--;
    } else {
        TAILQ_REMOVE(&share->queue, login, link);
    }
    mesh_table_remove(core->login_share->users, mesh_table_str(s->user));
    free(login);
    s->waiting_login = NULL;
}

bool edge_login_share_has_place(const edge_session *s)
{
    return s->waiting_login != NULL && s->waiting_login->has_place;
}

/* Removes the login whose turn it is from the queue, which must not be empty. */
static waiting_login *take_next(shard_share *share, mesh_ms now)
{
    for (;;) {
        waiting_login *login = TAILQ_FIRST(&share->queue);
        const mesh_ms age = now - login->session->opened_at;
        TAILQ_REMOVE(&share->queue, login, link);
        if (login->was_late || age < EDGE_LOGIN_LATE_MS || age >= EDGE_LOGIN_ABANDONED_MS) {
            return login;
        }
        login->was_late = true;
        TAILQ_INSERT_TAIL(&share->queue, login, link);
    }
}

void edge_login_share_turn(edge_core *core, mesh_ms now, void (*on_place)(edge_core *core, edge_session *s))
{
    const waiting_login *oldest = mesh_table_first(core->login_share->users);
    mesh_stats_set(core->stats, EDGE_METRIC_WAITING_LOGINS, mesh_table_size(core->login_share->users));
    mesh_stats_set(core->stats, EDGE_METRIC_LOGIN_WAIT, oldest != NULL ? (uint64_t)(now - oldest->since) / 1000 : 0);
    for (uint32_t shard = 0; oldest != NULL && shard < core->login_share->n_shards; shard++) {
        shard_share *share = share_of(core, shard);
        while (!TAILQ_EMPTY(&share->queue) && has_free_place(core, shard)) {
            waiting_login *login = take_next(share, now);
            give_place(share, login);
            on_place(core, login->session);
        }
    }
}

/* ---- the other steps ---- */

static uint8_t bit(edge_login_step step)
{
    return (uint8_t)(1u << step);
}

edge_login_step edge_login_share_step(const edge_session *s, const Mesh__Msg *msg)
{
    if (!s->attached_once) {
        return s->login_steps.asks_for_token ? EDGE_LOGIN_STEP_ACCOUNT : EDGE_LOGIN_STEP_NONE;
    }
    edge_login_step step = EDGE_LOGIN_STEP_NONE;
    if (msg->body_case == MESH__MSG__BODY_CHATS) {
        step = EDGE_LOGIN_STEP_LIST;
    } else if (msg->body_case == MESH__MSG__BODY_STATE_READ) {
        step = EDGE_LOGIN_STEP_STATE;
    }
    return (s->login_steps.served & bit(step)) == 0 ? step : EDGE_LOGIN_STEP_NONE;
}

bool edge_login_share_take(edge_core *core, edge_session *s, uint32_t shard, edge_login_step step, bool is_shed)
{
    if (step == EDGE_LOGIN_STEP_NONE || (s->login_steps.placed & bit(step)) != 0) {
        return false;
    }
    size_t *used = &share_of(core, shard)->steps[step];
    const bool needs_place = is_shed || (s->login_steps.tried & bit(step)) != 0;
    s->login_steps.tried |= bit(step);
    if (!needs_place || *used >= edge_load_shed_reserved(core->load_shed, shard)) {
        return false;
    }
    (*used)++;
    s->login_steps.placed |= bit(step);
    return true;
}

void edge_login_share_release(edge_core *core, edge_session *s, uint32_t shard, edge_login_step step)
{
    share_of(core, shard)->steps[step]--;
    s->login_steps.placed &= (uint8_t)~bit(step);
}

static bool is_partial_list(const Mesh__Msg *response)
{
    for (size_t i = 0; response->body_case == MESH__MSG__BODY_CHAT_LIST && i < response->chat_list->n_chats; i++) {
        if (response->chat_list->chats[i]->unavailable) {
            return true;
        }
    }
    return false;
}

void edge_login_share_served(edge_session *s, edge_login_step step, const Mesh__Msg *response)
{
    if (step != EDGE_LOGIN_STEP_LIST || !is_partial_list(response)) {
        s->login_steps.served |= bit(step);
    }
}
