-- why_at_work_v1: which leases of a queue's ordered partitions are being worked on, and the finding
-- for each lasting backlog behind them.
--
-- Parameters: p_cursors  those of the queue's active partitions
-- Returns:    a row with a sign for each judged cursor, and a row with a finding for each group
--             that has one.
--             sign  of why_leases_v1, but first in place of unknown where a finding calls the
--                 consumer busy
-- Algorithm:  it judges whole leases, from the groups in turns, and those with the oldest messages
--             first. The others count as busy, unless all judged leases of their group are silent.
--             Cursors are matched through hashed sets, because the planner misjudges their number.
-- Tables:     those of group_polls_v1, why_leases_v1 and why_busy_v1 (read)
-- Locks:      none
create or replace function queen.why_at_work_v1(
    p_queue queen.queues, p_cursors queen.why_cursor[], p_now timestamptz
)
returns table (consumer_group text, partition_id uuid, sign text, finding json)
language plpgsql stable
as $$
#variable_conflict use_column
declare
    c_judged_cursors constant int := 300; -- and the rest of the last lease
    c_paced_cursors constant int := 200; -- without a lease, that show the pace of their groups
    c_least_backlog constant int := 10; -- with c_least_wait, for a finding
    c_least_wait constant interval := '2 seconds';
    c_paced_since constant timestamptz := p_now - interval '1 hour';
    c_just_now constant timestamptz := p_now - interval '1 second';
begin
    return query
    with cursors as materialized (
        select * from unnest(p_cursors) as given
        where not queen.group_is_reader_v1(given.consumer_group)
    ),
    -- 1. Find the groups that hold a lease, and those whose waiting polls are about to get one.
    serving as materialized (
        select cursors.consumer_group,
               queen.group_polls_v1(p_queue.id, cursors.consumer_group) > 0 as has_polls
        from cursors
        where cursors.lease_id is not null or cursors.active_at > c_just_now
        group by cursors.consumer_group
    ),
    -- 2. Choose the leases to judge.
    leases as materialized (
        select ranked.consumer_group, ranked.lease_id,
               sum(ranked.size) over in_turns - ranked.size < c_judged_cursors as is_judged
        from (
            select cursors.consumer_group, cursors.lease_id, count(*) as size,
                   row_number() over (
                       partition by cursors.consumer_group order by min(cursors.head_at)) as turn
            from cursors
            where cursors.lease_id is not null
            group by cursors.consumer_group, cursors.lease_id
        ) as ranked
        window in_turns as (order by ranked.turn, ranked.consumer_group)
    ),
    -- 3. Judge them, by their cursors and by those that were active last.
    chosen as (
        select cursors.partition_id, cursors.consumer_group, false as is_passing
        from cursors
        where ((cursors.consumer_group, cursors.lease_id) in (
            select consumer_group, lease_id from leases where is_judged
        )) is true
        union all
        (
            select cursors.partition_id, cursors.consumer_group,
                   cursors.unread > 0 and cursors.reason is null and cursors.attempts = 0
                   and cursors.active_at > c_just_now
                   and cursors.consumer_group in (
                       select consumer_group from serving where has_polls
                   ) as is_passing
            from cursors
            where cursors.lease_id is null
              and cursors.active_at > c_paced_since
              and (cursors.consumer_group in (select consumer_group from serving)) is true
            order by cursors.active_at desc
            limit c_paced_cursors
        )
    ),
    judged as materialized (
        select verdict.*
        from (
            select array_agg(chosen.partition_id) as ids,
                   array_agg(chosen.consumer_group) as groups,
                   array_agg(chosen.is_passing) as passing
            from chosen
        ) as sample
        cross join lateral queen.why_leases_v1(
            sample.ids, sample.groups, sample.passing, p_now) as verdict
    ),
    -- 4. Add up the busy leases of each group.
    busy as materialized (
        select lease.consumer_group,
               count(*) * avg(1 / lease.seconds_each) as rate,
               array_agg(lease.lease_id order by lease.lease_id) as lease_ids
        from (
            select consumer_group, lease_id, seconds_each, true as is_judged
            from judged
            where sign <> 'silent'
            union
            select consumer_group, lease_id, null, false from leases where not is_judged
        ) as lease
        group by lease.consumer_group
        having bool_or(lease.is_judged)
    ),
    -- 5. Explain each lasting backlog behind them.
    backlogs as materialized (
        select cursors.consumer_group,
               count(*) filter (where lease.is_busy) as held,
               count(*) filter (where not lease.is_busy) as ready,
               min(cursors.partition) as partition,
               min(cursors.room) as room
        from cursors
        cross join lateral (
            select (cursors.partition_id, cursors.consumer_group) in (
                select partition_id, consumer_group from judged where sign <> 'silent'
            )
            or (cursors.lease_id in (select lease_id from leases where not is_judged)) is true
            offset 0
        ) as lease (is_busy)
        where cursors.unread > 0
          and (lease.is_busy
               or cursors.reason is null
               or cursors.reason in ('max_concurrency', 'rate_limit'))
        group by cursors.consumer_group
        having sum(cursors.unread) >= c_least_backlog
           and min(cursors.head_at) < p_now - c_least_wait
           and bool_or(lease.is_busy)
    ),
    findings as materialized (
        select backlogs.consumer_group, finding
        from backlogs
        join busy using (consumer_group)
        cross join lateral queen.why_busy_v1(
            p_queue, backlogs.consumer_group, busy.lease_ids, busy.rate, backlogs.held,
            backlogs.partition, backlogs.ready, backlogs.room) as finding
        where finding is not null
    )
    select findings.consumer_group, null::uuid, null, findings.finding
    from findings
    union all
    select judged.consumer_group, judged.partition_id,
           case
               when judged.sign = 'unknown'
                   and judged.consumer_group in (select consumer_group from findings)
                   then 'first'
               else judged.sign
           end,
           null
    from judged;
end
$$;
