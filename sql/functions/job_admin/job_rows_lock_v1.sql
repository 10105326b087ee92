-- job_rows_lock_v1: locks a cursor and some of its rows.
--
-- Returns:    where the rows are; NULL = the group has no such cursor
-- Tables:     log_consumers, log_jobs (read)
-- Locks, in order: the cursor FOR UPDATE, log_jobs FOR UPDATE ascending by offset
create or replace function queen.job_rows_lock_v1(
    p_group queen.log_groups, p_partition_id uuid, p_offsets bigint[]
)
returns tid[]
language plpgsql
as $$
begin
    perform from queen.log_cursors_lock_v1(array[p_partition_id], array[p_group.consumer_group]);
    perform
    from queen.log_groups g, queen.log_cursor_v1(p_partition_id, p_group.consumer_group) as c
    where g.id = p_group.id and c.epoch >= g.id;
    if not found then
        return null;
    end if;
    return array(
        select j.tid
        from (select o from unnest(p_offsets) as o order by o) as u
        cross join lateral (
            select x.ctid as tid
            from queen.log_jobs x
            where x.group_id = p_group.id and x.partition_id = p_partition_id and x."offset" = u.o
            limit 1
            for update
        ) as j
    );
end
$$;
