-- log_cursor_start_v1: the committed offset of a cursor that is not made yet.
--
-- Parameters: p_from, p_epoch  cursors_from and cursors_epoch of its group
-- Tables:     those of log_offset_at_v1
-- Locks:      none
create or replace function queen.log_cursor_start_v1(
    p_partition queen.log_partitions, p_from timestamptz, p_epoch bigint default null
)
returns bigint
language sql stable
as $$
    select case
        when p_from is null or p_from <= 'epoch' then p_partition.log_start - 1
        when p_partition.last_created_at >= p_from or p_partition.epoch >= p_epoch
            then queen.log_offset_at_v1(p_partition.id, p_from, p_epoch)
        else p_partition.last_offset
    end;
$$;
