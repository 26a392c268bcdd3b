# Prometheus alerting rules for Granary. docs/operating/administration.md explains the setup. The nodes belong to the job "granary".
#
# Each node reports its own problems, with a code and their effect on clients. The rules select the problems by their effect, so they also
# cover the codes of later releases. docs/operating/troubleshooting.md has an entry for each code.
groups:
  - name: granary-critical   # these need immediate action
    rules:
      - alert: NodeDown
        expr: up{job="granary"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is down or cannot be scraped'
          description: Start the node. `granary status` shows whether all slots are still served.

      - alert: NoNodes
        expr: absent(up{job="granary"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus has no targets in the job granary, so the other alerts cannot fire
          description: &discovery Check whether the pods or machines still exist, and whether service discovery works.

      # A new node that has not yet joined a healthy cluster is not an outage.
      - alert: SlotsNotServed
        expr: >-
          granary_problem_slots{effect="no-service"}
          unless (granary_problem_slots{code="no-cluster"} and on (job) redis_cluster_state == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: reads and writes of {{ $value }} slots fail'
          description: &check '`granary check` shows the cause and the remedy.'

      - alert: WritesRefused
        expr: granary_problem_slots{effect="no-writes"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: writes to {{ $value }} slots fail'
          description: *check

      # A shard that has no replica is assumed to be intentional.
      - alert: PromiseLost
        expr: granary_problem_slots{code="promise-short"} or granary_problem_slots{code="one-copy", effect!="none"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: the next failure can lose acknowledged writes'
          description: *check

      - alert: CertificateExpired
        expr: granary_problem_slots{code="certificate-expires", effect!="none"}
        labels: {severity: critical}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} has expired: new TLS connections fail'
          description: *check

      # A node may run close to its memory limit. It is at risk only when it uses its reserve.
      - alert: ProcessMemoryHigh
        expr: >-
          (granary_memory_limit_used_bytes / granary_memory_limit_bytes and granary_memory_pressure >= 2)
          or (redis_memory_used_rss_bytes{job="granary"} / redis_total_system_memory_bytes > 0.9 unless granary_memory_limit_bytes > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory, and may reject requests or be OOM-killed'
          description: MEMORY DOCTOR breaks down the memory usage. Give the node more memory, or lower maxmemory.

  - name: granary-warning   # these can wait until the morning
    rules:
      - alert: NodeAtRisk
        expr: >-
          granary_problem_slots{effect="at-risk", code!~"promise-short|one-copy|certificate-expires"}
          or (granary_problem_slots{code="no-cluster"} and on (job) redis_cluster_state == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: clients are served, but a component is failing or about to fail'
          description: *check

      # Service discovery drops a deleted pod, so NodeDown cannot fire. The rule counts targets, because a restart can change the address.
      - alert: NodesVanished
        expr: max_over_time(count by (job) (up{job="granary"})[1d:1m]) - count by (job) (up{job="granary"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} nodes have disappeared from service discovery in the last 24 hours'
          description: *discovery

      # The expiry metric also covers CAs that the node does not use, whereas the problem code does not.
      - alert: CertificateExpires
        expr: >-
          granary_problem_slots{code="certificate-expires", effect="none"}
          and on (job, instance) granary_tls_certificate_expires_in_seconds < 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} expires soon'
          description: *check

      # A flapping problem never lasts long enough for the rules above.
      - alert: RequestsRefused
        expr: rate(redis_errors_total{job="granary", err=~"CLUSTERDOWN|MASTERDOWN|MISCONF|NOREPLICAS|OOM"}[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} rejects {{ $value | humanize }} requests per second with {{ $labels.err }}'
          description: Look up the error in docs/operating/troubleshooting.md.

      - alert: LongGcPause
        expr: granary_jvm_gc_recent_max_pause_seconds > 0.5
        labels: {severity: warning}
        annotations:
          summary: 'A GC pause has stopped {{ $labels.instance }} for {{ $value | humanizeDuration }} in the last ten minutes'
          description: Look for large scripts and searches with `SLOWLOG GET`. docs/reference/limits.md lists the causes of GC pauses.

      - alert: ClientsRefused
        expr: increase(redis_rejected_connections_total{job="granary"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has refused connections'
          description: Close idle clients, or raise maxclients and the open files limit.

      # Fires before the node reports memory-full. A cache is always full, so the rule applies only to nodes that do not evict keys.
      # The headroom ends at maxmemory, or earlier at the memory limit of the process.
      - alert: MemoryNearlyFull
        expr: >-
          (granary_mem_budget_data_bytes / (granary_mem_budget_data_bytes + (granary_memory_headroom_bytes >= 0))
          or redis_memory_used_bytes / (redis_memory_max_bytes > 0)) > 0.9
          and on (job, instance)
          (redis_instance_info{job="granary", maxmemory_policy="noeviction"} or redis_memory_max_bytes{job="granary"} == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory for data, and will refuse writes'
          description: >-
            Raise the limit that memory_headroom_limit in INFO memory names, delete keys, or move slots to other primaries.

      # Silent for a cluster that has had no replicas in the last 24 hours.
      - alert: PrimaryWithoutReplica
        expr: >-
          redis_connected_slaves == 0 and on (job, instance) redis_instance_info{job="granary", role="master"}
          and on (job) max_over_time(redis_connected_slaves[1d]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No replica is connected to the primary {{ $labels.instance }}'
          description: Start its replica, or add one with `granary add-node --replica`.

      # No "for" clause, because the primary drops an unresponsive replica after repl-timeout (60 s).
      - alert: ReplicaLags
        expr: redis_connected_slave_lag_seconds{job="granary", slave_state="online"} > 15
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has had no ACK from replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} for {{ $value }} s'
          description: Check the replica's host and its network connection.

      # An upgrade may cost each replica one full sync.
      - alert: RepeatedFullSyncs
        expr: increase(granary_replica_full_syncs_total[1h]) > 2 + clamp_min(redis_connected_slaves, 1)
        labels: {severity: warning}
        annotations:
          summary: 'The replicas of {{ $labels.instance }} are stuck in a full sync loop'
          description: *check

      # Only a standby has this metric, which is 0 until its first copy is complete.
      - alert: StandbyBehind
        expr: time() - (granary_standby_complete_timestamp_seconds > 0) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A take-over at {{ $labels.instance }} may lose the writes of the last {{ $value | humanizeDuration }}'
          description: *check

      # Silent until the first backup. The rule looks back, because a node may forget the time when it restarts.
      - alert: BackupTooOld
        expr: time() - max without (instance, pod, node) (max_over_time(granary_last_backup_timestamp_seconds[14d])) > 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The last backup is {{ $value | humanizeDuration }} old'
          description: Check the job that runs `granary backup`.

  - name: granary-info
    rules:
      - alert: NodeNotice
        expr: >-
          granary_problem_slots{effect="none", code!~"promise-short|one-copy"}
          unless (granary_problem_slots{code="certificate-expires"}
          and on (job, instance) granary_tls_certificate_expires_in_seconds < 3 * 86400)
        for: 5m
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: no impact on clients'
          description: *check
