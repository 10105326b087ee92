-- cursor_is_absent_v1: whether a group only keeps its place in a partition. Always one row.
--
-- Parameters: p_cursor  its fields are NULL if it is not made
-- Algorithm:  an absent group still counts where a seek has placed it, or where it has consumed.
--             Retention sets last_change too, so the partition must also be older than the seek.
--             A seek does not count among jobs, because workers join only a group that has popped.
-- Tables:     those of absent_groups_v1 (read)
-- Locks:      none
create or replace function queen.cursor_is_absent_v1(
    p_partition queen.log_partitions, p_group text, p_cursor queen.log_consumers
)
returns table (is_absent boolean)
language sql stable
as $$
    select case
        when p_cursor.total_consumed > 0 then false
        else exists (
            select
            from queen.absent_groups_v1(p_partition.queue_id) as absent
            where absent.consumer_group = p_group
              and (p_cursor.last_change is not null
                   and not queen.job_partition_is_v1(p_partition.id)
                   and p_partition.created_at <= absent.sought_at) is not true
            offset 0
        )
    end;
$$;
