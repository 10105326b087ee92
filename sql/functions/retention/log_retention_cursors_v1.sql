-- log_retention_cursors_v1: prepares the groups that still need the segments that retention is about to delete.
--
-- Parameters: p_end  the last offset to be deleted
-- Algorithm:  a failed message takes its retry count and pause with it. Leased segments are copied to log_old_txns,
--             so that their messages can still be acked. The cursors are updated even if no value changes:
--             a claim that began earlier then skips them, and does not lease what is deleted.
-- Tables:     log_consumers (update), log_segments (read), log_old_txns (insert, update)
-- Locks, in order: log_consumers FOR UPDATE ascending by group, log_old_txns ascending; the caller holds the partition
create or replace function queen.log_retention_cursors_v1(p_partition_id uuid, p_end bigint)
returns void
language plpgsql
as $$
begin
    perform from queen.log_consumers c
    where c.partition_id = p_partition_id
      and (c.committed < p_end or (c.batch_end is not null and c.attempt_offset <= p_end))
    order by c.consumer_group for update;
    if not found then
        return;
    end if;
    update queen.log_consumers c
    set batch_retry_count = case when c.failed_offset > p_end then c.batch_retry_count else 0 end,
        released_at = case when c.failed_offset <= p_end and c.released_at > now() then now() else c.released_at end
    where c.partition_id = p_partition_id and c.committed < p_end;

    insert into queen.log_old_txns (partition_id, base_offset, end_offset, blob)
    select s.partition_id, s.base_offset, s.end_offset, s.blob
    from queen.log_segments s
    where s.partition_id = p_partition_id and s.base_offset <= p_end
      and exists (select from queen.log_consumers c
                  where c.partition_id = p_partition_id and c.committed < c.batch_end and c.batch_end >= s.base_offset
                    and s.end_offset >= case when c.lease_conflated then c.batch_end else c.attempt_offset end)
    order by s.base_offset
    on conflict (partition_id, base_offset) do update set kept_at = now();
end
$$;
