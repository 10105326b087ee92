-- log_segment_split_v1: makes two segments of one.
--
-- Parameters: p_offset  the base of the second
--             p_digest  of the blob that was split
--             p_head, p_rest  the two blobs. The first has no payloads, so the caller must delete
--                 it in this transaction.
-- Algorithm:  it does nothing if the segment has changed. Restored hashes are split with it,
--             because they are found by their segment's base.
-- Tables:     log_segments, log_old_txns (update, insert)
-- Locks:      that row of log_old_txns; the caller holds the partition
create or replace function queen.log_segment_split_v1(
    p_partition_id uuid, p_offset bigint, p_digest bytea, p_head bytea, p_rest bytea
)
returns void
language plpgsql
as $$
declare
    v_whole record;
    v_origins bigint[];
    v_hashes bytea;
    v_head_bytes int; -- of the hashes
begin
    select *
    into v_whole
    from queen.log_head_v1(p_partition_id, p_offset) as head
    where p_offset between head.base_offset + 1 and head.end_offset;
    if not found then
        return;
    end if;
    select segment.source_offsets
    into v_origins
    from queen.log_segments segment
    where segment.partition_id = p_partition_id and segment.base_offset = v_whole.base_offset;
    with head as (
        update queen.log_segments segment
        set end_offset = p_offset - 1,
            blob = p_head,
            source_offsets = v_origins[: p_offset - v_whole.base_offset]
        where segment.partition_id = p_partition_id
          and segment.base_offset = v_whole.base_offset
          and sha256(segment.blob) = p_digest
        returning segment.created_at, segment.epoch
    )
    insert into queen.log_segments (
        partition_id, base_offset, end_offset, created_at, blob, epoch, source_offsets)
    select p_partition_id, p_offset, v_whole.end_offset, head.created_at, p_rest, head.epoch,
           v_origins[p_offset - v_whole.base_offset + 1 :]
    from head;
    if not found then
        return;
    end if;

    select restored.hashes
    into v_hashes
    from queen.log_old_txns restored
    where restored.partition_id = p_partition_id and restored.base_offset = v_whole.base_offset
    for update;
    if found then
        v_head_bytes := 16 * (p_offset - v_whole.base_offset);
        update queen.log_old_txns restored
        set end_offset = p_offset - 1, hashes = substr(v_hashes, 1, v_head_bytes)
        where restored.partition_id = p_partition_id and restored.base_offset = v_whole.base_offset;
        insert into queen.log_old_txns (partition_id, base_offset, end_offset, hashes)
        values (p_partition_id, p_offset, v_whole.end_offset, substr(v_hashes, v_head_bytes + 1));
    end if;
end
$$;
