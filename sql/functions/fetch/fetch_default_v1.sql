-- fetch_default_v1: where Default starts if its partition continues the offsets of another, and
-- nothing between them is deleted.
--
-- Parameters: p_first  the partition's first_offset; p_start  its first stored offset
-- Tables:     log_catalog, log_partitions, those of log_cleared_v1 (read)
-- Locks:      none
create or replace function queen.fetch_default_v1(p_queue_id uuid, p_first bigint, p_start bigint)
returns bigint
language plpgsql stable strict
as $$
begin
    return (
        select min(coalesce(k.upto + 1, p.log_start))
        from queen.partitions_named_v1(p_queue_id, 'Default') as u (id),
             queen.log_partition_v1(u.id) as p,
             queen.log_cleared_v1(p_queue_id, p.id) as k
        where p_start = p_first
    );
end
$$;
