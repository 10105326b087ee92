-- why_preferred_v1: the stored name of another queue that has kept a group's consumers busy since
-- p_since, or NULL.
--
-- Algorithm:  a busy listed worker names its queues in order. For any other client, list_polls has
--             the queues that its polls were served from, the latest first.
-- Tables:     worker_queues, list_polls, queues, those of the functions called (read)
-- Locks:      none
create or replace function queen.why_preferred_v1(
    p_queue queen.queues, p_group text, p_since timestamptz
)
returns text
language plpgsql stable
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_most_workers constant int := 16;
    v_other record;
begin
    for v_other in
        select q.id, q.name, e.consumer_group
        from (
            select x.key
            from queen.workers_of_v1(p_queue.id, p_group) as x
            where x.state = 'working' and x.busy_at > p_since
            limit c_most_workers
        ) as w
        join queen.worker_queues own
            on (own.queue, own.consumer_group, own.worker) = (p_queue.name, p_group, w.key)
        join queen.worker_queues e
            on e.worker = w.key and e.place < own.place and e.queue <> own.queue
        join queen.queues q on q.name = e.queue
        where not own.stuck
        group by q.id, q.name, e.consumer_group
        order by min(e.place), q.name
    loop
        continue when not exists (select from queen.log_listed_v1(v_other.id, 0));
        if exists (
                select
                from queen.why_cursors_v2(v_other.id, c_now) as c
                where c.consumer_group = v_other.consumer_group and c.leases > 0
            )
        then
            return v_other.name;
        end if;
    end loop;
    return (
        select q.name
        from queen.list_polls l
        join queen.queues q on q.name = l.served[1] ->> 0 and q.id <> l.queue_id
        where l.queue_id = p_queue.id
          and l.consumer_group = p_group
          and (l.polled_at > p_since
               or queen.group_busy_at_v1(
                   queen.job_group_v1(q.id, l.served[1] ->> 1),
                   p_taken_by => l.polled_at,
                   p_enough => p_since,
                   p_now => c_now) > p_since)
    );
end
$$;
