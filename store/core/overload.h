/* Keeps a leader responsive when it is offered more than it can do (docs/internals/disk-reads.md).
 *
 * A turn of the event loop has three phases that handle requests: those that arrive, those that were held
 * (store/core/held.h), and the queued reads (store/core/leader_reads.h). Each phase starts no further request after
 * STORE_OVERLOAD_PHASE_US. Responses and heartbeats therefore leave regularly, and the excess work waits in queues.
 *
 * The backlog is the time that those queues will take, estimated from their lengths and the recent time per item. While
 * it is long, background queries, new logins, chat lists and history pages are rejected, in that order. Logins keep a
 * reserved share (store/core/login_share.h). */
#ifndef STORE_OVERLOAD_H
#define STORE_OVERLOAD_H

#include "store/apply/message_types.h"
#include "store/core/core.h"
#include "store/core/login_share.h"

#define STORE_OVERLOAD_PHASE_US 5000
/* The backlogs beyond which a request is rejected. The earlier a visit is stopped, the less work is lost. */
#define STORE_OVERLOAD_BACKGROUND_MS 50
#define STORE_OVERLOAD_LOGIN_MS 100
#define STORE_OVERLOAD_RETRIED_LOGIN_MS 175 /* approached as a login waits, so that it precedes new ones */
#define STORE_OVERLOAD_LIST_MS 250
#define STORE_OVERLOAD_READ_MS 600

typedef enum store_cost { STORE_COST_REQUEST, STORE_COST_READ, STORE_COST_APPLY, STORE_COSTS } store_cost;

typedef struct store_overload {
    store_clock clock;
    uint64_t phase_us;             /* spent in the current phase */
    uint64_t cost_ns[STORE_COSTS]; /* moving averages of the time per item */
    mesh_ms link_delay_ms;         /* see store_core_set_link_delay */
    /* The logins and chat lists that were admitted in the window that ends at window_end, and in the one before. */
    size_t starts, earlier_starts;
    mesh_ms window_end;
    mesh_ms crowded_until; /* after a rejected read, new logins must not overtake its retry */
    mesh_ms contended_until;
    store_login_share login_share;
    struct mesh_tenant_usage *admitted; /* the latest requests that were admitted under load */
} store_overload;

void store_overload_next_phase(store_overload *overload);
bool store_overload_has_time(const store_overload *overload); /* true if the phase may start another request */
/* Records that n items have taken the time since began_us. */
void store_overload_spend(store_overload *overload, store_cost cost, uint64_t began_us, size_t n);

uint64_t store_overload_backlog_ms(const store_core *core);
/* Returns true if the request may run. Otherwise responds with FAULT_BUSY. */
bool store_overload_admit(store_core *core, mesh_peer from, const Mesh__Msg *msg);
void store_overload_pace(store_core *core); /* updates fsm->pacing; call it before the leader's background scans */

#endif
