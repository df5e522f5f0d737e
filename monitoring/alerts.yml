# Prometheus alerting rules. See docs/reference/metrics.md for the metrics and docs/operations/troubleshooting.md
# for how to respond.
groups:
  - name: parley
    rules:
      - alert: ParleyNodeDown
        expr: up{job="parley",pool!="edge"} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The admin port of {{ $labels.instance }} is unreachable"
          next: "Check the node's process and log; see docs/operations/troubleshooting.md"
      - alert: ParleyNoEdge
        expr: max(parley_router_edges) == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "No edge is connected to a router, so clients cannot connect"
          next: "Start an edge, or check the autoscaler of the edge pool"
      - alert: ParleyEdgeVanished
        # Fires if no node reports the member's latest process as connected or drained.
        expr: >-
          max by (member) (parley_pool_member_start_time_seconds) > (
          max by (member) (parley_pool_member_start_time_seconds{state!="vanished"})
          or 0 * max by (member) (parley_pool_member_start_time_seconds))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.member }} left the edge pool without draining, so clients may hang"
          next: "Kill its process if it still runs, and start it again; the alert ends by itself after 10 minutes"
      - alert: ParleyNotReady
        expr: parley_ready == 0 and on (node) parley_draining == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} is running but not ready"
          next: "GET /health/ready on the node's admin port shows the reason"
      # A store whose event loop waits for the disk reports none of its own metrics.
      - alert: ParleyDiskHangs
        expr: >-
          max by (node) (parley_store_disk_wait_seconds > 4
          or (parley_blocked == 1 and on (node) last_over_time(parley_store_open[1d])))
        for: 10s
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.node }} does not respond"
          next: "Check its volume; parley cluster status shows whether another replica has taken over"
      - alert: ParleyShardWithoutLeader
        expr: max by (shard) (parley_router_leader_known) == 0
        for: 10s
        labels: { severity: page }
        annotations:
          summary: "Shard {{ $labels.shard }} has no leader, so its messages are delayed"
          next: "Run parley cluster status; see docs/operations/troubleshooting.md"
      - alert: ParleyReplicaDoesNotCount
        expr: parley_store_votes == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} is not a voter in its shard"
          next: "Run parley cluster status"
      # The other reasons have alerts of their own.
      - alert: ParleyReplicaUnfit
        expr: max by (node) (parley_store_unfit{reason=~"lagging|slow_reads"}) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} is unfit to lead, because it applies its log late or reads slowly"
          next: "Run parley cluster status, and check the store's CPU and the IOPS limit of its volume"
      - alert: ParleyStoreKeepsCrashing
        # If each leader crashes in turn, no store does so often, and each forgets the election that it has won.
        expr: >-
          parley_store_recent_crashes > 2 or on (shard)
          sum by (shard) (parley_store_recent_crashes) > count by (shard) (parley_store_recent_crashes) > 2
        labels: { severity: ticket }
        annotations:
          summary: '{{ or $labels.node "A shard" }} has had {{ $value }} crashes or fatal errors in the last hour'
          next: "Run parley doctor; see repeated crashes in docs/operations/troubleshooting.md"
      - alert: ParleyElectionsRepeat
        expr: sum by (shard) (parley_store_recent_elections) > 2
        labels: { severity: ticket }
        annotations:
          summary: "Shard {{ $labels.shard }} has had {{ $value }} elections without a handover in the last hour"
          next: "Run parley doctor; see repeated elections in docs/operations/troubleshooting.md"
      - alert: ParleyDiskFull
        expr: parley_store_space_low == 1
        for: 10s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} is low on disk space and rejects writes"
          next: "Free up disk space; the store resumes automatically"
      - alert: ParleyBadDisk
        expr: increase(parley_store_quarantines_total[1h]) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} read corrupt data from disk and is rebuilding from another replica"
          next: "Check the disk; see docs/operations/recovery.md"
      - alert: ParleyStoreHalted
        expr: parley_store_halted == 1
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} cannot apply a log entry, because a row cannot be decoded"
          next: "Run parley doctor; see docs/operations/integrity.md#a-shard-has-halted"
      - alert: ParleyTableDamaged
        expr: parley_store_damaged == 1
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} has a damaged table file"
          next: "Run parley doctor; see docs/operations/integrity.md#a-damaged-file"
      - alert: ParleyBadRows
        expr: parley_store_bad_rows > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} cannot decode {{ $value }} rows, so the requests that need them fail"
          next: "Run parley doctor; see docs/operations/integrity.md#a-bad-row"
      - alert: ParleyReplicasDiffer
        expr: max by (shard) (parley_store_row_differences) > 0
        labels: { severity: page }
        annotations:
          summary: "The replicas of shard {{ $labels.shard }} have different rows"
          next: "Run parley doctor; see docs/operations/integrity.md#replicas-differ"
      - alert: ParleyPurgeLate
        expr: parley_store_forget_lag_ms > parley_store_forget_limit_ms and parley_store_forget_limit_ms > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} keeps deleted text on disk for longer than store.forget_s"
          next: "Raise store.forget_mib_s or store.forget_s; see docs/operations/retention.md"
      - alert: ParleyJobLate
        expr: parley_job_round_seconds{task!="purge"} > parley_job_period_seconds
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} cannot complete the background job {{ $labels.task }} within its period"
          next: "Run parley doctor, which names the setting; see docs/operations/background-jobs.md"
      - alert: ParleyColdStoreDown
        expr: parley_store_cold_down == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} cannot read cold storage, so old messages are unavailable"
          next: "Run parley cold status; see docs/operations/cold-storage.md"
      - alert: ParleyColdSegmentMissing
        expr: parley_store_cold_missing_segments > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} found a missing or damaged segment in cold storage"
          next: "Run parley cold check; see docs/operations/cold-storage.md"
      - alert: ParleyColdJobsWaiting
        expr: parley_store_cold_waiting_jobs > 0
        for: 6h
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} has erasures or retention waiting for cold storage"
          next: "Run parley cold check; see docs/operations/cold-storage.md"
      - alert: ParleyColdPassLate
        expr: parley_store_cold_pass_age_seconds > 259200
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} has not completed a pass over cold storage for three days"
          next: "Look for cold_pass_failed in its log; see docs/operations/cold-storage.md"
      - alert: ParleyColdVerificationLate
        expr: parley_store_cold_verification_age_seconds > 2 * (parley_store_cold_verification_period_seconds > 0)
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} has blocks in cold storage that are overdue for verification"
          next: "Run parley cold check; see docs/operations/cold-storage.md"
      - alert: ParleyReplicaOutdated
        expr: parley_store_outdated == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} serves nothing, because its data has been replaced by a recovery"
          next: "Run parley doctor; see docs/operations/recovery.md"
      - alert: ParleyClusterReplaced
        expr: parley_store_replaced == 1
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} reports that a later copy of this cluster has taken over"
          next: "Stop one of the two clusters; see docs/operations/recovery.md"
      - alert: ParleyDeletionStopped
        expr: parley_store_deletion_stopped == 1
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} cannot prove that it owns the {{ $labels.store }} store, so nothing is deleted"
          next: "Run parley doctor; see docs/operations/ownership.md"
      - alert: ParleyAttachmentDamaged
        expr: max(parley_edge_media_damaged_files) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} attachments are missing or damaged"
          next: "Run parley media check; see docs/operations/file-storage.md"
      - alert: ParleyBackupLate
        expr: >-
          time() - max by (shard) (parley_store_backup_timestamp_seconds)
          > (max by (shard) (parley_store_backup_max_age_seconds) > 0)
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "Shard {{ $labels.shard }} has had no complete backup within backup.max_age_hours"
          next: "Read the output of the last parley backup; see docs/operations/backup.md"
      # The archiver reports to every replica. One that it cannot reach has old figures, so the best replica counts.
      - alert: ParleyArchiveBehind
        expr: min by (shard) (parley_store_archive_lag_seconds) > 300
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "The archive lacks the last {{ $value | humanizeDuration }} of shard {{ $labels.shard }}"
          next: "Run parley doctor; see the archive in docs/operations/troubleshooting.md"
      - alert: ParleyArchiveDamaged
        expr: max by (shard) (parley_store_archive_problem * parley_store_archive_running) == 4
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "The archive of shard {{ $labels.shard }} is damaged"
          next: "Run parley archive check; see the archive in docs/operations/troubleshooting.md"
      - alert: ParleyArchiveGap
        expr: time() - max by (shard) (parley_store_archive_gap_timestamp_seconds) < 86400
        labels: { severity: ticket }
        annotations:
          summary: "The archive of shard {{ $labels.shard }} has a gap that ended {{ $value | humanizeDuration }} ago"
          next: "Run parley archive list; see the archive in docs/operations/troubleshooting.md"
      - alert: ParleyDeliveriesHang
        expr: parley_store_outbox_age_ms > 5000
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} has had undelivered messages in its outbox for {{ $value }} ms"
          next: "See deferred deliveries in docs/operations/troubleshooting.md"
      - alert: ParleyAnswersSlowly
        # Between regions, a request takes up to two round trips, and the wide buckets can double the estimate.
        expr: >-
          1000 * histogram_quantile(0.99, sum by (le) (rate(parley_edge_request_duration_seconds_bucket[5m])))
          > 200 + 4000 * scalar(max(parley_link_distance_seconds) or vector(0))
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "The p99 request latency is {{ $value }} ms"
          next: "Run parley doctor, and look for request_slow in the logs of the edges"
      - alert: ParleyOverloaded
        # Shed logins do not count: they are not requests, and the edge repeats them without an error to the client.
        expr: >-
          sum(rate(parley_edge_busy_total[1m]) or rate(parley_store_shed_total{request=~"list|read"}[1m]))
          > 0.01 * sum(rate(parley_edge_requests_total[1m]))
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "More than 1% of requests are rejected by load shedding; clients retry later"
          next: "Add a shard, or give the stores faster disks"
      - alert: ParleyTlsOverloaded
        expr: parley_edge_tls_handshake_wait_seconds > 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Clients connect to {{ $labels.node }} faster than it can complete their TLS handshakes"
          next: "Add an edge, or use an ECDSA certificate; see docs/operations/tls-and-proxies.md"
      - alert: ParleyPhonesNotRung
        expr: parley_store_push_age_ms > 60000
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "No push node is processing the notifications of {{ $labels.node }}"
          next: "Start a push node"
      - alert: ParleyPushServiceRefuses
        expr: parley_push_paused > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "A push service is rejecting requests from {{ $labels.node }}"
          next: "Run parley push check"
      - alert: ParleyHookFails
        expr: parley_store_hook_failing_ms > 600000
        labels: { severity: ticket }
        annotations:
          summary: "Webhook deliveries to your backend have been failing for over 10 minutes"
          next: "Run parley hooks"
      - alert: ParleyBeforeHookFails
        expr: parley_edge_before_failing > 0
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "The moderation webhook is not responding, so before_default is applied to messages"
          next: "See docs/guides/moderation.md"
      - alert: ParleyLinkMissing
        expr: >-
          parley_link_missing_seconds > 10
          and on (peer) label_replace(parley_uptime_seconds > 10, "peer", "$1", "node", "(.*)")
          or parley_link_missing_unnamed > 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.node }} cannot reach {{ or $labels.peer "more than 64 nodes" }}'
          next: "Check the firewall rules between the hosts; see docs/operations/troubleshooting.md"
      - alert: ParleyHintPortBlocked
        expr: >-
          parley_hints_missing_seconds > 10
          and on (peer) label_replace(parley_uptime_seconds > 10, "peer", "$1", "node", "(.*)")
          or parley_hints_missing_unnamed > 0
        for: 30s
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.node }} cannot reach the hint port of {{ or $labels.peer "more than 64 nodes" }}'
          next: "Check the firewall rules between the hosts; see docs/operations/troubleshooting.md"
      - alert: ParleyNetworkSlow
        expr: >-
          min by (node) (parley_link_round_trip_seconds - parley_link_distance_seconds
          or parley_link_round_trip_seconds) > 0.1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Every link of {{ $labels.node }} takes over 100 ms, beyond any distance between regions"
          next: "Run parley cluster status, and check the network and the load of the node that it names"
      - alert: ParleyDiskSlow
        expr: parley_store_log_sync_microseconds > 250000
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} needs more than 250 ms to sync its log"
          next: "Check the volume of store.path"
      - alert: ParleyCpuStarved
        expr: parley_cpu_wait_ratio > 0.5
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} waits for a core more than half of the time"
          next: "Check the host's load and the CPU limit"
      - alert: ParleyLogBlocked
        expr: parley_log_wait_seconds > 5 or increase(parley_log_lost_total[10m]) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} cannot write its log"
          next: "Check the log's reader or disk; killing the node would lose its queued audit records"
      - alert: ParleyDirectoryHangs
        expr: max by (node) ({__name__=~"parley_(config|edge_media|store_cold)_wait_seconds"}) > 5
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.node }} waits for media.dir, cold.dir or its key files"
          next: "Run parley cluster status, which names the directory, and check its disk"
      - alert: ParleyLinksFlap
        # The links that a shrinking edge pool has closed do not count.
        expr: >-
          increase(parley_link_node_downs_total[10m]) > 10
          unless increase(parley_link_node_downs_total[10m])
          - (max_over_time(parley_router_edges[10m]) - min_over_time(parley_router_edges[10m])) <= 10
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} lost a node link {{ $value }} times in 10 minutes"
          next: "Check the network and look for a CPU-starved node"
      - alert: ParleyStranger
        # A node that has hung finds outdated connections of its own peers (late) and of operator commands (full).
        expr: >-
          increase(parley_link_refused_total{reason!~"late|full"}[10m]) > 0
          or label_replace(increase(parley_link_duplicates_total[10m]) > 0, "reason", "duplicate", "", "")
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.node }} rejected a connection from another node: {{ $labels.reason }}"
          next: "Check for a wrong key, an outdated config or an unauthorized peer; see docs/operations/troubleshooting.md"
      - alert: ParleyInboxBacklog
        expr: parley_router_inbox_backlog_age_ms > 30000
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "A connected device on {{ $labels.node }} has waited {{ $value }} ms for stored messages"
          next: "Run parley cluster status, and look for an overloaded store"
      - alert: ParleyRegistryStale
        expr: parley_edge_registry_age_ms > 30000
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "No router has confirmed a session of {{ $labels.node }} for {{ $value }} ms"
          next: "Run parley cluster status, and check the links from this edge to the routers"
      # The following alerts need `parley probe`; see docs/operations/probe.md.
      - alert: ParleyProbeFails
        expr: parley_probe_up == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Echo messages through {{ $labels.edge }} and shard {{ $labels.shard }} are not delivered"
          next: "Run parley probe --once --name manual to see which edges and shards fail, and why"
      - alert: ParleyProbeSlow
        # The limit allows for the distance between regions, as in ParleyAnswersSlowly.
        expr: >-
          histogram_quantile(0.9, sum by (le, shard) (rate(parley_probe_latency_ms_bucket[10m])))
          > 200 + 4000 * scalar(max(parley_link_distance_seconds) or vector(0))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "The p90 delivery latency on shard {{ $labels.shard }} is {{ $value }} ms"
          next: "Find the bottleneck on the Grafana dashboard"
