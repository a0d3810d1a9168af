# Rule tests for `promtool test rules`. HostPrometheusTest runs them.
rule_files: [../../main/resources/dev/multipaxos/micrometer/alerts.yml]
evaluation_interval: 30s
tests:
  # Elections in thousands of groups and a restart of one host raise no alert.
  - interval: 1m
    input_series:
      - {series: 'paxos_role{job="j", member="1", group="hosts", role="leader"}', values: '1x20'}
      - {series: 'paxos_host_leader_changes_total{job="j", member="1", type="t"}', values: '0+1000x20'}
      - {series: 'paxos_leader_changes_total{job="j", member="1", group="hosts"}', values: '1 1 2x18'}
      - {series: 'paxos_peer_connected{job="j", member="1", group="hosts", peer="2"}', values: '1 0 1x18'}
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="hosts_unreachable"}', values: '0 1 0x18'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="groups_under_replicated"}', values: '0 1000 1000 0x17'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  # A catalog without a leader raises its own alert, not the one of a cluster of nodes.
  - interval: 1m
    input_series:
      - {series: 'paxos_role{job="j", member="1", group="hosts", role="leader"}', values: '0x10'}
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="catalog_no_leader"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosCatalogNoLeader"}', value: 1}

  # The problem groups_stopped raises one alert, however many groups have it.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="groups_stopped"}', values: '0 1x10'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="groups_stopped"}', values: '0 1000x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosGroupsStopped"}', value: 1}

  # The problem groups_leaderless raises one alert, however many groups have it.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="groups_leaderless"}', values: '0 1x10'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="groups_leaderless"}', values: '0 1000x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosGroupsLeaderless"}', value: 1}

  # The problem groups_hanging raises one alert, however many groups have it.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="groups_hanging"}', values: '0 1x10'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="groups_hanging"}', values: '0 1000x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosGroupsHanging"}', value: 1}

  # The problem groups_under_replicated raises one alert, however many groups have it.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="groups_under_replicated"}', values: '0 1x10'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="groups_under_replicated"}', values: '0 1000x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosGroupsUnderReplicated"}', value: 1}

  # The problem moves_stuck raises one alert, however many groups have it.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="moves_stuck"}', values: '0 1x10'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="moves_stuck"}', values: '0 1000x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosMovesStuck"}', value: 1}

  # The problem groups_lagging raises one alert, however many groups have it.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="groups_lagging"}', values: '0 1x10'}
      - {series: 'paxos_host_groups_affected{job="j", member="1", reason="groups_lagging"}', values: '0 1000x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosProblem"}', value: 1}

  # An incomplete storage or transport is permanent, and raises no alert.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="spi_incomplete"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  # A missing key raises one alert, although a host reports it in two metrics.
  - interval: 1m
    input_series:
      - {series: 'paxos_problem{job="j", member="1", group="hosts", reason="key_missing"}', values: '1x10'}
      - {series: 'paxos_host_problem{job="j", member="1", reason="key_missing"}', values: '1x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="PaxosRestartWouldFail"}', value: 1}

  # Members 1 and 2 have slow disks, and members 3 and 4 do not. The even ones export their timers through OTLP.
  - interval: 1m
    input_series:
      - {series: 'paxos_journal_fsync_seconds_bucket{job="j", member="1", group="hosts", le="0.5"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_seconds_bucket{job="j", member="1", group="hosts", le="+Inf"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_milliseconds_bucket{job="j", member="2", group="hosts", le="500"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_milliseconds_bucket{job="j", member="2", group="hosts", le="+Inf"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_seconds_bucket{job="j", member="3", group="hosts", le="0.005"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_seconds_bucket{job="j", member="3", group="hosts", le="+Inf"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_milliseconds_bucket{job="j", member="4", group="hosts", le="5"}', values: '0+60x20'}
      - {series: 'paxos_journal_fsync_milliseconds_bucket{job="j", member="4", group="hosts", le="+Inf"}', values: '0+60x20'}
    promql_expr_test:
      - expr: count by (member) (ALERTS{alertname="PaxosSlowDisk", alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{member="1"}', value: 1}
          - {labels: '{member="2"}', value: 1}
