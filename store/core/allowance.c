/* Keeps the balances of the recently active users, and their held writes. */
#include "store/core/allowance.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"
#include "store/apply/message_types.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/search_criteria.h"

#define TOKEN 1000      /* balances are in thousandths of a token, so they rise by `rate` each millisecond */
#define IDLE_MS 10000   /* an account outlives its last request, so that later steps can still be charged */
#define HEADROOM_MS 100 /* added to a retry delay, so that the balance covers a request with several steps */

typedef enum category { MESSAGES, WRITES, SEARCHES, READS, LOGINS, LOGIN_READS, CATEGORIES } category;

/* Tokens that an uncommitted write reserves. The default burst covers all messages that a session can have in flight.
 */
static const int64_t RESERVATION[CATEGORIES] = { [MESSAGES] = 3, [WRITES] = 50 };

typedef struct account {
    int64_t rate, full;
    int64_t balance[CATEGORIES], reserved[CATEGORIES];
    mesh_ms refilled_at;
    uint64_t batch_mark; /* the reservations end when the batch has passed this mark */
    store_held_write *held, *last_held;
    size_t held_bytes;
    TAILQ_ENTRY(account) holding;
    char user[];
} account;

struct store_allowance {
    const store_batch *batch;
    mesh_stats *stats;
    mesh_table *accounts;          /* least recently active first */
    TAILQ_HEAD(, account) holding; /* the accounts with held writes */
    size_t held_bytes;
};

store_allowance *store_allowance_new(const mesh_hash_key *key, const store_batch *batch, mesh_stats *stats)
{
    store_allowance *allowance = mesh_alloc(sizeof *allowance);
    allowance->batch = batch;
    allowance->stats = stats;
    allowance->accounts = mesh_table_new(key);
    TAILQ_INIT(&allowance->holding);
    return allowance;
}

static store_held_write *take_held(store_allowance *allowance, account *a)
{
    store_held_write *held = a->held;
    a->held = held->next;
    a->held_bytes -= held->size;
    allowance->held_bytes -= held->size;
    if (a->held == NULL) {
        TAILQ_REMOVE(&allowance->holding, a, holding);
    }
    return held;
}

void store_allowance_destroy(store_allowance **allowance_p)
{
    store_allowance *allowance = *allowance_p;
    if (allowance == NULL) {
        return;
    }
    for (account *a; (a = mesh_table_take(allowance->accounts)) != NULL;) {
        while (a->held != NULL) {
            free(take_held(allowance, a));
        }
        free(a);
    }
    mesh_table_destroy(&allowance->accounts);
    free(allowance);
    *allowance_p = NULL;
}

/* ---- balances ---- */

static category category_of(const Mesh__Msg *msg)
{
    const store_message_type *type = store_message_type_of(msg);
    if (msg->payer->login) { /* two balances, so that an expensive attach cannot block its own chat list */
        return type->kind == STORE_KIND_READ ? LOGIN_READS : LOGINS;
    }
    if (type->message_allowance) {
        return MESSAGES;
    }
    switch (msg->body_case) {
    case MESH__MSG__BODY_HISTORY:
        return store_search_criteria_is_search(msg->history) ? SEARCHES : READS;
    case MESH__MSG__BODY_UNREAD_LOAD: /* the logged form of a read */
        return READS;
    default:
        return type->kind == STORE_KIND_READ ? READS : WRITES;
    }
}

static int64_t balance_at(const account *a, category c, mesh_ms now)
{
    mesh_ms passed = mesh_later(now - a->refilled_at, 0);
    return passed > (a->full - a->balance[c]) / a->rate ? a->full : a->balance[c] + passed * a->rate;
}

static void refill(account *a, mesh_ms now)
{
    if (now > a->refilled_at) {
        for (category c = 0; c < CATEGORIES; c++) {
            a->balance[c] = balance_at(a, c, now);
        }
        a->refilled_at = now;
    }
}

static bool is_idle(const account *a, mesh_ms now)
{
    bool idle = now - a->refilled_at >= IDLE_MS;
    for (category c = 0; c < CATEGORIES && idle; c++) {
        idle = balance_at(a, c, now) == a->full;
    }
    return idle;
}

static void evict(store_allowance *allowance, mesh_ms now)
{
    mesh_table *accounts = allowance->accounts;
    for (account *a = mesh_table_first(accounts);
         a != NULL && (mesh_table_size(accounts) >= STORE_ALLOWANCE_USERS || is_idle(a, now));
         a = mesh_table_next(accounts)) {
        if (a->held == NULL) {
            free(mesh_table_remove(accounts, mesh_table_str(a->user)));
        }
    }
}

static account *account_of(store_allowance *allowance, const Mesh__Payer *payer, mesh_ms now)
{
    mesh_slice user = mesh_table_str(payer->user);
    int64_t full = (int64_t)payer->burst * TOKEN;
    account *a = mesh_table_touch(allowance->accounts, user);
    if (a == NULL) {
        evict(allowance, now);
        a = mesh_alloc(sizeof *a + user.size + 1);
        memcpy(a->user, user.data, user.size);
        for (category c = 0; c < CATEGORIES; c++) {
            a->balance[c] = full;
        }
        mesh_table_put(allowance->accounts, mesh_table_str(a->user), a);
    }
    a->rate = payer->rate;
    a->full = full;
    refill(a, now);
    return a;
}

bool store_allowance_validate(const Mesh__Msg *msg)
{
    const Mesh__Payer *payer = msg->payer;
    return payer == NULL || (payer->rate > 0 && payer->burst > 0 && strlen(payer->user) <= MESH_QID_MAX);
}

/* Returns true if the request need not be recorded. That includes a login of less than a token, which the edge's login
 * bucket has paid for, by a user without an account. Otherwise every idle connection would keep an account. */
static bool is_free(const store_allowance *allowance, const Mesh__Msg *msg, uint64_t units)
{
    return msg->payer == NULL || (msg->payer->login && units < STORE_WORK_TOKEN &&
                                  mesh_table_get(allowance->accounts, mesh_table_str(msg->payer->user)) == NULL);
}

static uint32_t delay_ms(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now)
{
    if (is_free(allowance, msg, 0)) {
        return 0;
    }
    const account *a = account_of(allowance, msg->payer, now);
    int64_t debt = -a->balance[category_of(msg)];
    /* Without an overdraft, a request with an expensive first step would never finish. */
    if (debt <= (msg->follow_up ? a->full : 0)) {
        return 0;
    }
    return (uint32_t)mesh_earlier(debt / a->rate + HEADROOM_MS, INT32_MAX);
}

bool store_allowance_is_exhausted(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now)
{
    return delay_ms(allowance, msg, now) > 0;
}

uint32_t store_allowance_delay_ms(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now)
{
    uint32_t delay = delay_ms(allowance, msg, now);
    mesh_stats_add(allowance->stats, STORE_M_WORK_LIMITED, delay > 0 ? 1 : 0);
    return delay;
}

static void deduct(store_allowance *allowance, account *a, category c, uint64_t units)
{
    a->balance[c] -= (int64_t)(units * TOKEN / STORE_WORK_TOKEN);
    mesh_stats_add(allowance->stats, STORE_M_WORK_CHARGED, units);
}

void store_allowance_charge(store_allowance *allowance, const Mesh__Msg *msg, uint64_t units, mesh_ms now)
{
    if (units > 0 && !is_free(allowance, msg, units)) {
        deduct(allowance, account_of(allowance, msg->payer, now), category_of(msg), units);
    }
}

void store_allowance_charge_step(store_allowance *allowance, const char *user, uint64_t units, mesh_ms now)
{
    account *a = mesh_table_touch(allowance->accounts, mesh_table_str(user));
    if (a != NULL) {
        refill(a, now);
        deduct(allowance, a, WRITES, units);
    }
}

/* ---- uncommitted writes ---- */

void store_allowance_reserve(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now)
{
    if (is_free(allowance, msg, 0)) {
        return;
    }
    account *a = account_of(allowance, msg->payer, now);
    if (store_batch_passed(allowance->batch, a->batch_mark)) {
        memset(a->reserved, 0, sizeof a->reserved);
    }
    category c = category_of(msg);
    a->reserved[c] += RESERVATION[c] * TOKEN;
    a->batch_mark = store_batch_mark(allowance->batch);
}

static bool is_fully_reserved(const store_allowance *allowance, const account *a)
{
    for (category c = 0; c < CATEGORIES; c++) {
        if (a->reserved[c] > 0 && a->reserved[c] >= a->balance[c]) {
            return !store_batch_passed(allowance->batch, a->batch_mark);
        }
    }
    return false;
}

/* Returns the account in whose queue the write must wait, or NULL. */
static account *queue_of(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now)
{
    account *a = NULL;
    if (msg->payer != NULL && !msg->payer->login) {
        a = account_of(allowance, msg->payer, now);
    } else if (allowance->held_bytes > 0 && msg->body_case == MESH__MSG__BODY_SEND) {
        /* A plain direct message has no payer, but must not overtake its sender's earlier writes. */
        a = mesh_table_get(allowance->accounts, mesh_table_str(msg->send->user));
    }
    return a != NULL && (a->held != NULL || is_fully_reserved(allowance, a)) ? a : NULL;
}

mesh_err store_allowance_admit(store_allowance *allowance, const Mesh__Msg *msg, mesh_slice packed, store_waiter waiter,
                               mesh_ms now)
{
    account *a = queue_of(allowance, msg, now);
    if (a == NULL) {
        return MESH_OK;
    }
    if (a->held_bytes + packed.size > STORE_ALLOWANCE_HELD_MAX / 4 ||
        allowance->held_bytes + packed.size > STORE_ALLOWANCE_HELD_MAX) {
        return MESH_FULL;
    }
    store_held_write *held = mesh_alloc(sizeof *held + packed.size);
    held->waiter = waiter;
    held->size = packed.size;
    memcpy(held->packed, packed.data, packed.size);
    if (a->held == NULL) {
        TAILQ_INSERT_TAIL(&allowance->holding, a, holding);
        a->held = held;
    } else {
        a->last_held->next = held;
    }
    a->last_held = held;
    a->held_bytes += packed.size;
    allowance->held_bytes += packed.size;
    return MESH_AGAIN;
}

store_held_write *store_allowance_release(store_allowance *allowance)
{
    for (account *a = TAILQ_FIRST(&allowance->holding); a != NULL; a = TAILQ_NEXT(a, holding)) {
        if (!is_fully_reserved(allowance, a)) {
            return take_held(allowance, a);
        }
    }
    return NULL;
}

void store_allowance_cancel_peer(store_allowance *allowance, mesh_peer peer)
{
    for (account *a = TAILQ_FIRST(&allowance->holding); a != NULL; a = TAILQ_NEXT(a, holding)) {
        for (store_held_write *held = a->held; held != NULL; held = held->next) {
            held->waiter.from = held->waiter.from == peer ? MESH_NO_PEER : held->waiter.from;
        }
    }
}

void store_allowance_prefetch(const store_allowance *allowance, mesh_table_batch *users)
{
    mesh_table_batch_get(users, allowance->accounts, sizeof(account));
}
