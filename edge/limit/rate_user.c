/* Per-user rate limit: computes the cost of requests, responses and logins, and charges it to the user's buckets. */
#include "edge/limit/rate_user.h"

#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/limit/rate_tenant.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/wire/fault.h"

struct edge_rate_user {
    char *user; /* key in core->user_rates */
    unsigned sessions;
    edge_token_bucket limit;
    edge_token_bucket logins;
    edge_token_bucket searches, events, watches, compression;
    TAILQ_ENTRY(edge_rate_user) idle; /* link in core->idle_user_rates while the user has no session */
};

static void evict(edge_core *core, edge_rate_user *a)
{
    TAILQ_REMOVE(&core->idle_user_rates, a, idle);
    mesh_table_remove(core->user_rates, mesh_table_str(a->user));
    free(a->user);
    free(a);
}

static bool is_full(const mesh_turn *turn, const edge_core *core, edge_token_bucket *limit)
{
    uint32_t ignored;
    return edge_token_bucket_has(limit, core->rate, core->burst, core->burst * EDGE_TOKEN_BUCKET_REQUEST,
                                 turn->now.mono, &ignored);
}

/* Frees the rate limit state of users who have no session and whose buckets have refilled. The state is kept until
 * then, so that a user cannot reset the limit by reconnecting. */
static void evict_refilled(const mesh_turn *turn, edge_core *core)
{
    edge_rate_user *a;
    while ((a = TAILQ_FIRST(&core->idle_user_rates)) != NULL && is_full(turn, core, &a->limit) &&
           is_full(turn, core, &a->logins) && is_full(turn, core, &a->searches) && is_full(turn, core, &a->events) &&
           is_full(turn, core, &a->watches) && is_full(turn, core, &a->compression)) {
        evict(core, a);
    }
}

void edge_rate_user_fini(edge_core *core)
{
    while (!TAILQ_EMPTY(&core->idle_user_rates)) {
        evict(core, TAILQ_FIRST(&core->idle_user_rates));
    }
    mesh_table_destroy(&core->user_rates);
}

/* Returns the user's entry, creating it if necessary. A new entry is idle until a session uses it. */
static edge_rate_user *find_or_add(const mesh_turn *turn, edge_core *core, const char *user)
{
    evict_refilled(turn, core);
    edge_rate_user *a = mesh_table_get(core->user_rates, mesh_table_str(user));
    if (a == NULL) {
        a = mesh_alloc(sizeof *a);
        a->user = mesh_strdup(user);
        edge_token_bucket_init(&a->limit, core->burst, turn->now.mono);
        a->logins = a->searches = a->events = a->watches = a->compression = a->limit;
        mesh_table_put(core->user_rates, mesh_table_str(a->user), a);
        TAILQ_INSERT_TAIL(&core->idle_user_rates, a, idle);
    }
    return a;
}

static edge_rate_user *rate_of(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (s->user_rate != NULL) {
        return s->user_rate;
    }
    edge_rate_user *a = find_or_add(turn, core, s->user);
    if (a->sessions == 0) {
        TAILQ_REMOVE(&core->idle_user_rates, a, idle);
    }
    a->sessions++;
    /* Start the session's own bucket with an equal share of the user's current balance, so that opening a new
     * session does not grant another burst. */
    s->rate_share = a->limit;
    s->rate_share.level = s->rate_share.level > 0 ? s->rate_share.level / a->sessions : 0;
    return s->user_rate = a;
}

void edge_rate_user_leave(edge_core *core, edge_session *s)
{
    edge_rate_user *a = s->user_rate;
    s->user_rate = NULL;
    if (a != NULL && --a->sessions == 0) {
        TAILQ_INSERT_TAIL(&core->idle_user_rates, a, idle);
    }
}

/* Returns value * n / all, but at least 1. */
static int64_t part_of(int64_t value, unsigned n, unsigned all)
{
    return value * n >= all ? value * n / all : 1;
}

static int64_t request_cost(const Mesh__Msg *msg)
{
    size_t size = mesh_wire_size(msg);
    if (msg->body_case == MESH__MSG__BODY_KEYS_WRITE) {
        return EDGE_TOKEN_BUCKET_REQUEST + (int64_t)(size * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_KEY_BYTES);
    }
    size_t users = msg->body_case == MESH__MSG__BODY_CHAT_CREATE ? msg->chat_create->n_members
                   : msg->body_case == MESH__MSG__BODY_CHAT_EDIT ? msg->chat_edit->n_members
                   : msg->body_case == MESH__MSG__BODY_CARDS     ? msg->cards->n_users
                                                                 : 0;
    size_t old = msg->body_case == MESH__MSG__BODY_SEND_MANY ? msg->send_many->n_sends : 0;
    size_t above = size > EDGE_COST_BYTES ? size - EDGE_COST_BYTES : 0;
    return EDGE_TOKEN_BUCKET_REQUEST + (int64_t)(above * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_BYTES) +
           (int64_t)(users * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_USERS) +
           (int64_t)(old * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_IMPORTED);
}

static int64_t response_cost(const Mesh__Msg *answer, size_t size)
{
    size_t rows = 0;
    switch (answer->body_case) {
    case MESH__MSG__BODY_SENT:
        rows = answer->sent->members > EDGE_COST_ROWS ? answer->sent->members - EDGE_COST_ROWS : 0;
        return (int64_t)(rows * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_ROWS +
                         (size_t)answer->sent->bytes * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_BYTES);
    case MESH__MSG__BODY_DONE:
        size = answer->done->stream != NULL ? answer->done->stream->patched_bytes : 0;
        return (int64_t)(size * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_BYTES);
    case MESH__MSG__BODY_PAGE:
        rows = answer->page->n_entries;
        size += answer->page->body_from; /* the store has read the omitted text too */
        break;
    case MESH__MSG__BODY_MEMBER_LIST:
        rows = answer->member_list->n_members;
        break;
    case MESH__MSG__BODY_WHO_LIST:
        rows = answer->who_list->n_users;
        break;
    case MESH__MSG__BODY_BLOCK_LIST:
        rows = answer->block_list->n_users;
        break;
    case MESH__MSG__BODY_BAN_LIST:
        rows = answer->ban_list->n_bans;
        break;
    case MESH__MSG__BODY_INVITE_LIST:
        rows = answer->invite_list->n_invites;
        break;
    case MESH__MSG__BODY_CONTACT_LIST:
        rows = answer->contact_list->n_contacts;
        break;
    case MESH__MSG__BODY_THREAD_LIST:
        rows = answer->thread_list->n_threads;
        break;
    case MESH__MSG__BODY_DEVICE_LIST:
        rows = answer->device_list->n_devices;
        break;
    case MESH__MSG__BODY_PUSH_TOLD:
        rows = answer->push_told->n_lines + answer->push_told->n_devices;
        break;
    case MESH__MSG__BODY_DIRECTORY_SCAN:
        /* Charge for only a tenth of the rows that the store scanned. Most scanned rows are cheap, because the store
         * compares them but does not return them. */
        rows = answer->directory_scan->visited / 10;
        break;
    case MESH__MSG__BODY_PRESENCE_QUERY:
        rows = answer->presence_query->n_rest == 0 ? answer->presence_query->n_found : 0;
        break;
    case MESH__MSG__BODY_KEYS_MEMBERS:
        rows = answer->keys_members->n_users;
        break;
    case MESH__MSG__BODY_KEYS_PAGE:
    case MESH__MSG__BODY_KEYS_WRITTEN:
        break;
    case MESH__MSG__BODY_CHAT_LIST:
        rows = EDGE_COST_CHAT_ROWS * answer->chat_list->n_chats;
        break;
    default:
        return 0;
    }
    return (int64_t)(rows * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_ROWS +
                     size * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_READ_BYTES);
}

/* Returns true if s authenticated with an API key and either acts as the key's own user or imports history. */
static bool is_app(const edge_session *s)
{
    return s->by_key && s->web != NULL && (!s->web->as_other || s->web->imports);
}

/* Returns true if the user's shared bucket, or this session's guaranteed share of the rate, has enough balance for
 * `cost`. */
static bool can_afford(const mesh_turn *turn, edge_core *core, edge_session *s, int64_t cost, uint32_t *after_ms)
{
    edge_rate_user *a = rate_of(turn, core, s);
    unsigned all = s->user_sessions > a->sessions ? s->user_sessions : a->sessions;
    uint32_t own_ms;
    bool own = edge_token_bucket_has(&s->rate_share, part_of(core->rate, 1, all), part_of(core->burst, 1, all), cost,
                                     turn->now.mono, &own_ms);
    bool common = edge_token_bucket_has(&a->limit, part_of(core->rate, a->sessions, all),
                                        part_of(core->burst, a->sessions, all), cost, turn->now.mono, after_ms);
    if (!own && !common) {
        *after_ms = own_ms < *after_ms ? own_ms : *after_ms;
    }
    return own || common;
}

static void charge(const mesh_turn *turn, edge_core *core, edge_session *s, int64_t cost)
{
    edge_rate_tenant_charge(s, cost);
    if (!is_app(s)) {
        edge_token_bucket_charge(&rate_of(turn, core, s)->limit, core->burst, cost);
        edge_token_bucket_charge(&s->rate_share, core->burst, cost);
    }
}

bool edge_rate_user_charge(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *msg,
                           uint32_t *after_ms)
{
    int64_t cost = request_cost(msg);
    if ((!is_app(s) && !can_afford(turn, core, s, cost, after_ms)) ||
        !edge_rate_tenant_has(turn, core, s, cost, after_ms)) {
        return false;
    }
    charge(turn, core, s, cost);
    return true;
}

void edge_rate_user_charge_response(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Msg *answer,
                                    size_t size)
{
    if (answer->body_case == MESH__MSG__BODY_STATE_PAGE) {
        edge_rate_user_backlog(turn, core, s, answer->state_page->n_items);
    }
    int64_t cost = response_cost(answer, size);
    if (cost > 0) {
        charge(turn, core, s, cost);
    }
}

static bool is_work_exempt(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_SEND: /* the work of a plain direct message depends only on its size, which is paid for */
        return mesh_id_is_direct(msg->key);
    case MESH__MSG__BODY_ATTACH: /* a debt must not interrupt a running session */
        return !msg->attach->fresh;
    case MESH__MSG__BODY_STATE_READ: /* charged to the login bucket */
    case MESH__MSG__BODY_SEND_MANY:  /* only the backend can import */
    case MESH__MSG__BODY_USER_ADD:
        return true;
    case MESH__MSG__BODY_REVOKE: /* a debt must not prevent revoking or checking a token; a deletion visits all chats */
        return !msg->revoke->gone;
    case MESH__MSG__BODY_BLOCKS:
        return msg->blocks->token != NULL;
    default:
        return false;
    }
}

/* Even an API key's own user pays for a clean-up. A debt never delays a ban without one. */
static bool starts_cleanup(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_REVOKE && msg->revoke->ban != NULL && msg->revoke->ban->delete_messages;
}

/* Password requests have their own limits, so their session may not have used the user's. */
static bool deletes_own_account(const edge_session *s, const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_REVOKE && msg->revoke->gone && !s->by_key;
}

Mesh__Payer *edge_rate_user_payer(const mesh_turn *turn, const edge_core *core, const edge_session *s,
                                  const Mesh__Msg *msg)
{
    bool login = msg->body_case == MESH__MSG__BODY_ATTACH;
    const bool is_limited = s->user_rate != NULL || login || deletes_own_account(s, msg);
    const bool is_free = !is_limited || is_app(s) || is_work_exempt(msg);
    if (is_free && !starts_cleanup(msg)) {
        return NULL;
    }
    Mesh__Payer *payer = mesh_arena_alloc(turn->arena, sizeof *payer);
    mesh__payer__init(payer);
    payer->user = login || s->user_rate == NULL ? s->user : s->user_rate->user;
    payer->login = login;
    payer->rate = (uint32_t)core->rate;
    payer->burst = (uint32_t)core->burst;
    return payer;
}

void edge_rate_user_charge_guess(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    charge(turn, core, s, EDGE_COST_GUESS * EDGE_TOKEN_BUCKET_REQUEST);
}

bool edge_rate_user_login(const mesh_turn *turn, edge_core *core, const edge_session *s, uint32_t *after_ms)
{
    edge_rate_user *a = find_or_add(turn, core, s->user);
    return edge_token_bucket_take(&a->logins, core->rate, core->burst, EDGE_COST_LOGIN * EDGE_TOKEN_BUCKET_REQUEST,
                                  turn->now.mono, after_ms);
}

/* The debt must stay above the bucket's floor, below which reads would be free. */
static int64_t search_debt(const edge_core *core)
{
    return core->burst > EDGE_SEARCH_DEBT ? EDGE_SEARCH_DEBT : core->burst - 1;
}

bool edge_rate_user_search(const mesh_turn *turn, edge_core *core, edge_session *s, bool first, uint32_t *after_ms)
{
    edge_token_bucket *bucket = &rate_of(turn, core, s)->searches;
    int64_t need = (first ? EDGE_COST_SEARCH : -search_debt(core)) * EDGE_TOKEN_BUCKET_REQUEST;
    if (!edge_token_bucket_has(bucket, core->rate, core->burst, need, turn->now.mono, after_ms)) {
        return false;
    }
    if (first) {
        edge_rate_user_charge_search(turn, core, s, need);
    }
    return true;
}

void edge_rate_user_charge_search(const mesh_turn *turn, edge_core *core, edge_session *s, int64_t cost)
{
    edge_token_bucket_charge(&rate_of(turn, core, s)->searches, core->burst, cost);
    edge_rate_tenant_charge(s, cost);
}

bool edge_rate_user_deposit(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    /* The balance must also cover the awaited read. Otherwise the deposits would end the search that they serve. */
    const int64_t need = (2 - search_debt(core)) * EDGE_TOKEN_BUCKET_REQUEST;
    edge_token_bucket *bucket = &rate_of(turn, core, s)->searches;
    uint32_t ignored;
    if (!edge_token_bucket_has(bucket, core->rate, core->burst, need, turn->now.mono, &ignored) ||
        !edge_rate_tenant_has_spare(turn, s)) {
        return false;
    }
    edge_rate_user_charge_search(turn, core, s, EDGE_TOKEN_BUCKET_REQUEST);
    return true;
}

void edge_rate_user_refund(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_rate_user_charge_search(turn, core, s, -EDGE_TOKEN_BUCKET_REQUEST);
}

bool edge_rate_user_compress(const mesh_turn *turn, edge_core *core, const edge_session *s, size_t size)
{
    edge_token_bucket *bucket = &find_or_add(turn, core, s->user)->compression;
    int64_t cost = (int64_t)(size * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_READ_BYTES);
    uint32_t ignored;
    return edge_token_bucket_take(bucket, core->rate, core->burst, cost, turn->now.mono, &ignored);
}

bool edge_rate_user_event(const mesh_turn *turn, edge_core *core, edge_session *s, uint32_t *after_ms)
{
    int64_t cost =
        is_app(s) ? EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_APP_EVENTS : EDGE_COST_EVENT * EDGE_TOKEN_BUCKET_REQUEST;
    return edge_token_bucket_take(&rate_of(turn, core, s)->events, core->rate, core->burst, cost, turn->now.mono,
                                  after_ms);
}

bool edge_rate_user_may_watch(const mesh_turn *turn, edge_core *core, const edge_session *s, uint32_t *after_ms)
{
    edge_rate_user *a = find_or_add(turn, core, s->user);
    return edge_token_bucket_has(&a->watches, core->rate, core->burst, 0, turn->now.mono, after_ms);
}

void edge_rate_user_charge_watch(const mesh_turn *turn, edge_core *core, const edge_session *s, unsigned checks)
{
    edge_rate_user *a = find_or_add(turn, core, s->user);
    edge_token_bucket_charge(&a->watches, core->burst, (int64_t)checks * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_USERS);
}

void edge_rate_user_backlog(const mesh_turn *turn, edge_core *core, const edge_session *s, uint64_t rows)
{
    edge_rate_user *a = find_or_add(turn, core, s->user);
    /* Charge at most the cost of 2 * burst messages. That is enough to take a full bucket to its lowest balance,
     * -burst. */
    int64_t most = 2 * core->burst * EDGE_COST_ROWS;
    int64_t paid = rows < (uint64_t)most ? (int64_t)rows : most;
    edge_token_bucket_charge(&a->logins, core->burst, paid * EDGE_TOKEN_BUCKET_REQUEST / EDGE_COST_ROWS);
}

void edge_rate_user_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, int64_t cost,
                           uint32_t after_ms)
{
    uint32_t ignored;
    mesh_stats_add(core->stats, EDGE_METRIC_LIMITED, 1);
    edge_session_error_after(turn, core, s, id, FAULT_RATE_LIMITED, after_ms);
    if (!edge_token_bucket_take(&s->flood_budget, core->rate, EDGE_LIMITED_MAX, cost, turn->now.mono, &ignored)) {
        edge_session_close(turn, core, s, EDGE_CLOSE_FLOOD);
    }
}
