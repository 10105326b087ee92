-- flow_ready_v2: the first held jobs of a key whose conditions hold (README.md), in their order.
--
-- Parameters: p_key  with every change that the caller's statement can see
-- Returns:    again_at  NULL for at most p_most jobs that may go now. A last row may say when to
--                 ask again instead.
-- Tables:     flow_jobs (read), those of flow_awaits_outbox_v1
-- Locks:      none
create or replace function queen.flow_ready_v2(p_key queen.flow_keys, p_most int, p_now timestamptz)
returns table (message_id uuid, queue text, timer_key text, again_at timestamptz)
language sql stable
as $$
    select r.*
    from (
        select p_key.open + p_key.cooling as taken,
               (
                   select h.concurrency
                   from queen.flow_held_v1(p_key, p_with => 'concurrency', p_limit => 1) as h
               )
        offset 0
    ) as places
    cross join lateral (
        select greatest(least(places.concurrency - places.taken, p_most + 1), 0) as jobs
    ) as room
    cross join lateral (
        select j.message_id, j.queue, j.timer_key, case when j.rank > p_most then p_now end
        from (
            select n.*,
                   bool_and(n.due_at <= p_now and places.taken + n.rank <= n.concurrency)
                       over (rows unbounded preceding) as fits
            from (
                select h.*, row_number() over (rows unbounded preceding) as rank
                from queen.flow_held_v1(p_key, p_with => 'concurrency', p_limit => room.jobs) as h
            ) as n
        ) as j
        where j.fits
        union all
        select h.message_id, h.queue, h.timer_key,
               case
                   when h.deliver_at > p_now then h.deliver_at
                   when queen.flow_awaits_outbox_v1(row(h.*)) then p_now + interval '50 ms'
               end
        from queen.flow_held_v1(p_key, p_with => 'after', p_limit => 1) as h
        where case
                  when places.concurrency is null
                      and p_key.open = 0
                      and p_key.delayed = 0
                      and h.due_at <= p_now
                      then not queen.flow_is_blocked_v1(row(h.*))
              end
        offset 0
    ) as r;
$$;
