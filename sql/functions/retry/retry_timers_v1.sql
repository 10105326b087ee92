-- retry_timers_v1: the retries of a group that wait for their time.
--
-- Parameters: p_origin  only those of this message, as "<partition id>:<offset>"; NULL = all
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.retry_timers_v1(p_queue text, p_group_id bigint, p_origin text default null)
returns table (timer_key text, deliver_at timestamptz)
language sql stable
as $$
    select t.timer_key, t.deliver_at
    from (select queen.retry_prefix_v1(p_group_id) || coalesce(p_origin || ':', '') as prefix) as k, queen.log_timers t
    where t.queue = p_queue and t.timer_key > k.prefix and t.timer_key < k.prefix || '~';
$$;
