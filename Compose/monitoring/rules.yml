# Every manager reports the swarm's nodes and services. The rules believe only managers that know a leader, because one
# that is cut off reports what it knew last.
groups:
  - name: nodes
    rules:
      # No `for`: the managers have already waited for the node. Drain a node to take it down without an alert.
      - alert: NodeDown
        expr: |
          max by (node_name) (
            swarmd_node_ready{availability!="drain"} and on (instance) swarmd_raft_has_leader == 1
          ) == 0
        labels: {severity: page}
        annotations: {summary: "Node {{ $labels.node_name }} is down."}
      - alert: NodeMetricsMissing
        expr: |
          max by (node) (up{job="swarm"}) == 0
          unless on (node) label_replace(swarmd_node_ready == 0, "node", "$1", "node_name", "(.*)")
        for: 2m
        labels: {severity: warn}
        annotations: {summary: "Node {{ $labels.node }} serves no metrics. Check --metrics-addr and the firewall."}
      - alert: NoNodesFound
        expr: absent(up{job="swarm"})
        for: 2m
        labels: {severity: page}
        annotations: {summary: "Prometheus cannot list the nodes. It must run on a manager of a swarm with a quorum."}
      - alert: IdentitiesNotRenewed
        expr: max by (node) (swarmd_identity_failing_tasks) > 0
        for: 5m
        labels: {severity: warn}
        annotations: {summary: "Node {{ $labels.node }} cannot renew its tasks' identities. Run `swarmctl doctor` there."}
      - alert: ExpiresSoon
        expr: max by (kind, name) (swarmd_expiry_urgency) == 1
        for: 5m
        labels: {severity: warn}
        annotations: {summary: "The {{ $labels.kind }} {{ $labels.name }} expires soon. Run `swarmctl doctor --cluster`."}
      # IdentitiesNotRenewed reports the tasks' identities.
      - alert: ExpiryUrgent
        expr: max by (kind, name) (swarmd_expiry_urgency{kind!="task-identity"}) == 2
        for: 5m
        labels: {severity: page}
        annotations: {summary: "Renew the {{ $labels.kind }} {{ $labels.name }} now. Run `swarmctl doctor --cluster`."}
      - alert: DiskAlmostFull
        expr: min by (node, mountpoint) (node_filesystem_avail_bytes / node_filesystem_size_bytes) < 0.1
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "Less than 10% of {{ $labels.mountpoint }} is free on node {{ $labels.node }}."}
      - alert: NodeMemoryLow
        expr: min by (node) (node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes) < 0.05
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "Less than 5% of the memory is available on node {{ $labels.node }}."}
      - alert: NodeUnderPressure
        expr: max by (node_name, resource) (swarmd_node_pressure and on (instance) swarmd_raft_has_leader == 1) == 1
        for: 2m
        labels: {severity: warn}
        annotations:
          summary: "Node {{ $labels.node_name }} is low on {{ $labels.resource }}. `swarmctl explain` shows what takes it."
      - alert: DNSFailing
        expr: |
          sum by (node) (rate(swarmd_dns_queries_total{result=~"servfail|refused"}[5m]))
          / sum by (node) (rate(swarmd_dns_queries_total[5m])) > 0.1
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "More than 10% of the DNS queries fail on node {{ $labels.node }}."}

  - name: managers
    rules:
      - alert: NoLeader
        expr: max(swarmd_raft_has_leader) == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "The swarm has no leader. Tasks keep running, but none is replaced."}
      - alert: QuorumAtRisk
        expr: |
          max(swarmd_raft_reachable_voters) <= max(swarmd_raft_quorum_size)
          and max(swarmd_raft_reachable_voters) < max(swarmd_raft_voters)
        for: 5m
        labels: {severity: page}
        annotations: {summary: "Managers are missing, and the swarm cannot lose another one."}
      - alert: ManagerCannotWrite
        expr: min by (node) (swarmd_raft_log_writable) == 0
        for: 1m
        labels: {severity: page}
        annotations: {summary: "Manager {{ $labels.node }} cannot write its log. Free space on its disk."}
      - alert: FrequentLeaderChanges
        expr: max(increase(swarmd_leader_changes_total[1h])) > 3.5
        labels: {severity: warn}
        annotations: {summary: "The leader changed more than three times in an hour."}
      - alert: ManagerBehind
        expr: max by (node_name) (swarmd_raft_follower_lag_entries) > 1000
        for: 5m
        labels: {severity: warn}
        annotations: {summary: "Manager {{ $labels.node_name }} is more than 1,000 entries behind the leader."}
      - alert: SlowCommits
        expr: histogram_quantile(0.9, sum by (le) (rate(swarmd_raft_commit_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "Commits take more than 250 ms. Check the managers' disks and network."}
      - alert: BackupFailing
        expr: sum by (node) (increase(swarmd_backup_failures_total[6h])) > 0
        labels: {severity: warn}
        annotations: {summary: "A scheduled backup failed on manager {{ $labels.node }}."}

  - name: services
    rules:
      # Renewals begin weeks earlier. Lower the five days if your CA's certificates last less than a month.
      - alert: EdgeCertificateExpiring
        expr: max by (host) (swarmd_edge_certificate_expiry_timestamp_seconds) - time() < 5 * 86400
        for: 1h
        labels: {severity: warn}
        annotations: {summary: "The certificate of {{ $labels.host }} is missing or expires soon. See `swarmctl edge ls`."}
      - record: service:swarmd_desired_replicas:max
        expr: |
          max by (stack, service) (
            swarmd_service_desired_replicas{mode!="job"} and on (instance) swarmd_raft_has_leader == 1
          )
      - record: service:swarmd_running_replicas:max
        expr: |
          max by (stack, service) (
            swarmd_service_running_replicas{mode!="job"} and on (instance) swarmd_raft_has_leader == 1
          )
      - alert: ServiceDown
        expr: service:swarmd_running_replicas:max == 0 and service:swarmd_desired_replicas:max > 0
        for: 2m
        labels: {severity: page}
        annotations: {summary: "Service {{ $labels.service }} has no running task."}
      - alert: ServiceUnreachable
        expr: |
          max by (stack, service, reason) (
            (
              swarmd_service_verdict{verdict="unreachable"}
              or swarmd_service_verdict{reason="no-primary"}
              or swarmd_service_verdict{
                verdict="degraded", reason=~"loopback-only|wrong-address|wrong-port|not-listening|bad-route|edge-down"
              }
            ) and on (instance) swarmd_raft_has_leader == 1
          )
        for: 2m
        labels: {severity: page}
        annotations: {summary: "Clients cannot reach service {{ $labels.service }}: {{ $labels.reason }}."}
      - alert: ServiceDegraded
        expr: (service:swarmd_running_replicas:max > 0) < service:swarmd_desired_replicas:max
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "Service {{ $labels.service }} runs fewer tasks than it should."}
      - alert: UpdatePaused
        expr: |
          max by (stack, service) (
            swarmd_service_update_state{state=~"paused|rollback_paused"} and on (instance) swarmd_raft_has_leader == 1
          )
        for: 5m
        labels: {severity: warn}
        annotations: {summary: "The update of service {{ $labels.service }} is paused."}
      - alert: AutoscalerAtMaximum
        expr: max by (stack, service) (swarmd_autoscale_state{state="at-max"})
        for: 15m
        labels: {severity: warn}
        annotations: {summary: "Service {{ $labels.service }} needs more replicas than its maximum."}
      - alert: AutoscalerStuck
        expr: max by (stack, service) (swarmd_autoscale_state{state=~"blocked|unreadable"})
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "Service {{ $labels.service }} is not being autoscaled. swarmctl explain shows why."}
      - alert: ScheduledJobFailing
        expr: max by (stack, service) (swarmd_job_failing and on (instance) swarmd_raft_has_leader == 1) == 1
        labels: {severity: warn}
        annotations: {summary: "The latest run of job {{ $labels.service }} failed or was missed."}
      - alert: TasksFailing
        expr: sum by (stack, service) (increase(swarmd_task_failures_total[15m])) > 5
        labels: {severity: warn}
        annotations: {summary: "Tasks of service {{ $labels.service }} keep failing."}
      # A task can be killed before its node's first scrape of the service, so a new series above zero counts too.
      - alert: TaskOutOfMemory
        expr: |
          sum by (stack, service) (
            increase(swarmd_task_oom_kills_total[10m]) > 0
            or (swarmd_task_oom_kills_total > 0 unless swarmd_task_oom_kills_total offset 10m)
          )
        labels: {severity: warn}
        annotations: {summary: "A task of service {{ $labels.service }} ran out of memory."}
      - alert: ContainerMemoryNearLimit
        expr: |
          max by (node, name) (
            container_memory_working_set_bytes{id!="/"} / (container_spec_memory_limit_bytes > 0)
          ) > 0.9
        for: 10m
        labels: {severity: warn}
        annotations: {summary: "Container {{ $labels.name }} uses more than 90% of its memory limit."}

  - name: volumes
    rules:
      - alert: VolumeLost
        expr: max by (stack, volume, node_name) (swarmd_volume_lost and on (instance) swarmd_raft_has_leader == 1) == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "A task waits for volume {{ $labels.volume }}, whose data on {{ $labels.node_name }} is out of reach."
          description: >-
            Wait for the node, or restore a backup with `swarmctl volume restore {{ $labels.volume }}`,
            or give the data up with `swarmctl volume start-empty {{ $labels.volume }}`.
      - alert: VolumeMoveFailing
        expr: max by (stack, volume) (swarmd_volume_move_failures and on (instance) swarmd_raft_has_leader == 1) > 0
        for: 5m
        labels: {severity: warn}
        annotations:
          summary: "Volume {{ $labels.volume }} has to leave its node, but its moves fail."
          description: >-
            Fix the cause that `swarmctl doctor` shows on a manager, or choose another node with
            `swarmctl volume move --node NODE {{ $labels.volume }}`.
      # Only for volumes with a schedule: whoever asks for a backup sees it fail.
      - alert: VolumeBackupFailing
        expr: |
          max by (stack, volume) (
            swarmd_volume_backup_failing and swarmd_volume_backup_due_timestamp_seconds
            and on (instance) swarmd_raft_has_leader == 1
          ) == 1
        labels: {severity: warn}
        annotations:
          summary: "The last backup of volume {{ $labels.volume }} failed."
          description: >-
            Fix the cause that `swarmctl doctor` shows on a manager, and run
            `swarmctl volume backup {{ $labels.volume }}`.
      # The time follows each volume's own schedule, and exists before its first good backup.
      - alert: VolumeBackupOverdue
        expr: |
          time() - max by (stack, volume) (
            swarmd_volume_backup_due_timestamp_seconds and on (instance) swarmd_raft_has_leader == 1
          ) > 3600
        labels: {severity: page}
        annotations:
          summary: "A good backup of volume {{ $labels.volume }} is more than an hour overdue."
          description: >-
            See `swarmctl volume status {{ $labels.volume }}`, and run `swarmctl volume backup {{ $labels.volume }}`.
      - alert: BackupScheduleIdle
        expr: max by (service) (swarmd_service_backup_idle and on (instance) swarmd_raft_has_leader == 1) == 1
        labels: {severity: warn}
        annotations:
          summary: "The backup schedule of {{ $labels.service }} saves nothing. See `swarmctl explain`."
      - alert: VolumeVerificationFailing
        expr: |
          max by (stack, volume) (
            swarmd_volume_verification_failing and swarmd_volume_verification_due_timestamp_seconds
            and on (instance) swarmd_raft_has_leader == 1
          ) == 1
        labels: {severity: page}
        annotations:
          summary: "A backup of volume {{ $labels.volume }} has failed its verification. See `swarmctl volume status`."
      # A day, because the first verification waits for the first backup.
      - alert: VolumeVerificationOverdue
        expr: |
          time() - max by (stack, volume) (
            swarmd_volume_verification_due_timestamp_seconds and on (instance) swarmd_raft_has_leader == 1
          ) > 86400
        labels: {severity: warn}
        annotations:
          summary: "A verification of volume {{ $labels.volume }} is more than a day overdue."

  - name: applications
    rules:
      - alert: TaskMetricsMissing
        expr: min by (stack, service) (up{job="tasks"}) == 0
        for: 5m
        labels: {severity: warn}
        annotations: {summary: "A task of {{ $labels.service }} cannot be scraped. The page Targets of Prometheus says why."}

  # For `swarmctl stack init scanner`. The label `service` of a series names the service that was scraped.
  - name: scanner
    rules:
      - alert: VulnerabilityFound
        expr: |
          max by (stack, service, container, package, fixed_version) (label_replace(label_replace(
            scanner_finding{service="scanner_server"}, "service", "$1", "in_service", "(.*)"
          ), "stack", "$1", "in_stack", "(.*)"))
        labels: {severity: warn}
        annotations:
          summary: >-
            {{ $labels.service }}{{ $labels.container }} runs a vulnerable {{ $labels.package }}, which is fixed in
            {{ $labels.fixed_version }}.
          description: See `swarmctl service runs --logs last scanner_scan`.
      - alert: ImageNotScanned
        expr: max by (in_service, container) (scanner_unscanned{service="scanner_server"})
        labels: {severity: warn}
        annotations:
          summary: "The image of {{ $labels.in_service }}{{ $labels.container }} could not be scanned."
          description: See `swarmctl service runs --logs last scanner_scan`.
      - alert: NodeNotScanned
        expr: time() - max by (hostname) (scanner_scan_timestamp_seconds{service="scanner_server"}) > 2 * 86400
        labels: {severity: warn}
        annotations: {summary: "Node {{ $labels.hostname }} has had no scan for two days."}
      - alert: ScannerDatabaseStale
        expr: time() - max(scanner_database_timestamp_seconds{service="scanner_server"}) > 3 * 86400
        for: 1h
        labels: {severity: warn}
        annotations: {summary: "The scanner's database is older than three days. See the log of scanner_server."}
