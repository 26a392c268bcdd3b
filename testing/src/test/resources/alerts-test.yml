# Tests of the alert rules for `promtool test rules`. The node "well" never causes an alert.
rule_files: [../../../../deploy/monitoring/alerts.yml]
tests:
  - name: a problem fires one alert, by its effect, and only when it lasts
    interval: 1m
    input_series:
      - {series: 'granary_problem_slots{instance="a", code="of-a-later-release", effect="no-service"}', values: 5461x10}
      - {series: 'granary_problem_slots{instance="b", code="no-quorum", effect="no-writes"}', values: 5461x10}
      - {series: 'granary_problem_slots{instance="c", code="promise-short", effect="at-risk"}', values: 0x10}
      - {series: 'granary_problem_slots{instance="d", code="one-copy", effect="at-risk"}', values: 5461x10}
      - {series: 'granary_problem_slots{instance="e", code="replica-link", effect="at-risk"}', values: 0x10}
      - {series: 'granary_problem_slots{instance="f", code="keys-flushed", effect="none"}', values: 0x10}
      - {series: 'granary_problem_slots{instance="well", code="loading", effect="no-service"}', values: 5461 stale}
    promql_expr_test:
      - expr: &firing count by (alertname, instance) (ALERTS{alertstate="firing", alertname!="NoNodes"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="SlotsNotServed", instance="a"}', value: 1}
          - {labels: '{alertname="WritesRefused", instance="b"}', value: 1}
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="SlotsNotServed", instance="a"}', value: 1}
          - {labels: '{alertname="WritesRefused", instance="b"}', value: 1}
          - {labels: '{alertname="PromiseLost", instance="c"}', value: 1}
          - {labels: '{alertname="PromiseLost", instance="d"}', value: 1}
          - {labels: '{alertname="NodeAtRisk", instance="e"}', value: 1}
          - {labels: '{alertname="NodeNotice", instance="f"}', value: 1}

  - name: a full cache and a node without maxmemory are well, a process near its limit is not
    interval: 1m
    input_series:
      - {series: 'redis_memory_used_rss_bytes{job="granary", instance="process"}', values: 95x10}
      - {series: 'redis_total_system_memory_bytes{job="granary", instance="process"}', values: 100x10}
      - {series: 'redis_memory_used_rss_bytes{job="granary", instance="well"}', values: 85x10}
      - {series: 'redis_total_system_memory_bytes{job="granary", instance="well"}', values: 100x10}
      - {series: 'redis_memory_used_rss_bytes{job="granary", instance="cache"}', values: 95x10}
      - {series: 'redis_total_system_memory_bytes{job="granary", instance="cache"}', values: 100x10}
      - {series: 'granary_memory_limit_bytes{job="granary", instance="cache"}', values: 100x10}
      - {series: 'granary_memory_limit_used_bytes{job="granary", instance="cache"}', values: 95x10}
      - {series: 'granary_memory_pressure{job="granary", instance="cache"}', values: 1x10}
      - {series: 'granary_memory_limit_bytes{job="granary", instance="short"}', values: 100x10}
      - {series: 'granary_memory_limit_used_bytes{job="granary", instance="short"}', values: 98x10}
      - {series: 'granary_memory_pressure{job="granary", instance="short"}', values: 2x10}
      - {series: 'redis_memory_used_bytes{job="granary", instance="data"}', values: 95x10}
      - {series: 'redis_memory_max_bytes{job="granary", instance="data"}', values: 100x10}
      - {series: 'redis_instance_info{job="granary", instance="data", maxmemory_policy="noeviction"}', values: 1x10}
      - {series: 'redis_memory_used_bytes{job="granary", instance="jvm"}', values: 80x10}
      - {series: 'redis_memory_max_bytes{job="granary", instance="jvm"}', values: 100x10}
      - {series: 'granary_mem_budget_data_bytes{job="granary", instance="jvm"}', values: 80x10}
      - {series: 'granary_memory_headroom_bytes{job="granary", instance="jvm"}', values: 3x10}
      - {series: 'redis_instance_info{job="granary", instance="jvm", maxmemory_policy="noeviction"}', values: 1x10}
      - {series: 'redis_memory_max_bytes{job="granary", instance="no-maxmemory"}', values: 0x10}
      - {series: 'granary_mem_budget_data_bytes{job="granary", instance="no-maxmemory"}', values: 80x10}
      - {series: 'granary_memory_headroom_bytes{job="granary", instance="no-maxmemory"}', values: 3x10}
      - {series: 'granary_mem_budget_data_bytes{job="granary", instance="well"}', values: 50x10}
      - {series: 'granary_memory_headroom_bytes{job="granary", instance="well"}', values: 6x10}
      - {series: 'redis_memory_used_bytes{job="granary", instance="cache"}', values: 100x10}
      - {series: 'redis_memory_max_bytes{job="granary", instance="cache"}', values: 100x10}
      - {series: 'redis_instance_info{job="granary", instance="cache", maxmemory_policy="allkeys-lru"}', values: 1x10}
      - {series: 'redis_memory_used_bytes{job="granary", instance="well"}', values: 50x10}
      - {series: 'redis_memory_max_bytes{job="granary", instance="well"}', values: 0x10}
      - {series: 'redis_instance_info{job="granary", instance="well", maxmemory_policy="noeviction"}', values: 1x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ProcessMemoryHigh", instance="process"}', value: 1}
          - {labels: '{alertname="ProcessMemoryHigh", instance="short"}', value: 1}
          - {labels: '{alertname="MemoryNearlyFull", instance="data"}', value: 1}
          - {labels: '{alertname="MemoryNearlyFull", instance="jvm"}', value: 1}
          - {labels: '{alertname="MemoryNearlyFull", instance="no-maxmemory"}', value: 1}

  - name: a long GC pause fires at once
    interval: 1m
    input_series:
      - {series: 'granary_jvm_gc_recent_max_pause_seconds{job="granary", instance="a"}', values: 0.002 0.7}
      - {series: 'granary_jvm_gc_recent_max_pause_seconds{job="granary", instance="well"}', values: 0.002 0.06}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="LongGcPause", instance="a"}', value: 1}

  - name: the rules on counters and ages
    interval: 1m
    input_series:
      - {series: 'redis_rejected_connections_total{job="granary", instance="a"}', values: 0+1x10}
      - {series: 'redis_connected_slave_lag_seconds{job="granary", instance="b", slave_state="online"}', values: 0+60x10}
      - {series: 'redis_connected_slaves{job="granary", instance="c"}', values: 1x10}
      - {series: 'granary_replica_full_syncs_total{job="granary", instance="c"}', values: 0+1x10}
      - {series: 'redis_errors_total{job="granary", instance="well", err="MOVED"}', values: 0+100x10}
      # the test begins at the Unix time 0
      - {series: 'granary_last_backup_timestamp_seconds{job="granary", instance="d"}', values: -200000x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ClientsRefused", instance="a"}', value: 1}
          - {labels: '{alertname="ReplicaLags", instance="b"}', value: 1}
          - {labels: '{alertname="RepeatedFullSyncs", instance="c"}', value: 1}
          - {labels: '{alertname="BackupTooOld"}', value: 1}

  - name: a standby that was complete stands still
    interval: 1m
    input_series:
      - {series: 'granary_standby_complete_timestamp_seconds{instance="cut"}', values: 60x10}
      - {series: 'granary_standby_complete_timestamp_seconds{instance="copying"}', values: 0x10}
      - {series: 'granary_standby_complete_timestamp_seconds{instance="well"}', values: 0+60x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="StandbyBehind", instance="cut"}', value: 1}

  - name: a pod that returns with another address has not vanished
    interval: 1m
    input_series:
      - {series: 'up{job="granary", instance="well"}', values: 1x10}
      - {series: 'up{job="granary", instance="old"}', values: 1 1 stale}
      - {series: 'up{job="granary", instance="new"}', values: _ _ _ 1x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m, exp_samples: []}
