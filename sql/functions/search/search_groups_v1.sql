-- search_groups_v1: each group's state for one message that a search has found.
--
-- Parameters: p_created_at  of the message
--             p_limit       most groups
--             p_scheduled   a message that delayedProcessing holds is scheduled, not pending
-- Returns:    groups  a JSON array: those with a dead letter first, even if they were removed
--                 since, then by name
--             more    there are others
-- Tables:     log_partitions, log_dlq, those of present_cursors_v1,
--             message_in_group_v1 and job_due_upto_v1 (read)
-- Locks:      none
create or replace function queen.search_groups_v1(
    p_partition_id uuid,
    p_offset bigint,
    p_created_at timestamptz,
    p_limit int,
    p_scheduled boolean,
    out groups text,
    out more boolean
)
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_sort = off
as $$
declare
    c_now constant timestamptz := statement_timestamp();
    v_part queen.log_partitions;
    v_is_delayed boolean;
begin
    select * into v_part from queen.log_partition_v1(p_partition_id);
    v_is_delayed := p_scheduled
    and p_offset > queen.job_due_upto_v1(v_part.queue_id, p_partition_id, c_now);
    with letters as materialized (
        select distinct on (d.consumer_group) d.*
        from (
            select e.consumer_group, e.id, e.reason, e.failed_at, e.rewound_for is null as counts
            from queen.log_dlq e
            where e.partition_id = p_partition_id and e."offset" between p_offset and p_offset
            order by e."offset"
            limit p_limit + 1
        ) as d
        order by d.consumer_group, d.counts desc, d.failed_at desc
    ), first_groups as materialized (
        select *
        from queen.present_cursors_v1(v_part) as member
        where queen.group_is_visible_v1(member.consumer_group)
        order by member.consumer_group
        limit p_limit + 1
    ), members as (
        select * from first_groups
        union all
        select member.*
        from letters
        cross join lateral unnest(
            array[letters.consumer_group, queen.filter_place_v1(letters.consumer_group)]) as name
        cross join lateral (
            select * from queen.present_cursors_v1(v_part) where consumer_group = name offset 0
        ) as member
        where name not in (select consumer_group from first_groups)
    ), cursors as (
        select known.name as consumer_group,
               case when own.state = 'scheduled' then own.state else word.of_messages end as state
        from members
        cross join lateral (
            select name, queen.group_start_time_v1(members.group_id) as started_at,
                   name in (select consumer_group from letters where counts) as has_letter
            from queen.filter_group_v1(members.consumer_group) as name
            offset 0
        ) as known
        cross join lateral queen.message_in_group_v1(
            v_part, p_offset, members.group_id, members.consumer_group, members.committed,
            members.cursor, known.started_at, p_created_at, known.has_letter, v_is_delayed) as own
        cross join lateral queen.state_words_v1(own.state) as word
    ), states as (
        select row_number() over (order by l.id is null, consumer_group) as n,
               json_build_object(
                   'name', consumer_group,
                   'state', coalesce(c.state, 'dead_letter'),
                   'dlqId', l.id,
                   'reason', l.reason) as entry
        from letters l
        full join cursors c using (consumer_group)
    )
    select coalesce(
               json_strip_nulls(json_agg(s.entry order by s.n) filter (where s.n <= p_limit))::text,
               '[]'),
           count(*) > p_limit
    into groups, more
    from states s;
end
$$;
