/* Names and help texts of the store's metrics. store/database.c exports them. */
#include "store/apply/model/metrics.h"

#define COUNTER(metric, n, h) [metric] = { .name = "parley_store_" n, .help = h, .type = MESH_COUNTER }
#define GAUGE(metric, n, h) [metric] = { .name = "parley_store_" n, .help = h, .type = MESH_GAUGE }
#define FAULTS(metric, g)                                                                                              \
    [metric] = { .name = "parley_store_faults_total",                                                                  \
                 .help = "Requests that failed, by error code group, from frame (1xx) to node (5xx)",                  \
                 .type = MESH_COUNTER,                                                                                 \
                 .labels = "group=\"" g "\"" }
#define SHED(metric, r)                                                                                                \
    [metric] = { .name = "parley_store_shed_total",                                                                    \
                 .help = "Requests rejected because of the backlog",                                                   \
                 .type = MESH_COUNTER,                                                                                 \
                 .labels = "request=\"" r "\"" }
#define DISK_WAIT(metric, io)                                                                                          \
    [metric] = { .name = "parley_store_disk_wait_seconds",                                                             \
                 .help = "How long a running log write, flush or read has made no progress",                           \
                 .type = MESH_GAUGE,                                                                                   \
                 .labels = "io=\"" io "\"" }
#define UNOWNED(metric, s)                                                                                             \
    [metric] = { .name = "parley_store_deletion_stopped",                                                              \
                 .help = "1 while the cluster cannot prove that it owns the cold store or the file store",             \
                 .type = MESH_GAUGE,                                                                                   \
                 .labels = "store=\"" s "\"" }
#define COLD(metric, t, n, l, h) [metric] = { .name = "parley_store_cold_" n, .help = h, .type = t, .labels = l }
#define COLD_BYTES(metric, state)                                                                                      \
    COLD(metric, MESH_GAUGE, "bytes", "state=\"" state "\"",                                                           \
         "Bytes in the cold store at the last pass: live blocks, the dead rest of their segments, trash that waits "   \
         "for deletion, and foreign objects of other clusters")
#define COLD_REQUESTS(metric, op, result)                                                                              \
    COLD(metric, MESH_COUNTER, "requests_total", "op=\"" op "\",result=\"" result "\"", "Requests to the cold store")
#define COLD_FETCH(metric, part, l)                                                                                    \
    COLD(metric, MESH_HISTOGRAM, "fetch_seconds_" part, l,                                                             \
         "Histogram of the time to fetch a block; the sum advances in whole seconds")
#define COLD_OFFLOADS(metric, result)                                                                                  \
    COLD(metric, MESH_COUNTER, "offloads_total", "result=\"" result "\"",                                              \
         "Blocks offloaded, or rejected because their chat changed during the upload")
#define COLD_RECALLS(metric, reason)                                                                                   \
    COLD(metric, MESH_COUNTER, "recalls_total", "reason=\"" reason "\"",                                               \
         "Blocks recalled for a write, an erasure or retention job, the rewrite of a segment, or cold.recall_all")

static const mesh_stat_info infos[STORE_METRICS] = {
    COUNTER(STORE_M_MESSAGES, "messages_total", "Chat entries stored"),
    COUNTER(STORE_M_DUPS, "dups_total", "Retried requests that were already stored"),
    COUNTER(STORE_M_CONFLICTS, "conflicts_total", "Requests that reused a client_msg_id with different content"),
    COUNTER(STORE_M_ENTRIES, "entries_total", "Log entries applied"),
    COUNTER(STORE_M_OPS, "ops_total", "Operations in applied log entries"),
    COUNTER(STORE_M_APPENDS, "appends_total", "Inbox entries appended"),
    COUNTER(STORE_M_APPEND_DUPS, "append_dups_total", "Appends of entries that the inbox already had"),
    COUNTER(STORE_M_APPEND_GAPS, "append_gaps_total", "Appends rejected because the inbox lacks an earlier entry"),
    COUNTER(STORE_M_APPEND_REFUSED, "append_refused_total",
            "Inbox appends rejected because they were sent with an outdated ring version (epoch) or slot map"),
    COUNTER(STORE_M_LEFT, "inboxes_left_total",
            "Chat entries that the store did not append immediately to all recipients' inboxes on this shard; the "
            "outbox delivers them instead"),
    COUNTER(STORE_M_ATTACHES, "attaches_total", "Sessions attached"),
    COUNTER(STORE_M_ACKS, "acks_total", "Acks that advanced a device cursor"),
    COUNTER(STORE_M_LAST_SEEN, "last_seen_total", "User rows written to update the last seen time"),
    COUNTER(STORE_M_TRIMMED, "trimmed_total", "Inbox rows trimmed"),
    COUNTER(STORE_M_EXPIRED, "expired_total", "Chat entries deleted by message retention"),
    GAUGE(STORE_M_CLOCK_AHEAD_MS, "clock_ahead_ms",
          "Size of a forward jump of the leader's clock, for as long as message retention ignores that jump; otherwise "
          "0"),
    COUNTER(STORE_M_STATE_CHANGES, "state_changes_total",
            "Changes to per-user state: receipts, mutes, drafts, settings"),
    COUNTER(STORE_M_MARKS_OWED, "marks_owed_total",
            "Notices, such as receipts, queued for a user or chat on another shard"),
    COUNTER(STORE_M_REPEATED_STEPS, "repeated_steps_total",
            "Steps of long tasks, such as erasures, that arrived again after a stall and were skipped"),
    COUNTER(STORE_M_CHANNEL_NOTICES, "channel_notices_total", "Notices sent to channel subscribers"),
    GAUGE(STORE_M_PASSES_DUE, "channel_passes_due",
          "Channels whose notification pass (the sending of notices to subscribers) is running or waiting to start"),
    COUNTER(STORE_M_DISAPPEARED, "disappeared_messages_total", "Disappearing messages deleted by their timer"),
    COUNTER(STORE_M_PUSH_JOBS, "push_jobs_total", "Jobs assigned to push nodes"),
    COUNTER(STORE_M_PUSH_SENT, "push_sent_total", "Notifications accepted by a push provider"),
    COUNTER(STORE_M_PUSH_HELD, "push_held_total",
            "Notifications deferred for more than a minute, by quiet hours or a service outage"),
    COUNTER(STORE_M_PUSH_DROPPED, "push_dropped_total",
            "Notifications dropped without being sent, because they were muted or had expired"),
    COUNTER(STORE_M_PUSH_REMOVED, "push_removed_total",
            "Registrations deleted because the push service reported them as invalid"),
    GAUGE(STORE_M_PUSH_OWED, "push_owed", "Users who may need a push notification"),
    GAUGE(STORE_M_PUSH_OUT, "push_out", "Jobs awaiting a response from a push node"),
    GAUGE(STORE_M_PUSH_AGE_MS, "push_age_ms",
          "How long the oldest due job has waited for a push node; rises if none is running"),
    COUNTER(STORE_M_HOOK_JOBS, "hook_jobs_total", "Webhook requests assigned to push nodes"),
    COUNTER(STORE_M_HOOK_EVENTS, "hook_events_total", "Webhook events accepted by the backend"),
    COUNTER(STORE_M_HOOK_FAILED, "hook_failed_total", "Webhook requests that failed and will be retried"),
    GAUGE(STORE_M_HOOK_OWED, "hook_owed", "Chats with pending webhook events, capped at 10,000 per webhook"),
    GAUGE(STORE_M_HOOK_FAILING_MS, "hook_failing_ms", "How long a webhook has been failing; 0 if none is"),
    COUNTER(STORE_M_READS, "reads_total", "Read requests served without writing to the Raft log"),
    COUNTER(STORE_M_LIST_ROWS, "list_rows_total", "Rows read to load users' chat lists and unread totals"),
    COUNTER(STORE_M_SEARCH_ROWS, "history_search_rows_total", "Rows read to find the messages of messages_only pages"),
    COUNTER(STORE_M_SEARCH_FILTERS, "search_blocks_indexed_total",
            "Blocks of 128 entries that the leader has added to the search index"),
    COUNTER(STORE_M_SEARCH_SKIPPED, "search_blocks_skipped_total", "Blocks that searches did not have to read"),
    GAUGE(STORE_M_SEARCH_BACKLOG, "search_index_backlog",
          "Blocks that wait to be indexed, plus 1 until older history is indexed. It is 0 when the index is current, "
          "and on followers."),
    FAULTS(STORE_M_FAULTS_1, "frame"),
    FAULTS(STORE_M_FAULTS_2, "who"),
    FAULTS(STORE_M_FAULTS_3, "what"),
    FAULTS(STORE_M_FAULTS_4, "when"),
    FAULTS(STORE_M_FAULTS_5, "node"),
    COUNTER(STORE_M_SPACE_REFUSED, "space_refused_total",
            "Writes rejected because free disk space is below the watermark"),
    COUNTER(STORE_M_GIVEN_UP, "given_up_total",
            "Requests dropped before they ran or reached the Raft log, because they had timed out"),
    SHED(STORE_M_SHED_LOGINS, "login"),
    SHED(STORE_M_SHED_LISTS, "list"),
    SHED(STORE_M_SHED_READS, "read"),
    SHED(STORE_M_SHED_BACKGROUND, "background"),
    [STORE_M_BACKLOG_US] = { .name = "parley_store_backlog_seconds",
                             .help = "Estimated time for the requests that wait for the disk or the event loop",
                             .type = MESH_GAUGE_US },
    GAUGE(STORE_M_HELD, "held_requests", "Requests that wait for the disk or the event loop before they run"),
    GAUGE(STORE_M_CACHED_USERS_LIMIT, "cached_users_limit", "Maximum number of users in memory"),
    GAUGE(STORE_M_CACHED_CHATS_LIMIT, "cached_chats_limit", "Maximum number of chats in memory"),
    COUNTER(STORE_M_LATE, "late_requests_total",
            "Requests addressed to an earlier leader term; the router retries those that are still pending"),
    COUNTER(STORE_M_WORK, "work_total", "Units of work done for reads and log entries; 200 units are one token"),
    COUNTER(STORE_M_WORK_CHARGED, "work_charged_total",
            "Units of work charged to users, including estimates for queued work"),
    COUNTER(STORE_M_WORK_LIMITED, "work_limited_total", "Requests rejected because their user caused too much work"),
    COUNTER(STORE_M_BAD_MESSAGES, "bad_messages_total", "Messages that are malformed, unknown or not from a router"),
    COUNTER(STORE_M_PARCELS, "parcels_total", "Deliveries sent to routers"),
    COUNTER(STORE_M_RESENT, "parcels_resent_total", "Deliveries retried"),
    COUNTER(STORE_M_GAP_SENT, "gap_entries_total", "Entries resent to fill a gap in an inbox"),
    GAUGE(STORE_M_OUTBOX_ITEMS, "outbox_items", "Entries not yet delivered to every inbox"),
    GAUGE(STORE_M_OUTBOX_WINDOW, "outbox_window", "Deliveries sent and not yet confirmed"),
    GAUGE(STORE_M_OUTBOX_AGE_MS, "outbox_age_ms", "Age of the oldest entry being delivered"),
    GAUGE(STORE_M_OUTBOX_ASIDE, "outbox_aside",
          "Deliveries deferred because their router or shard does not confirm them"),
    GAUGE(STORE_M_OUTBOX_ASIDE_AGE_MS, "outbox_aside_age_ms", "Age of the oldest deferred delivery"),
    GAUGE(STORE_M_OPEN_REPORTS, "open_reports", "Messages with an open abuse report; 0 on a follower"),
    GAUGE(STORE_M_GATHERED_BYTES, "gathered_bytes", "Bytes of requests waiting for the next log entry"),
    GAUGE(STORE_M_RING_EPOCH, "ring_epoch", "Epoch of the current ring"),
    GAUGE(STORE_M_CLUSTER_LEVEL, "cluster_level", "Feature level that the cluster uses"),
    GAUGE(STORE_M_RING_ROUTERS, "ring_routers", "Live routers"),
    GAUGE(STORE_M_LEADER, "leader", "1 when this replica leads its shard"),
    COUNTER(STORE_M_SLOTS_LEFT, "slots_left_total", "Slots that moved to another shard"),
    COUNTER(STORE_M_SLOTS_CAME, "slots_came_total", "Slots that arrived from another shard"),
    GAUGE(STORE_M_SLOT_LEAVING, "slot_leaving", "1 while a slot is moving to another shard"),
    COUNTER(STORE_M_SLOT_STEPS, "slot_steps_total",
            "Batches of a moving slot's rows that were sent or deleted. It stops increasing if a move is stuck."),
    COUNTER(STORE_M_REIGNS, "reigns_total", "Times this replica became the leader"),
    COUNTER(STORE_M_ELECTIONS, "elections_total", "Elections won without a handover"),
    GAUGE(STORE_M_TERM, "term", "Raft term"),
    GAUGE(STORE_M_FAILED_ELECTIONS, "failed_elections", "Terms without a leader since the last commit"),
    GAUGE(STORE_M_VOTERS, "voters", "Voters in the shard's Raft group"),
    GAUGE(STORE_M_VOTES, "votes", "1 when this replica is a voter"),
    GAUGE(STORE_M_LEVEL, "level", "Feature level of the shard"),
    GAUGE(STORE_M_LAST, "last_index", "Log index of the last entry"),
    GAUGE(STORE_M_COMMIT, "commit_index", "Log index known to be committed"),
    GAUGE(STORE_M_APPLIED, "applied_index", "Log index applied to the rows"),
    GAUGE(STORE_M_DONE, "done_index",
          "Log index up to which all entries are processed, including those that change no rows"),
    GAUGE(STORE_M_FORMER, "former", "1 when this replica was removed from its group"),
    GAUGE(STORE_M_GENERATION, "generation", "Generation of this replica's data; 0 if it has none"),
    GAUGE(STORE_M_SHARD_GENERATION, "shard_generation",
          "Newest generation of the shard that this store knows of; 0 before the shard's first start"),
    GAUGE(STORE_M_OUTDATED, "outdated", "1 when this replica serves nothing because its history has been replaced"),
    GAUGE(STORE_M_REPLACED, "replaced",
          "1 on a leader when a later copy of the cluster has adopted its cold store or file store"),
    GAUGE(STORE_M_PAUSED, "paused", "1 on the leader of a recovered shard while it refuses writes to its chats"),
    GAUGE(STORE_M_AWAITED_SHARD, "awaited_shard", "While the shard is paused, the first shard that it waits for"),
    GAUGE(STORE_M_RECONCILING, "reconciling", "Recovered shards with which this shard has yet to reconcile its rows"),
    GAUGE(STORE_M_RECONCILE_PHASE, "reconcile_phase", "The leader's phase of a reconciliation, from 2 to 9; or 0"),
    [STORE_M_RECONCILE_PROGRESS] = { .name = "parley_store_reconcile_progress_ratio",
                                     .help = "Estimated share of that phase that is complete",
                                     .type = MESH_GAUGE_US }, /* set in millionths */
    COUNTER(STORE_M_RECONCILE_ROWS, "reconcile_rows_total", "Rows that reconciliations have scanned"),
    COUNTER(STORE_M_COPIES, "copies_total", "Snapshots installed from another replica"),
    COUNTER(STORE_M_COPIES_FAILED, "copies_failed_total", "Snapshots that could not be written to this disk"),
    COUNTER(STORE_M_COPY_SESSIONS, "copy_sessions_total", "Snapshot transfers started for replicas and backups"),
    COUNTER(STORE_M_COPY_GIVEN, "copy_given_bytes_total", "Snapshot bytes sent"),
    COUNTER(STORE_M_COPY_REFUSED, "copy_refused_total", "Snapshot requests rejected with an error"),
    COUNTER(STORE_M_COPY_BAD_ASKS, "copy_bad_asks_total", "Malformed snapshot requests"),
    COUNTER(STORE_M_COPY_BEGUN, "copy_begun_total", "Snapshot downloads started from the first chunk"),
    COUNTER(STORE_M_COPY_TAKEN, "copy_taken_bytes_total", "Snapshot bytes received"),
    COUNTER(STORE_M_COPY_BAD, "copy_bad_chunks_total", "Snapshot chunks with an invalid checksum or invalid rows"),
    GAUGE(STORE_M_COPY_INDEX, "copy_index", "Log index of the snapshot being downloaded; 0 if there is none"),
    GAUGE(STORE_M_COPY_BYTES, "copy_bytes", "Bytes of that snapshot received since the database was opened"),
    COUNTER(STORE_M_TAIL_TAKEN, "tail_taken_bytes_total", "Bytes of new log entries stored during a rebuild"),
    COUNTER(STORE_M_TAIL_APPLIED, "tail_applied_total",
            "Log entries that were stored during a rebuild, and then applied from that local copy because the leader "
            "no longer had them"),
    COUNTER(STORE_M_LOG_BYTES, "log_bytes_total", "Bytes of log entries, including those present at startup"),
    GAUGE(STORE_M_FORGETTING, "forgetting", "1 while deleted text remains in the log or in table files"),
    GAUGE(STORE_M_FORGET_LAG, "forget_lag_ms", "Age of the oldest deletion whose text may still be in a file"),
    GAUGE(STORE_M_FORGET_LIMIT, "forget_limit_ms", "The setting store.forget_s in milliseconds"),
    GAUGE(STORE_M_LOG_HELD, "log_held_bytes", "Bytes of the log retained for lagging replicas"),
    COUNTER(STORE_M_HOLDS_DROPPED, "log_holds_dropped_total",
            "Times the log was trimmed although a replica needed it, because of its size or low disk space"),
    COUNTER(STORE_M_ABSENT, "absent_rows_total", "Lookups of entries that are referenced by a row but missing"),
    COLD_BYTES(STORE_M_COLD_LIVE, "live"),
    COLD_BYTES(STORE_M_COLD_DEAD, "dead"),
    COLD_BYTES(STORE_M_COLD_TRASH, "trash"),
    COLD_BYTES(STORE_M_COLD_FOREIGN, "foreign"),
    COLD_REQUESTS(STORE_M_COLD_GETS, "get", "ok"),
    COLD_REQUESTS(STORE_M_COLD_PUTS, "put", "ok"),
    COLD_REQUESTS(STORE_M_COLD_LISTS, "list", "ok"),
    COLD_REQUESTS(STORE_M_COLD_DELETES, "delete", "ok"),
    COLD_REQUESTS(STORE_M_COLD_GET_ERRORS, "get", "error"),
    COLD_REQUESTS(STORE_M_COLD_PUT_ERRORS, "put", "error"),
    COLD_REQUESTS(STORE_M_COLD_LIST_ERRORS, "list", "error"),
    COLD_REQUESTS(STORE_M_COLD_DELETE_ERRORS, "delete", "error"),
    COLD_FETCH(STORE_M_COLD_FETCH_25_MS, "bucket", "le=\"0.025\""),
    COLD_FETCH(STORE_M_COLD_FETCH_200_MS, "bucket", "le=\"0.2\""),
    COLD_FETCH(STORE_M_COLD_FETCH_1000_MS, "bucket", "le=\"1\""),
    COLD_FETCH(STORE_M_COLD_FETCH_ANY, "bucket", "le=\"+Inf\""),
    COLD_FETCH(STORE_M_COLD_FETCH_SUM, "sum", NULL),
    COLD_FETCH(STORE_M_COLD_FETCH_COUNT, "count", NULL),
    COUNTER(STORE_M_COLD_CACHE_HITS, "cold_cache_hits_total", "Lookups that found a cold block in the cache"),
    COLD_OFFLOADS(STORE_M_COLD_OFFLOADS, "ok"),
    COLD_OFFLOADS(STORE_M_COLD_OFFLOADS_REJECTED, "rejected"),
    COLD_RECALLS(STORE_M_COLD_RECALLS_WRITE, "write"),
    COLD_RECALLS(STORE_M_COLD_RECALLS_JOB, "job"),
    COLD_RECALLS(STORE_M_COLD_RECALLS_REWRITE, "rewrite"),
    COLD_RECALLS(STORE_M_COLD_RECALLS_ALL, "all"),
    COUNTER(STORE_M_COLD_DAMAGED, "cold_damaged_total",
            "Times a read or a pass found a segment missing or damaged; cold_segment_damaged in the log names it"),
    GAUGE(STORE_M_COLD_MISSING, "cold_missing_segments", "Segments that are known to be missing or unreadable"),
    GAUGE(STORE_M_COLD_WAITING, "cold_waiting_jobs", "Erasure and retention steps that wait for the recall of a block"),
    GAUGE(STORE_M_COLD_DOWN, "cold_down", "1 while the leader cannot read from the cold store"),
    GAUGE(STORE_M_COLD_PASS_AGE, "cold_pass_age_seconds", "Time for which this leader has not completed a daily pass"),
    GAUGE(STORE_M_COLD_VERIFY_AGE, "cold_verification_age_seconds",
          "Age of the oldest verification of a block, as of the last pass"),
    GAUGE(STORE_M_COLD_VERIFY_PERIOD, "cold_verification_period_seconds", "The setting cold.verify_days"),
    UNOWNED(STORE_M_COLD_UNOWNED, "cold"),
    UNOWNED(STORE_M_MEDIA_UNOWNED, "media"),
    COUNTER(STORE_M_KV_ROWS, "kv_rows_total", "Rows written to LevelDB"),
    COUNTER(STORE_M_KV_BYTES, "kv_bytes_total", "Bytes of rows written"),
    COUNTER(STORE_M_KV_SYNCS, "kv_syncs_total", "Synced writes"),
    GAUGE(STORE_M_LOG_SYNC_US, "log_sync_microseconds",
          "Time to write and sync a group of log entries, as a moving average of about 32 writes"),
    DISK_WAIT(STORE_M_WAIT_LOG, "log"),
    DISK_WAIT(STORE_M_WAIT_FLUSH, "flush"),
    DISK_WAIT(STORE_M_WAIT_READ, "read"),
    [STORE_M_APPLY_LAG_US] = { .name = "parley_store_apply_lag_seconds",
                               .help = "Age of the oldest log entry that is committed, but not applied",
                               .type = MESH_GAUGE_US },
    COUNTER(STORE_M_KV_BATCHES, "kv_batches_total", "Batches written to LevelDB"),
    GAUGE(STORE_M_KV_QUEUED, "kv_queued_bytes", "Bytes not yet on disk, or held in memory for LevelDB"),
};

mesh_stats *store_metrics_new(void)
{
    return mesh_stats_new(infos, STORE_METRICS);
}

void store_metrics_begin(mesh_stats *stats)
{
    for (unsigned i = 0; i < STORE_METRICS; i++) {
        if (infos[i].type == MESH_GAUGE) {
            mesh_stats_set(stats, i, 0);
        }
    }
}

void store_metrics_fault(mesh_stats *stats, uint32_t code)
{
    uint32_t group = code / 100;
    if (group >= 1 && group <= 5) {
        mesh_stats_add(stats, STORE_M_FAULTS_1 + group - 1, 1);
    }
}

void store_metrics_kv(mesh_stats *stats, const store_kv *kv)
{
    store_kv_counts counts = store_kv_counted(kv);
    mesh_stats_set(stats, STORE_M_KV_ROWS, counts.rows);
    mesh_stats_set(stats, STORE_M_KV_BYTES, counts.row_bytes);
    mesh_stats_set(stats, STORE_M_KV_SYNCS, counts.syncs);
    mesh_stats_set(stats, STORE_M_LOG_SYNC_US, counts.log_sync_us);
    mesh_stats_set(stats, STORE_M_KV_BATCHES, counts.batches);
    mesh_stats_set(stats, STORE_M_KV_QUEUED, counts.queued_bytes);
}
