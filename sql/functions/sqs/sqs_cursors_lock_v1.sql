-- sqs_cursors_lock_v1: locks the cursors that receipt handles name.
--
-- Parameters: p_queue  a stored name
--             p_ids, p_offsets  by handle: the partitionId and offset of its message
-- Returns:    a row for each handle whose cursor is of this queue, if the caller may see that. They
--             come in the lock order of log_jobs.
-- Tables:     queues, log_groups, log_catalog, log_consumers (read)
-- Locks:      those of log_cursors_lock_v1
create or replace function queen.sqs_cursors_lock_v1(p_queue text, p_ids uuid[], p_offsets bigint[])
returns table (ordinal int, queue queen.queues, group_id bigint, partition_id uuid)
language plpgsql
as $$
#variable_conflict use_column
declare
    c_group constant text := '__QUEUE_MODE__';
    v_queue queen.queues;
    v_group_id bigint;
    v_ids uuid[];
begin
    select *
    into v_queue
    from queen.queues q
    where q.name = p_queue and queen.scope_has_v1(q.name);
    v_group_id := queen.log_group_id_v1(v_queue.id, c_group);
    v_ids := array(
        select k.id
        from unnest(p_ids) as u (id), queen.log_catalog_v1(queen.job_partition_v1(u.id)) as k
        where k.queue_id = v_queue.id
    );
    v_ids := array(
        select c.partition_id
        from queen.log_cursors_lock_v1(v_ids, array_fill(c_group, array[cardinality(v_ids)])) as c
        where c.epoch >= v_group_id
    );
    return query
    select u.ord::int, v_queue, v_group_id, queen.job_partition_v1(u.id)
    from unnest(p_ids, p_offsets) with ordinality as u (id, off, ord)
    where queen.job_partition_v1(u.id) = any (v_ids)
    order by queen.job_partition_v1(u.id), u.off, u.ord;
end
$$;
