-- job_figures_v1: what the rows of log_jobs add to the figures of one group in a partition, or of
-- several groups together.
--
-- Parameters: aligned, for each group: p_heads  the first stored offset that its cursor has not
--             passed; p_floors  its jobs_floor
-- Returns:    counts of messages, so one that several groups have open counts once. All are NULL if
--             there is no such row.
--             pending   to add to the messages from the lowest head on. Cancelled ones can make it
--             negative.
--             open      with an open row; running, retrying  with a row in that state
--             waiting   pending, but with nothing to deliver before a pause ends
--             ahead     with a row, from the lowest head on; head  the first offset from there on
--             that has no row
--             crashing, slow  rows as of why_crash_loop_v1; unconsumed  rows that total_consumed
--             counts already
--             oldest    when the first open one was pushed or replayed; ready_at, next_at  when the
--             first ready row fell due, and when the first pause ends; active_at  the last delivery
--             or nack
-- Algorithm:  it reads each row of jobs_counted_v1. After an outage, nearly all of them only wait,
--             behind every cursor. Such a row is just counted from the index, unless another group
--             may have one of that message.
--             If only one group has rows, those that retry_tallies_renew_v1 has counted are not
--             read at all.
--             Callers skip it if no cursor has a floor.
-- Tables:     log_segments, those of retry_tally_v1 and jobs_counted_v1 (read)
-- Locks:      none
create or replace function queen.job_figures_v1(
    p_partition_id uuid,
    p_group_ids bigint[],
    p_heads bigint[],
    p_floors timestamptz[],
    out pending bigint,
    out open bigint,
    out running bigint,
    out retrying bigint,
    out waiting bigint,
    out ahead bigint,
    out head bigint,
    out crashing bigint,
    out slow bigint,
    out unconsumed bigint,
    out oldest timestamptz,
    out ready_at timestamptz,
    out next_at timestamptz,
    out active_at timestamptz
)
language plpgsql stable
set work_mem = '32MB' set enable_seqscan = off set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan set enable_hashjoin = off set enable_mergejoin = off
set enable_memoize = off set enable_sort = off
as $$
#variable_conflict use_column
declare
    c_now constant timestamptz := clock_timestamp();
    -- from here on, rows have no place in the log (migrate_retries.c)
    c_far constant bigint := 1::bigint << 52;
    v_head bigint;
    v_lowest bigint[]; -- the lowest offset with a row, of each group that has one
    v_below bigint; -- the rows that are just counted lie below this offset
    v_tally queen.retry_tallies;
    v_plain record;
    v_first bigint;
    v_ahead bigint[];
begin
    select min(g.head), array_agg(r."offset") filter (where r."offset" is not null)
    into v_head, v_lowest
    from unnest(p_group_ids, p_heads, p_floors) as g (id, head, floor)
    left join lateral (
        select j."offset"
        from queen.jobs_counted_v1(g.id, p_partition_id, g.floor, g.head) as j
        limit 1
    ) as r on true;
    if v_lowest is null then
        return;
    elsif cardinality(v_lowest) > 1 then
        v_lowest := array(
            select (
                select min(j."offset" + 0)
                from queen.jobs_counted_v1(g.id, p_partition_id, g.floor, g.head) as j
            )
            from unnest(p_group_ids, p_heads, p_floors) as g (id, head, floor)
            order by 1
        );
    else
        select t.*
        into v_tally
        from unnest(p_group_ids) as g (id),
             queen.retry_tally_v1(g.id, p_partition_id, v_head, c_now) as t;
    end if;
    v_below := least(v_head, v_lowest[2]);

    if v_tally.head is not null then
        select v_tally.retries::numeric as rows,
               v_tally.retries::numeric as retrying,
               v_tally.copies::numeric as copies,
               v_tally.first as first,
               v_tally.copied_at as copied_at,
               v_tally.ended_at as ended_at,
               null::timestamptz as ready_at,
               v_tally.next_at as next_at,
               'infinity'::timestamptz as others_from,
               null::timestamptz as others_until
        into v_plain;
    else
        select coalesce(sum(t.rows), 0) as rows,
               coalesce(sum(t.rows) filter (where not s.due), 0) as retrying,
               coalesce(sum(t.copies), 0) as copies,
               min(t.first) as first,
               min(t.copied_at) as copied_at,
               max(t.ended_at) as ended_at,
               min(t.due_at) filter (where s.due) as ready_at,
               min(t.due_at) filter (where not s.due) as next_at,
               coalesce(min(t.others_from), 'infinity') as others_from,
               max(t.others_upto) + interval '1 microsecond' as others_until
        into v_plain
        from unnest(p_group_ids, p_floors) as g (id, floor)
        cross join lateral (
            values (true, g.floor, c_now), (false, greatest(g.floor, c_now), 'infinity')
        ) as s (due, since, until)
        cross join lateral (
            select count(*) filter (where p.plain) as rows,
                   count(*) filter (where j.copied_at is not null and p.plain) as copies,
                   min(j."offset") filter (where j.copied_at is null and p.plain) as first,
                   min(j.copied_at) as copied_at,
                   max(j.ended_at) as ended_at,
                   min(j.due_at) filter (where j.leased_at is null) as due_at,
                   min(j.due_at) filter (where not p.plain) as others_from,
                   max(j.due_at) filter (where not p.plain) as others_upto
            from queen.jobs_open_v1(g.id, p_partition_id, s.since, s.until) as j,
                 lateral (select j.leased_at is null and j."offset" < v_below as plain) as p
            where g.floor is not null
        ) as t;
    end if;

    with marks as (
        select j."offset", j.due_at, j.copied_at,
               j."offset" >= g.head as unpassed,
               j.due_at < 'infinity' as open,
               queen.job_state_v1(u.job, c_now) as state,
               x.crashing, x.slow,
               greatest(j.leased_at, j.ended_at) as active_at
        from unnest(p_group_ids, p_heads, p_floors) as g (id, head, floor)
        cross join lateral (
            select r
            from queen.jobs_counted_v1(
                g.id, p_partition_id, v_plain.others_from, g.head, v_plain.others_until) as r
            where (r.leased_at is null and r."offset" < v_below) is not true
            union all
            select r
            from queen.jobs_untallied_v1(v_tally) as r
            where g.id = v_tally.group_id
        ) as u (job)
        cross join lateral (select (u.job).*) as j
        cross join lateral queen.why_crash_loop_v1(
            case when j.leased_at is not null then j."offset" end,
            queen.job_expiries_v1(u.job, c_now),
            queen.job_expiries_v1(u.job, c_now) - j.late_ack_expiries,
            false) as x
        offset 0
    ), messages as (
        select m."offset",
               m."offset" between v_head and c_far - 1 as ahead,
               bool_or(m.open) as open,
               bool_or(m.state = 'running') as running,
               min(m.due_at) filter (where m.state = 'ready') as ready_at,
               min(m.due_at) filter (where m.state = 'retrying') as next_at,
               case
                   when m."offset" not between v_head and c_far - 1
                       then false -- some group without a row has yet to pass it
                   else count(*) filter (where m.unpassed)
                           < (select count(*) from unnest(p_heads) as h where h <= m."offset")
               end as unread,
               count(*) filter (where m.crashing) as crashing,
               count(*) filter (where m.slow) as slow,
               count(*) filter (where not m.unpassed and m.copied_at is null) as unconsumed,
               min(m.copied_at) filter (where m.open) as copied_at,
               max(m.active_at) as active_at
        from marks m
        group by m."offset"
    )
    select count(*) filter (where m.open and not m.ahead)
               - count(*) filter (where m.ahead and not (m.open or m.unread)),
           count(*) filter (where m.open), count(*) filter (where m.running), count(m.next_at),
           count(m.next_at) filter (where m.ready_at is null and not (m.running or m.unread)),
           array_agg(m."offset") filter (where m.ahead),
           coalesce(sum(m.crashing), 0), coalesce(sum(m.slow), 0), coalesce(sum(m.unconsumed), 0),
           min(m."offset") filter (where m.unconsumed > 0),
           min(m.copied_at), min(m.ready_at), min(m.next_at), max(m.active_at)
    into pending, open, running, retrying, waiting, v_ahead, crashing, slow, unconsumed, v_first,
         oldest, ready_at, next_at, active_at
    from messages m;

    pending := pending + v_plain.rows;
    open := open + v_plain.rows;
    retrying := retrying + v_plain.retrying;
    waiting := waiting + v_plain.retrying;
    unconsumed := unconsumed + v_plain.rows - v_plain.copies;
    v_first := least(v_first, v_plain.first);
    oldest := least(oldest, v_plain.copied_at);
    ready_at := least(ready_at, v_plain.ready_at);
    next_at := least(next_at, v_plain.next_at);
    active_at := greatest(active_at, v_plain.ended_at);
    ahead := coalesce(cardinality(v_ahead), 0);
    head := v_head;
    if ahead > 0 then
        head := (
            select v_head + count(*)
            from (select o, row_number() over (order by o) as n from unnest(v_ahead) as o) as a
            where a.o = v_head + a.n - 1
        );
    end if;
    if v_first is not null then
        oldest := least(
            oldest, (select h.created_at from queen.log_head_v1(p_partition_id, v_first) as h));
    end if;
end
$$;
