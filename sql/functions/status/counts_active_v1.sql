-- counts_active_v1: counts_unbanked_v1, summed over the active partitions of each queue.
--
-- Returns:    rows  the partitions or cursors that were read for the sum
-- Tables:     log_work, log_sweeps, log_catalog, those of counts_unbanked_v1 (read)
-- Locks:      none
create or replace function queen.counts_active_v1()
returns table (queue_id uuid, group_id bigint, messages bigint, rows bigint)
language plpgsql stable
as $$
#variable_conflict use_column
begin
    return query
    select counted.queue_id, figure.group_id, sum(figure.messages)::bigint, count(*)
    from (
        select distinct listed.partition_id
        from queen.log_work listed
        where listed.group_id + 0 = 0
          and listed.position > 0
          and listed.position >= (
              select sweep.floor from queen.log_sweeps sweep order by sweep.generation desc limit 1
          )
    ) as active
    cross join lateral queen.log_catalog_v1(active.partition_id) as counted
    cross join lateral queen.counts_unbanked_v1(row(counted.*)) as figure
    group by counted.queue_id, figure.group_id;
end
$$;
