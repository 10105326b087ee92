-- timers_due_v2: the timers from a position up to a time, in the order in which they fire.
--
-- Parameters: p_queue  NULL = of all queues
-- Tables:     log_timers (read)
-- Locks:      none
create or replace function queen.timers_due_v2(
    p_queue text, p_from queen.timer_position, p_upto timestamptz
)
returns table (
    place tid,
    visible_at timestamptz,
    updated_at timestamptz,
    message_id uuid,
    queue text,
    partition text,
    rank bigint
)
language sql stable
as $$
    select t.*, row_number() over (rows unbounded preceding)
    from (
        (
            select x.ctid, x.visible_at, x.updated_at, x.message_id, x.queue, x.partition
            from queen.log_timers x
            where p_queue is null
              and x.visible_at <= p_upto
              and (x.visible_at, x.updated_at, x.message_id)
                  >= (p_from.visible_at, p_from.updated_at, p_from.message_id)
            order by x.visible_at, x.updated_at, x.message_id
        )
        union all
        (
            select x.ctid, x.visible_at, x.updated_at, x.message_id, x.queue, x.partition
            from queen.log_timers x
            where x.queue = any (array[p_queue collate "C"])
              and x.visible_at <= p_upto
              and (x.visible_at, x.updated_at, x.message_id)
                  >= (p_from.visible_at, p_from.updated_at, p_from.message_id)
            order by x.queue, x.visible_at, x.updated_at, x.message_id
        )
    ) as t;
$$;
