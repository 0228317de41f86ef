# Deploy the stack to apply a change. member.sh adds each member's name, addresses and passwords.
scope: postgres
restapi: {listen: "0.0.0.0:8008"}
etcd3: {hosts: "etcd-1:2379,etcd-2:2379,etcd-3:2379"}
watchdog: {mode: "off"}

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /data/postgres
  use_unix_socket: true
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  # Any of PostgreSQL's settings.
  parameters: {unix_socket_directories: /run/postgresql}
  pg_hba:
    - local all all peer
    - host all,replication all all scram-sha-256
  basebackup: {checkpoint: fast}
  # A former primary drops what it never got confirmed. If that fails, it copies the new primary.
  use_pg_rewind: true
  remove_data_directory_on_rewind_failure: true

bootstrap:
  # Only a new database reads these two.
  initdb: [data-checksums]
  post_bootstrap: member require-replica
  dcs:
    # The shortest lease that Patroni allows. It must cover loop_wait and twice retry_timeout.
    ttl: 20
    loop_wait: 1
    retry_timeout: 9
    # Without etcd, the primary stays for as long as it reaches all members.
    failsafe_mode: true
    # A commit waits for either replica. Without one, it waits until one is back.
    synchronous_mode: quorum
    synchronous_mode_strict: true
    # What a replica lacks was never acknowledged, so no lag may prevent a fail-over.
    maximum_lag_on_failover: 1000000000000
    postgresql:
      parameters:
        wal_keep_size: 1GB
        # The most log that is kept for a replica. One that falls further behind copies the primary again.
        max_slot_wal_keep_size: 4GB
        wal_retrieve_retry_interval: 500ms
        # A former primary cannot stop, and so cannot follow, while a half-open connection waits for this.
        authentication_timeout: 10s
