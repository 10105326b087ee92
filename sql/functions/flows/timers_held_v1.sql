-- timers_held_v1: the held jobs of a queue, oldest first.
--
-- Parameters: p_after_at, p_after_id  only those that follow this deliver_at and message id
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_held_v1(
    p_queue text,
    p_limit bigint,
    p_after_at timestamptz default '-infinity',
    p_after_id uuid default '00000000-0000-0000-0000-000000000000'
)
returns table (timer_key text, message_id uuid, deliver_at timestamptz)
language plpgsql stable
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    c_now constant timestamptz := clock_timestamp();
begin
    return query
    select t.timer_key collate "default", t.message_id, t.deliver_at
    from queen.log_timers t
    where t.queue = p_queue collate "C"
      and queen.timer_is_held_v1(t.visible_at, t.deliver_at, c_now)
      and (t.deliver_at, t.message_id) > (p_after_at, p_after_id)
    order by t.deliver_at, t.message_id
    limit p_limit;
end
$$;
