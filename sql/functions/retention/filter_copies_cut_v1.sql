-- filter_copies_cut_v1: deletes the filtered groups' copies of the messages that retention or a
-- truncation is about to delete.
--
-- Parameters: as of log_retention_cursors_v1, for the partition of the source
-- Algorithm:  a segment of copies lies within one segment of the source, so both go whole.
-- Tables:     those of the functions called
-- Locks, in order: the partitions of the copies FOR NO KEY UPDATE, then for each those of
--             log_retention_cursors_v1 and jobs_delete_v1. The caller holds the source's partition,
--             and its cursors that are behind p_end.
create or replace function queen.filter_copies_cut_v1(
    p_partition_id uuid, p_end bigint, p_aged boolean
)
returns void
language plpgsql
as $$
declare
    c_ids constant uuid[] := array(select id from queen.filter_partitions_v1(p_partition_id));
    v_copies queen.log_partitions;
    v_end bigint;
begin
    if c_ids = '{}' then
        return;
    end if;
    perform queen.log_partitions_lock_v1(c_ids, p_wait => true);
    for v_copies in
        select part.* from unnest(c_ids) as held (id), queen.log_partition_v1(held.id) as part
        order by part.id
    loop
        select max(segment.end_offset)
        into v_end
        from queen.log_segments segment
        where segment.partition_id = v_copies.id
          and segment.base_offset < (select queen.filter_offset_v1(v_copies.id, p_end + 1))
          and p_end >= all (segment.source_offsets);
        continue when v_end is null;
        perform queen.log_retention_cursors_v1(v_copies.id, v_end, p_aged);
        perform queen.jobs_delete_v1(
            reader.group_id, v_copies.id, v_copies.log_start, v_end, p_copies => false)
        from queen.log_cursors_v1(v_copies) as reader
        where (reader.cursor).committed is not null;
        perform queen.log_segments_delete_v1(array[v_copies.id], array[v_end], p_step => null);
    end loop;
end
$$;
