# Recording rules that give Queen's figures the names that Queen MQ's alerts use; see docs/migration.md.
# Every host reports the same figures, so the rules take the maximum over the hosts.
groups:
  - name: queen-mq
    rules:
      - record: queen_consumer_group_lag_messages
        expr: max by (job, tenant, queue, group) (queen_group_pending_messages)

      - record: queen_consumer_group_lag_seconds
        expr: max by (job, tenant, queue, group) (queen_group_oldest_pending_age_seconds)
