-- sqs_partitions_lock_v1: finds and locks the partitions of a write. Unlike a push, it creates
-- partitions, but no queue.
--
-- Parameters: p_segments  by name
-- Returns:    the partition of each segment, for log_allocate_v1
-- Raises:     40001 if a queue is gone
-- Tables:     queues, log_catalog (read), those of log_provision_v1
-- Locks, in order: only when a partition is missing, queues KEY SHARE ascending by id and those of
--             log_provision_v1; those of push_lock_v2
create or replace function queen.sqs_partitions_lock_v1(p_segments queen.segments)
returns uuid[]
language plpgsql
as $$
declare
    v_ids uuid[];
begin
    for v_try in 1 .. 2 loop
        v_ids := array(
            select (
                select k.id
                from queen.queues q, queen.log_catalog_named_v1(q.id, u.partition) as k
                where q.name = u.queue
            )
            from unnest(p_segments.queues, p_segments.partitions)
                with ordinality as u (queue, partition, ord)
            order by u.ord
        );
        exit when v_try = 2
            or array_position(v_ids, null) is null
            or not p_segments.queues <@ array(
                select q.name
                from queen.queues q
                where q.id = any (array(select * from queen.queue_ids_v1(p_segments.queues)))
                order by q.id
                for key share
            );
        perform queen.log_provision_v1(p_segments.queues, p_segments.partitions);
    end loop;
    perform queen.push_lock_v2(p_segments, v_ids, null);
    return v_ids;
end
$$;
