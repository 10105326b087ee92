-- group_seek_offset_v1: the offset that a group receives next after a seek to p_offset.
--
-- Returns:    p_offset, or the next stored offset if that message is deleted, or the end if none is
--             left; NULL = p_offset is NULL, or there is no such queue or partition
-- Raises:     22023 beyond the end, where the group would miss messages that are yet to be pushed
-- Algorithm:  Default may be two partitions. A seek moves the cursors of both.
-- Tables:     queues, log_catalog, log_partitions (read)
-- Locks:      none
create or replace function queen.group_seek_offset_v1(
    p_queue text, p_partition text, p_offset bigint
)
returns bigint
language plpgsql stable strict
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_end bigint;
    v_next bigint;
begin
    select max(partition.last_offset) + 1,
           min(seek.committed) filter (where seek.committed < partition.last_offset) + 1
    into v_end, v_next
    from queen.queues,
         queen.partitions_named_v1(queues.id, p_partition) as named (id),
         queen.log_partition_v1(named.id) as partition,
         queen.cursor_at_offset_v1(row(partition.*), p_offset) as seek (committed)
    where queues.name = p_queue;
    if p_offset > v_end then
        raise exception 'offset must be at most %, the end of the partition, found %',
            v_end, p_offset
            using errcode = '22023';
    end if;
    return coalesce(v_next, v_end);
end
$$;
