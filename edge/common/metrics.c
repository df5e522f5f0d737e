/* The names of the edge core's metrics; edge/serve.c prints them. */
#include "edge/common/metrics.h"

#define C(stat, name, help) [stat] = { "parley_edge_" name, help, MESH_COUNTER, NULL }
#define G(stat, name, help) [stat] = { "parley_edge_" name, help, MESH_GAUGE, NULL }
#define CLOSED(stat, why)                                                                                              \
    [stat] = { "parley_edge_closed_total", "Sockets this edge closed, by reason.", MESH_COUNTER, "reason=\"" why "\"" }

#define ADDRESS(stat, what)                                                                                            \
    [stat] = { "parley_edge_address_limited_total", "Answered rate_limited: too much from one address, by reason.",    \
               MESH_COUNTER, "reason=\"" what "\"" }

#define TENANT(stat, what)                                                                                             \
    [stat] = { "parley_edge_tenant_limited_total", "Answered rate_limited: the tenant has its share, by reason.",      \
               MESH_COUNTER, "reason=\"" what "\"" }

#define DAY(stat, what)                                                                                                \
    [stat] = { "parley_edge_day_limited_total", "Answered rate_limited: the user's day has no more of this.",          \
               MESH_COUNTER, "reason=\"" what "\"" }

#define TOOK(i, ms)                                                                                                    \
    [EDGE_METRIC_TOOK + (i)] = { "parley_edge_answer_ms_bucket", "How long the mesh took for clients' requests, ms.",  \
                                 MESH_HISTOGRAM, "le=\"" ms "\"" }

static const mesh_ms bounds[EDGE_METRIC_BOUNDS - 1] = { 2, 5, 10, 25, 50, 100, 200, 500, 2000 };

static const mesh_stat_info infos[EDGE_STATS] = {
    G(EDGE_METRIC_SESSIONS, "sessions", "Open sockets."),
    C(EDGE_METRIC_OPENED, "opened_total", "Sockets that were opened."),
    C(EDGE_METRIC_HELLOS, "hellos_total", "Sessions with a good token."),
    C(EDGE_METRIC_CALLS, "calls_total", "HTTP requests to /v1 that stand for one frame."),
    C(EDGE_METRIC_POLLS, "polls_total", "HTTP requests to /v1/poll."),
    C(EDGE_METRIC_REFUSED_TOKENS, "refused_tokens_total", "Tokens that were not accepted."),
    C(EDGE_METRIC_FRAMES, "frames_total", "Frames from clients."),
    C(EDGE_METRIC_MALFORMED, "malformed_total", "Frames from clients that could not be read."),
    C(EDGE_METRIC_ERRORS, "errors_total", "Error events sent to clients."),
    C(EDGE_METRIC_LIMITED, "limited_total", "Frames over the rate limit."),
    ADDRESS(EDGE_METRIC_ADDRESS_HELLOS, "hellos"),
    ADDRESS(EDGE_METRIC_ADDRESS_TOKENS, "refused_tokens"),
    ADDRESS(EDGE_METRIC_ADDRESS_PASSWORDS, "passwords"),
    TENANT(EDGE_METRIC_TENANT_FULL, "sockets"),
    TENANT(EDGE_METRIC_TENANT_RATE, "rate"),
    DAY(EDGE_METRIC_DAY_UPLOADS, "uploads"),
    DAY(EDGE_METRIC_DAY_LOOKUPS, "lookups"),
    DAY(EDGE_METRIC_DAY_CHATS, "new_chats"),
    DAY(EDGE_METRIC_DAY_PEOPLE, "invitations"),
    C(EDGE_METRIC_BUSY, "busy_total", "Client requests refused because their shard has too much to do."),
    C(EDGE_METRIC_REQUESTS, "requests_total", "Client requests sent to routers."),
    G(EDGE_METRIC_WAITING, "requests_waiting", "Client requests without an answer."),
    C(EDGE_METRIC_EXPIRED, "requests_expired_total", "Client requests without an answer in time."),
    C(EDGE_METRIC_LOST, "requests_lost_total", "Client requests whose router went away."),
    C(EDGE_METRIC_LATE, "late_answers_total", "Answers to requests that are over."),
    C(EDGE_METRIC_POSTPONED, "reads_postponed_total", "Reads that waited for their client to take what is queued."),
    C(EDGE_METRIC_MESH_MALFORMED, "mesh_malformed_total", "Messages from routers that make no sense here."),
    C(EDGE_METRIC_PUSHED, "pushed_total", "Inbox entries forwarded to clients."),
    C(EDGE_METRIC_DUPLICATES, "duplicates_total", "Inbox entries that had been forwarded before."),
    C(EDGE_METRIC_STRAYS, "strays_total", "Inbox entries for a session that is gone, attaching, starved or elsewhere."),
    C(EDGE_METRIC_GAPS, "gaps_total", "Inbox entries that came too early: attached again."),
    C(EDGE_METRIC_STUCK, "stuck_total", "Sessions whose last entry did not come: attached again."),
    C(EDGE_METRIC_UNHEARD, "unheard_total", "Sessions that their router named no more: attached again."),
    C(EDGE_METRIC_STARVED, "starved_total", "Sessions whose queue was full."),
    C(EDGE_METRIC_ATTACHES, "attaches_total", "Attach requests sent."),
    C(EDGE_METRIC_ATTACH_RETRIES, "attach_retries_total", "Attach requests refused or without an answer in time."),
    C(EDGE_METRIC_RESYNCS, "resyncs_total", "Resync events sent."),
    C(EDGE_METRIC_ACKS, "acks_total", "Inbox acks sent to routers."),
    C(EDGE_METRIC_STATE_PUSHED, "state_pushed_total", "State events sent to clients."),
    C(EDGE_METRIC_STATE_OLD, "state_old_total", "News of a user's state that a session had already."),
    C(EDGE_METRIC_STATE_READS, "state_reads_total", "Pages of users' state asked for, because news were missing."),
    C(EDGE_METRIC_HINTS, "hints_total", "Hints sent to clients: who types, how many have read."),
    C(EDGE_METRIC_HINTS_DROPPED, "hints_dropped_total", "Hints that clients did not get because they read too slowly."),
    C(EDGE_METRIC_HINTS_LATE, "hints_late_total",
      "Frames of hints that came twice, too late or from an earlier router."),
    C(EDGE_METRIC_HINTS_MISSED, "hints_missed_total", "Frames of hints before which one was missing: asked again."),
    G(EDGE_METRIC_WATCHED, "watched", "People at whom clients look, each counted once."),
    C(EDGE_METRIC_WATCHES, "watches_total", "Questions to routers about people at whom a client looks."),
    C(EDGE_METRIC_PRESENCE, "presence_total", "How a person is, told to a client."),
    G(EDGE_METRIC_EPOCH, "ring_epoch", "Epoch of the ring in force."),
    C(EDGE_METRIC_BEFORE_ASKED, "before_asked_total", "Messages about which a hook was asked before."),
    C(EDGE_METRIC_BEFORE_CHANGED, "before_changed_total", "Of these, those that it has changed."),
    C(EDGE_METRIC_BEFORE_REFUSED, "before_refused_total", "Of these, those that it has refused."),
    C(EDGE_METRIC_BEFORE_FAILED, "before_failed_total",
      "Of these, those without an answer that could be read in time."),
    C(EDGE_METRIC_BEFORE_DEFAULT, "before_default_total", "Messages of which before_default has decided."),
    G(EDGE_METRIC_BEFORE_WAITING, "before_waiting", "Messages that wait for the hook."),
    G(EDGE_METRIC_BEFORE_FAILING, "before_failing", "1: the hook does not answer, and before_default decides."),
    G(EDGE_METRIC_BEFORE_FAILS_FROM, "before_fails_from_time_seconds", "Since when it has not answered; 0: it does."),
    G(EDGE_METRIC_BEFORE_OK_AT, "before_answer_time_seconds", "When the hook last answered; 0: never."),
    G(EDGE_METRIC_BEFORE_MS, "before_answer_ms", "How long its answers take."),
    CLOSED(EDGE_METRIC_CLOSED_REPLACED, "replaced"),
    CLOSED(EDGE_METRIC_CLOSED_HELLO, "hello_timeout"),
    CLOSED(EDGE_METRIC_CLOSED_SILENT, "silent"),
    CLOSED(EDGE_METRIC_CLOSED_SLOW, "slow"),
    CLOSED(EDGE_METRIC_CLOSED_FLOOD, "flood"),
    CLOSED(EDGE_METRIC_CLOSED_DRAINING, "draining"),
    CLOSED(EDGE_METRIC_CLOSED_TOKEN, "token"),
    CLOSED(EDGE_METRIC_CLOSED_OTHER, "other"),
    TOOK(0, "2"),
    TOOK(1, "5"),
    TOOK(2, "10"),
    TOOK(3, "25"),
    TOOK(4, "50"),
    TOOK(5, "100"),
    TOOK(6, "200"),
    TOOK(7, "500"),
    TOOK(8, "2000"),
    TOOK(9, "+Inf"),
    [EDGE_METRIC_TOOK_SUM] = { "parley_edge_answer_ms_sum", "", MESH_HISTOGRAM, NULL },
    [EDGE_METRIC_TOOK_COUNT] = { "parley_edge_answer_ms_count", "", MESH_HISTOGRAM, NULL },
};

mesh_stats *edge_metrics_new(void)
{
    return mesh_stats_new(infos, EDGE_STATS);
}

void edge_metrics_took(mesh_stats *stats, mesh_ms took)
{
    unsigned first = 0;
    while (first < EDGE_METRIC_BOUNDS - 1 && took > bounds[first]) {
        first++;
    }
    for (unsigned i = first; i < EDGE_METRIC_BOUNDS; i++) { /* each row counts those below, too */
        mesh_stats_add(stats, EDGE_METRIC_TOOK + i, 1);
    }
    mesh_stats_add(stats, EDGE_METRIC_TOOK_SUM, (uint64_t)took);
    mesh_stats_add(stats, EDGE_METRIC_TOOK_COUNT, 1);
}
