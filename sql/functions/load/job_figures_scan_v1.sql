-- job_figures_scan_v1: job_figures_v1 for any rows, with the same parameters and results.
--
-- Algorithm:  it reads each row of jobs_counted_v1. After an outage, nearly all of them only wait,
--             behind every cursor. Such a row is just counted from the index, unless another group
--             may have one of that message.
--             If only one group has rows, those that retry_tallies_renew_v1 has counted are not
--             read at all.
-- Tables:     log_segments, those of retry_tally_v1 and jobs_counted_v1 (read)
-- Locks:      none
create or replace function queen.job_figures_scan_v1(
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
    out active_at timestamptz,
    out renewed_at timestamptz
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
    -- 1. Find the lowest head, and the groups that have rows. Of several groups, read the lowest
    --    offsets, because below the second lowest no two share a message. Of one, read its tally.
    select min(consumer.head),
           array_agg(any_job."offset") filter (where any_job."offset" is not null)
    into v_head, v_lowest
    from unnest(p_group_ids, p_heads, p_floors) as consumer (group_id, head, floor)
    left join lateral (
        select job."offset"
        from queen.jobs_counted_v1(
            consumer.group_id, p_partition_id, consumer.floor, consumer.head) as job
        limit 1
    ) as any_job on true;
    if v_lowest is null then
        return;
    elsif cardinality(v_lowest) > 1 then
        v_lowest := array(
            select (
                select min(job."offset" + 0)
                from queen.jobs_counted_v1(
                    consumer.group_id, p_partition_id, consumer.floor, consumer.head) as job
            )
            from unnest(p_group_ids, p_heads, p_floors) as consumer (group_id, head, floor)
            order by 1
        );
    else
        select tally.*
        into v_tally
        from unnest(p_group_ids) as consumer (group_id),
             queen.retry_tally_v1(consumer.group_id, p_partition_id, v_head, c_now) as tally;
    end if;
    v_below := least(v_head, v_lowest[2]);

    -- 2. Count the plain rows, which have no lease and lie below v_below. The tally has their
    --    figures. Without one, count the due rows and the later ones from the index, and note
    --    the range of due times in which the other rows lie.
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
        select coalesce(sum(counted.rows), 0) as rows,
               coalesce(sum(counted.rows) filter (where not span.due), 0) as retrying,
               coalesce(sum(counted.copies), 0) as copies,
               min(counted.first) as first,
               min(counted.copied_at) as copied_at,
               max(counted.ended_at) as ended_at,
               min(counted.due_at) filter (where span.due) as ready_at,
               min(counted.due_at) filter (where not span.due) as next_at,
               coalesce(min(counted.others_from), 'infinity') as others_from,
               max(counted.others_upto) + interval '1 microsecond' as others_until
        into v_plain
        from unnest(p_group_ids, p_floors) as consumer (group_id, floor)
        cross join lateral (
            values (true, consumer.floor, c_now),
                   (false, greatest(consumer.floor, c_now), 'infinity')
        ) as span (due, since, until)
        cross join lateral (
            select count(*) filter (where kind.plain) as rows,
                   count(*) filter (where job.copied_at is not null and kind.plain) as copies,
                   min(job."offset") filter (where job.copied_at is null and kind.plain) as first,
                   min(job.copied_at) as copied_at,
                   max(job.ended_at) as ended_at,
                   min(job.due_at) filter (where job.leased_at is null) as due_at,
                   min(job.due_at) filter (where not kind.plain) as others_from,
                   max(job.due_at) filter (where not kind.plain) as others_upto
            from queen.jobs_open_v1(
                     consumer.group_id, p_partition_id, span.since, span.until) as job,
                 lateral (select job.leased_at is null and job."offset" < v_below as plain) as kind
            where consumer.floor is not null
        ) as counted;
    end if;

    -- 3. Read the other rows, and find the state of each.
    with marks as (
        select job."offset", job.due_at, job.copied_at,
               job."offset" >= consumer.head as unpassed,
               job.due_at < 'infinity' as open,
               queen.job_state_v1(other.job_row, c_now) as state,
               crash_loop.crashing, crash_loop.slow, job.renewed_at,
               greatest(job.leased_at, job.ended_at) as active_at
        from unnest(p_group_ids, p_heads, p_floors) as consumer (group_id, head, floor)
        cross join lateral (
            select counted
            from queen.jobs_counted_v1(
                consumer.group_id, p_partition_id, v_plain.others_from, consumer.head,
                v_plain.others_until) as counted
            where (counted.leased_at is null and counted."offset" < v_below) is not true
            union all
            select untallied
            from queen.jobs_untallied_v1(v_tally) as untallied
            where consumer.group_id = v_tally.group_id
        ) as other (job_row)
        cross join lateral (select (other.job_row).*) as job
        cross join lateral queen.why_crash_loop_v1(
            case when job.leased_at is not null then job."offset" end,
            queen.job_expiries_v1(other.job_row, c_now),
            queen.job_expiries_v1(other.job_row, c_now) - job.late_ack_expiries,
            p_isolating => false) as crash_loop
        offset 0
    ),
    -- 4. Merge the rows that the groups have of one message.
    messages as (
        select marks."offset",
               marks."offset" between v_head and c_far - 1 as ahead,
               bool_or(marks.open) as open,
               bool_or(marks.state = 'running') as running,
               min(marks.due_at) filter (where marks.state = 'ready') as ready_at,
               min(marks.due_at) filter (where marks.state = 'retrying') as next_at,
               -- some group without a row has yet to pass it
               case
                   when marks."offset" not between v_head and c_far - 1 then false
                   else count(*) filter (where marks.unpassed) < (
                       select count(*)
                       from unnest(p_heads) as group_head
                       where group_head <= marks."offset"
                   )
               end as unread,
               count(*) filter (where marks.crashing) as crashing,
               count(*) filter (where marks.slow) as slow,
               count(*) filter (where not marks.unpassed and marks.copied_at is null) as unconsumed,
               min(marks.copied_at) filter (where marks.open) as copied_at,
               max(marks.active_at) as active_at,
               max(marks.renewed_at) as renewed_at
        from marks
        group by marks."offset"
    )
    -- 5. Count the messages.
    select count(*) filter (where message.open and not message.ahead)
               - count(*) filter (where message.ahead and not (message.open or message.unread)),
           count(*) filter (where message.open),
           count(*) filter (where message.running),
           count(message.next_at),
           count(message.next_at)
               filter (where message.ready_at is null and not (message.running or message.unread)),
           array_agg(message."offset") filter (where message.ahead),
           coalesce(sum(message.crashing), 0),
           coalesce(sum(message.slow), 0),
           coalesce(sum(message.unconsumed), 0),
           min(message."offset") filter (where message.unconsumed > 0),
           min(message.copied_at), min(message.ready_at), min(message.next_at),
           max(message.active_at), max(message.renewed_at)
    into pending, open, running, retrying, waiting, v_ahead, crashing, slow, unconsumed, v_first,
         oldest, ready_at, next_at, active_at, renewed_at
    from messages message;

    -- 6. Add the plain rows.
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

    -- 7. Move the head past the unbroken run of messages with rows.
    ahead := coalesce(cardinality(v_ahead), 0);
    head := v_head;
    if ahead > 0 then
        head := (
            select v_head + count(*)
            from (
                select job_offset, row_number() over (order by job_offset) as nth
                from unnest(v_ahead) as job_offset
            ) as numbered
            where numbered.job_offset = v_head + numbered.nth - 1
        );
    end if;

    -- 8. Look up when the first unconsumed message was pushed.
    if v_first is not null then
        oldest := least(
            oldest,
            (select segment.created_at from queen.log_head_v1(p_partition_id, v_first) as segment));
    end if;
end
$$;
