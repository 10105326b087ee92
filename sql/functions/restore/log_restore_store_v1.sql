-- log_restore_store_v1: stores the hashes of segments that log_restore_read_v1 returned.
--
-- Parameters: aligned; p_hashes has 16 bytes for each message of the segment
-- Algorithm:  the commit is asynchronous. Rows that a crash loses are restored again.
--             A truncation may have split a segment since it was read. The rest is then restored
--             on its own, so these hashes must not cover it.
-- Tables:     log_old_txns (insert, update), log_segments (read)
-- Locks:      log_old_txns ascending by (partition_id, base_offset)
create or replace function queen.log_restore_store_v1(
    p_partition_ids uuid[], p_base_offsets bigint[], p_hashes bytea[]
)
returns void
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
begin
    set local synchronous_commit = off;
    insert into queen.log_old_txns as o (partition_id, base_offset, end_offset, hashes)
    select distinct on (u.id, u.base) u.id, u.base, u.base + fit.frames - 1,
           substr(u.hashes, 1, 16 * fit.frames)
    from unnest(p_partition_ids, p_base_offsets, p_hashes) as u (id, base, hashes)
    left join lateral queen.log_head_v1(u.id, u.base) as head on head.base_offset > u.base
    cross join lateral (
        select least(length(u.hashes) / 16, head.base_offset - u.base)::int as frames
    ) as fit
    order by u.id, u.base
    on conflict (partition_id, base_offset)
    do update
    set hashes = substr(excluded.hashes, 1, 16 * (o.end_offset - o.base_offset + 1)::int),
        blob = null
    where o.hashes is null;
end
$$;
