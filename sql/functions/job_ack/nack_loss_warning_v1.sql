-- nack_loss_warning_v1: the warning for nacks of which nothing is stored, because their messages
-- are deleted.
--
-- Parameters: p_offsets, p_statuses  the items of an ack, aligned
-- Returns:    NULL if each nack has its message, a row or a dead letter
-- Tables:     log_partitions, log_groups, log_jobs, log_dlq (read)
-- Locks:      none
create or replace function queen.nack_loss_warning_v1(
    p_partition_id uuid, p_group text, p_offsets bigint[], p_statuses text[]
)
returns text
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
begin
    return (
        select 'a message that this ack names has been deleted, as by an age limit, '
            || 'so it gets no retry and no dead letter'
        from queen.log_partition_v1(p_partition_id) as part,
             unnest(p_offsets, p_statuses) as item ("offset", status)
        where case
                  when item.status <> 'completed' and item."offset" < part.log_start
                      then not queen.job_is_dead_v1(part.id, p_group, item."offset")
                      and not exists (
                          select
                          from queen.job_row_v1(
                              queen.log_group_id_v1(part.queue_id, p_group), part.id, item."offset")
                      )
              end
        limit 1
    );
end
$$;
