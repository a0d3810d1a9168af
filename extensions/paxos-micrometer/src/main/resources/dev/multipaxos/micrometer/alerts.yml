# Prometheus alerting rules. List this file under rule_files. docs/guide/metrics.md explains how to handle each alert.
# If several clusters share a job and a group, add the label that distinguishes them to each "by (job, group)".
# The rules of the group "multipaxos" cover both nodes and hosts. The metrics of a host have the label group="hosts".
groups:
  - name: multipaxos
    rules:
      - alert: PaxosNoLeader
        expr: max by (job, group) (paxos_role{role="leader", group!="hosts"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: the cluster has no leader, so it cannot commit commands"

      - alert: PaxosNodeFailed
        expr: paxos_failed == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} has stopped because of a failure"

      - alert: PaxosNotReady
        expr: paxos_ready == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} is not ready; see PaxosProblem or the member's log for the cause"

      - alert: PaxosProblem
        expr: paxos_problem{reason!~"certificate_.*|key_missing|unencrypted_files|old_key_in_use|catalog_no_leader|(hosts|members)_unreachable|groups_(stopped|leaderless|hanging|under_replicated)|moves_stuck|store_.*|spi_incomplete"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} has a health problem: {{ $labels.reason }}"

      - alert: PaxosRestartWouldFail
        expr: (paxos_problem{reason=~"certificate_invalid|certificate_unreadable|key_missing"} or ignoring (group) paxos_host_problem{reason=~"certificate_invalid|certificate_unreadable|key_missing"}) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} would fail to start or connect after a restart: {{ $labels.reason }}"

      - alert: PaxosCertificateExpiring
        expr: (paxos_problem{reason=~"certificate_expiring"} or ignoring (group) paxos_host_problem{reason=~"certificate_expiring"}) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: a certificate of member {{ $labels.member }} expires soon"

      - alert: PaxosKeyRotationUnfinished
        expr: (paxos_problem{reason=~"unencrypted_files|old_key_in_use"} or ignoring (group) paxos_host_problem{reason=~"unencrypted_files|old_key_in_use"}) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} has files that are not encrypted with its current key: {{ $labels.reason }}"

      - alert: PaxosStoreFull
        expr: paxos_problem{reason="store_full"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: a store of member {{ $labels.member }} refuses new data; for ranges, the limit is RangeServer.Builder.heapBytes"

      - alert: PaxosStoreDiskLow
        expr: paxos_problem{reason="store_disk_low"} == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the volume of a store of member {{ $labels.member }} is below its warning threshold (FileStorage.withSpaceWatermarks); paxos status names the directory"

      - alert: PaxosMemberUnreachable
        expr: paxos_peer_connected == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} cannot reach member {{ $labels.peer }}"

      - alert: PaxosMemberLags
        expr: paxos_lag_time_seconds > 30
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: member {{ $labels.member }} is {{ $value | humanizeDuration }} behind"

      - alert: PaxosLeaderChangesOften
        expr: max by (job, group) (increase(paxos_leader_changes_total[1h])) > 6
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the leader has changed repeatedly in the last hour"

      # Micrometer's OTLP registry exports timers in milliseconds.
      - alert: PaxosSlowDisk
        expr: (histogram_quantile(0.99, sum by (job, group, member, le) (rate(paxos_journal_fsync_seconds_bucket[5m]))) or histogram_quantile(0.99, sum by (job, group, member, le) (rate(paxos_journal_fsync_milliseconds_bucket[5m]))) / 1000) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the p99 fsync latency of member {{ $labels.member }} is {{ $value | humanizeDuration }}"

      - alert: PaxosCallsFail
        expr: sum by (job, group, member, reason) (rate(paxos_calls_failed_total{reason!="other"}[5m])) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: requests on member {{ $labels.member }} are failing with {{ $labels.reason }}"

      - alert: PaxosClockWrong
        expr: abs(paxos_clock_seconds - timestamp(paxos_clock_seconds)) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: the clock of member {{ $labels.member }} differs from that of Prometheus by {{ $value | humanizeDuration }}"

  - name: multipaxos-hosts
    rules:
      - alert: PaxosCatalogNoLeader
        expr: max by (job, group) (paxos_role{role="leader", group="hosts"}) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: the catalog has no leader, so no group can be created, moved or removed"

      - alert: PaxosGroupsStopped
        expr: paxos_host_groups_affected{reason="groups_stopped"} > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} groups on host {{ $labels.member }} have stopped because of a failure"

      - alert: PaxosGroupsLeaderless
        expr: paxos_host_groups_affected{reason="groups_leaderless"} > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} groups on host {{ $labels.member }} have no leader"

      - alert: PaxosGroupsHanging
        expr: paxos_host_groups_affected{reason="groups_hanging"} > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} groups on host {{ $labels.member }} are stalled"

      - alert: PaxosGroupsUnderReplicated
        expr: paxos_host_groups_affected{reason="groups_under_replicated"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} groups on host {{ $labels.member }} have unreachable replicas"

      - alert: PaxosMovesStuck
        expr: paxos_host_groups_affected{reason="moves_stuck"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} groups on host {{ $labels.member }} are stuck in a move"
