-- status_candidates_v1: the highest offsets between two that lie in some ranges, or at which one of
-- some groups has a row with a status. They are in descending order.
--
-- Parameters: p_group_ids, p_floors, p_passed  aligned, for the groups that have rows: the
--                 jobs_floor and the committed offset of each
-- Algorithm:  the ranges have the completed messages behind a cursor, so its rows there are not
--             read for that status.
-- Tables:     those of messages_with_rows_v1 (read)
-- Locks:      none
create or replace function queen.status_candidates_v1(
    p_partition_id uuid,
    p_ranges int8multirange,
    p_group_ids bigint[],
    p_floors timestamptz[],
    p_passed bigint[],
    p_status text,
    p_low bigint,
    p_high bigint,
    p_limit bigint
)
returns setof bigint
language sql stable
as $$
    (
        select generate_series(upper(span) - 1, lower(span), -1)
        from (
            select span
            from unnest(p_ranges * queen.offsets_between_v1(p_low, p_high)) as span
            order by span desc
        ) as spans
        limit p_limit
    )
    union
    select queen.messages_with_rows_v1(
        member.id, p_partition_id, member.floor, p_status,
        greatest(p_low, case when p_status = 'completed' then member.passed + 1 end),
        p_high, p_limit)
    from unnest(p_group_ids, p_floors, p_passed) as member (id, floor, passed)
    where p_status not in ('skipped', 'dead_letter')
    order by 1 desc
    limit p_limit;
$$;
