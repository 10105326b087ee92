-- job_keys_purge_v1: one bounded step of deleting the keys whose jobs no longer wait.
--
-- Returns:    keys checked
-- Algorithm:  the others are checked again at four times their age, or after a day.
-- Tables:     job_keys (update, delete), those of job_key_state_v1
-- Locks:      those rows FOR UPDATE SKIP LOCKED
create or replace function queen.job_keys_purge_v1(p_max_rows int)
returns bigint
language sql
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
set enable_hashjoin = off set enable_mergejoin = off set enable_memoize = off
as $$
    with checked as materialized (
        select (x.k).digest,
               (x.k).claimed_at > now() - interval '10 seconds'
               or queen.job_key_state_v1(x.k, now()) in ('waiting', 'apart') as stays
        from (
            select k
            from queen.job_keys k
            where k.check_at < now()
            order by k.check_at
            limit p_max_rows
            for update skip locked
        ) as x
    ), removed as (
        delete from queen.job_keys k
        using checked c
        where k.digest = c.digest and not c.stays
    ), kept as (
        update queen.job_keys k
        set check_at = now() + least(greatest(3 * (now() - k.claimed_at), '1 minute'), '1 day')
        from checked c
        where k.digest = c.digest and c.stays
    )
    select count(*)
    from checked;
$$;
