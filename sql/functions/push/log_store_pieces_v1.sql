-- log_store_pieces_v1: stores each piece of a split blob as a segment, so that a small pop reads
-- little.
--
-- Parameters: p_base, p_created_at, p_epoch  as allocated for the whole blob
--             p_request_id          goes into the first hash row only, whose base a retry reports
--             p_hashes, p_blob      of one segment; app/log/segment.h describes the pieces
-- Returns:    true
-- Raises:     22023 if the pieces do not add up to the blob and its hashes
-- Tables:     log_segments, log_txns (insert)
-- Locks:      none; the caller holds the partition
create or replace function queen.log_store_pieces_v1(
    p_partition_id uuid,
    p_base bigint,
    p_created_at timestamptz,
    p_request_id uuid,
    p_hashes bytea,
    p_blob bytea,
    p_epoch bigint
)
returns boolean
language plpgsql
as $$
declare
    v_frames bigint;
    v_bytes bigint;
begin
    with recursive pieces (first, frames, start, bytes) as (
        select 0, 0, 1, 0
        union all
        select p.first + p.frames,
               ('x' || encode(substr(p_blob, p.start + p.bytes + 8, 4), 'hex'))::bit(32)::int,
               p.start + p.bytes + 16,
               ('x' || encode(substr(p_blob, p.start + p.bytes + 12, 4), 'hex'))::bit(32)::int
        from pieces p
        where p.bytes >= 0 and queen.log_is_split_v1(substr(p_blob, p.start + p.bytes, 4))
    ), segments as (
        insert into queen.log_segments (
            partition_id, base_offset, end_offset, created_at, blob, epoch)
        select p_partition_id, p_base + p.first, p_base + p.first + p.frames - 1, p_created_at,
               substr(p_blob, p.start, p.bytes), p_epoch
        from pieces p
        where p.frames > 0
    ), txns as (
        insert into queen.log_txns (
            partition_id, base_offset, end_offset, created_at, request_id, hashes)
        select p_partition_id, p_base + p.first, p_base + p.first + p.frames - 1, p_created_at,
               case when p.first = 0 then p_request_id end,
               substr(p_hashes, 16 * p.first + 1, 16 * p.frames)
        from pieces p
        where p.frames > 0
    )
    select sum(p.frames), sum(16 + p.bytes)
    into v_frames, v_bytes
    from pieces p
    where p.frames > 0;
    if (16 * v_frames, v_bytes) is distinct from (length(p_hashes), length(p_blob)) then
        raise exception 'QPUSH bad segment: its pieces hold % messages in % bytes',
            v_frames, v_bytes
            using errcode = '22023';
    end if;
    return true;
end
$$;
