-- log_deleted_partition_v1: one bounded step of deleting what a deleted partition has left.
--
-- Parameters: p_max_rows  of each table
-- Returns:    deleted   rows
--             finished  nothing is left, and the partition has left log_deleted_partitions
-- Tables:     log_deleted_partitions, log_segments, log_txns, log_old_txns (delete), those of
--             log_deleted_attached_v1
-- Locks:      the caller holds its row of log_deleted_partitions, which covers the others
create or replace function queen.log_deleted_partition_v1(
    p_id uuid, p_max_rows int, out deleted bigint, out finished boolean
)
language plpgsql
as $$
declare
    v_segments bigint;
    v_txns bigint;
    v_attached bigint;
begin
    delete from queen.log_segments as segment
    where segment.partition_id = p_id
      and queen.storage_pace_v1(length(segment.blob))
      and segment.base_offset <= (
          select max(page.base_offset)
          from (
              select oldest.base_offset
              from queen.log_segments as oldest
              where oldest.partition_id = p_id
              order by oldest.base_offset
              limit p_max_rows
          ) as page
      );
    get diagnostics v_segments = row_count;
    delete from queen.log_txns as txn
    where txn.partition_id = p_id
      and queen.storage_pace_v1(length(txn.hashes))
      and txn.base_offset <= (
          select max(page.base_offset)
          from (
              select oldest.base_offset
              from queen.log_txns as oldest
              where oldest.partition_id = p_id
              order by oldest.base_offset
              limit p_max_rows
          ) as page
      );
    get diagnostics v_txns = row_count;
    v_attached := queen.log_deleted_attached_v1(array[p_id], p_max_rows);
    deleted := v_segments + v_txns + v_attached;
    finished := greatest(v_segments, v_txns, v_attached) < p_max_rows;
    if finished then
        delete from queen.log_old_txns as kept
        where kept.partition_id = p_id and kept.blob is not null;
        delete from queen.log_deleted_partitions as marked where marked.partition_id = p_id;
    end if;
end
$$;
