-- why_outranked_v1: whether a group has been busy since some moment on a queue that its pops may
-- serve before this one.
--
-- Algorithm:  a pop by namespace or task keeps strictly to priorities, so a running consumer can
--             leave a queue alone for hours.
-- Tables:     queues, log_groups, log_totals, log_consumers, those of log_active_v1 (read)
-- Locks:      none
create or replace function queen.why_outranked_v1(
    p_queue queen.queues, p_group text, p_since timestamptz
)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.visible_queues_v1() as q
        cross join queen.served_groups_v1(q, p_group) as s
        join queen.log_groups g on g.queue_id = s.serving_id and g.consumer_group = p_group
        where (q.namespace = nullif(p_queue.namespace, '') or q.task = nullif(p_queue.task, ''))
          and q.priority > p_queue.priority
          and (exists (
                   select
                   from queen.log_totals_v1(g.queue_id, g.id) as t
                   where t.active_at >= p_since
               )
               or exists (
                   select
                   from queen.log_active_v1(g.queue_id) as a,
                        queen.log_cursor_v1(a.id, p_group) as c
                   where greatest(c.released_at, c.lease_expires_at) >= p_since
               ))
    );
end
$$;
