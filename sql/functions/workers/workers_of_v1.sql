-- workers_of_v1: the workers that have named a group of a queue, in any state.
--
-- Parameters: p_group  NULL = any
-- Tables:     queues, worker_queues, workers (read)
-- Locks:      none
create or replace function queen.workers_of_v1(p_queue_id uuid, p_group text)
returns setof queen.workers
language sql stable
as $$
    select w.*
    from (
             select q.worker
             from queen.worker_queues q
             where q.queue = (select x.name from queen.queues x where x.id = p_queue_id)
               and q.consumer_group = p_group
             union
             select q.worker
             from queen.worker_queues q
             where q.queue = (select x.name from queen.queues x where x.id = p_queue_id)
               and p_group is null
         ) as n,
         lateral (select * from queen.workers x where x.key = n.worker limit 1) as w;
$$;
