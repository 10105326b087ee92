-- present_lag_v1: cursor_lag_v1 for the groups that are present in a partition and behind.
--
-- Returns:    oldest  as of lag_since_v1
-- Tables:     queues, log_partitions, those of cursor_lag_v1 and cursor_is_absent_v1 (read)
-- Locks:      none
create or replace function queen.present_lag_v1(p_partition_id uuid)
returns table (lag bigint, oldest timestamptz)
language sql stable
as $$
    select consumer.lag,
           queen.lag_since_v1(owner, consumer.oldest, consumer.unread, consumer.ready_at)
    from queen.log_queue_of_v1(p_partition_id) as owner,
         queen.cursor_lag_v1(p_partition_id) as consumer
    where consumer.lag > 0
      and not (
          select verdict.is_absent
          from queen.log_partition_v1(p_partition_id) as stored,
               queen.cursor_is_absent_v1(
                   row(stored.*), consumer.consumer_group, consumer.cursor) as verdict
      );
$$;
