# The same on all three nodes. Names, addresses and passwords come from node.env.
scope: queen

bootstrap:
  # Read once, when the cluster is created. Change these later with `patronictl edit-config`.
  dcs:
    # A lost primary is replaced after ttl seconds. Keep loop_wait + 2 * retry_timeout <= ttl.
    ttl: 20
    loop_wait: 2
    retry_timeout: 8
    # Every commit waits for one standby, and only that standby can be promoted.
    synchronous_mode: true
    # Without a standby, commits wait instead of being acknowledged from a single disk.
    synchronous_mode_strict: true
    postgresql:
      use_pg_rewind: true
      parameters:
        # Each broker host needs 12 for each worker, and 9 more.
        max_connections: 300
        synchronous_commit: "on"
        wal_compression: lz4
        # pg_rewind needs the WAL back to the last checkpoint before a failover.
        wal_keep_size: 1GB
  initdb:
    - encoding: UTF8
    - locale: C.UTF-8
    - data-checksums

postgresql:
  bin_dir: /usr/lib/postgresql/15/bin
  data_dir: /var/lib/postgresql/15/queen
  authentication:
    superuser:
      username: postgres
    replication:
      username: replicator
  basebackup:
    checkpoint: fast
  parameters:
    unix_socket_directories: ""
  # Add a line for brokers outside the nodes' own subnets.
  pg_hba:
    - host all all samenet scram-sha-256
    - host replication replicator samenet scram-sha-256
