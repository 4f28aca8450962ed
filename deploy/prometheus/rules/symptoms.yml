# Alerts. `critical` alerts page somebody, `warning` alerts wait for working hours
# (deploy/alertmanager/alertmanager.yml). Each alert has a page in deploy/runbooks, and tests in tests/.
# docs/observability.md has the command that turns `runbook_url` into links. Texts name a process by its pod in
# Kubernetes, and otherwise by its scraped address.
groups:
  - name: rotunda-shards-alerts
    rules:
      - alert: ShardNoLeader
        # The second condition: a node still considers itself the leader, but no majority follows it.
        expr: shard:rotunda_raft_is_leader:max == 0 or shard:rotunda_raft_has_leader:sum == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Shard {{ $labels.shard }} has no leader"
          description: "No node leads shard {{ $labels.shard }} of {{ $labels.job }} with a majority. {{ if eq $labels.shard `0` }}Venues, tokens and nodes cannot be changed{{ else }}Bookings in this shard fail with 503 or 504{{ end }}.
            {{- range query (printf `up{job=%q,release=%q} == 0` $labels.job $labels.release) }} {{ or .Labels.pod .Labels.instance }} does not answer.{{ end }}"
          runbook_url: deploy/runbooks/ShardNoLeader.md

      - alert: ShardQuorumAtRisk
        # Counts the voters that follow a leader, but at most as many as there are: with nodes of older versions, the
        # recorded sum includes learners.
        expr: |
          (shard:rotunda_raft_has_leader:sum < shard:rotunda_raft_voters:max or shard:rotunda_raft_voters:max)
              <= floor(shard:rotunda_raft_voters:max / 2) + 1
            and shard:rotunda_raft_voters_wanted:max >= 3
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Shard {{ $labels.shard }} loses its quorum with the next failure"
          description: "{{ $value }} replicas of shard {{ $labels.shard }} of {{ $labels.job }} vote and follow a leader, no more than a majority needs.
            {{- range query (printf `up{job=%q,release=%q} == 0` $labels.job $labels.release) }} {{ or .Labels.pod .Labels.instance }} does not answer.{{ end }}
            {{- range query (printf `rotunda_raft_has_leader{job=%q,release=%q,shard=%q} == 0` $labels.job $labels.release $labels.shard) }} {{ or .Labels.pod .Labels.instance }} follows no leader.{{ end }}"
          runbook_url: deploy/runbooks/ShardQuorumAtRisk.md

      - alert: ShardQuorumAtRisk
        # A repair normally restores the number well within this time.
        expr: shard:rotunda_raft_voters:max < shard:rotunda_raft_voters_wanted:max
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Shard {{ $labels.shard }} has fewer replicas than configured"
          description: "{{ $value }} replicas of shard {{ $labels.shard }} of {{ $labels.job }} vote. No node has taken the missing ones over."
          runbook_url: deploy/runbooks/ShardQuorumAtRisk.md

      - alert: NodesUnseen
        expr: absent(rotunda_raft_is_leader)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus scrapes no node"
          description: "No node answers a scrape: the cluster is down, or Prometheus cannot reach it, or its targets are wrong."
          runbook_url: deploy/runbooks/NodesUnseen.md

      - alert: FrequentLeaderChanges
        # A planned restart of a node changes the leader twice: to another node, and back. Planned transfers are not
        # counted by shard, so they excuse at most four more changes.
        expr: |
          max by (release, job, shard) (changes(rotunda_raft_term[15m]))
            > on (release, job) group_left 4 + sum by (release, job) (
              2 * changes(process_start_time_seconds[15m])
                or clamp_max(sum by (release, job) (increase(rotunda_leader_transfers_total[15m])), 4)
            )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Shard {{ $labels.shard }} changes its leader repeatedly"
          description: "The term of shard {{ $labels.shard }} of {{ $labels.job }} changed {{ $value }} times in 15 minutes."
          runbook_url: deploy/runbooks/FrequentLeaderChanges.md

      - alert: ProposalsFailing
        expr: shard:rotunda_raft_proposals_failed:increase5m > 5
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Shard {{ $labels.shard }} does not commit entries"
          description: "Within 5 minutes, no majority acknowledged {{ $value | printf `%.0f` }} entries of shard {{ $labels.shard }} of {{ $labels.job }} in time."
          runbook_url: deploy/runbooks/ProposalsFailing.md

      - alert: ApplyLagHigh
        expr: shard:rotunda_raft_applied_index:spread > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A replica of shard {{ $labels.shard }} lags far behind"
          description: "The slowest replica of shard {{ $labels.shard }} of {{ $labels.job }} is {{ $value | humanize }} log entries behind the fastest. Beyond 20,000 it may need a whole snapshot.
            {{- range query (printf `bottomk(1, rotunda_raft_applied_index{job=%q,release=%q,shard=%q} unless rotunda_raft_is_voter{shard!='0'} == 0)` $labels.job $labels.release $labels.shard) }} The slowest is on {{ or .Labels.pod .Labels.instance }}.{{ end }}"
          runbook_url: deploy/runbooks/ApplyLagHigh.md

      - alert: LogEndsCut
        expr: sum by (release, job, instance) (increase(rotunda_raft_log_truncations_total[1h])) > 20
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} truncates its logs repeatedly"
          description: "{{ $value | printf `%.0f` }} times in an hour, a new leader replaced the last entries of this node's logs. They were never acknowledged. The node repeatedly loses its connection, or stops, while it leads."
          runbook_url: deploy/runbooks/LogEndsCut.md

      - alert: SnapshotsRepeated
        # Each replica that the node has gained within the hour may have needed a snapshot.
        expr: |
          sum by (release, job, instance) (increase(rotunda_raft_snapshots_installed_total[1h])) > 20
            unless sum by (release, job, instance) (increase(rotunda_raft_snapshots_installed_total[1h]))
              <= 20 + count by (release, job, instance) (rotunda_raft_is_leader unless rotunda_raft_is_leader offset 1h)
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} receives snapshots repeatedly"
          description: "{{ $value | printf `%.0f` }} snapshots in an hour: the node falls behind faster than it catches up."
          runbook_url: deploy/runbooks/SnapshotsRepeated.md

      - alert: BackupTooOld
        expr: time() - max by (release, job) (rotunda_backup_last_success_timestamp_seconds) > 93600
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "There is no recent backup"
          description: "{{ if gt $value 1e9 }}No backup has ever been completed{{ else }}The last backup was completed {{ $value | humanizeDuration }} ago{{ end }}. If a shard loses two disks, everything newer is lost."
          runbook_url: deploy/runbooks/BackupTooOld.md

      - alert: HoldExpiryBacklog
        expr: max by (release, job, shard) (rotunda_holds_overdue_seconds) > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Holds of shard {{ $labels.shard }} expire late"
          description: "A hold in shard {{ $labels.shard }} of {{ $labels.job }} is {{ $value | humanizeDuration }} past its deadline, and its places are not on sale again."
          runbook_url: deploy/runbooks/HoldExpiryBacklog.md

      - alert: ProbeFailing
        expr: shard:rotunda_probe_success:max == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Shard {{ $labels.shard }} cannot be booked"
          description: "No router of {{ $labels.job }} can book and release a place in the reserve of shard {{ $labels.shard }}, so visitors cannot buy there either."
          runbook_url: deploy/runbooks/ProbeFailing.md

      - alert: ProbeFailing
        expr: |
          rotunda_probe_success == 0
            and on (release, job, shard) shard:rotunda_probe_success:max == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Router {{ $labels.instance }} cannot book in shard {{ $labels.shard }}, but others can"
          description: "The probes of router {{ $labels.instance }} to shard {{ $labels.shard }} fail while those of another router succeed. The fault is in this router or in its connection to the nodes."
          runbook_url: deploy/runbooks/ProbeFailing.md

      - alert: ProbeSilent
        expr: |
          time() - max by (release, job, instance) (rotunda_probe_last_success_timestamp_seconds) > 300
            and on (release, job, instance) sum by (release, job, instance) (increase(rotunda_probe_attempts_total[5m])) == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Router {{ $labels.instance }} has stopped probing"
          description: "Its last successful probe ended {{ $value | humanizeDuration }} ago, and it has sent none since. A shard that cannot be booked would go unnoticed."
          runbook_url: deploy/runbooks/ProbeSilent.md

      - alert: ProbeSilent
        expr: |
          count by (release, job) (rotunda_router_concurrency_limit)
            unless on (release, job) count by (release, job) (rotunda_probe_success)
        for: 10m
        labels:
          severity: warning
          routers: all
        annotations:
          summary: "No router of {{ $labels.job }} probes"
          description: "{{ $value }} routers run, and none of them probes a shard: probe_interval is 0s on all of them, or none has a shard map."
          runbook_url: deploy/runbooks/ProbeSilent.md

      - alert: InventoryInvariantViolated
        expr: sum by (release, job, instance, shard, kind) (increase(rotunda_invariant_violations_total[15m])) > 0
        for: 0s
        labels:
          severity: critical
        annotations:
          summary: "Capacities of shard {{ $labels.shard }} are inconsistent on {{ $labels.instance }}"
          description: "The audit of the replica on {{ $labels.instance }} found rows that violate the invariant {{ $labels.kind }}, {{ $value | printf `%.0f` }} times in 15 minutes."
          runbook_url: deploy/runbooks/InventoryInvariantViolated.md

      - alert: ReplicaDiverged
        expr: sum by (release, job, shard) (increase(rotunda_replicas_compared_total{outcome="different"}[15m])) > 0
        for: 0s
        labels:
          severity: critical
        annotations:
          summary: "Two replicas of shard {{ $labels.shard }} have different data"
          description: "At the same log index, a follower's state hash differed from the leader's, {{ $value | printf `%.0f` }} times in 15 minutes."
          runbook_url: deploy/runbooks/ReplicaDiverged.md

      - alert: LogWentBack
        expr: sum by (release, job, node) (increase(rotunda_raft_log_reversions_total[1h])) > 0
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.node }} lost log entries that it had acknowledged"
          description: "{{ $value | printf `%.0f` }} times in an hour, a log of node {{ $labels.node }} ended before the last entry that the node had acknowledged. The leaders sent the entries again."
          runbook_url: deploy/runbooks/LogWentBack.md

      - alert: OrdersStuck
        expr: max by (release, job) (rotunda_order_stuck_seconds) > 600
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Paid orders wait for tickets or refunds"
          description: "An order has made no progress for {{ $value | humanizeDuration }}, although the routers of {{ $labels.job }} try repeatedly. Its buyer may have paid."
          runbook_url: deploy/runbooks/OrdersStuck.md

      - alert: PaymentsRefused
        # A tenth, because a provider may refuse only the currency of one museum. More than one refusal: `increase`
        # extrapolates, so a single one can count as a little more than 1.
        expr: |
          (sum by (release, job, provider) (increase(rotunda_payment_calls_total{call="create", outcome=~"refused|wrong_setting"}[30m])) > 1.5)
            / sum by (release, job, provider) (increase(rotunda_payment_calls_total{call="create"}[30m])) > 0.1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Payment provider {{ $labels.provider }} refuses new payments"
          description: "It has refused {{ $value | humanizePercentage }} of the new payments of {{ $labels.job }} in the last half hour. These buyers cannot pay."
          runbook_url: deploy/runbooks/PaymentsRefused.md

      - alert: OutboxLag
        expr: max by (release, job, instance) (rotunda_router_changes_age_seconds) > 10
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Router {{ $labels.instance }} receives changes late"
          description: "Its oldest copy of a watched venue is {{ $value | humanizeDuration }} old: the change stream lags behind the outbox, or there is none."
          runbook_url: deploy/runbooks/OutboxLag.md

  - name: rotunda-machines-alerts
    rules:
      - alert: FsyncSlow
        expr: instance:rotunda_raft_fsync_seconds:p99_rate5m > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} syncs slowly"
          description: "1 % of the syncs take longer than {{ $value | humanizeDuration }}. An entry is acknowledged after its sync."
          runbook_url: deploy/runbooks/FsyncSlow.md

      - alert: PeerRttSlow
        expr: instance:rotunda_peer_round_trip_seconds:p99_rate5m > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The connection from {{ $labels.instance }} to node {{ $labels.node }} is slow"
          description: "1 % of the round trips take longer than {{ $value | humanizeDuration }}. Each entry waits for one."
          runbook_url: deploy/runbooks/PeerRttSlow.md

      - alert: RocksDBWriteStall
        expr: |
          sum by (release, job, instance, database) (increase(rotunda_storage_write_stalls_total[5m])) > 0
            or max by (release, job, instance, database) (rotunda_storage_writes_held_up) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "RocksDB stalls writes on {{ $labels.instance }}"
          description: "Flushes and compactions of the {{ $labels.database }} database do not keep up with its writes."
          runbook_url: deploy/runbooks/RocksDBWriteStall.md

      - alert: DiskLow
        expr: instance:rotunda_disk_free:ratio < 0.2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is filling up"
          description: "{{ $value | humanizePercentage }} of the data directory's file system is free."
          runbook_url: deploy/runbooks/DiskLow.md

      - alert: DiskLow
        expr: instance:rotunda_disk_free:ratio < 0.08
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
          description: "{{ $value | humanizePercentage }} of the data directory's file system is free. The node stops at the first failed write."
          runbook_url: deploy/runbooks/DiskLow.md

      - alert: DiskLow
        expr: instance:rotunda_disk_free_bytes:hours_left < 4 and instance:rotunda_disk_free:ratio < 0.5
        for: 15m
        labels:
          severity: critical
          window: "4h"
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full in about {{ $value | printf \"%.0f\" }} hours"
          description: "The estimate extends the growth of the last hour. The node stops at the first failed write."
          runbook_url: deploy/runbooks/DiskLow.md

      - alert: ClockOffset
        expr: abs(rotunda_clock_offset_seconds) > 0.1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ or $labels.pod $labels.instance }} is wrong"
          description: "It differs from the median of all nodes by {{ $value | humanizeDuration }}. Beyond 0.5 s the node gives up leadership."
          runbook_url: deploy/runbooks/ClockOffset.md

  - name: rotunda-processes-alerts
    rules:
      - alert: ProcessDown
        # If all members of a cluster are scraped, a target that does not answer is a node that has left.
        expr: up{job=~"rotunda-.*"} == 0 unless on (release, job) job:rotunda_members_unscraped:count <= 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} {{ or $labels.pod $labels.instance }} does not answer"
          description: "Prometheus has not reached the process for a minute. The alerts on shards and errors say whether users are affected."
          runbook_url: deploy/runbooks/ProcessDown.md

      - alert: JobDown
        expr: max by (release, job) (up{job=~"rotunda-.*"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No process of {{ $labels.job }} answers"
          description: "Prometheus reaches none of them. {{ if match `relay` $labels.job }}Without any relay, no mail, webhooks or events are sent{{ else }}Without any router or any node, nobody can buy{{ end }}. The alerts that use their metrics have no data."
          runbook_url: deploy/runbooks/JobDown.md

      - alert: InstanceFlapping
        # Under systemd, a process knows whether the previous one crashed or was stopped. Stopped ones do not count.
        expr: |
          changes(process_start_time_seconds[15m]) > 2
            unless on (release, job, instance) increase(rotunda_process_crashes_total[15m]) < 3
        for: 0s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} {{ or $labels.pod $labels.instance }} restarts repeatedly"
          description: "The process started {{ $value }} times in 15 minutes."
          runbook_url: deploy/runbooks/InstanceFlapping.md

      - alert: VersionMismatch
        expr: count by (release) (count by (release, version, revision) (rotunda_build_info)) > 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Two versions have been running for an hour"
          description: "{{ $value }} versions run side by side: an upgrade was not finished.
            {{- range query (printf `sort(count by (version, revision) (rotunda_build_info{release=%q}))` $labels.release) }} Processes with {{ .Labels.version }}, revision {{ .Labels.revision }}: {{ .Value }}.{{ end }}"
          runbook_url: deploy/runbooks/VersionMismatch.md

      # Two weeks: by then, automatic renewal should have succeeded (it begins 30 days before the end of a 90-day
      # certificate, and 15 days before that of a 45-day one), and there are still working days left.
      - alert: CertExpiry
        expr: rotunda_tls_certificate_not_after_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The certificate of {{ $labels.job }} {{ or $labels.pod $labels.instance }} expires soon"
          description: "The certificate `{{ $labels.certificate }}` expires in {{ $value | humanizeDuration }} and has not been renewed."
          runbook_url: deploy/runbooks/CertExpiry.md

      # Three days: more than a weekend. After the expiry, open connections continue, but nobody can open a new one.
      - alert: CertExpiry
        expr: rotunda_tls_certificate_not_after_timestamp_seconds - time() < 3 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The certificate of {{ $labels.job }} {{ or $labels.pod $labels.instance }} is about to expire"
          description: "The certificate `{{ $labels.certificate }}` expires in {{ $value | humanizeDuration }}. After that, nobody can open a connection to the process."
          runbook_url: deploy/runbooks/CertExpiry.md

      - alert: RouterNearLimit
        expr: instance:rotunda_router_inflight_requests:ratio > 0.8
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Router {{ $labels.instance }} is near its limit of requests"
          description: "{{ $value | humanizePercentage }} of the requests that may be in flight are. At 100 % the router refuses the next one."
          runbook_url: deploy/runbooks/RouterNearLimit.md
