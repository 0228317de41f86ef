# For `promtool test rules`: each alert fires for its cause, and not for the healthy series beside it.
rule_files: [../../../../../Compose/monitoring/rules.yml]
evaluation_interval: 1m
tests:
  - name: a node is down, one is drained, and one serves no metrics
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x30}
      - {series: 'swarmd_raft_has_leader{instance="cut"}', values: 0x30}
      - {series: 'swarmd_node_ready{instance="a",node_name="lost",availability="active"}', values: 1 0x30}
      - {series: 'swarmd_node_ready{instance="cut",node_name="lost",availability="active"}', values: 1x30}
      - {series: 'swarmd_node_ready{instance="a",node_name="drained",availability="drain"}', values: 0x30}
      - {series: 'up{job="swarm",node="lost"}', values: 0x30}
      - {series: 'up{job="swarm",node="mute"}', values: 0x30}
      - {series: 'up{job="swarm",node="fine"}', values: 1x30}
    alert_rule_test:
      - {eval_time: 0m, alertname: NodeDown}
      - eval_time: 1m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {severity: page, node_name: lost}
            exp_annotations: {summary: "Node lost is down."}
      - eval_time: 5m
        alertname: NodeMetricsMissing
        exp_alerts:
          - exp_labels: {severity: warn, node: mute}
            exp_annotations: {summary: "Node mute serves no metrics. Check --metrics-addr and the firewall."}
      - {eval_time: 5m, alertname: NoNodesFound}
      - {eval_time: 5m, alertname: NoLeader}
  - name: a task cannot be scraped, and a node cannot renew identities
    interval: 1m
    input_series:
      - {series: 'up{job="tasks",service="mute",instance="1"}', values: 0x9}
      - {series: 'up{job="tasks",service="mute",instance="2"}', values: 1x9}
      - {series: 'up{job="tasks",service="updated"}', values: 1x4 0x4}
      - {series: 'swarmd_identity_failing_tasks{node="cut"}', values: 2x9}
      - {series: 'swarmd_identity_failing_tasks{node="fine"}', values: 0x9}
    alert_rule_test:
      - eval_time: 6m
        alertname: TaskMetricsMissing
        exp_alerts:
          - exp_labels: {severity: warn, service: mute}
            exp_annotations: {summary: "A task of mute cannot be scraped. The page Targets of Prometheus says why."}
      - eval_time: 6m
        alertname: IdentitiesNotRenewed
        exp_alerts:
          - exp_labels: {severity: warn, node: cut}
            exp_annotations: {summary: "Node cut cannot renew its tasks' identities. Run `swarmctl doctor` there."}
  - name: a node is under pressure
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x30}
      - {series: 'swarmd_node_pressure{instance="a",node_name="small",resource="disk"}', values: 1x30}
      - {series: 'swarmd_node_pressure{instance="a",node_name="small",resource="memory"}', values: 0x30}
    alert_rule_test:
      - eval_time: 5m
        alertname: NodeUnderPressure
        exp_alerts:
          - exp_labels: {severity: warn, node_name: small, resource: disk}
            exp_annotations: {summary: "Node small is low on disk. `swarmctl explain` shows what takes it."}
  - name: nodes run short of disk, memory and DNS
    interval: 1m
    input_series:
      - {series: 'node_filesystem_avail_bytes{node="a",mountpoint="/"}', values: 5x30}
      - {series: 'node_filesystem_size_bytes{node="a",mountpoint="/"}', values: 100x30}
      - {series: 'node_filesystem_avail_bytes{node="b",mountpoint="/"}', values: 50x30}
      - {series: 'node_filesystem_size_bytes{node="b",mountpoint="/"}', values: 100x30}
      - {series: 'node_memory_MemAvailable_bytes{node="a"}', values: 50x10 1x20}
      - {series: 'node_memory_MemTotal_bytes{node="a"}', values: 100x30}
      - {series: 'swarmd_dns_queries_total{node="a",result="servfail"}', values: 0+10x30}
      - {series: 'swarmd_dns_queries_total{node="a",result="noerror"}', values: 0+10x30}
      - {series: 'swarmd_dns_queries_total{node="b",result="nxdomain"}', values: 0+10x30}
    alert_rule_test:
      - eval_time: 15m
        alertname: DiskAlmostFull
        exp_alerts:
          - exp_labels: {severity: warn, node: a, mountpoint: /}
            exp_annotations: {summary: "Less than 10% of / is free on node a."}
      - {eval_time: 15m, alertname: NodeMemoryLow}
      - eval_time: 25m
        alertname: NodeMemoryLow
        exp_alerts:
          - exp_labels: {severity: warn, node: a}
            exp_annotations: {summary: "Less than 5% of the memory is available on node a."}
      - eval_time: 15m
        alertname: DNSFailing
        exp_alerts:
          - exp_labels: {severity: warn, node: a}
            exp_annotations: {summary: "More than 10% of the DNS queries fail on node a."}
      - eval_time: 5m
        alertname: NoNodesFound
        exp_alerts:
          - exp_labels: {severity: page, job: swarm}
            exp_annotations: {summary: "Prometheus cannot list the nodes. It must run on a manager of a swarm with a quorum."}
  - name: five managers are lost one by one
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_voters', values: 5x30}
      - {series: 'swarmd_raft_quorum_size', values: 3x30}
      - {series: 'swarmd_raft_reachable_voters', values: 4x9 3x9 2x10}
      - {series: 'swarmd_raft_has_leader', values: 1x19 0x10}
    alert_rule_test:
      - {eval_time: 9m, alertname: QuorumAtRisk}
      - eval_time: 19m
        alertname: QuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "Managers are missing, and the swarm cannot lose another one."}
      - {eval_time: 19m, alertname: NoLeader}
      - eval_time: 22m
        alertname: NoLeader
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "The swarm has no leader. Tasks keep running, but none is replaced."}
  - name: a single manager is not at risk
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_voters', values: 1x30}
      - {series: 'swarmd_raft_quorum_size', values: 1x30}
      - {series: 'swarmd_raft_reachable_voters', values: 1x30}
    alert_rule_test:
      - {eval_time: 20m, alertname: QuorumAtRisk}
  - name: managers struggle
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_log_writable{node="a"}', values: 0x30}
      - {series: 'swarmd_raft_log_writable{node="b"}', values: 1x30}
      - {series: 'swarmd_leader_changes_total', values: 1x10 2+1x10}
      - {series: 'swarmd_raft_follower_lag_entries{node_name="a"}', values: 5000x30}
      - {series: 'swarmd_raft_follower_lag_entries{node_name="b"}', values: 3x30}
      - {series: 'swarmd_raft_commit_duration_seconds_bucket{le="0.25"}', values: 0+10x11 110x20}
      - {series: 'swarmd_raft_commit_duration_seconds_bucket{le="1"}', values: 0+10x31}
      - {series: 'swarmd_raft_commit_duration_seconds_bucket{le="+Inf"}', values: 0+10x31}
      - {series: 'swarmd_backup_failures_total{node="a"}', values: 0x10 1x10}
    alert_rule_test:
      - eval_time: 5m
        alertname: ManagerCannotWrite
        exp_alerts:
          - exp_labels: {severity: page, node: a}
            exp_annotations: {summary: "Manager a cannot write its log. Free space on its disk."}
      - {eval_time: 11m, alertname: FrequentLeaderChanges}
      - eval_time: 20m
        alertname: FrequentLeaderChanges
        exp_alerts:
          - exp_labels: {severity: warn}
            exp_annotations: {summary: "The leader changed more than three times in an hour."}
      - eval_time: 10m
        alertname: ManagerBehind
        exp_alerts:
          - exp_labels: {severity: warn, node_name: a}
            exp_annotations: {summary: "Manager a is more than 1,000 entries behind the leader."}
      - {eval_time: 11m, alertname: SlowCommits}
      - eval_time: 30m
        alertname: SlowCommits
        exp_alerts:
          - exp_labels: {severity: warn}
            exp_annotations: {summary: "Commits take more than 250 ms. Check the managers' disks and network."}
      - {eval_time: 5m, alertname: BackupFailing}
      - eval_time: 15m
        alertname: BackupFailing
        exp_alerts:
          - exp_labels: {severity: warn, node: a}
            exp_annotations: {summary: "A scheduled backup failed on manager a."}
  - name: services lack tasks
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x30}
      - {series: 'swarmd_raft_has_leader{instance="cut"}', values: 0x30}
      - {series: 'swarmd_service_desired_replicas{instance="a",service="down",mode="replicated"}', values: 2x30}
      - {series: 'swarmd_service_running_replicas{instance="a",service="down",mode="replicated"}', values: 0x30}
      - {series: 'swarmd_service_desired_replicas{instance="a",service="short",mode="global"}', values: 3x30}
      - {series: 'swarmd_service_running_replicas{instance="a",service="short",mode="global"}', values: 2x30}
      - {series: 'swarmd_service_desired_replicas{instance="a",service="fine",mode="replicated"}', values: 2x30}
      - {series: 'swarmd_service_running_replicas{instance="a",service="fine",mode="replicated"}', values: 2x30}
      - {series: 'swarmd_service_desired_replicas{instance="a",service="off",mode="replicated"}', values: 0x30}
      - {series: 'swarmd_service_running_replicas{instance="a",service="off",mode="replicated"}', values: 0x30}
      - {series: 'swarmd_service_desired_replicas{instance="a",service="done",mode="job"}', values: 1x30}
      - {series: 'swarmd_service_running_replicas{instance="a",service="done",mode="job"}', values: 0x30}
      - {series: 'swarmd_service_running_replicas{instance="cut",service="down",mode="replicated"}', values: 2x30}
      - {series: 'swarmd_service_update_state{instance="a",service="short",state="paused"}', values: 1x30}
      - {series: 'swarmd_service_update_state{instance="a",service="fine",state="completed"}', values: 1x30}
    alert_rule_test:
      - eval_time: 15m
        alertname: ServiceDown
        exp_alerts:
          - exp_labels: {severity: page, service: down}
            exp_annotations: {summary: "Service down has no running task."}
      - eval_time: 15m
        alertname: ServiceDegraded
        exp_alerts:
          - exp_labels: {severity: warn, service: short}
            exp_annotations: {summary: "Service short runs fewer tasks than it should."}
      - eval_time: 15m
        alertname: UpdatePaused
        exp_alerts:
          - exp_labels: {severity: warn, service: short}
            exp_annotations: {summary: "The update of service short is paused."}
  - name: a scheduled job fails until it is retried
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x30}
      - {series: 'swarmd_raft_has_leader{instance="cut-off"}', values: 0x30}
      - {series: 'swarmd_job_failing{instance="a",service="dump"}', values: 1x9 0x20}
      - {series: 'swarmd_job_failing{instance="cut-off",service="dump"}', values: 1x30}
    alert_rule_test:
      - eval_time: 5m
        alertname: ScheduledJobFailing
        exp_alerts:
          - exp_labels: {severity: warn, service: dump}
            exp_annotations: {summary: "The latest run of job dump failed or was missed."}
      - {eval_time: 15m, alertname: ScheduledJobFailing}
  - name: autoscaling is at its maximum or stuck
    interval: 1m
    input_series:
      - {series: 'swarmd_autoscale_state{service="busy",state="at-max"}', values: 1x30}
      - {series: 'swarmd_autoscale_state{service="blind",state="unreadable"}', values: 1x30}
      - {series: 'swarmd_autoscale_state{service="fine",state="steady"}', values: 1x30}
    alert_rule_test:
      - {eval_time: 14m, alertname: AutoscalerAtMaximum}
      - eval_time: 16m
        alertname: AutoscalerAtMaximum
        exp_alerts:
          - exp_labels: {severity: warn, service: busy}
            exp_annotations: {summary: "Service busy needs more replicas than its maximum."}
      - eval_time: 16m
        alertname: AutoscalerStuck
        exp_alerts:
          - exp_labels: {severity: warn, service: blind}
            exp_annotations: {summary: "Service blind is not being autoscaled. swarmctl explain shows why."}
  - name: tasks fail and run out of memory
    interval: 1m
    input_series:
      - {series: 'swarmd_task_failures_total{stack="shop",service="loop"}', values: 0+1x30}
      - {series: 'swarmd_task_failures_total{service="once"}', values: 0 1x30}
      - {series: 'swarmd_task_oom_kills_total{service="early"}', values: 1x30}
      - {series: 'swarmd_task_oom_kills_total{service="late"}', values: 0x14 1x15}
      - {series: 'container_memory_working_set_bytes{id="/docker/1",node="a",name="full"}', values: 95x30}
      - {series: 'container_spec_memory_limit_bytes{id="/docker/1",node="a",name="full"}', values: 100x30}
      - {series: 'container_memory_working_set_bytes{id="/docker/2",node="a",name="free"}', values: 95x30}
      - {series: 'container_spec_memory_limit_bytes{id="/docker/2",node="a",name="free"}', values: 0x30}
    alert_rule_test:
      - eval_time: 15m
        alertname: TasksFailing
        exp_alerts:
          - exp_labels: {severity: warn, stack: shop, service: loop}
            exp_annotations: {summary: "Tasks of service loop keep failing."}
      - eval_time: 2m
        alertname: TaskOutOfMemory
        exp_alerts:
          - exp_labels: {severity: warn, service: early}
            exp_annotations: {summary: "A task of service early ran out of memory."}
      - eval_time: 16m
        alertname: TaskOutOfMemory
        exp_alerts:
          - exp_labels: {severity: warn, service: late}
            exp_annotations: {summary: "A task of service late ran out of memory."}
      - {eval_time: 30m, alertname: TaskOutOfMemory}
      - eval_time: 15m
        alertname: ContainerMemoryNearLimit
        exp_alerts:
          - exp_labels: {severity: warn, node: a, name: full}
            exp_annotations: {summary: "Container full uses more than 90% of its memory limit."}
  - name: a volume is lost until its node returns, and another cannot move
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x30}
      - {series: 'swarmd_raft_has_leader{instance="cut"}', values: 0x30}
      - {series: 'swarmd_volume_lost{instance="a",stack="shop",volume="db",node_name="n2"}', values: 1x9 0x20}
      - {series: 'swarmd_volume_lost{instance="cut",stack="shop",volume="db",node_name="n2"}', values: 1x30}
      - {series: 'swarmd_volume_move_failures{instance="a",volume="stuck"}', values: 1+1x30}
      - {series: 'swarmd_volume_move_failures{instance="a",volume="retried"}', values: 0x8 1 0x20}
    alert_rule_test:
      - eval_time: 5m
        alertname: VolumeLost
        exp_alerts:
          - exp_labels: {severity: page, stack: shop, volume: db, node_name: n2}
            exp_annotations:
              summary: "A task waits for volume db, whose data on n2 is out of reach."
              description: >-
                Wait for the node, or restore a backup with `swarmctl volume restore db`,
                or give the data up with `swarmctl volume start-empty db`.
      - {eval_time: 15m, alertname: VolumeLost}
      - eval_time: 9m
        alertname: VolumeMoveFailing
        exp_alerts:
          - exp_labels: {severity: warn, volume: stuck}
            exp_annotations:
              summary: "Volume stuck has to leave its node, but its moves fail."
              description: >-
                Fix the cause that `swarmctl doctor` shows on a manager, or choose another node with
                `swarmctl volume move --node NODE stuck`.
  - name: backups of volumes fail, and become overdue by their own schedules
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x90}
      - {series: 'swarmd_volume_backup_failing{instance="a",volume="hourly"}', values: 1x90}
      - {series: 'swarmd_volume_backup_due_timestamp_seconds{instance="a",volume="hourly"}', values: 600x90}
      - {series: 'swarmd_volume_backup_failing{instance="a",volume="daily"}', values: 0x90}
      - {series: 'swarmd_volume_backup_due_timestamp_seconds{instance="a",volume="daily"}', values: 86400x90}
      - {series: 'swarmd_volume_backup_failing{instance="a",volume="manual"}', values: 1x90}
    alert_rule_test:
      - eval_time: 15m
        alertname: VolumeBackupFailing
        exp_alerts:
          - exp_labels: {severity: warn, volume: hourly}
            exp_annotations:
              summary: "The last backup of volume hourly failed."
              description: >-
                Fix the cause that `swarmctl doctor` shows on a manager, and run `swarmctl volume backup hourly`.
      - {eval_time: 65m, alertname: VolumeBackupOverdue}
      - eval_time: 75m
        alertname: VolumeBackupOverdue
        exp_alerts:
          - exp_labels: {severity: page, volume: hourly}
            exp_annotations:
              summary: "A good backup of volume hourly is more than an hour overdue."
              description: "See `swarmctl volume status hourly`, and run `swarmctl volume backup hourly`."
  - name: verifications fail or stay away, and a schedule saves nothing
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x30}
      - {series: 'swarmd_volume_verification_failing{instance="a",volume="db"}', values: 1x30}
      - {series: 'swarmd_volume_verification_due_timestamp_seconds{instance="a",volume="db"}', values: -85800x30}
      - {series: 'swarmd_volume_verification_failing{instance="a",volume="manual"}', values: 1x30}
      - {series: 'swarmd_service_backup_idle{instance="a",service="bound"}', values: 1x30}
      - {series: 'swarmd_service_backup_idle{instance="a",service="db"}', values: 0x30}
    alert_rule_test:
      - eval_time: 5m
        alertname: VolumeVerificationFailing
        exp_alerts:
          - exp_labels: {severity: page, volume: db}
            exp_annotations:
              summary: "A backup of volume db has failed its verification. See `swarmctl volume status`."
      - {eval_time: 5m, alertname: VolumeVerificationOverdue}
      - eval_time: 15m
        alertname: VolumeVerificationOverdue
        exp_alerts:
          - exp_labels: {severity: warn, volume: db}
            exp_annotations: {summary: "A verification of volume db is more than a day overdue."}
      - eval_time: 5m
        alertname: BackupScheduleIdle
        exp_alerts:
          - exp_labels: {severity: warn, service: bound}
            exp_annotations: {summary: "The backup schedule of bound saves nothing. See `swarmctl explain`."}
  - name: a certificate of the edge is not renewed
    interval: 1m
    input_series:
      - {series: 'swarmd_edge_certificate_expiry_timestamp_seconds{host="late"}', values: 86400x70}
      - {series: 'swarmd_edge_certificate_expiry_timestamp_seconds{host="fresh"}', values: 5000000x70}
    alert_rule_test:
      - eval_time: 65m
        alertname: EdgeCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warn, host: late}
            exp_annotations: {summary: "The certificate of late is missing or expires soon. See `swarmctl edge ls`."}
  - name: certificates near their end
    interval: 1m
    input_series:
      - {series: 'swarmd_expiry_urgency{node="a", kind="swarm-root", name="swarm"}', values: 1x9}
      - {series: 'swarmd_expiry_urgency{node="b", kind="swarm-root", name="swarm"}', values: 1x9}
      - {series: 'swarmd_expiry_urgency{node="a", kind="client-ca", name="/ca.pem"}', values: 2x9}
      - {series: 'swarmd_expiry_urgency{node="a", kind="task-identity", name="tasks"}', values: 2x9}
      - {series: 'swarmd_expiry_urgency{node="a", kind="node-certificate", name="a"}', values: 0x9}
    alert_rule_test:
      - eval_time: 6m
        alertname: ExpiresSoon
        exp_alerts:
          - exp_labels: {severity: warn, kind: swarm-root, name: swarm}
            exp_annotations: {summary: "The swarm-root swarm expires soon. Run `swarmctl doctor --cluster`."}
      - eval_time: 6m
        alertname: ExpiryUrgent
        exp_alerts:
          - exp_labels: {severity: page, kind: client-ca, name: /ca.pem}
            exp_annotations: {summary: "Renew the client-ca /ca.pem now. Run `swarmctl doctor --cluster`."}
  - name: clients cannot reach a service whose tasks run
    interval: 1m
    input_series:
      - {series: 'swarmd_raft_has_leader{instance="a"}', values: 1x5}
      - {series: 'swarmd_service_verdict{instance="a", service="web", verdict="unreachable", reason="wrong-port"}', values: 1x5}
      - {series: 'swarmd_service_verdict{instance="a", service="api", verdict="running", reason="not-listening"}', values: 1x5}
    alert_rule_test:
      - eval_time: 4m
        alertname: ServiceUnreachable
        exp_alerts:
          - exp_labels: {severity: page, service: web, reason: wrong-port}
            exp_annotations: {summary: "Clients cannot reach service web: wrong-port."}
  - name: the scanner's findings name the vulnerable service, and no other service can raise them
    interval: 1m
    input_series:
      - series: >-
          scanner_finding{stack="scanner", service="scanner_server", in_stack="shop", in_service="shop_web", id="CVE-1",
          package="openssl", fixed_version="3.0.2"}
        values: 1x80
      - {series: 'scanner_finding{service="blog_web", in_service="shop_db", package="a", fixed_version="1"}', values: 1x80}
      - {series: 'scanner_unscanned{service="scanner_server", container="old"}', values: 1x80}
      - {series: 'scanner_scan_timestamp_seconds{service="scanner_server", hostname="missed"}', values: -180000x80}
      - {series: 'scanner_scan_timestamp_seconds{service="scanner_server", hostname="fine"}', values: -90000x80}
      - {series: 'scanner_database_timestamp_seconds{service="scanner_server"}', values: -259000x80}
    alert_rule_test:
      - eval_time: 1h
        alertname: VulnerabilityFound
        exp_alerts:
          - exp_labels: {severity: warn, stack: shop, service: shop_web, package: openssl, fixed_version: 3.0.2}
            exp_annotations:
              summary: shop_web runs a vulnerable openssl, which is fixed in 3.0.2.
              description: See `swarmctl service runs --logs last scanner_scan`.
      - eval_time: 1h
        alertname: ImageNotScanned
        exp_alerts:
          - exp_labels: {severity: warn, container: old}
            exp_annotations:
              summary: The image of old could not be scanned.
              description: See `swarmctl service runs --logs last scanner_scan`.
      - eval_time: 1h
        alertname: NodeNotScanned
        exp_alerts:
          - exp_labels: {severity: warn, hostname: missed}
            exp_annotations: {summary: Node missed has had no scan for two days.}
      - {eval_time: 1h, alertname: ScannerDatabaseStale}
      - eval_time: 70m
        alertname: ScannerDatabaseStale
        exp_alerts:
          - exp_labels: {severity: warn}
            exp_annotations: {summary: "The scanner's database is older than three days. See the log of scanner_server."}
