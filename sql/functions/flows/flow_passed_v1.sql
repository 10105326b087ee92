-- flow_passed_v1: the offsets of a partition that all cursors have passed; all of them if its queue
-- is gone.
--
-- Tables:     queues, those of present_cursors_v1 (read)
-- Locks:      none
create or replace function queen.flow_passed_v1(p_partition_id uuid)
returns int8range
language plpgsql stable
as $$
begin
    return int8range(
        null,
        (
            select greatest(
                p.log_start,
                (select min(c.committed) + 1 from queen.present_cursors_v1(row(p.*)) as c))
            from queen.log_partition_v1(p_partition_id) as p
            where (select true from queen.queues q where q.id = p.queue_id)
        ));
end
$$;
