-- schedules_defer_v1: puts off schedules that cannot fire, so that they do not hold up the others.
--
-- Parameters: p_queues, p_keys, p_versions  from schedules_due_v1; all arrays are aligned
--             p_errors    why each failed
--             p_lack_key  whether a keeper with an encryption key could fire it
--             p_refused   whether PostgreSQL did not store its tick
-- Algorithm:  a refusal also puts off the other due schedules of its partition, which would each
--             wait for the same lock.
-- Tables:     schedules (update)
-- Locks:      rows of schedules, never waiting
create or replace function queen.schedules_defer_v1(
    p_queues text[],
    p_keys text[],
    p_versions bigint[],
    p_errors text[],
    p_lack_key boolean[],
    p_refused boolean[]
)
returns void
language sql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off set enable_sort = off
as $$
    with failed as (
        select * from queen.schedules_take_v1(p_queues, p_keys, p_versions)
    ), beside as (
        select f.ordinal, o.ctid
        from failed f
        join queen.schedules s on s.ctid = f.place
        cross join lateral (
            select x.ctid
            from queen.schedules x
            where p_refused[f.ordinal]
              and x.queue = s.queue
              and isfinite(x.next_at)
              and x.next_at <= now()
              and x.partition = s.partition
              and x.key <> s.key
              and (x.retry_at > now()) is not true
            order by x.next_at
            limit 5000
            for update skip locked
        ) as o
    )
    update queen.schedules s
    set attempts = s.attempts + 1,
        last_error = left(p_errors[t.ordinal], 500),
        awaits_key = p_lack_key[t.ordinal],
        retry_at = queen.log_timers_retry_at_v1(s.attempts)
    from (
        table failed
        union all table beside
    ) as t
    where s.ctid = t.place;
$$;
