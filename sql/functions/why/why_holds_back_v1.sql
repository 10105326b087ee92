-- why_holds_back_v1: for the groups of a partition with rows in log_jobs, the messages that are
-- pending for no other group.
--
-- Algorithm:  the distance from the slowest cursor to the next, corrected for each message that has
--             a row.
-- Tables:     log_partitions, those of present_cursors_v1 and jobs_counted_v1 (read)
-- Locks:      none
create or replace function queen.why_holds_back_v1(p_partition_id uuid)
returns table (group_id bigint, messages bigint)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
#variable_conflict use_column
begin
    return query
    with cursors as materialized (
        select c.group_id,
               least(greatest(c.committed + 1, p.log_start), p.last_offset + 1) as head,
               (c.cursor).jobs_floor
        from queen.log_partition_v1(p_partition_id) as p, queen.present_cursors_v1(row(p.*)) as c
    ), marks as (
        select j."offset",
               array_agg(c.group_id) as with_row,
               array_agg(c.group_id) filter (where j.due_at < 'infinity') as open
        from cursors c, queen.jobs_counted_v1(c.group_id, p_partition_id, c.jobs_floor, c.head) as j
        group by j."offset"
    )
    select t.group_id, sum(t.messages)::bigint
    from (
        (
            select c.group_id, lead(c.head) over (order by c.head) - c.head as messages
            from cursors c
            order by c.head
            limit 1
        )
        union all
        select v.groups[1], v.sign
        from marks m
        cross join lateral (
            select array_agg(c.group_id) as unpassed,
                   array_agg(c.group_id) filter (where c.group_id <> all (m.with_row)) as unread
            from cursors c
            where c.head <= m."offset"
        ) as g
        cross join lateral (values (g.unpassed, -1), (g.unread || m.open, 1)) as v (groups, sign)
        where cardinality(v.groups) = 1
    ) as t
    group by t.group_id;
end
$$;
