-- retry_timers_v1: the waiting retries of a queue as timers, unordered.
--
-- Parameters: p_key  only this one; '' = all
-- Returns:    job  the row of log_jobs
-- Tables:     queues, log_groups, log_jobs, those of log_listed_v1 and log_cursor_v1 (read)
-- Locks:      none
create or replace function queen.retry_timers_v1(p_queue text, p_key text)
returns table (timer_key text, job queen.log_jobs)
language sql stable
as $$
    select concat_ws(':', 'retry', g.id, shown.partition_id, shown."offset"),
           row(j.*)::queen.log_jobs
    from (
        select queues as queue from queen.queues where name = p_queue collate "default" limit 1
    ) as named
    cross join queen.served_groups_v1(named.queue) as q
    cross join lateral (
        select x.id, x.consumer_group
        from queen.log_groups x
        where x.queue_id = q.serving_id
        offset 0
    ) as g
    cross join lateral (
        select o.*
        from (
            select distinct w.partition_id
            from queen.log_listed_v1(q.serving_id, g.id) as w
            where p_key = ''
        ) as w
        cross join lateral (
            select x.jobs_floor
            from queen.log_cursor_v1(w.partition_id, g.consumer_group) as x
            where x.jobs_floor is not null
            offset 0
        ) as c
        cross join lateral queen.jobs_in_state_v1(
            g.id, w.partition_id, c.jobs_floor, 'retrying') as o
        union all
        select o.*
        from regexp_match(
                 p_key collate "C",
                 '^retry:' || g.id
                     || ':([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})'
                        ':(0|[1-9][0-9]{0,17})$') as m,
             queen.message_served_v1(g.consumer_group, m[1]::uuid, m[2]::bigint) as served,
             queen.job_row_v1(g.id, served.partition_id, served."offset") as o
        where starts_with(p_key, 'retry:')
          and queen.job_state_v1(o, statement_timestamp()) = 'retrying'
    ) as j
    cross join queen.shown_position_v1(q.serving, j.partition_id, j."offset") as shown;
$$;
