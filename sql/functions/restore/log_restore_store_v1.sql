-- log_restore_store_v1: stores the hashes of segments that log_restore_read_v1 returned.
--
-- Parameters: aligned; p_hashes has 16 bytes for each message of the segment
-- Algorithm:  the commit is asynchronous. Rows that a crash loses are restored again.
-- Tables:     log_old_txns (insert, update)
-- Locks:      log_old_txns ascending by (partition_id, base_offset)
create or replace function queen.log_restore_store_v1(
    p_partition_ids uuid[], p_base_offsets bigint[], p_hashes bytea[]
)
returns void
language plpgsql
as $$
begin
    set local synchronous_commit = off;
    insert into queen.log_old_txns as o (partition_id, base_offset, end_offset, hashes)
    select distinct on (u.id, u.base) u.id, u.base, u.base + length(u.hashes) / 16 - 1, u.hashes
    from unnest(p_partition_ids, p_base_offsets, p_hashes) as u (id, base, hashes)
    order by u.id, u.base
    on conflict (partition_id, base_offset)
    do update
    set hashes = excluded.hashes, blob = null
    where o.hashes is null;
end
$$;
