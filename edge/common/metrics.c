/* Prometheus names and help texts of the edge core's metrics. */
#include "edge/common/metrics.h"

#include "mesh/wire/fault.h"

#define C(stat, name, help) [stat] = { "parley_edge_" name, help, MESH_COUNTER, NULL }
#define G(stat, name, help) [stat] = { "parley_edge_" name, help, MESH_GAUGE, NULL }
#define CLOSED(stat, why)                                                                                              \
    [stat] = { "parley_edge_closed_total", "Connections closed by this edge.", MESH_COUNTER, "reason=\"" why "\"" }

#define ADDRESS(stat, what)                                                                                            \
    [stat] = { "parley_edge_address_limited_total", "Requests rejected by a per-IP rate limit.", MESH_COUNTER,         \
               "reason=\"" what "\"" }

#define TENANT(stat, what)                                                                                             \
    [stat] = { "parley_edge_tenant_limited_total", "Requests rejected by a per-tenant limit.", MESH_COUNTER,           \
               "reason=\"" what "\"" }

#define DAY(stat, what)                                                                                                \
    [stat] = { "parley_edge_day_limited_total", "Requests rejected by a daily quota.", MESH_COUNTER,                   \
               "reason=\"" what "\"" }

#define TOOK(i, ms)                                                                                                    \
    [EDGE_METRIC_RESPONSE_TIME + (i)] = {                                                                              \
        "parley_edge_answer_ms_bucket",                                                                                \
        "Histogram of the cluster's response time for client requests, except those rejected because of overload.",    \
        MESH_HISTOGRAM, "le=\"" ms "\""                                                                                \
    }

#define DURATION(i, seconds)                                                                                           \
    [EDGE_METRIC_DURATION +                                                                                            \
        (i)] = { "parley_edge_request_duration_seconds_bucket",                                                        \
                 "Histogram of the time from a request's arrival to its response, including moderation and timeouts.", \
                 MESH_HISTOGRAM, "le=\"" seconds "\"" }

#define REJECTED(stat, error)                                                                                          \
    [stat] = { "parley_edge_rejected_total", "Temporary errors sent to clients, whichever node or limit caused them.", \
               MESH_COUNTER, "reason=\"" error "\"" }

static const mesh_ms duration_bounds[EDGE_METRIC_DURATION_BOUNDS - 1] = { 2,   5,   10,   25,   50,   100,
                                                                          200, 500, 1000, 2000, 5000, 10000 };
static const mesh_ms bounds[EDGE_METRIC_BOUNDS - 1] = { 2, 5, 10, 25, 50, 100, 200, 500, 2000 };

static const mesh_stat_info infos[EDGE_STATS] = {
    G(EDGE_METRIC_SESSIONS, "sessions", "WebSocket sessions, including those that have not sent hello."),
    C(EDGE_METRIC_OPENED, "opened_total", "Sessions opened."),
    C(EDGE_METRIC_HELLOS, "hellos_total", "Sessions that presented a valid token."),
    C(EDGE_METRIC_CALLS, "calls_total", "Single HTTP API requests to /v1."),
    C(EDGE_METRIC_POLLS, "polls_total", "Long-polling requests."),
    C(EDGE_METRIC_REFUSED_TOKENS, "refused_tokens_total", "Tokens rejected."),
    C(EDGE_METRIC_FRAMES, "frames_total", "Frames received from clients."),
    C(EDGE_METRIC_MALFORMED, "malformed_total", "Malformed frames received from clients."),
    C(EDGE_METRIC_ERRORS, "errors_total", "Error events sent to clients."),
    REJECTED(EDGE_METRIC_REJECTED_BUSY, "busy"),
    REJECTED(EDGE_METRIC_REJECTED_UNAVAILABLE, "unavailable"),
    REJECTED(EDGE_METRIC_REJECTED_RATE, "rate_limited"),
    C(EDGE_METRIC_LIMITED, "limited_total", "Frames rejected by a user's or session's rate limit."),
    ADDRESS(EDGE_METRIC_ADDRESS_HELLOS, "hellos"),
    ADDRESS(EDGE_METRIC_ADDRESS_TOKENS, "refused_tokens"),
    ADDRESS(EDGE_METRIC_ADDRESS_PASSWORDS, "passwords"),
    TENANT(EDGE_METRIC_TENANT_SUSPENDED, "suspended"),
    TENANT(EDGE_METRIC_TENANT_FULL, "sockets"),
    TENANT(EDGE_METRIC_TENANT_RATE, "rate"),
    TENANT(EDGE_METRIC_TENANT_KEY_REQUESTS, "key_requests"),
    DAY(EDGE_METRIC_DAY_UPLOADS, "uploads"),
    DAY(EDGE_METRIC_DAY_LOOKUPS, "lookups"),
    DAY(EDGE_METRIC_DAY_CHATS, "new_chats"),
    DAY(EDGE_METRIC_DAY_PEOPLE, "invitations"),
    C(EDGE_METRIC_BUSY, "busy_total", "Client requests rejected because their shard is overloaded."),
    C(EDGE_METRIC_REQUESTS, "requests_total", "Client requests sent to routers."),
    G(EDGE_METRIC_WAITING, "requests_waiting", "Client requests waiting for a response."),
    C(EDGE_METRIC_EXPIRED, "requests_expired_total", "Client requests that timed out."),
    C(EDGE_METRIC_LOST, "requests_lost_total", "Client requests that failed because their router went down."),
    C(EDGE_METRIC_LATE, "late_answers_total", "Responses to requests that are no longer pending."),
    C(EDGE_METRIC_POSTPONED, "reads_postponed_total",
      "history, chats and members requests delayed because the client's send queue was full."),
    C(EDGE_METRIC_MESH_MALFORMED, "mesh_malformed_total", "Invalid or unexpected messages from routers."),
    C(EDGE_METRIC_PUSHED, "pushed_total", "Inbox entries forwarded to clients."),
    C(EDGE_METRIC_DUPLICATES, "duplicates_total", "Inbox entries dropped as duplicates."),
    C(EDGE_METRIC_STRAYS, "strays_total", "Inbox entries dropped because the session is not attached to that router."),
    C(EDGE_METRIC_GAPS, "gaps_total", "Sessions reattached because an inbox entry arrived out of order."),
    C(EDGE_METRIC_STUCK, "stuck_total",
      "Sessions reattached because the router reported an inbox entry that never reached the edge."),
    C(EDGE_METRIC_UNHEARD, "unheard_total", "Re-attaches because the router stopped reporting the session."),
    G(EDGE_METRIC_REGISTRY_AGE, "registry_age_ms",
      "Staleness of the session registry: the time since a router last confirmed a session, for the session that has "
      "gone unconfirmed the longest. Routers confirm each session every 5 s."),
    C(EDGE_METRIC_STARVED, "starved_total", "Times delivery to a session was paused because its send queue was full."),
    C(EDGE_METRIC_ATTACHES, "attaches_total", "Attach requests sent."),
    C(EDGE_METRIC_ATTACH_RETRIES, "attach_retries_total", "Attach requests that were rejected or timed out."),
    C(EDGE_METRIC_RESYNCS, "resyncs_total", "Resync events sent."),
    C(EDGE_METRIC_ACKS, "acks_total", "Inbox acknowledgements sent to routers."),
    C(EDGE_METRIC_STATE_PUSHED, "state_pushed_total", "State events sent to clients."),
    C(EDGE_METRIC_STATE_OLD, "state_old_total", "User state updates that the session already had."),
    C(EDGE_METRIC_STATE_READS, "state_reads_total", "Pages of user state read to recover missing updates."),
    C(EDGE_METRIC_HINTS, "hints_total", "Hints (typing indicators and read counts) sent to clients."),
    C(EDGE_METRIC_HINTS_DROPPED, "hints_dropped_total",
      "Hints, custom events and stream pieces dropped because more than 64 KiB were queued for the client, or by the "
      "edge's delivery limit."),
    C(EDGE_METRIC_HINTS_LATE, "hints_late_total",
      "Hint frames that were duplicates, out of order, or from before a router restart."),
    C(EDGE_METRIC_HINTS_MISSED, "hints_missed_total",
      "Times the edge detected that hint frames from a router were missing; the edge then requests the current state "
      "from that router again."),
    G(EDGE_METRIC_CHANNELS, "channels", "Distinct channels that clients watch."),
    G(EDGE_METRIC_CHANNEL_VIEWERS, "channel_viewers", "Watched channels, summed over all sessions."),
    C(EDGE_METRIC_CHANNEL_READS, "channel_reads_total", "Store reads on behalf of all viewers of a channel."),
    C(EDGE_METRIC_CHANNEL_READS_FAILED, "channel_reads_failed_total",
      "Channel reads that failed or timed out, and were retried."),
    C(EDGE_METRIC_CHANNEL_POSTS, "channel_posts_total", "Channel entries sent to clients, counted per viewer."),
    C(EDGE_METRIC_CHANNEL_SKIPPED, "channel_skipped_total", "Posts events skipped because a send queue was full."),
    G(EDGE_METRIC_WATCHED, "watched", "Distinct users whose presence clients subscribe to."),
    C(EDGE_METRIC_WATCHES, "watches_total", "Presence subscription requests sent to routers."),
    C(EDGE_METRIC_PRESENCE, "presence_total", "Presence updates sent to clients, counted per user."),
    G(EDGE_METRIC_WAITING_LOGINS, "waiting_logins", "Users whose login waits for an overloaded shard."),
    G(EDGE_METRIC_LOGIN_WAIT, "login_wait_seconds", "How long the oldest waiting login has waited."),
    G(EDGE_METRIC_CUT_OFF, "cut_off", "1 if missing links keep the edge from serving its clients."),
    G(EDGE_METRIC_EPOCH, "ring_epoch",
      "Version number (epoch) of the current ring, which assigns slots to routers and shards."),
    G(EDGE_METRIC_CLUSTER_LEVEL, "cluster_level", "Feature level that the cluster uses."),
    C(EDGE_METRIC_BEFORE_ASKED, "before_asked_total", "Messages submitted to the moderation webhook."),
    C(EDGE_METRIC_BEFORE_CHANGED, "before_changed_total", "Messages changed by the moderation webhook."),
    C(EDGE_METRIC_BEFORE_REFUSED, "before_refused_total", "Messages rejected by the moderation webhook."),
    C(EDGE_METRIC_BEFORE_FAILED, "before_failed_total",
      "Messages for which the webhook gave no valid response in time."),
    C(EDGE_METRIC_BEFORE_DEFAULT, "before_default_total", "Messages decided by before_default."),
    G(EDGE_METRIC_BEFORE_WAITING, "before_waiting", "Messages waiting for the moderation webhook."),
    G(EDGE_METRIC_BEFORE_FAILING, "before_failing",
      "1 while the moderation webhook is down and before_default applies."),
    G(EDGE_METRIC_BEFORE_FAILS_FROM, "before_fails_from_time_seconds",
      "Unix time when the moderation webhook began to fail; 0 if it works."),
    G(EDGE_METRIC_BEFORE_OK_AT, "before_answer_time_seconds",
      "Unix time of the last valid moderation response; 0 if none."),
    G(EDGE_METRIC_BEFORE_MS, "before_answer_ms", "Moving average of the moderation webhook's response time."),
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
    DURATION(0, "0.002"),
    DURATION(1, "0.005"),
    DURATION(2, "0.01"),
    DURATION(3, "0.025"),
    DURATION(4, "0.05"),
    DURATION(5, "0.1"),
    DURATION(6, "0.2"),
    DURATION(7, "0.5"),
    DURATION(8, "1"),
    DURATION(9, "2"),
    DURATION(10, "5"),
    DURATION(11, "10"),
    DURATION(12, "+Inf"),
    [EDGE_METRIC_DURATION_SUM] = { "parley_edge_request_duration_seconds_sum", "", MESH_HISTOGRAM_US, NULL },
    [EDGE_METRIC_DURATION_COUNT] = { "parley_edge_request_duration_seconds_count", "", MESH_HISTOGRAM, NULL },
};

mesh_stats *edge_metrics_new(void)
{
    return mesh_stats_new(infos, EDGE_STATS);
}

/* Counts `took` in the n cumulative buckets that start at the metric `first`. The last bucket has no limit. */
static void add_to_buckets(mesh_stats *stats, unsigned first, const mesh_ms *limits, unsigned n, mesh_ms took)
{
    for (unsigned i = 0; i < n; i++) {
        if (i == n - 1 || took <= limits[i]) {
            mesh_stats_add(stats, first + i, 1);
        }
    }
}

void edge_metrics_record_response(mesh_stats *stats, mesh_ms took)
{
    add_to_buckets(stats, EDGE_METRIC_RESPONSE_TIME, bounds, EDGE_METRIC_BOUNDS, took);
    mesh_stats_add(stats, EDGE_METRIC_TOOK_SUM, (uint64_t)took);
    mesh_stats_add(stats, EDGE_METRIC_TOOK_COUNT, 1);
}

void edge_metrics_record_duration(mesh_stats *stats, mesh_ms took)
{
    add_to_buckets(stats, EDGE_METRIC_DURATION, duration_bounds, EDGE_METRIC_DURATION_BOUNDS, took);
    mesh_stats_add(stats, EDGE_METRIC_DURATION_SUM, (uint64_t)took * 1000);
    mesh_stats_add(stats, EDGE_METRIC_DURATION_COUNT, 1);
}

void edge_metrics_record_error(mesh_stats *stats, uint32_t fault)
{
    mesh_stats_add(stats, EDGE_METRIC_ERRORS, 1);
    if (fault == FAULT_BUSY) {
        mesh_stats_add(stats, EDGE_METRIC_REJECTED_BUSY, 1);
    } else if (fault == FAULT_UNAVAILABLE) {
        mesh_stats_add(stats, EDGE_METRIC_REJECTED_UNAVAILABLE, 1);
    } else if (fault == FAULT_RATE_LIMITED) {
        mesh_stats_add(stats, EDGE_METRIC_REJECTED_RATE, 1);
    }
}
