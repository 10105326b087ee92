-- push_probes_fence_v1: keeps concurrent pushes from missing a queue's first delayed items.
--
-- Parameters: the fields of queen.segments; p_ids  the partition of each segment
-- Tables:     log_partitions (update), queues (read)
-- Locks:      none; the caller holds the partitions
create or replace function queen.push_probes_fence_v1(p_ids uuid[], p_queues text[], p_counts int[])
returns void
language plpgsql
as $$
begin
    -- A log_allocate_v1 that has not seen delays_since yet looks for no timer. A new row version
    -- turns it back.
    update queen.log_partitions p
    set last_offset = p.last_offset
    where p.ctid = any (array(
                  select r.place
                  from unnest(p_ids, p_queues, p_counts) as u (id, queue, count)
                  join queen.queues q on q.name = u.queue
                  cross join lateral queen.log_partition_row_v1(u.id) as r
                  where u.count = 0 and q.delays_since > now() - interval '1 minute'
              ));
end
$$;
