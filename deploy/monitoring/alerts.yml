# Alert rules of Prometheus for Granary. docs/operating/operate.md explains the setup. The nodes belong to the job "granary".
#
# Each node reports its own problems, with a code and their effect on clients. The rules select the problems by their effect, so they also
# cover the codes of later releases. docs/operating/troubleshooting.md has an entry for each code.
groups:
  - name: granary-critical   # an operator has to act at once
    rules:
      - alert: NodeDown
        expr: up{job="granary"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not answer Prometheus'
          description: Start the node. `granary status` shows whether all slots are still served.

      - alert: SlotsNotServed
        expr: granary_problem_slots{effect="no-service"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: reads and writes of {{ $value }} slots fail'
          description: &check '`granary check` names the cause and the remedy.'

      - alert: WritesRefused
        expr: granary_problem_slots{effect="no-writes"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: writes to {{ $value }} slots fail'
          description: *check

      - alert: PromiseLost
        expr: granary_problem_slots{code=~"promise-short|one-copy"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: the next failure can lose acknowledged writes'
          description: *check

      # In a container, the total memory is the container's limit.
      - alert: ProcessMemoryHigh
        expr: redis_memory_used_rss_bytes{job="granary"} / redis_total_system_memory_bytes > 0.9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} takes {{ $value | humanizePercentage }} of its memory, and the system may kill it'
          description: MEMORY DOCTOR shows what takes the memory. Give the node more memory, or lower maxmemory.

  - name: granary-warning   # these can wait until the morning
    rules:
      - alert: NodeAtRisk
        expr: granary_problem_slots{effect="at-risk", code!~"promise-short|one-copy"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: clients are served, but a part of the node fails or will fail'
          description: *check

      # A problem that comes and goes never lasts long enough for the rules above.
      - alert: RequestsRefused
        expr: rate(redis_errors_total{job="granary", err=~"CLUSTERDOWN|MASTERDOWN|MISCONF|NOREPLICAS|OOM"}[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} answers {{ $value | humanize }} requests per second with {{ $labels.err }}'
          description: The manual's page on troubleshooting explains the error.

      - alert: ClientsRefused
        expr: increase(redis_rejected_connections_total{job="granary"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has refused connections'
          description: Close idle clients, or raise maxclients and the limit of open files.

      # Earlier than the node's own problem memory-full. A cache is always full, so the rule applies only to nodes that do not evict keys.
      - alert: MemoryNearlyFull
        expr: >-
          redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
          and on (job, instance) redis_instance_info{job="granary", maxmemory_policy="noeviction"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxmemory, and will refuse writes'
          description: Raise maxmemory if the machine has free memory, or move slots to other primaries.

      - alert: PrimaryWithoutReplica
        expr: redis_connected_slaves == 0 and on (job, instance) redis_instance_info{job="granary", role="master"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No replica is connected to the primary {{ $labels.instance }}'
          description: Start its replica, or add one with `granary add-node --replica`.

      - alert: ReplicaLags
        expr: redis_connected_slave_lag_seconds{job="granary"} > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not heard its replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} for {{ $value }} s'
          description: Check the machine of the replica, and the network to it.

      - alert: RepeatedFullSyncs
        expr: increase(redis_replica_resyncs_full{job="granary"}[1h]) > 3
        labels: {severity: warning}
        annotations:
          summary: 'The replicas of {{ $labels.instance }} copy all data again and again'
          description: *check

      # Only a standby has this metric, which is 0 until its first copy is complete.
      - alert: StandbyBehind
        expr: time() - (granary_standby_complete_timestamp_seconds > 0) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A take-over at {{ $labels.instance }} may lose the writes of the last {{ $value | humanizeDuration }}'
          description: *check

      # Silent until the first backup.
      - alert: BackupTooOld
        expr: time() - max without (instance) (granary_last_backup_timestamp_seconds) > 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The last backup is {{ $value | humanizeDuration }} old'
          description: Check the job that runs `granary backup`.

  - name: granary-info
    rules:
      - alert: NodeNotice
        expr: granary_problem_slots{effect="none", code!~"promise-short|one-copy"}
        for: 5m
        labels: {severity: info}
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.code }}: the node works'
          description: *check
